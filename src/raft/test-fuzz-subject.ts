/** A core with the duties of its host, for the tests with random inputs. */
import type { Entry } from './entry.js'
import type { Restored } from './log/log.js'
import type { Message } from './message.js'
import type { RaftOptions } from './options.js'
import { Raft } from './raft.js'
import type { HardState, Ready } from './ready.js'
import { bytes, dataOf, isDataOf, snapshotAt, timing, written } from './test-cluster.js'
import { type Input, ids, me, messageOf, type Plain, restoredOf, type Start } from './test-fuzz-inputs.js'

/** Used instead of `expect`, which would take most of the running time. */
function must(condition: boolean, ...what: readonly unknown[]): void {
  if (!condition) throw new Error(what.join(' '))
}

const smallLimits = {
  maxChunkBytes: 7,
  maxInflightChunkBytes: 14,
  maxSnapshotBytes: 40,
  maxAppendBytes: 80,
  maxCommittedBytes: 100,
  maxInflightAppends: 2,
  maxInflightBytes: 200,
  maxUncommittedBytes: 300,
  newsTicks: 10,
}

const newborn: HardState = { term: 0, votedFor: null, promisedTo: null, commitIndex: 0 }

interface Queued {
  readonly ready: Ready
  /** These messages may leave only when the write is durable. */
  readonly messages: readonly Message[]
}

/**
 * The core with the duties of its host. Checks the core's guarantees after each input, by the
 * simplest possible code.
 */
export class Subject {
  raft: Raft
  durable: Restored
  readonly queue: Queued[] = []
  /** The term of each entry that was handed out in this life, by index. */
  readonly handedOut = new Map<number, number>()
  readonly openReads = new Set<number>()
  readonly story: string[] = []
  /** Called with each kind of event, to find out what the runs cover. */
  onSeen: ((what: string) => void) | null = null
  handedUpTo = 0
  sequence = 0
  reads = 0
  seed = 1
  #before = { term: 0, commit: 0, applied: 0, last: 0, lastTerm: 0 }
  /**
   * Messages with two different logs for one term have arrived, which no correct leader sends. Then
   * an acknowledged entry may be replaced.
   */
  #isContradicted = false
  #isHeld = false

  readonly first: Start

  constructor(first: Start) {
    this.first = first
    this.durable = restoredOf(first) ?? { hardState: newborn, snapshot: null, entries: [] }
    this.raft = this.#boot(first.rises === null ? {} : { restored: this.durable })
    this.#settle()
    if (first.role === 'preCandidate') this.run({ do: 'campaign' })
    else if (first.role === 'candidate') this.#win(false)
    else if (first.role === 'leader') this.run({ do: 'win' })
  }

