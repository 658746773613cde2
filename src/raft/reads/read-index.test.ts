import { describe, expect, it } from 'vitest'
import type { Raft } from '../raft.js'
import { acknowledge, bytes, Cluster, core, drain, elect, leader, log, only, settle, T } from '../test-cluster.js'

function answer(raft: Raft, from: string, round: number): void {
  raft.step({ type: 'heartbeatReply', from, to: 'a', term: raft.term, round })
}

function follower(): Raft {
  const raft = core('b')
  raft.step({ type: 'heartbeat', from: 'a', to: 'b', term: 1, commitIndex: 0, round: 1, electionTicks: T })
  drain(raft)
  return raft
}

describe('reads at the leader', () => {
  it('[R1] wait for the term’s first commit and then for a round', () => {
    const raft = elect(core('a'), ['b'])
    raft.read(1)
    expect(raft.hasReady()).toBe(false)
    acknowledge(raft, 'b')
    const ready = settle(raft)
    expect(only(ready.messages, 'heartbeat').map(({ to, round }) => [to, round])).toEqual([
      ['b', 1],
      ['c', 1],
    ])
    expect(ready.reads).toEqual([])
    answer(raft, 'c', 1)
    expect(raft.ready().reads).toEqual([{ id: 1, index: 2 }])
  })

  it('are confirmed only by a later round, and one round confirms all reads of a turn', () => {
    const raft = leader()
    raft.tick(50)
    drain(raft)
    raft.read(1)
    raft.read(2)
    raft.step({ type: 'readIndex', from: 'l', to: 'a', term: 2, id: 1 })
    const ready = settle(raft)
    expect(ready.reads).toEqual([])
    expect(only(ready.messages, 'heartbeat').map(({ round }) => round)).toEqual([2, 2])
    answer(raft, 'b', 1)
    expect([raft.confirmedRound, raft.hasReady()]).toEqual([1, false])
    answer(raft, 'b', 2)
    expect(raft.ready()).toMatchObject({
      messages: [{ type: 'readIndexReply', to: 'l', id: 1, index: 2, rejected: false }],
      reads: [
        { id: 1, index: 2 },
        { id: 2, index: 2 },
      ],
    })
  })

  it('get an answer for each request, even if two have the same id', () => {
    const raft = leader()
    raft.read(7)
    drain(raft)
    raft.propose(0, [bytes('x')])
    drain(raft)
    acknowledge(raft, 'b')
    raft.read(7)
    const { reads } = settle(raft)
    expect(reads).toEqual([])
    answer(raft, 'c', 2)
    expect(raft.ready().reads).toEqual([
      { id: 7, index: 2 },
      { id: 7, index: 3 },
    ])
  })

  it('fail when the leader steps down, including those of followers', () => {
    const raft = leader()
    raft.read(1)
    drain(raft)
    raft.read(2)
    raft.step({ type: 'readIndex', from: 'l', to: 'a', term: 2, id: 5 })
    raft.stepDown()
    const ready = raft.ready()
    expect(ready.reads).toEqual([
      { id: 1, index: null },
      { id: 2, index: null },
    ])
    expect(ready.messagesAfterWrite).toMatchObject([{ type: 'readIndexReply', to: 'l', id: 5, rejected: true }])
  })

  it('[R1] are confirmed at once if the leader is the only voter, even with learners', () => {
    const raft = leader({ entries: log(['a'], [1], ['l']) }, [])
    raft.read(1)
    expect(raft.ready().reads).toEqual([{ id: 1, index: 2 }])
    expect([raft.currentRound, raft.confirmedRound]).toEqual([1, 1])
  })

  it('[S5] rounds count within a term, need a quorum of voters, and their confirmed number never decreases', () => {
    const raft = leader({ entries: log(['a', 'b', 'c'], [1], ['l']) })
    expect([raft.currentRound, raft.confirmedRound]).toEqual([0, 0])
    for (let i = 0; i < 3; i++) {
      raft.tick(50)
      drain(raft)
      answer(raft, 'l', raft.currentRound)
    }
    expect([raft.currentRound, raft.confirmedRound]).toEqual([3, 0])
    answer(raft, 'b', 2)
    answer(raft, 'b', 1)
    answer(raft, 'c', 9)
    expect(raft.confirmedRound).toBe(2)
    expect(raft.status().progress.map(({ peerId, round }) => [peerId, round])).toEqual([
      ['b', 2],
      ['c', 0],
      ['l', 3],
    ])
    raft.stepDown()
    expect([raft.currentRound, raft.confirmedRound]).toEqual([0, 0])
  })
})

