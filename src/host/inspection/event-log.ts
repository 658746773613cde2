/**
 * The recent events of a host in words: links, elections, members and merges. They are always kept,
 * so that an inspector that is loaded after a fault shows how it came about. They reach the page
 * only while it watches.
 */

import type { LogEntry } from '../../contract/inspection.js'
import type { HostEvent, HostStatus, MemberRecord, WatchId } from '../../contract/messages.js'
import type { MachineEvent } from '../../machine/outcome.js'
import type { DownReason, Link } from '../../network/link.js'
import type { Clock } from '../../shared/instant.js'
import { shortId } from '../../shared/log-text.js'
import type { Lineage } from '../../storage/storage.js'

/** The most entries kept: as many as the inspector shows, some 50 KB. */
const entriesMax = 500

const downReasons: Readonly<Record<DownReason, string>> = {
  local: 'closed by this peer',
  remote: 'closed by the other peer',
  lost: 'lost',
}

export class EventLog {
  readonly #clock: Clock
  readonly #emit: (event: HostEvent) => void
  readonly #entries: LogEntry[] = []
  readonly #watches = new Set<WatchId>()
  #status: HostStatus | null = null
  #voters = ''

  constructor(clock: Clock, emit: (event: HostEvent) => void) {
    this.#clock = clock
    this.#emit = emit
  }

  watch(id: WatchId): void {
    this.#watches.add(id)
    this.#tell(id, [...this.#entries])
  }

  unwatch(id: WatchId): void {
    this.#watches.delete(id)
  }

  /** `text` must not contain a name or a value of the app. A repetition is dropped. */
  note(topic: LogEntry['topic'], text: string): void {
    if (text === this.#entries.at(-1)?.text) return
    const entry = { at: this.#clock.now().wall, topic, text }
    if (this.#entries.push(entry) > entriesMax) this.#entries.shift()
    for (const id of this.#watches) this.#tell(id, [entry])
  }

  /** `reason` is null for a link that has come up. */
  link({ peerId, kind }: Pick<Link, 'peerId' | 'kind'>, reason: DownReason | null): void {
    this.note('link', `${kind} to ${shortId(peerId)} is ${reason ? downReasons[reason] : 'up'}`)
  }

  /** Notes a sentence that ends with the name of a history. */
  history(text: string, { roomId, epoch }: Pick<Lineage, 'roomId' | 'epoch'>): void {
    this.note('history', `${text} ${shortId(roomId)}${epoch > 0 ? `, fork ${epoch}` : ''}`)
  }

  applied(events: readonly MachineEvent[]): void {
    for (const event of events)
      if (event.type === 'session.ended' && event.reason === 'expired')
        this.note('member', `the lease of ${shortId(event.peerId)} has expired, and with it all that it held`)
  }

  /** Notes what matters of an event for the page. */
  emitted(event: HostEvent): void {
    if (event.type === 'status') this.#noteStatus(event.status)
    else if (event.type === 'members') this.#noteVoters(event.members)
    else if (event.type === 'lost') this.note('status', `this page has lost a hold: ${event.reason}`)
    else if (event.type === 'refused') this.note('link', `${shortId(event.peerId)} is refused: ${event.failure.code}`)
  }

  #noteStatus(status: HostStatus): void {
    const before = this.#status
    this.#status = status
    const election = electionOf(status)
    if (election !== (before && electionOf(before)) && status.term > 0) this.note('election', election)
    const phase = phaseOf(status)
    if (phase !== (before && phaseOf(before))) this.note('status', phase)
  }

  #noteVoters(members: readonly MemberRecord[]): void {
    const voters = members.flatMap(({ peerId, role }) => (role === 'voter' ? shortId(peerId) : [])).join(', ')
    if (voters !== this.#voters) this.note('member', `voters: ${voters}`)
    this.#voters = voters
  }

  #tell(id: WatchId, entries: readonly LogEntry[]): void {
    this.#emit({ type: 'watched', id, value: { type: 'log', entries } })
  }
}

function electionOf({ role, term, raftLeader }: HostStatus): string {
  if (role === 'leader') return `term ${term}: this peer leads`
  if (role === 'candidate') return `term ${term}: this peer asks for votes`
  return `term ${term}: ${raftLeader === null ? 'no leader is known' : `${shortId(raftLeader)} leads`}`
}

function phaseOf({ phase, missing }: HostStatus): string {
  return missing.length > 0 ? `${phase}, missing ${missing.map(shortId).join(', ')}` : phase
}
