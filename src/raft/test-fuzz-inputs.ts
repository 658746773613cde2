/**
 * Random inputs for one core: well-formed messages and calls of all kinds, and the state in which a
 * run begins.
 */
import * as fc from 'fast-check'
import type { Configuration, Entry, EntryId, PeerId } from './entry.js'
import type { Restored } from './log/log.js'
import type { Message, MessageOf } from './message.js'
import type { Raft } from './raft.js'
import type { Role, SnapshotStatus } from './ready.js'
import { chunkOf, command, configuration, configurationEntry, dataOf, noop, snapshotAt } from './test-cluster.js'

export const me = 'c'
export const ids = ['a', 'b', 'c', 'd', 'e', 'x', 'y'] as const
const farTerm = 2 ** 20
/** Far above every log, and far below the largest exact number. */
const farIndex = 2 ** 40

// Numbers are drawn relative to the core's state, so that near misses are as frequent as hits.

type Anchor = 'zero' | 'base' | 'applied' | 'stable' | 'commit' | 'last' | 'far'
interface Spot {
  readonly at: Anchor
  readonly by: number
}
interface Id {
  readonly spot: Spot
  /** Added to the term that the core's own log has at this index. */
  readonly termBy: number
}

const near = fc.constantFrom(0, 0, 0, 0, 1, 1, -1, -2, 2, 3)
const spot: fc.Arbitrary<Spot> = fc.record({
  at: fc.constantFrom<Anchor[]>('zero', 'base', 'applied', 'stable', 'commit', 'commit', 'last', 'last', 'last', 'far'),
  by: near,
})
const id: fc.Arbitrary<Id> = fc.record({ spot, termBy: fc.constantFrom(0, 0, 0, 0, 0, 1, -1, farTerm) })
const termBy = fc.constantFrom(0, 0, 0, 0, 0, 0, 1, 1, 1, -1, -1, 2, 3, -5, farTerm, farTerm + 1, 2 ** 52)
const peer = fc.constantFrom<PeerId[]>(...ids)
const someone = fc.constantFrom<PeerId[]>('a', 'b', 'd', 'a', 'b', 'd', 'e', 'x', me)

const set = (maxLength: number) => fc.uniqueArray(peer, { maxLength }).map((peers) => peers.sort())
/** Any configuration, including unsorted, overlapping, joint and empty ones. */
const anyConfiguration: fc.Arbitrary<Configuration> = fc.oneof(
  { weight: 3, arbitrary: fc.tuple(set(5), set(2)).map(([voters, learners]) => configuration(voters, learners)) },
  {
    weight: 1,
    arbitrary: fc.record({
      voters: fc.array(peer, { maxLength: 5 }),
      outgoing: fc.oneof(fc.constant([]), set(5)),
      learners: set(3),
      learnersNext: set(2),
      incarnations: fc.dictionary(peer, fc.record({ counter: fc.nat(3), nonce: fc.constantFrom('', 'n') })),
    }),
  },
)

interface EntryDraft {
  readonly kind: Entry['type']
  /** Added to the term of the entry before. */
  readonly rise: number
  /** If it is not 0, there is a gap or a repeated index before the entry. */
  readonly skip: number
  readonly configuration: Configuration
}
const entryDraft: fc.Arbitrary<EntryDraft> = fc.record({
  kind: fc.constantFrom('command', 'command', 'command', 'noop', 'configuration'),
  rise: fc.constantFrom(0, 0, 0, 0, 0, 1, 1, -1, farTerm),
  skip: fc.constantFrom(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, -1),
  configuration: anyConfiguration,
})

interface MessageDraft {
  readonly do: 'message'
  readonly type: Message['type']
  readonly from: PeerId
  readonly to: PeerId
  readonly termBy: number
  readonly id: Id
  readonly one: Spot
  readonly round: number
  readonly yes: boolean
  readonly rarely: boolean
  readonly entries: readonly EntryDraft[]
  readonly configuration: Configuration
}

/** A draft with its relative numbers resolved. */
interface Drawn {
  readonly id: EntryId
  readonly index: number
  readonly round: number
  readonly yes: boolean
  readonly rarely: boolean
  readonly entries: readonly Entry[]
  readonly configuration: Configuration
  /** The snapshot that the core is sending to the message's sender. */
  readonly sending: SnapshotStatus | null
}

type Body<T> = T extends Message ? Omit<T, 'from' | 'to' | 'term' | 'type'> : never

/**
 * A snapshot or a part of it. If it is not sound, its size, checksum or offset is wrong, and it can
 * never be completed.
 */
