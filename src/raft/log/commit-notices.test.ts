import { describe, expect, it } from 'vitest'
import type { Message } from '../message.js'
import type { Raft } from '../raft.js'
import { acknowledge, bytes, type CoreOptions, configuration, drain, leader, log, only } from '../test-cluster.js'

const newsTicks = 10
const others = ['b', 'c', 'l']

/**
 * A leader a with the voters b and c and the learner l. All know the commit index, and the last
 * commit notice was some time ago.
 */
function group(limits: CoreOptions = {}, voters = ['a', 'b', 'c']): Raft {
  const learners = ['a', ...others].filter((peerId) => !voters.includes(peerId))
  const raft = leader({ newsTicks, entries: log(voters, [1], learners), ...limits }, others)
  raft.tick(newsTicks)
  drain(raft)
  return raft
}

/** Commits one entry, which b acknowledges at once. Returns the messages that follow the commit. */
function commit(raft: Raft, proposer?: string): Message[] {
  raft.propose(0, [bytes('x')], proposer)
  drain(raft)
  acknowledge(raft, 'b')
  return drain(raft)
}

const told = (messages: readonly Message[]) => messages.map(({ to }) => to)

/** The same group just after a commit notice to b, c and l. */
function busy(raft = group()): Raft {
  expect(told(commit(raft))).toEqual(others)
  return raft
}

describe('commit notices', () => {
  it('go to all members at once after a pause', () => {
    const raft = busy()
    raft.tick(newsTicks)
    expect(told(commit(raft))).toEqual(others)
  })

  it('wait up to `newsTicks` for members without a waiting client, and cover several commits', () => {
    const raft = busy()
    expect([raft.ticksUntilDue(), ...told(commit(raft))]).toEqual([50 - newsTicks])
    raft.tick(4)
    expect([...told(commit(raft)), raft.ticksUntilDue()]).toEqual([newsTicks - 4])
    raft.tick(newsTicks - 5)
    expect(drain(raft)).toEqual([])
    raft.tick(1)
    const { lastIndex } = raft
    const entries = [{ index: lastIndex - 1 }, { index: lastIndex }]
    expect(drain(raft)).toMatchObject([{ type: 'append', to: 'l', commitIndex: lastIndex, entries }])
    // The voters learned of the first commit with the second entry.
    raft.tick(3)
    expect(drain(raft)).toEqual([])
    raft.tick(1)
    expect(drain(raft)).toMatchObject([
      { type: 'commit', to: 'b', last: { index: lastIndex } },
      { type: 'commit', to: 'c', last: { index: lastIndex } },
    ])
    expect(raft.ticksUntilDue()).toBeGreaterThan(newsTicks)
  })

  it('go with the next entries that a voter has to acknowledge', () => {
    const raft = busy()
    commit(raft)
    const { commitIndex } = raft
    raft.propose(0, [bytes('x')])
    expect(only(drain(raft), 'append').map(({ to, commitIndex }) => [to, commitIndex])).toEqual([
      ['b', commitIndex],
      ['c', commitIndex],
    ])
  })

  it.each([
    ['the member that proposed the entry', (raft: Raft) => commit(raft, 'l')],
    [
      'the member that the caller names',
      (raft: Raft) => {
        expect(commit(raft)).toEqual([])
        raft.tell('l')
        return drain(raft)
      },
    ],
    [
      'a member that reads (R1)',
      (raft: Raft) => {
        expect(commit(raft)).toEqual([])
        raft.step({ type: 'readIndex', from: 'l', to: 'a', term: raft.term, id: 1 })
        const { currentRound: round } = raft
        drain(raft)
        raft.step({ type: 'heartbeatReply', from: 'b', to: 'a', term: raft.term, round: round + 1 })
        return drain(raft).filter(({ type }) => type !== 'readIndexReply')
      },
    ],
  ])('go at once to %s', (_, act) => {
    const raft = busy()
    const { lastIndex } = raft
    expect(act(raft)).toMatchObject([{ type: 'append', to: 'l', commitIndex: lastIndex + 1, entries: [{}] }])
    // Only this time. The next notice is delayed again.
    expect(commit(raft)).toEqual([])
  })

  it("go at once to a member that reads under the leader's lease", () => {
    const raft = group({ leaseTicks: 100 })
    raft.tick(50)
    drain(raft)
    raft.step({ type: 'heartbeatReply', from: 'b', to: 'a', term: raft.term, round: raft.currentRound })
    busy(raft)
    expect(commit(raft)).toEqual([])
    raft.step({ type: 'readIndex', from: 'l', to: 'a', term: raft.term, id: 1 })
    expect(drain(raft)).toMatchObject([
      { type: 'readIndexReply', to: 'l', index: raft.commitIndex },
      { type: 'append', to: 'l', commitIndex: raft.commitIndex, entries: [{}] },
    ])
  })

  it('go to all members at once during a handover', () => {
    const raft = busy()
    raft.propose(0, [bytes('x')])
    drain(raft)
    raft.transferLeadership('b')
    acknowledge(raft, 'b')
    expect(told(drain(raft))).toEqual(['b', 'b', 'c', 'l'])
  })

  it('go to all members at once after a change of configuration', () => {
    const raft = busy()
    raft.proposeConfiguration(0, configuration(['a', 'b', 'c'], ['l', 'm']))
    drain(raft)
    acknowledge(raft, 'b')
    expect(told(drain(raft))).toEqual(expect.arrayContaining(others))
  })

  it('are not delayed by a leader that is the only voter', () => {
    const raft = group({}, ['a'])
    for (let i = 0; i < 3; i += 1) {
      raft.propose(0, [bytes('x')])
      expect(told(only(drain(raft), 'append'))).toEqual(others)
    }
  })

  it('are not delayed for a member that needs more entries than fit into its window', () => {
    const raft = busy(group({ maxInflightAppends: 1, maxAppendBytes: 1 }))
    const toLearner = () => only(drain(raft), 'append').filter(({ to }) => to === 'l')
    acknowledge(raft, 'l')
    for (let i = 0; i < 3; i += 1) commit(raft)
    raft.tick(newsTicks)
    for (let index = raft.commitIndex - 2; index <= raft.commitIndex; index += 1) {
      expect(toLearner()).toMatchObject([{ entries: [{ index }] }])
      acknowledge(raft, 'l', index)
    }
  })

  it('[M6] keep a group awake until all members have them', () => {
    const raft = busy()
    for (const peerId of others) acknowledge(raft, peerId)
    drain(raft)
    expect(raft.laggardsWhenIdle()).toEqual([])
    commit(raft)
    for (const peerId of others) acknowledge(raft, peerId)
    expect(drain(raft)).toEqual([])
    expect(raft.laggardsWhenIdle()).toBeNull()
    raft.tick(newsTicks)
    drain(raft)
    for (const peerId of others) acknowledge(raft, peerId)
    expect(raft.laggardsWhenIdle()).toEqual([])
  })

  it('are not delayed unless `newsTicks` is set', () => {
    const raft = leader({ entries: log(['a', 'b', 'c'], [1], ['l']) }, others)
    for (let i = 0; i < 3; i += 1) expect(told(commit(raft))).toEqual(others)
  })
})
