/**
 * Lets a room go on whose majority was deleted by `forget()` (N8). Peers without a quorum tell each
 * other which identities are gone for good, and which voters the newest known log names. If the gone
 * voters make a majority impossible and all other voters are there, a peer begins a new history (N3).
 * If no log is left to begin it with, the peer founds the room anew.
 */
import type { Founding } from '../../contract/messages.js'
import type { PeerId } from '../../raft/entry.js'
import { decode, encode } from '../../shared/codec.js'
import { elapsedAtLeast, elapsedAtMost, type Instant } from '../../shared/instant.js'
import { integer, list, nullable, type Of, object, text } from '../../shared/shape.js'
import type { Lineage, LogEnd, Tombstone } from '../../storage/storage.js'
import type { HostContext } from '../context.js'
import type { OwnHistory, OwnHistoryActions } from './history.js'

/** Time between two reports, ms. Only peers that wait or belong to two histories get them. */
const tellEvery = 1_000
/** A voter counts as present for this long after its last report, ms, so one report may be lost or late. */
const presentFor = 2.5 * tellEvery
/**
 * A peer goes on when nothing has spoken against it for this long, ms. Within that time an election
 * ends, and a browser reopens the logs of its closed tabs (L4), which may be newer.
 */
const goOnAfter = 4_000
/** Most log ends in a report, and most voters in one. That is more than a room has members. */
const idsMax = 256
/** Most gone identities that a peer reports and remembers: all those of several browsers, and 24 KB. */
const goneMax = 4 * idsMax
/** Most items in the arrays and objects of one report. Honest log ends name a few voters each. */
const itemsMax = 64 * idsMax

const ids = list(text(64, 1), idsMax)
const endShape = object({ roomId: text(64, 1), term: integer(), index: integer(), voters: ids, outgoing: ids })
const reportShape = object({
  /** The identities that are forgotten or archived. */
  gone: list(text(64, 1), goneMax),
  /** The end of the sender's log. */
  own: nullable(endShape),
  /** The newest end that the sender knows, and those of its tombstones. */
  ends: list(endShape, idsMax),
})

type History = Pick<OwnHistory, 'lineage' | 'recovery'>
type Actions = Pick<OwnHistoryActions, 'archived'>

export class LostVotes {
  readonly #context: HostContext
  readonly #history: History
  readonly #actions: Actions
  readonly #mayFound: boolean
  /** Of this browser, the latest first. */
  #tombstones: readonly Tombstone[] = []
  /** What other peers have reported, the latest last. */
  readonly #gone = new Set<PeerId>()
  #newestHeard: LogEnd | null = null
  /** The peers of this history that lack a quorum: when each has last reported, and the end of its log. */
  readonly #present = new Map<PeerId, { readonly at: Instant; readonly own: LogEnd | null }>()
  /** The peers that have reported a log of this founding, present or not. */
  readonly #withLog = new Set<PeerId>()
  #toldAt: Instant | null = null
  /** Since when this peer could go on from that history. */
  #hopeless: { readonly lineage: Lineage; readonly since: Instant } | null = null
  #isRecovering = false

  /** `mayFound` is false for a keeper, and for a page with `create: false`. */
  constructor(context: HostContext, history: History, actions: Actions, mayFound: boolean) {
    this.#context = context
    this.#history = history
    this.#actions = actions
    this.#mayFound = mayFound
  }

  /** Takes this browser's tombstones of the room, the latest last. */
  read(tombstones: readonly Tombstone[]): void {
    // One place in a report is for the newest log end.
    this.#tombstones = tombstones.slice(1 - idsMax).reverse()
  }