function chunkBody(
  id: EntryId,
  next: Configuration,
  round: number,
  isSound: boolean,
  isHuge: boolean,
): Body<MessageOf<'snapshot'>> {
  const all = dataOf(id)
  const [offset, length] = [[0, all.length] as const, [0, 7] as const, [7, 7] as const, [10, 50] as const][
    round % 4
  ] ?? [0, 0]
  const { meta, size, checksum, data } = chunkOf(
    snapshotAt(id, next, round, all),
    { from: 'a', to: me, term: 0 },
    offset,
    length,
  )
  if (isSound) return { meta, size, checksum, offset, data }
  if (isHuge) return { meta, size: farIndex, checksum, offset, data }
  const wrong = [
    { size, checksum: checksum ^ 1 },
    { size: Math.max(0, size - 1), checksum },
  ][round % 2] ?? { size, checksum }
  return { meta, ...wrong, offset: round % 3 === 0 ? farIndex : offset, data }
}

const electionTicks = [1, 50, 150, 600_000]
export const bodies: { readonly [K in Message['type']]: (drawn: Drawn) => Body<MessageOf<K>> } = {
  preVote: ({ id }) => ({ last: id }),
  preVoteReply: ({ yes }) => ({ granted: yes }),
  vote: ({ id, rarely }) => ({ last: id, transfer: rarely }),
  voteReply: ({ yes }) => ({ granted: yes }),
  append: ({ id, entries, index }) => ({ previous: id, entries, commitIndex: index }),
  commit: ({ id }) => ({ last: id }),
  stable: ({ index, round, rarely }) => ({ index, ...(rarely && { read: round }) }),
  appendReply: ({ rarely, id, index }) =>
    rarely ? { rejected: true, index, hint: id } : { rejected: false, index: id.index },
  heartbeat: ({ index, round, rarely }) => ({
    commitIndex: index,
    round,
    electionTicks: electionTicks[round % electionTicks.length] ?? 150,
    ...(rarely && { heir: ids[round % ids.length] ?? me }),
    ...(round % 3 === 0 && { quiet: !rarely }),
  }),
  heartbeatReply: ({ round, rarely, yes }) => ({ round, ...(rarely && { priority: round, quiet: yes }) }),
  timeoutNow: () => ({}),
  snapshot: ({ id, configuration, round, yes, rarely }) => chunkBody(id, configuration, round, yes, rarely),
  snapshotReply: ({ id, sending, round, rarely }) => ({
    snapshot: sending !== null && !rarely ? { term: sending.term, index: sending.index } : id,
    offset: [0, 1, 7, 14, sending?.size ?? 50, farIndex][round % 6] ?? 0,
  }),
  readIndex: ({ round }) => ({ id: round }),
  readIndexReply: ({ round, index, rarely }) => ({ id: round, index, rejected: rarely }),
}
export const types = Object.keys(bodies) as Message['type'][]

const message: fc.Arbitrary<MessageDraft> = fc.record({
  do: fc.constant('message' as const),
  type: fc.constantFrom(...types, 'append', 'append', 'append', 'appendReply', 'appendReply', 'heartbeat', 'snapshot'),
  from: someone,
  to: fc.constantFrom(me, me, me, me, me, me, me, me, me, me, me, me, 'a', 'x'),
  termBy,
  id,
  one: spot,
  round: fc.oneof(fc.nat(8), fc.nat(2 ** 40)),
  yes: fc.nat(4).map((n) => n > 0),
  rarely: fc.nat(4).map((n) => n === 0),
  entries: fc.array(entryDraft, { maxLength: 4 }),
  configuration: anyConfiguration,
})

export type Plain =
  | ('read' | 'campaign' | 'forget' | 'stepDown' | 'promise' | 'revoke' | 'retime')
  | ('restart' | 'win' | 'acknowledge' | 'lag' | 'hold')

export type Input =
  | MessageDraft
  | { readonly do: 'tick' | 'stall' | 'finish' | 'old' | 'propose' | 'compact' | 'priority'; readonly n: number }
  | { readonly do: 'configure'; readonly configuration: Configuration }
  | { readonly do: 'take'; readonly from: PeerId; readonly termBy: number }
  | { readonly do: 'unreachable' | 'transfer'; readonly peerId: PeerId }
  | { readonly do: Plain }

