/**
 * The peers that signaling shows and no link reaches: why their connections fail, and whether they
 * are still there. Signaling alone cannot tell that, since it shows a sleeping page until its
 * socket times out.
 */
import type { MeshManager } from '../../../network/mesh.js'
import { type OwnFault, parseProbe, probeText } from '../../../network/mesh-signal.js'
import type { ConnectionReason, Failure } from '../../../shared/failure.js'
import type { Clock } from '../../../shared/instant.js'

/** Time between two looks, ms. Waits are counted in looks, so that a long task of this page counts once. */
const lookEvery = 1_000
/** Looks between two requests for the other page's own fault. Its STUN and TURN servers have answered by then. */
const askEvery = 5
/** A peer that has answered nothing for this many looks is silent. Signals take a fraction of that. */
const silentAt = 2
/** The cause is told from this look on. A relay over a slow line is up before. */
const tellAt = 7
/** Looks that ICE gets after a late first address of the other page: enough for its handshakes. */
const looksForIce = 4
/** Longest wait for the reply to a probe, ms: several round trips of a slow line. */
const replyWithin = 2_000
/** An unreached member counts for this long after signaling has lost it, ms: its page may be reloading. */
const returnWithin = 5_000
/** The signals that have waited in the socket of a sleeping page arrive within this time, ms, or it is given up. */
const backlogWithin = 1_000

/** Why no connection to a peer comes up. */
export interface Obstacle {
  readonly cause: ConnectionReason
  readonly message: string
}

export interface UnreachedOptions {
  readonly mesh: Pick<MeshManager, 'findingsOf' | 'isAnswering' | 'kick'>
  readonly timers: Pick<Clock, 'after'>
  /** The peers that signaling shows, that this page dials, and that no link reaches. */
  peers(): readonly string[]
  /** The failure, if any, for a peer that the mesh does not dial and that has been out of reach for `tellAt` looks. */
  undialed?(peerId: string): Failure | undefined
  hasRoom(): boolean
  sendSignal(to: string, text: string): void
  failed(failure: Failure): void
}

interface Outage {
  looks: number
  hasPair: boolean
  /** The looks at which the mesh has not dialed the peer. */
  undialedLooks?: number
  /** The peer has answered an attempt or a probe. */
  isThere?: boolean
  /** From the peer's last reply. Released pages send none. */
  reply?: { readonly hasRoom: boolean; readonly fault: OwnFault | null }
  obstacle?: Obstacle
}

export class Unreached {
  readonly #options: UnreachedOptions
  readonly #outages = new Map<string, Outage>()
  readonly #listeners = new Set<(peerId: string, hasRoom: boolean) => void>()
  /** The last member whose outage has ended, and the `performance.now()` until which it counts. */
  #expected = { peerId: '', until: 0 }
  #timer: { cancel(): void } | null = null
  /** The peers whose attempt may date from this page's sleep. Null while signals of that time still arrive. */
  #stale: Set<string> | null = new Set()
  /** The peers that have sent no signal since a link last reached them. A relayed peer has an old attempt most of the time. */
  #quiet = new Set<string>()

  constructor(options: UnreachedOptions) {
    this.#options = options
  }