  /** A report from a peer of any history. One that is malformed is ignored. */
  receive(from: PeerId, body: Uint8Array): void {
    const report = readReport(body)
    if (!report) return
    for (const peerId of report.gone) this.#gone.add(peerId)
    for (const peerId of this.#gone) if (this.#gone.size > goneMax) this.#gone.delete(peerId)
    this.#newestHeard = this.#newestOf([this.#newestHeard, ...report.ends])
    if (this.#newestOf([report.own]) && this.#withLog.size < goneMax) this.#withLog.add(from)
    if (this.#context.peers.peer(from)) this.#present.set(from, { at: this.#context.now, own: report.own })
  }

  tick(): void {
    const { raft, peers, now } = this.#context
    const { lineage } = this.#history
    if (raft.hasQuorum) this.#hopeless = null
    if (!lineage || (raft.hasQuorum && peers.strangers().length === 0)) return
    const tombstones = this.#tombstones
    if (tombstones.length + this.#gone.size === 0) return
    for (const [peerId, { at }] of this.#present) if (elapsedAtMost(at, now) > presentFor) this.#present.delete(peerId)
    if (this.#toldAt && elapsedAtMost(this.#toldAt, now) < tellEvery) return
    this.#toldAt = now
    // An archived voter counts too: the history that it left for may have been forgotten since.
    const gone = [...new Set([...this.#actions.archived(), ...tombstones.map(({ peerId }) => peerId), ...this.#gone])]
    const own = this.#ownEnd(lineage)
    const buried = tombstones.flatMap(({ end }) => end ?? [])
    const newest = this.#newestOf([own, this.#newestHeard, ...buried])
    this.#tell(gone, own, newest ? [newest, ...buried] : buried)
    const best = this.#newestOf([own, ...[...this.#present.values()].map((peer) => peer.own)])
    if (raft.hasQuorum || !newest) this.#hopeless = null
    else if (best && this.#isHopeless([best, newest], gone)) this.#goOn(lineage, 'never')
    else if (!best && this.#mayFound && this.#isErased(lineage, newest, gone)) this.#goOn(lineage, 'after-search')
    else this.#hopeless = null
  }

  #tell(gone: readonly PeerId[], own: LogEnd | null, ends: readonly LogEnd[]): void {
    const { raft, peers } = this.#context
    const body = encode({ gone: gone.slice(0, goneMax), own, ends })
    const item = { type: 'forgotten', body } as const
    for (const { peerId } of peers.strangers()) peers.sendToStranger(peerId, item)
    if (!raft.hasQuorum) for (const { peerId } of peers.all()) peers.send(peerId, item)
  }

  /**
   * True if one of these logs can have no majority again, and neither names a voter that is only away.
   * Such a voter may have gone on alone (M2), or have entries that the peers here lack.
   */
  #isHopeless(ends: readonly LogEnd[], gone: readonly PeerId[]): boolean {
    const isPresent = (peerId: PeerId): boolean => peerId === this.#context.self.peerId || this.#present.has(peerId)
    const isGone = (peerId: PeerId): boolean => !isPresent(peerId) && gone.includes(peerId)
    const isBlocked = (group: readonly PeerId[]): boolean =>
      group.length > 0 && group.filter(isGone).length * 2 >= group.length
    const groups = ends.flatMap(({ voters, outgoing }) => [voters, outgoing])
    return groups.some(isBlocked) && groups.flat().every((peerId) => isPresent(peerId) || isGone(peerId))
  }

  /**
   * True if all known logs of this history are gone, so that peers without a log only pass its id on. An end from
   * before the history's fork says nothing of its voters.
   */
  #isErased({ foundation }: Lineage, newest: LogEnd, gone: readonly PeerId[]): boolean {
    const isOfHistory = newest.term >= (foundation?.term ?? 0)
    return isOfHistory && this.#isHopeless([newest], gone) && [...this.#withLog].every((id) => gone.includes(id))
  }

  #goOn(lineage: Lineage, founds: Founding): void {
    const { now, self } = this.#context
    if (this.#hopeless?.lineage !== lineage) this.#hopeless = { lineage, since: now }
    if (self.resident || this.#isRecovering || elapsedAtLeast(this.#hopeless.since, now) < goOnAfter) return
    this.#isRecovering = true
    this.#history.recovery.begin(() => {
      this.#isRecovering = false
      this.#hopeless = null
    }, founds)
  }

  /** Null while this peer's log is empty. */
  #ownEnd({ roomId }: Lineage): LogEnd | null {
    const { raft } = this.#context
    const { voters, outgoing } = raft.configuration
    const index = raft.lastIndex
    return voters.length > 0 ? { roomId, term: raft.entryTerm(index) ?? 0, index, voters, outgoing } : null
  }

  /** Of the logs of this founding. A fork has higher terms than the logs that began it, so its voters count. */
  #newestOf(ends: readonly (LogEnd | null)[]): LogEnd | null {
    const roomId = this.#history.lineage?.roomId
    const ours = ends.filter((end): end is LogEnd => end !== null && end.roomId === roomId)
    return ours.sort((a, b) => b.term - a.term || b.index - a.index)[0] ?? null
  }
}

function readReport(body: Uint8Array): Of<typeof reportShape> | null {
  try {
    return reportShape(decode(body, itemsMax))
  } catch {
    return null
  }
}