describe('reads at a follower', () => {
  it('go to the leader and return with an index to wait for', () => {
    const raft = follower()
    raft.read(3)
    const [request] = only(drain(raft), 'readIndex')
    expect(request).toMatchObject({ to: 'a', term: 1 })
    const reply = {
      type: 'readIndexReply',
      from: 'a',
      to: 'b',
      term: 1,
      id: request?.id ?? 0,
      rejected: false,
    } as const
    raft.step({ ...reply, index: 4 })
    raft.step({ ...reply, index: 9 })
    expect(raft.ready().reads).toEqual([{ id: 3, index: 4 }])
    expect(raft.hasReady()).toBe(false)
  })

  it('never use an index of a deposed leader', () => {
    const raft = follower()
    raft.read(3)
    const [request] = only(drain(raft), 'readIndex')
    raft.step({ type: 'heartbeat', from: 'c', to: 'b', term: 2, commitIndex: 0, round: 1, electionTicks: T })
    expect(raft.ready().reads).toEqual([{ id: 3, index: null }])
    const late = {
      type: 'readIndexReply',
      from: 'a',
      to: 'b',
      id: request?.id ?? 0,
      index: 4,
      rejected: false,
    } as const
    raft.step({ ...late, term: 1 })
    raft.step({ ...late, term: 2 })
    expect(raft.ready().reads).toEqual([])
  })

  it('accept the answer of a leader that was given up, as long as the term is the same', () => {
    const raft = follower()
    raft.read(3)
    const [request] = only(drain(raft), 'readIndex')
    raft.tick(2 * T)
    drain(raft)
    expect(raft.status()).toMatchObject({ role: 'preCandidate', leader: null, term: 1 })
    const reply = { type: 'readIndexReply', from: 'a', to: 'b', term: 1, id: request?.id ?? 0 } as const
    raft.step({ ...reply, from: 'c', index: 9, rejected: false })
    raft.step({ ...reply, index: 4, rejected: false })
    expect(raft.ready().reads).toEqual([{ id: 3, index: 4 }])
  })

  it('have different ids on the wire in each life, so that a late answer to an earlier life is ignored', () => {
    const ids = [1, 2].map((seed) => {
      const raft = core('b', { seed })
      raft.step({ type: 'heartbeat', from: 'a', to: 'b', term: 1, commitIndex: 0, round: 1, electionTicks: T })
      raft.read(1)
      return only(drain(raft), 'readIndex')[0]?.id
    })
    expect(ids[0]).not.toBe(ids[1])
  })

  it('fail at once without a leader, on a broken connection and on a refusal, and otherwise after 32 election time-outs', () => {
    const raft = core('b')
    raft.read(1)
    expect(raft.ready().reads).toEqual([{ id: 1, index: null }])

    const waiting = follower()
    waiting.read(2)
    drain(waiting)
    for (let i = 1; i < 32 * T; i += 1) {
      waiting.tick(1)
      waiting.step({ type: 'heartbeat', from: 'a', to: 'b', term: 1, commitIndex: 0, round: i + 1, electionTicks: T })
      expect(waiting.ready().reads).toEqual([])
    }
    expect(waiting.ticksUntilDue()).toBe(1)
    waiting.tick(1)
    expect(waiting.ready().reads).toEqual([{ id: 2, index: null }])

    const cutOff = follower()
    cutOff.read(4)
    drain(cutOff)
    cutOff.reportUnreachable('c')
    expect(cutOff.ready().reads).toEqual([])
    cutOff.reportUnreachable('a')
    expect(cutOff.ready().reads).toEqual([{ id: 4, index: null }])

    const refused = follower()
    refused.read(3)
    const [request] = only(drain(refused), 'readIndex')
    const id = request?.id ?? 0
    refused.step({ type: 'readIndexReply', from: 'a', to: 'b', term: 1, id, index: 0, rejected: true })
    expect(refused.ready().reads).toEqual([{ id: 3, index: null }])
  })

  it('are refused at once by a peer that is not the leader, and a peer with an older term learns the new one', () => {
    const raft = core('b', { hardState: { term: 3 } })
    raft.step({ type: 'readIndex', from: 'c', to: 'b', term: 3, id: 1 })
    raft.step({ type: 'readIndex', from: 'c', to: 'b', term: 2, id: 2 })
    expect(drain(raft)).toMatchObject([
      { type: 'readIndexReply', term: 3, id: 1, rejected: true },
      { type: 'readIndexReply', term: 3, id: 2, rejected: true },
    ])
  })

  it('see earlier commits at every peer of a healthy cluster', () => {
    const cluster = new Cluster({ voters: ['a', 'b', 'c'], learners: ['l'] })
    const { raft } = cluster.elect()
    cluster.run(T)
    raft.propose(0, [bytes('x')])
    cluster.stabilize()
    for (const node of cluster.nodes.values()) node.raft.read(1)
    cluster.stabilize()
    for (const node of cluster.nodes.values()) expect(node.reads).toEqual([{ id: 1, index: raft.commitIndex }])
  })
})
