import { describe, expect, it } from 'vitest'
import type { Raft } from '../raft.js'
import { acknowledge, bytes, core, drain, leader, log, only, T } from '../test-cluster.js'

const leaseTicks = 100

/** A leader whose heartbeat round was sent 20 ticks before b answered it. */
function holder(): Raft {
  const raft = leader({ leaseTicks })
  raft.tick(50)
  drain(raft)
  raft.tick(20)
  raft.step({ type: 'heartbeatReply', from: 'b', to: 'a', term: 2, round: raft.currentRound })
  return raft
}

const read = (raft: Raft) => {
  raft.read(1)
  return raft.ready().reads
}
const served = [{ id: 1, index: 2 }]

describe('a read under a lease', () => {
  it('needs no round while the lease lasts, which counts from when its round was sent', () => {
    const raft = holder()
    expect(read(raft)).toEqual(served)
    raft.tick(79)
    expect(read(raft)).toEqual(served)
    raft.tick(1)
    expect(read(raft)).toEqual([])
  })

  it('takes a follower one round trip', () => {
    const raft = holder()
    raft.step({ type: 'readIndex', from: 'c', to: 'a', term: 2, id: 7 })
    expect(only(drain(raft), 'readIndexReply')).toMatchObject([{ to: 'c', id: 7, index: 2, rejected: false }])
  })

  it('is impossible unless `leaseTicks` is set', () => {
    const raft = leader()
    raft.tick(50)
    drain(raft)
    raft.step({ type: 'heartbeatReply', from: 'b', to: 'a', term: 2, round: raft.currentRound })
    expect(read(raft)).toEqual([])
  })

  it('is impossible after a sleep, because the lease has expired', () => {
    const raft = holder()
    raft.tick(60_000)
    expect(read(raft)).not.toEqual(served)
  })

  it('is impossible during a handover, and possible again if the target was not told yet', () => {
    const raft = holder()
    raft.propose(0, [bytes('x')])
    drain(raft)
    raft.transferLeadership('b')
    expect(read(raft)).toEqual([])
    raft.reportUnreachable('b')
    raft.read(2)
    expect(raft.ready().reads).toEqual([{ id: 2, index: 2 }])
  })

  it('is impossible for the rest of the term once a voter was told to take over, because that message may come late', () => {
    const raft = holder()
    raft.transferLeadership('b')
    drain(raft)
    raft.tick(T)
    expect(raft.status()).toMatchObject({ role: 'leader', transferringTo: null })
    drain(raft)
    raft.tick(50)
    drain(raft)
    for (const from of ['b', 'c']) {
      raft.step({ type: 'heartbeatReply', from, to: 'a', term: 2, round: raft.currentRound })
    }
    drain(raft)
    expect(read(raft)).toEqual([])
  })

  it('[M2] is impossible while a vote is promised', () => {
    const raft = leader({ leaseTicks, entries: log(['a', 'b'], [1]) }, ['b'])
    raft.tick(50)
    drain(raft)
    raft.step({ type: 'heartbeatReply', from: 'b', to: 'a', term: 2, round: raft.currentRound })
    expect(read(raft)).toEqual(served)
    raft.promiseVote()
    expect(read(raft)).toEqual([])
  })

  it('waits for entries that a follower may already treat as committed', () => {
    const raft = holder()
    raft.propose(0, [bytes('x')], 'b')
    drain(raft)
    expect(read(raft)).toEqual([])
    acknowledge(raft, 'b')
    raft.read(2)
    expect(raft.ready().reads).toContainEqual({ id: 2, index: 3 })
  })

  it('is impossible before the term’s first commit', () => {
    const raft = core('a', { leaseTicks, entries: log(['a', 'b', 'c'], [1]) })
    raft.tick(2 * T)
    raft.campaign()
    drain(raft)
    for (const type of ['preVoteReply', 'voteReply'] as const) {
      raft.step({ type, from: 'b', to: 'a', term: 2, granted: true })
      drain(raft)
    }
    raft.tick(50)
    drain(raft)
    raft.step({ type: 'heartbeatReply', from: 'b', to: 'a', term: 2, round: raft.currentRound })
    expect([raft.role, read(raft)]).toEqual(['leader', []])
  })

  it('needs no lease if the leader is the only voter', () => {
    const raft = leader({ leaseTicks, entries: log(['a'], [1]) }, [])
    expect(read(raft)).toEqual(served)
  })
})

it('with leases, a restarted voter grants no vote for one time-out, because it may have followed a leader just before', () => {
  const vote = { type: 'vote', from: 'c', to: 'b', term: 2, last: { term: 1, index: 1 }, transfer: false } as const
  const raft = core('b', { leaseTicks })
  raft.step(vote)
  expect(drain(raft)).toEqual([])
  raft.tick(T - 1)
  raft.step(vote)
  expect(drain(raft)).toEqual([])
  raft.tick(1)
  raft.step(vote)
  expect(only(drain(raft), 'voteReply')).toMatchObject([{ granted: true }])
})

it('refuses a lease that is not shorter than the election time-out', () => {
  expect(() => core('a', { leaseTicks: T })).toThrow('leaseTicks must be less than electionTicks')
})