  #boot(options: Partial<RaftOptions>): Raft {
    const limits = this.first.small ? smallLimits : {}
    this.handedUpTo = this.durable.snapshot?.meta.index ?? 0
    this.sequence = 0
    this.handedOut.clear()
    this.openReads.clear()
    this.#isContradicted = false
    this.queue.length = 0
    const raft = new Raft({ ...timing, ...limits, ...options, peerId: me, seed: this.seed++ })
    this.#before = { term: raft.term, commit: raft.commitIndex, applied: raft.appliedIndex, last: 0, lastTerm: 0 }
    return raft
  }

  run(input: Input): void {
    this.story.push(JSON.stringify(input))
    this.#perform(input)
    this.check()
    if (!this.#isHeld) this.#pump()
    this.check()
  }

  // Long, but only one case for each input.
  #perform(input: Input): void {
    const { raft } = this
    switch (input.do) {
      case 'message':
        this.step(messageOf(this.first.calm ? { ...input, termBy: Math.min(0, input.termBy) } : input, raft))
        break
      case 'tick':
        raft.tick(input.n)
        break
      case 'stall':
        raft.stall(input.n)
        break
      case 'finish':
        for (let i = 0; i <= input.n; i++) this.#finish()
        break
      case 'old':
        raft.persisted(Math.max(0, this.sequence - this.queue.length - input.n))
        break
      case 'propose':
        raft.propose(input.n, Array<Uint8Array>(input.n).fill(bytes('new!')), ids[input.n])
        break
      case 'compact':
        this.#compact(input.n)
        break
      case 'priority':
        raft.setPriority(input.n)
        break
      case 'configure':
        raft.proposeConfiguration(0, input.configuration)
        break
      case 'take':
        raft.takePromisedVote(input.from, Math.max(0, raft.term + input.termBy))
        break
      case 'unreachable':
        raft.reportUnreachable(input.peerId)
        break
      case 'transfer':
        raft.transferLeadership(input.peerId)
        break
      default:
        this.#performPlain(input.do)
    }
  }

  #performPlain(what: Plain): void {
    const { raft } = this
    switch (what) {
      case 'read':
        this.openReads.add(++this.reads)
        raft.read(this.reads)
        break
      case 'campaign':
        raft.campaign()
        break
      case 'forget':
        raft.forgetLeader()
        break
      case 'stepDown':
        raft.stepDown()
        break
      case 'promise':
        raft.promiseVote()
        break
      case 'revoke':
        raft.revokePromise()
        break
      case 'retime':
        raft.retime({ electionTicks: 60, electionTicksMax: 200, heartbeatTicks: 7, preVoteTicks: 1 })
        break
      case 'restart':
        this.raft = this.#boot({ restored: this.durable })
        break
      case 'win':
        this.#win(true)
        break
      case 'acknowledge':
        this.#acknowledge()
        break
      case 'lag':
        this.#lag()
        break
      case 'hold':
        // The following turns share one Ready.
        this.#isHeld = !this.#isHeld
        break
      default:
        what satisfies never
    }
  }

  step(message: Message): void {
    this.story.push(JSON.stringify(message))
    const before = this.onSeen && this.#digest()
    if (message.type === 'heartbeat' && message.quiet) this.raft.stepQuiet(message)
    else this.raft.step(message)
    if (before !== null && before !== this.#digest()) this.onSeen?.(`changed by ${message.type}`)
  }

  /** The state that is visible from outside, without messages. */
  #digest(): string {
    const { raft } = this
    return JSON.stringify([raft.status(), raft.hasQuorum, raft.confirmedRound, raft.ticksUntilDue(), raft.hasReady()])
  }

  /** All voters vote for this core. `wholly`: in the election too, not only in the pre-vote. */
  #win(wholly: boolean): void {
    this.#settle()
    this.raft.campaign()
    this.#settle()
    const voters = [...this.raft.configuration.voters, ...this.raft.configuration.outgoing]
    for (const from of voters) {
      if (this.raft.role !== 'preCandidate') break
      this.step({ type: 'preVoteReply', from, to: me, term: this.raft.term + 1, granted: true })
    }
    if (!wholly) return
    this.#settle()
    for (const from of voters) {
      if (this.raft.role !== 'candidate') break
      this.step({ type: 'voteReply', from, to: me, term: this.raft.term, granted: true })
    }
  }

  /** All followers acknowledge everything. */
  #acknowledge(): void {
    this.#settle()
    const { raft } = this
    for (const from of raft.configuration.voters) {
      const addressed = { from, to: me, term: raft.term }
      this.step({ type: 'heartbeatReply', ...addressed, round: raft.currentRound })
      this.step({ type: 'appendReply', ...addressed, rejected: false, index: raft.lastIndex })
    }
    this.#settle()
  }

  /**
   * The log is compacted and all followers report an empty log, so the core has to send a snapshot.
   */
  #lag(): void {
    this.#compact(0)
    for (const { peerId, nextIndex } of this.raft.status().progress) {
      const reply = { type: 'appendReply', from: peerId, to: me, term: this.raft.term, rejected: true } as const
      this.step({ ...reply, index: nextIndex - 1, hint: { term: 0, index: 0 } })
    }
    this.#settle()
  }

  #settle(): void {
    this.#pump()
    while (this.queue.length > 0) {
      this.#finish()
      this.#pump()
    }
  }

  /** Does the duties 1, 3 and 4 of `Ready`. Duty 2 waits in the queue. */
  #pump(): void {
    for (let turns = 0; this.raft.hasReady(); turns++) {
      must(turns < 8, 'the core has to come to rest')
      const ready = this.raft.ready()
      must(ready.sequence === ++this.sequence, 'Readys have to be numbered')
      this.#checkSaid([...ready.messages, ...ready.messagesAfterWrite])
      this.queue.push({ ready, messages: ready.messagesAfterWrite })
      if (ready.write?.snapshot) {
        const { meta, data } = ready.write.snapshot
        must(meta.index > this.handedUpTo, 'a snapshot must be ahead of the applied entries')
        must(isDataOf(meta, data), 'a snapshot must have the bytes that were sent')
        this.handedUpTo = meta.index
        this.onSeen?.(`installs ${data.length > 7 ? 'much' : 'little'}`)
      }
      for (const entry of ready.committed) this.#apply(entry)
      for (const { id, index } of ready.reads) {
        must(this.openReads.delete(id), 'each read must be answered once', id)
        must(index === null || index >= 0, 'a read must be answered with an index')
      }
      // A Ready without a write is durable as soon as all earlier ones are.
      if (ready.write === null && this.queue.length === 1) this.#finish()
    }
  }

  #apply(entry: Entry): void {
    must(entry.index === ++this.handedUpTo, 'entries must be handed out once and without gaps', entry.index)
    this.handedOut.set(entry.index, entry.term)
    this.raft.applied(entry.index)
  }

  #finish(): void {
    const next = this.queue.shift()
    if (next === undefined) return
    const { write, sequence } = next.ready
    if (write !== null) this.durable = written(this.durable, write)
    this.raft.persisted(sequence)
    for (const message of next.messages) this.#checkPromise(message)
  }

  /**
   * Compacts as a host does: everything is written, and the snapshot covers the configuration in
   * force.
   */
  #compact(keep: number): void {
    this.#settle()
    const { raft } = this
    const { appliedIndex: index } = raft
    const { configurationIndex, firstIndex, stableIndex } = raft.status()
    const term = raft.entryTerm(index)
    if (term === null || index > stableIndex || configurationIndex > index) return
    if (index <= (this.durable.snapshot?.meta.index ?? 0)) return
    const snapshot = snapshotAt({ term, index }, raft.configuration, 0, dataOf({ term, index }, 1))
    const keepFrom = Math.max(firstIndex, index + 1 - keep)
    raft.compact(snapshot, keepFrom)
    const entries = this.durable.entries.filter((entry) => entry.index >= keepFrom)
    this.durable = { ...this.durable, snapshot, entries }
  }

  #checkSaid(messages: readonly Message[]): void {
    must(messages.length <= 600, 'a turn must send a limited number of messages', messages.length)
    for (const message of messages) {
      this.onSeen?.(`says ${message.type}`)
      must(message.from === me && message.to !== me, 'messages must be from this peer and to others')
      const ahead = message.type === 'preVote' || (message.type === 'preVoteReply' && message.granted)
      // A granted pre-vote repeats the term that was asked about, which may be any accepted one.
      must(ahead || message.term <= this.raft.term, 'a message must not have a later term than the core')
    }
  }

  #checkPromise(message: Message): void {
    const { hardState, snapshot, entries } = this.durable
    if (message.type === 'voteReply' && message.granted) {
      // A promised vote counts as a vote, because a restart begins in its term (M2).
      const { promisedTo } = hardState
      const [term, votedFor] = promisedTo ? [hardState.term + 1, promisedTo] : [hardState.term, hardState.votedFor]
      const isKept = term > message.term || (term === message.term && votedFor === message.to)
      must(isKept, 'a vote must be durable before it is sent')
    } else if (message.type === 'vote') {
      must(hardState.term >= message.term, 'a candidacy must be durable before it is sent')
    } else if (message.type === 'appendReply' && !message.rejected && message.term === hardState.term) {
      const last = entries.at(-1)?.index ?? snapshot?.meta.index ?? 0
      must(this.#isContradicted || message.index <= last, 'an acknowledged entry must be durable', message.index, last)
    }
  }

  check(): void {
    const { raft } = this
    const before = this.#before
    const { term, commitIndex: commit, appliedIndex: applied, lastIndex: last } = raft
    const { lastTerm, firstIndex, progress } = raft.status()
    must(term >= before.term, 'the term must not decrease', before.term, term)
    must(commit >= before.commit, 'the commit index must not decrease', before.commit, commit)
    must(applied >= before.applied, 'the applied index must not decrease')
    must(applied <= commit && commit <= last, 'applied <= commit <= last', applied, commit, last)
    must(raft.stableIndex <= last, 'stable <= last', raft.stableIndex, last)
    must(firstIndex - 1 <= applied, 'entries that are not applied must be in the log')
    must(lastTerm <= term, 'the log must have no later term than the core', lastTerm, term)
    for (let index = firstIndex; index <= last; index++) {
      must(
        (raft.entryTerm(index - 1) ?? 0) <= (raft.entryTerm(index) ?? 0),
        'terms must not decrease along the log',
        index,
      )
    }
    if (before.last > 0 && term === before.term && before.last >= firstIndex) {
      if (last < before.last || raft.entryTerm(before.last) !== before.lastTerm) this.#isContradicted = true
    }
    for (const [index, own] of this.handedOut) {
      must((raft.entryTerm(index) ?? own) === own, 'an entry that was handed out must not change', index)
    }
    this.onSeen?.(`is ${raft.role}`)
    if (raft.promisedVote !== null) this.onSeen?.('promised')
    for (const { state, matchIndex, nextIndex } of progress) {
      this.onSeen?.(`has ${state}`)
      must(matchIndex < nextIndex && nextIndex <= last + 1, 'match < next <= last + 1', matchIndex, nextIndex)
    }
    const due = raft.ticksUntilDue()
    must(due >= 0, 'ticksUntilDue must not be negative', due)
    must(raft.role === 'leader' || raft.confirmedRound === 0, 'only a leader has rounds')
    must(raft.promisedVote === null || raft.role === 'leader', 'only a leader has a promised vote')
    this.#before = { term, commit, applied, last, lastTerm }
  }

  /** Every read is answered in the end. */
  end(): void {
    if (this.#isHeld) this.run({ do: 'hold' })
    this.run({ do: 'stepDown' })
    this.run({ do: 'tick', n: 1e9 })
    this.#settle()
    must(this.openReads.size === 0, 'every read must be answered', ...this.openReads)
  }
}