export const input: fc.Arbitrary<Input> = fc.oneof(
  { weight: 24, arbitrary: message },
  {
    weight: 4,
    arbitrary: fc.record({ do: fc.constantFrom('tick', 'tick', 'stall'), n: fc.constantFrom(0, 1, 50, 150, 300, 1e6) }),
  },
  {
    weight: 7,
    arbitrary: fc.record({
      do: fc.constantFrom('finish', 'finish', 'finish', 'old', 'propose', 'propose', 'compact', 'priority'),
      n: fc.nat(4),
    }),
  },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('configure' as const), configuration: anyConfiguration }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('take' as const), from: someone, termBy }) },
  {
    weight: 2,
    arbitrary: fc.record({
      do: fc.constantFrom('unreachable', 'transfer'),
      peerId: someone,
    }),
  },
  {
    weight: 9,
    arbitrary: fc.record({
      do: fc.constantFrom(
        ...(['read', 'read', 'campaign', 'forget', 'stepDown', 'promise', 'promise', 'revoke', 'retime'] as const),
        ...(['restart', 'win', 'win', 'acknowledge', 'acknowledge', 'lag', 'hold'] as const),
      ),
    }),
  },
)

/** The state in which a run begins. */
export interface Start {
  readonly voters: number
  readonly isLearner: boolean
  /** By how much the terms of the later entries rise. Null: a peer without any state. */
  readonly rises: readonly number[] | null
  readonly snapshot: boolean
  readonly small: boolean
  /** No message has a higher term than the core, so a leader stays in its role. */
  readonly calm: boolean
  readonly role: Role
}
export const start: fc.Arbitrary<Start> = fc.record({
  voters: fc.constantFrom(1, 2, 2, 2, 3, 3, 4, 5),
  isLearner: fc.nat(6).map((n) => n === 0),
  rises: fc.option(fc.array(fc.constantFrom(0, 0, 1, 2), { maxLength: 6 }), { freq: 6 }),
  snapshot: fc.boolean(),
  small: fc.boolean(),
  calm: fc.boolean(),
  role: fc.constantFrom('follower', 'preCandidate', 'candidate', 'leader'),
})

export function restoredOf({ voters, isLearner, rises, snapshot }: Start): Restored | undefined {
  if (rises === null) return undefined
  const others = ['a', 'b', 'd', 'e'].slice(0, isLearner ? voters : voters - 1)
  const members = isLearner ? configuration(others, [me]) : configuration([...others, me].sort())
  const entries: Entry[] = snapshot ? [] : [configurationEntry(1, 1, members)]
  let term = 1
  for (const rise of rises) {
    term += rise
    entries.push(command(term, entries.length + (snapshot ? 6 : 1), 'old'))
  }
  return {
    hardState: { term, votedFor: null, promisedTo: null, commitIndex: 0 },
    snapshot: snapshot ? snapshotAt({ term: 1, index: 5 }, members) : null,
    entries,
  }
}

function natural(n: number): number {
  return Math.min(Math.max(0, n), Number.MAX_SAFE_INTEGER)
}

function indexAt({ at, by }: Spot, raft: Raft): number {
  const status = raft.status()
  const anchors: Readonly<Record<Anchor, number>> = {
    zero: 0,
    base: status.firstIndex - 1,
    applied: status.appliedIndex,
    stable: status.stableIndex,
    commit: status.commitIndex,
    last: status.lastIndex,
    far: farIndex,
  }
  return natural(anchors[at] + by)
}

function idAt({ spot, termBy }: Id, raft: Raft): EntryId {
  const index = indexAt(spot, raft)
  return { index, term: natural((raft.entryTerm(index) ?? raft.term) + termBy) }
}

export function messageOf(draft: MessageDraft, raft: Raft): Message {
  const { type, from, to } = draft
  const id = idAt(draft.id, raft)
  // A granted pre-vote names the next term.
  const term = natural(raft.term + draft.termBy + (type === 'preVoteReply' && draft.yes ? 1 : 0))
  let previous: EntryId = id
  const entries = draft.entries.map((entry): Entry => {
    previous = { index: natural(previous.index + 1 + entry.skip), term: natural(previous.term + entry.rise) }
    if (entry.kind === 'noop') return noop(previous.term, previous.index)
    if (entry.kind === 'command') return command(previous.term, previous.index, 'sent')
    return configurationEntry(previous.term, previous.index, entry.configuration)
  })
  const sending = raft.status().progress.find(({ peerId }) => peerId === from)?.snapshot ?? null
  const drawn: Drawn = { ...draft, id, entries, index: indexAt(draft.one, raft), sending }
  return { type, from, to, term, ...bodies[type](drawn) } as Message
}
