// For tests: generators of all that a host may send.
import * as fc from 'fast-check'
import type { Configuration, Entry } from '../../raft/entry.js'
import type { Message, MessageOf } from '../../raft/message.js'
import { flows } from './flows.js'
import { type Frame, type Item, protocolVersion } from './frame.js'
import { greetingVersion } from './greeting.js'
import { packet } from './test-packets.js'

export const index = fc.oneof(
  fc.nat(30),
  fc.constantFrom(2 ** 31, 2 ** 32, 2 ** 52, Number.MAX_SAFE_INTEGER),
  fc.maxSafeNat(),
)
// Adding 0 turns -0 into 0, which is what a decoded frame has.
export const time = fc
  .oneof(index, fc.double({ noNaN: true, noDefaultInfinity: true }), fc.constantFrom(0.1, 5e-324))
  .map((time) => time + 0)
const letters = [...'ABYZabyz0189_-']
// Names that every object has are refused as peer ids. A test below checks that.
export const peerId = fc
  .string({ unit: fc.constantFrom(...letters), minLength: 1, maxLength: 64 })
  .filter((id) => !['__proto__', 'constructor', 'prototype'].includes(id))
const unit = fc.oneof(
  fc.integer({ min: 0, max: 0xd7ff }).map((code) => String.fromCharCode(code)),
  fc.constantFrom('\ufeff', '\0', 'a'),
)
const text = fc.string({ unit, maxLength: 64 }).map((text) => text.slice(0, 64))
export const bytes = fc.uint8Array({ maxLength: 40 })
const entryId = fc.record({ term: index, index })
export const incarnation = fc.record({ counter: index, nonce: text })
/**
 * The role of each member. A voter may be outgoing too (`both`), and an outgoing one may be the
 * next learner (`next`).
 */
export const parts = ['voter', 'learner', 'outgoing', 'both', 'next'] as const
const members = fc.uniqueArray(fc.tuple(peerId, fc.constantFrom(...parts)), {
  minLength: 1,
  maxLength: 8,
  selector: ([id]) => id,
})
export const configuration: fc.Arbitrary<Configuration> = fc
  .tuple(members, fc.dictionary(peerId, incarnation, { maxKeys: 4, noNullPrototype: true }))
  .map(([[first, ...others], incarnations]) => {
    const all = first ? [[first[0], 'voter'] as const, ...others] : []
    const of = (...kinds: readonly string[]) => all.flatMap(([id, part]) => (kinds.includes(part) ? [id] : [])).sort()
    return {
      ...{ voters: of('voter', 'both'), outgoing: of('outgoing', 'both', 'next') },
      ...{ learners: of('learner'), learnersNext: of('next'), incarnations },
    }
  })

const entryBody = fc.oneof(
  fc.record({ type: fc.constant('command' as const), data: bytes }),
  fc.record({ type: fc.constant('configuration' as const), configuration }),
  fc.record({ type: fc.constant('noop' as const) }),
)
export const append = fc
  .record({
    previous: fc.record({ term: index, index: fc.maxSafeNat().map((n) => Math.min(n, 2 ** 52)) }),
    bodies: fc.array(fc.tuple(index, time, entryBody), { maxLength: 4 }),
    commitIndex: index,
  })
  .map(({ previous, bodies, commitIndex }) => {
    const entries = bodies.map(
      ([term, time, body], i): Entry => ({ term, time, index: previous.index + 1 + i, ...body }),
    )
    return { previous, entries, commitIndex }
  })

type Body<T> = T extends Message ? Omit<T, 'from' | 'to' | 'term' | 'type'> : never

const granted = fc.boolean()
export const bodies: { readonly [K in Message['type']]: fc.Arbitrary<Body<MessageOf<K>>> } = {
  preVote: fc.record({ last: entryId }),
  preVoteReply: fc.record({ granted }),
  vote: fc.record({ last: entryId, transfer: fc.boolean() }),
  voteReply: fc.record({ granted }),
  append,
  commit: fc.record({ last: entryId }),
  stable: fc.record({ index, read: index }, { requiredKeys: ['index'] }),
  appendReply: fc.oneof(
    fc.record({ rejected: fc.constant(false as const), index }),
    fc.record({ rejected: fc.constant(true as const), index, hint: entryId }),
  ),
  heartbeat: fc.record(
    {
      commitIndex: index,
      round: index,
      electionTicks: fc.integer({ min: 1, max: 600_000 }),
      heir: peerId,
      quiet: fc.constant(true),
    },
    { requiredKeys: ['commitIndex', 'round', 'electionTicks'] },
  ),
  heartbeatReply: fc.record(
    { round: index, priority: index.map((n) => Math.max(1, n)), quiet: fc.constant(true) },
    { requiredKeys: ['round'] },
  ),
  timeoutNow: fc.constant({}),
  snapshot: fc
    .record({
      meta: fc.record({ term: index, index, configuration, time }),
      offset: fc.nat(),
      data: bytes,
      rest: fc.nat(),
      checksum: fc.integer({ min: 0, max: 2 ** 32 - 1 }),
    })
    .map(({ rest, ...chunk }) => ({ ...chunk, size: chunk.offset + chunk.data.length + rest })),
  snapshotReply: fc.record({ snapshot: entryId, offset: index }),
  readIndex: fc.record({ id: index }),
  readIndexReply: fc.record({ id: index, index, rejected: fc.boolean() }),
}
/** Without sender and receiver, which are in the frame's head. */
const addressed = fc.record({ term: index })
export const message: fc.Arbitrary<Message> = fc.oneof(
  ...Object.entries(bodies).map(([type, body]) =>
    fc.tuple(addressed, body as fc.Arbitrary<object>).map(([head, body]) => ({ type, ...head, ...body }) as Message),
  ),
)

