import { describe, expect, it } from 'vitest'
import type { Message } from '../message.js'
import type { Raft } from '../raft.js'
import {
  acknowledge,
  bytes,
  Cluster,
  configuration,
  core,
  drain,
  elect,
  leader,
  log,
  only,
  T,
} from '../test-cluster.js'

const three = ['a', 'b', 'c']
const five = [...three, 'd', 'e']

/** What leader a sends when the read of that peer arrives. */
function ask(raft: Raft, from: string): Message[] {
  raft.step({ type: 'readIndex', from, to: 'a', term: raft.term, id: 7 })
  return drain(raft)
}

describe('[R3] a leader that is a quorum together with the reader', () => {
  it.each([[['a', 'b']], [three]])('answers without a round: %j', (voters) => {
    const raft = leader({ entries: log(voters, [1]) }, voters.slice(1))
    expect(ask(raft, 'b')).toMatchObject([{ type: 'readIndexReply', to: 'b', id: 7, index: 2, rejected: false }])
  })

  it('answers without a round while its vote is promised, and refuses once it has cast it', () => {
    const raft = leader({ entries: log(['a', 'b'], [1]) }, ['b'])
    expect(raft.promiseVote()).toBe(true)
    expect(only(ask(raft, 'b'), 'readIndexReply')).toMatchObject([{ rejected: false }])
    raft.stepDown()
    raft.step({ type: 'readIndex', from: 'b', to: 'a', term: 2, id: 8 })
    expect(only(drain(raft), 'readIndexReply')).toMatchObject([{ id: 8, term: 3, rejected: true }])
  })

  it('refuses a request of an earlier term', () => {
    const raft = leader()
    raft.step({ type: 'readIndex', from: 'b', to: 'a', term: 1, id: 7 })
    expect(drain(raft)).toMatchObject([{ type: 'readIndexReply', rejected: true }])
  })

  it('names no index before the first commit of its term', () => {
    expect(ask(elect(core('a'), ['b']), 'b')).toEqual([])
  })

  it('names an index that it has not committed only in a stable message, and answers after the commit', () => {
    const raft = leader()
    raft.propose(0, [bytes('x')], 'c')
    drain(raft)
    const messages = ask(raft, 'b')
    expect(only(messages, 'stable')).toMatchObject([{ to: 'b', index: 3, read: 7 }])
    expect(only(messages, 'readIndexReply')).toEqual([])
    raft.step({ type: 'heartbeatReply', from: 'b', to: 'a', term: 2, round: raft.currentRound })
    acknowledge(raft, 'b')
    const later = drain(raft)
    // A follower that never got the stable message needs both.
    expect(only(later, 'readIndexReply')).toMatchObject([{ to: 'b', id: 7, index: 3 }])
    expect(only(later, 'commit')).toContainEqual(expect.objectContaining({ to: 'b', last: { term: 2, index: 3 } }))
  })
})

describe('[R3] a read needs a round', () => {
  function expectRound(raft: Raft, from: string): void {
    expect(new Set(ask(raft, from).map(({ type }) => type))).toEqual(new Set(['heartbeat']))
  }

  it('if a learner or a stranger asks', () => {
    for (const from of ['l', 'x']) expectRound(leader({ entries: log(['a', 'b'], [1], ['l']) }, ['b']), from)
  })

  it.each([4, 5])('among %i voters', (count) => {
    const voters = five.slice(0, count)
    expectRound(leader({ entries: log(voters, [1]) }, voters.slice(1)), 'b')
  })

  it.each([
    ['during a joint change', ['a', 'b', 'x']],
    ['once a fourth voter is proposed', [...three, 'd']],
    ['once the removal of the reader is proposed', ['a', 'c']],
    ['once the removal of the leader is proposed', ['b', 'c']],
  ])('%s', (_, voters) => {
    const raft = leader()
    expect(raft.proposeConfiguration(0, configuration(voters)).accepted).toBe(true)
    drain(raft)
    expectRound(raft, 'b')
  })
})

describe('[R3] a follower that hears the index of its read in a stable message', () => {
  /** Follower b of term 2 has asked, and has been told to wait for entry 2, which it lacks. */
  function waiting(from = 'a'): { raft: Raft; append: Message } {
    const raft = core('b')
    const head = { from: 'a', to: 'b', term: 2 } as const
    raft.step({ ...head, type: 'heartbeat', commitIndex: 0, round: 1, electionTicks: T })
    raft.read(1)
    const read = only(drain(raft), 'readIndex')[0]?.id ?? 0
    raft.step({ ...head, from, type: 'stable', index: 2, read })
    const entries = [{ type: 'noop', term: 2, index: 2, time: 0 }] as const
    return { raft, append: { ...head, type: 'append', previous: { term: 1, index: 1 }, entries, commitIndex: 0 } }
  }

  it('serves the read once that entry is on its own disk', () => {
    const { raft, append } = waiting()
    raft.step(append)
    const { reads, sequence } = raft.ready()
    expect(reads).toEqual([])
    raft.persisted(sequence)
    expect(raft.ready().reads).toEqual([{ id: 1, index: 2 }])
  })

  it('fails the read in a new term, whose log may never reach that index', () => {
    const { raft } = waiting()
    raft.step({ type: 'heartbeat', from: 'c', to: 'b', term: 3, commitIndex: 0, round: 1, electionTicks: T })
    expect(raft.ready().reads).toEqual([{ id: 1, index: null }])
  })

  it('takes it only from the peer that it has asked', () => {
    const { raft, append } = waiting('c')
    raft.step(append)
    raft.persisted(raft.ready().sequence)
    expect(raft.ready().reads).toEqual([])
  })
})

it.each([
  ['a learner', three, ['l']],
  ['one of five voters', five, []],
])('[R3] a replaced leader does not answer %s from the past', (_, voters, learners) => {
  const cluster = new Cluster({ voters, learners })
  const old = cluster.elect()
  cluster.run(T)
  const others = voters.filter((peerId) => peerId !== old.peerId)
  const reader = cluster.node(learners[0] ?? others.pop() ?? '')
  cluster.filter = ({ from, to }) => others.includes(from) === others.includes(to)
  // No time passes, so the old leader does not notice that it has lost its quorum.
  for (const peerId of others) cluster.raft(peerId).forgetLeader(others[0] ?? null)
  cluster.stabilize()
  expect(cluster.raft(others[0] ?? '').commitIndex).toBeGreaterThan(old.raft.commitIndex)
  expect(old.raft.role).toBe('leader')
  reader.raft.read(1)
  cluster.stabilize()
  expect(reader.reads).toEqual([])
})