  /** The obstacle of an unreached peer, once one is known. That of an answering peer comes first. */
  get obstacle(): Obstacle | undefined {
    const known = [...this.#outages.values()].flatMap(({ obstacle }) => obstacle ?? [])
    return known.find(({ cause }) => cause !== 'no-answer') ?? known[0]
  }

  /**
   * What is known of a peer that no link reaches. `connecting`: it answers, and it is too early to
   * blame the link. `failing`: it answers, or this page is at fault. Null: nothing yet.
   */
  stateOf(peerId: string): 'connecting' | 'failing' | 'silent' | null {
    const { looks = 0, isThere, obstacle } = this.#outages.get(peerId) ?? {}
    if (obstacle) return isThere || obstacle.cause !== 'no-answer' ? 'failing' : 'silent'
    if (isThere || this.#isAnswering(peerId)) return 'connecting'
    return looks >= silentAt ? 'silent' : null
  }

  /** Call it when `peers()` may have changed. */
  update(): void {
    const peers = this.#options.peers()
    for (const [peerId, { reply }] of this.#outages) {
      if (peers.includes(peerId)) continue
      this.#outages.delete(peerId)
      this.#stale?.delete(peerId)
      if (reply?.hasRoom) this.#expected = { peerId, until: performance.now() + returnWithin }
    }
    for (const peerId of peers) if (!this.#outages.has(peerId)) this.#outages.set(peerId, { looks: 0, hasPair: false })
    if (peers.length > 0) this.#timer ??= this.#options.timers.after(lookEvery, () => this.#look())
    else this.close()
  }

  /** Accepts any signal. True if it was a probe or its reply. */
  receive(from: string, text: string): boolean {
    if (this.#outages.has(from)) this.#quiet.delete(from)
    const message = parseProbe(text)
    if (!message) return false
    const { mesh, hasRoom, sendSignal } = this.#options
    if (message.kind === 'probe') {
      sendSignal(from, probeText({ hasRoom: hasRoom(), fault: mesh.findingsOf(from)?.ownFault ?? null }))
    } else {
      const outage = this.#outages.get(from)
      if (outage) Object.assign(outage, { reply: message, isThere: true })
      for (const listener of this.#listeners) listener(from, message.hasRoom)
    }
    return true
  }

  /**
   * The page may have slept. An offer that has waited in its socket does not show that its sender is still awake. A
   * peer that really answers so soon answers a probe in time too. `peers`: those that this page dials.
   */
  woke(peers: () => readonly string[]): void {
    const { mesh, timers } = this.#options
    this.#stale = null
    timers.after(backlogWithin, () => {
      this.#stale = new Set(peers().filter((peerId) => mesh.isAnswering(peerId)))
    })
  }

  /** A link reaches these peers, so none of them is expected back. */
  reached(peers: readonly string[]): void {
    if (peers.includes(this.#expected.peerId)) this.#expected.until = 0
    this.#quiet = new Set([...peers, ...[...this.#quiet].filter((peerId) => this.#outages.has(peerId))])
  }

  /** Resolves within that many ms, 2 s at most, with one of these peers that has the room and still answers, or with null. */
  async findMember(peers: readonly string[], within: number = replyWithin): Promise<string | null> {
    const { mesh, timers, sendSignal } = this.#options
    const silent = new Set(peers)
    const expected = (): string | null => (performance.now() < this.#expected.until ? this.#expected.peerId : null)
    if (silent.size === 0) return expected()
    // A released page ignores probes, but it answers an attempt to connect.
    const unproven = () => [...silent].filter((peerId) => !this.#outages.get(peerId)?.reply)
    if (unproven().length > 0) mesh.kick()
    return new Promise((resolve) => {
      const end = (found: string | null): void => {
        timer.cancel()
        this.#listeners.delete(listener)
        resolve(found ?? expected())
      }
      const listener = (peerId: string, hasRoom: boolean): void => {
        if (silent.delete(peerId) && hasRoom) end(peerId)
        else if (silent.size === 0) end(null)
      }
      const timer = timers.after(Math.min(within, replyWithin), () =>
        end(unproven().find((id) => this.#isAnswering(id)) ?? null),
      )
      this.#listeners.add(listener)
      for (const peerId of silent) sendSignal(peerId, probeText())
    })
  }

  close(): void {
    this.#timer?.cancel()
    this.#timer = null
  }

  #isAnswering(peerId: string): boolean {
    return this.#stale?.has(peerId) === false && !this.#quiet.has(peerId) && this.#options.mesh.isAnswering(peerId)
  }

  #look(): void {
    this.#timer = null
    this.update()
    for (const [peerId, outage] of this.#outages) this.#lookAt(peerId, outage)
  }

  #lookAt(peerId: string, outage: Outage): void {
    const { mesh, sendSignal, failed } = this.#options
    const findings = mesh.findingsOf(peerId)
    if (!findings) {
      outage.undialedLooks = (outage.undialedLooks ?? 0) + 1
      const failure = outage.undialedLooks === tellAt && this.#options.undialed?.(peerId)
      if (failure) failed(failure)
    }
    if (!findings || (outage.obstacle && outage.obstacle.cause !== 'no-answer')) return
    outage.looks += 1
    outage.isThere ||= this.#isAnswering(peerId)
    if (findings.hasPair && !outage.hasPair) outage.looks = Math.min(outage.looks, tellAt - looksForIce)
    outage.hasPair = findings.hasPair
    if (outage.looks % askEvery === 0) sendSignal(peerId, probeText())
    if (outage.looks < tellAt) return
    const { reason, text } = findings.diagnose(outage.reply?.fault ?? null)
    const message = `no connection to the peer ${peerId} comes up: ${text}`
    outage.obstacle = { cause: reason, message }
    // A page that has gone to sleep is no error.
    if (reason !== 'no-answer') failed({ code: 'connection', message, details: { reason, peerId } })
  }
}