const span = time.map(Math.abs)

type ItemBody<T> = T extends Item ? Omit<T, 'type'> : never
type ItemOf<K> = Extract<Item, { readonly type: K }>
export const itemBodies: { readonly [K in Exclude<Item['type'], 'hello'>]: fc.Arbitrary<ItemBody<ItemOf<K>>> } = {
  raft: fc.record({ group: index, message }),
  submit: fc.record({ instructions: fc.array(bytes, { maxLength: 4 }) }),
  newcomer: fc.record({ instructions: fc.array(bytes, { maxLength: 2 }) }),
  alive: fc.record({ session: index, monotonic: time, wall: time }),
  echo: fc.record({ session: index, monotonic: time, wall: time, clusterTime: time, commitIndex: index }),
  admit: fc.record({ learnerOnly: fc.boolean() }),
  replica: fc.record({ body: bytes }),
  goodbye: fc.record(
    { session: index, lastNumber: index, vote: fc.option(index), heir: peerId },
    { requiredKeys: ['session', 'lastNumber', 'vote'] },
  ),
  departed: fc.record({ peerId, incarnation, proof: fc.constantFrom('goodbye', 'death'), lastNumber: index }),
  links: fc.record({ peerIds: fc.array(peerId, { maxLength: 4 }) }),
  linksChanged: fc.record({ added: fc.array(peerId, { maxLength: 4 }), removed: fc.array(peerId, { maxLength: 4 }) }),
  full: fc.record({ max: fc.nat() }),
  signal: fc.record({ from: peerId, to: peerId, text }),
  relay: fc.record({ from: peerId, to: peerId, body: bytes }),
  ping: fc.record({ time }),
  pong: fc.record({ time }),
  recover: fc.record({ forkId: text }),
  position: fc.record({ forkId: text, position: fc.option(fc.record({ term: index, last: entryId })) }),
  lead: fc.record({ forkId: text, term: index, members: index }),
  claim: fc.record({
    claim: fc.record({
      hasQuorum: fc.boolean(),
      foundedAt: index,
      lastCommand: entryId,
      branches: fc.array(fc.record({ forkId: text, members: index, lastCommand: entryId }), { maxLength: 4 }),
    }),
  }),
  archived: fc.record({ peerIds: fc.array(peerId, { maxLength: 4 }) }),
  forgotten: fc.record({ body: fc.uint8Array({ maxLength: 40 }) }),
  lastVote: fc.record({ peerId, incarnation, to: peerId, term: index }),
  askAnswers: fc.record({ session: index }),
  answers: fc.record({ session: index, body: fc.uint8Array({ maxLength: 20 }) }),
  yield: fc.record({ vote: index }),
  condition: fc.record({
    ...{ visible: fc.boolean(), phone: fc.boolean(), frozen: fc.boolean(), learnerOnly: fc.boolean() },
    ...{ stayed: span, fitFor: span, rtt: fc.option(span) },
  }),
  part: fc.record({
    flow: fc.constantFrom(...flows),
    frame: fc.nat(),
    size: fc.integer({ min: 200, max: 2 ** 25 }),
    offset: fc.nat(100),
    data: fc.uint8Array({ maxLength: 100 }),
  }),
  partReply: fc.record({ flow: fc.constantFrom(...flows), frame: fc.nat(), end: fc.nat() }),
  unmerged: fc.record({ body: fc.uint8Array({ maxLength: 100 }) }),
  backlog: fc.record({ bytes: fc.nat(), index: fc.nat() }),
  lastState: fc.record({
    meta: fc.record({ term: index, index, configuration, time }),
    data: fc.uint8Array({ maxLength: 100 }),
  }),
  channel: fc.record({ from: fc.option(peerId), to: fc.option(peerId), packet }),
  wake: fc.record({}),
}
export const item: fc.Arbitrary<Item> = fc.oneof(
  ...Object.entries(itemBodies).map(([type, body]) =>
    (body as fc.Arbitrary<object>).map((body) => ({ type, ...body }) as Item),
  ),
)
const roomId = text.filter((id) => id.length > 0)
const foundation = fc.record({ term: index, index, previousTerm: index, members: index })
export const hello = fc
  .record({
    browserId: text,
    founded: fc.boolean(),
    joined: fc.boolean(),
    resident: fc.boolean(),
    canApply: index,
    roomVersion: index,
  })
  .chain((hello) => fc.tuple(fc.constant(hello), fc.integer({ min: 1, max: 2 ** 40 }), fc.nat()))
  .map(([hello, oldest, more]): Item => ({ type: 'hello', speaks: { oldest, newest: oldest + more }, ...hello }))
export const said = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({ version: fc.constant(protocolVersion), items: fc.array(item, { maxLength: 5 }) }),
  },
  { weight: 1, arbitrary: fc.record({ version: fc.constant(greetingVersion), items: fc.tuple(hello) }) },
)
export const frame: fc.Arbitrary<Frame> = fc
  .record({
    said,
    lineage: fc.option(
      fc.record({ roomId, epoch: index, forkId: text, foundation }, { requiredKeys: ['roomId', 'epoch', 'forkId'] }),
    ),
    from: peerId,
    fromIncarnation: incarnation,
    to: peerId,
    toIncarnation: fc.option(incarnation),
  })
  .map(({ said: { version, items }, ...head }) => ({
    ...{ version, ...head },
    items: items.map((item) => addressedBy(head, item)),
  }))

export function addressedBy({ from, to }: Pick<Frame, 'from' | 'to'>, item: Item): Item {
  return item.type === 'raft' ? { ...item, message: { ...item.message, from, to } } : item
}
