/**
 * Orders variables and Yjs documents by holds (S21). Their changes travel beside the log, so a grant could overtake
 * them. A hold under which the page has changed none waits for nothing.
 */
import type { MemberRecord } from '../../contract/messages.js'
import type { RoomSettings } from '../../machine/command.js'
import type { Dot } from '../../replica/batch.js'
import type { PageDocuments } from '../documents/documents.js'
import type { RoomConnection } from '../page/connection/connection.js'
import type { PageVariables } from '../variables/page-variables.js'

/** The longest wait of a release, ms. A slow line carries megabytes in that time. */
const arrivedWithin = 60_000
/** The longest wait of a grant after an absence, ms: several round trips of a slow line. */
const caughtUpWithin = 5_000
/** Time between two looks in that wait, ms. */
const lookEvery = 20

interface HandoverPeer {
  readonly peerId: string
  readonly connection: RoomConnection
  readonly variables: PageVariables
  readonly documents: PageDocuments
  readonly members: readonly MemberRecord[]
  readonly settings: RoomSettings
}

/** Resolves when the other pages have what this one has changed under a hold. Undefined if there is nothing to wait for. */
export type HandOver = () => Promise<void> | undefined

export class Handover {
  /** The waits that are under way. None rejects. */
  readonly waits: Set<Promise<void>> = new Set()
  readonly #peer: HandoverPeer
  #wasReady = false
  /** The room may have gone on without this page since its last grant. */
  #wasAway = false
  #caughtUp: Promise<void> | undefined

  constructor(peer: HandoverPeer) {
    this.#peer = peer
    peer.connection.listen({
      status: ({ phase }) => {
        if (phase === 'ready') this.#wasReady = true
        else this.#wasAway ||= this.#wasReady
      },
    })
  }

  /** A hold begins. Call the result before its release. */
  begin(): HandOver {
    const { variables, documents } = this.#peer
    const dot = variables.lastDot
    const edits = new Map([...documents.open].map((one) => [one, one.edits()]))
    const closing = new Set(documents.closing)
    return () => {
      const edited = [...documents.open].filter((one) => one.edits() > (edits.get(one) ?? 0))
      const closed = [...documents.closing].filter((flushed) => !closing.has(flushed))
      const lastDot = variables.lastDot === dot ? undefined : variables.lastDot
      if (!lastDot && edited.length + closed.length === 0) return
      return this.#waitFor((signal) => [
        ...closed,
        ...edited.map((one) => one.flush()),
        lastDot && this.#saved(lastDot, signal),
      ])
    }
  }

  /** Calls `grant` at once, unless the page is back from an absence and lacks what the pages in reach have. */
  whenCaughtUp(grant: () => void): void {
    if (this.#wasAway && this.#isBehind) this.#caughtUp ??= this.#catchUp()
    this.#wasAway = false
    if (this.#caughtUp) void this.#caughtUp.then(grant)
    else grant()
  }

  get #isBehind(): boolean {
    const { variables, documents } = this.#peer
    return variables.isBehind || [...documents.open].some((one) => one.isBehind())
  }

  async #catchUp(): Promise<void> {
    const { clock } = this.#peer.connection
    const until = clock.now().monotonic + caughtUpWithin
    do await new Promise<void>((resolve) => clock.after(lookEvery, resolve))
    while (this.#isBehind && clock.now().monotonic < until)
    this.#caughtUp = undefined
  }

  #waitFor(arrivals: (signal: AbortSignal) => unknown[]): Promise<void> {
    const { connection } = this.#peer
    const over = new AbortController()
    const wait = new Promise<void>((resolve) => {
      const timer = connection.clock.after(arrivedWithin, resolve)
      over.signal.addEventListener('abort', () => timer.cancel())
      // A disconnected provider or a full keeper does not keep the hold from passing on.
      void Promise.allSettled(arrivals(over.signal)).then(() => resolve())
    }).then(() => {
      over.abort()
      this.waits.delete(wait)
    })
    this.waits.add(wait)
    return wait
  }

  /** Resolves when each member that could be the next holder has that update, and so all earlier ones of this page. */
  #saved(dot: Dot, signal: AbortSignal): Promise<void> {
    const peer = this.#peer
    const { connection, variables } = peer
    const silentUntil = connection.clock.now().monotonic + peer.settings.timing.lease
    let savedBy: readonly string[] = []
    return new Promise((resolve, reject) => {
      const isAwaited = ({ peerId, user, connected }: MemberRecord): boolean => {
        // A member without a session has no user, and gets no grant.
        if (peerId === peer.peerId || user === undefined || savedBy.includes(peerId)) return false
        return connected || connection.clock.now().monotonic < silentUntil
      }
      const look = (peers: readonly string[] = savedBy): void => {
        savedBy = peers
        if (!peer.members.some(isAwaited)) resolve()
      }
      signal.addEventListener('abort', variables.savedByPeers.ask(dot, look, reject))
      signal.addEventListener('abort', connection.listen({ clocks: look }))
      look()
    })
  }
}
