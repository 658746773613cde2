import { afterEach, describe, expect, it, vi } from 'vitest'
import { Raft, RaftGroups } from '../index.js'
import { bytes, configuration, T, timing } from '../test-cluster.js'
import { type Letter, Processes, type ProcessesOptions } from './test-groups.js'
import type { PeerMessage } from './types.js'

const peers = ['a', 'b', 'c']
const heartbeat = timing.heartbeatTicks

/**
 * Processes whose groups all rest. Each one leads every third group, or `leader` leads all of them.
 */
function resting(options: Partial<ProcessesOptions> = {}, leader?: string): Processes {
  const processes = new Processes({ peers, groups: 3, ...options })
  const { groups } = processes.options
  for (let id = 1; id <= groups; id++) processes.lead(leader ?? peers[id % 3] ?? 'a', id)
  processes.until(() => processes.isAllQuiet())
  processes.run(T)
  processes.sent = []
  return processes
}

const ofGroups = (letters: readonly Letter[]) => letters.flatMap(({ id, message }) => (id === null ? [] : [message]))
const namesOf = (letters: readonly Letter[]) =>
  letters.map(({ message: { type, from, to } }) => `${type} ${from}${to}`).sort()

afterEach(() => void vi.restoreAllMocks())

describe('the cost of idle groups', () => {
  it('1,000 resting groups on 3 peers cost one beat and one answer per pair and heartbeat interval, and no call of a core', () => {
    const processes = resting({ groups: 1000 })
    const touched = (['tick', 'step', 'hasReady', 'ready', 'ticksUntilDue', 'wake'] as const).map((name) =>
      vi.spyOn(Raft.prototype, name),
    )
    for (let interval = 0; interval < 20; interval++) {
      processes.sent = []
      processes.run(heartbeat)
      const pairs = ['ab', 'ac', 'ba', 'bc', 'ca', 'cb']
      const expected = [...pairs.map((pair) => `beat ${pair}`), ...pairs.map((pair) => `beatReply ${pair}`)]
      expect(namesOf(processes.sent), 'nothing else is sent').toEqual(expected)
    }
    for (const spy of touched) expect(spy, 'a resting group costs nothing').not.toHaveBeenCalled()
    for (const { groups } of processes.up) {
      expect(groups.ticksUntilDue(), 'the host sleeps until the next beat').toBeGreaterThan(0)
      expect(groups.ticksUntilDue()).toBeLessThanOrEqual(heartbeat)
    }
  })

  it('if one peer leads all groups, only this peer sends beats', () => {
    const processes = resting({ groups: 10 }, 'a')
    processes.run(heartbeat)
    expect(namesOf(processes.sent), 'one beat for each pair with a leader').toEqual([
      'beat ab',
      'beat ac',
      'beatReply ba',
      'beatReply ca',
    ])
  })

  it('only awake groups are ticked', () => {
    const processes = resting({ groups: 50 })
    processes.at('b').groups.use(1, (raft) => raft.propose(0, [bytes('x')]))
    processes.stabilize()
    const ticked = vi.spyOn(Raft.prototype, 'tick')
    processes.run(heartbeat)
    expect(ticked.mock.calls.length, 'one group is awake on three peers').toBeLessThan(3 * 10)
    expect(ticked.mock.calls.length).toBeGreaterThan(0)
  })

  it('a group with one member needs no beats', () => {
    const processes = new Processes({ peers: ['a'], groups: 5 })
    processes.until(() => processes.isAllQuiet())
    processes.sent = []
    processes.run(10 * T)
    expect([processes.sent, processes.isAllQuiet()]).toEqual([[], true])
    processes.at('a').groups.use(1, (raft) => raft.propose(0, [bytes('x')]))
    processes.stabilize()
    expect(processes.at('a').groups.status(1)).toMatchObject({ quiet: false, commitIndex: 3 })
  })

  it('the status of a resting group says that it is quiet and its members are active', () => {
    const { groups } = resting({}, 'a').at('a')
    const { quiet, role, progress } = groups.status(1)
    expect({ quiet, role }).toEqual({ quiet: true, role: 'leader' })
    expect(
      progress.map(({ active }) => active),
      'a resting member is not down',
    ).toEqual([true, true])
  })
})

describe('a resting group wakes with', () => {
  const wakes = (processes: Processes, id: number) => {
    const at = (peerId: string) => processes.at(peerId).groups
    for (const peerId of peers) {
      expect(at(peerId).status(id).quiet, `the group is awake on ${peerId}`).toBe(false)
      expect(at(peerId).status(id === 1 ? 2 : 1).quiet, 'another group still rests').toBe(true)
    }
    processes.until(() => processes.isAllQuiet())
    const terms = peers.map((peerId) => at(peerId).view(id)?.term)
    expect(terms, 'the group rests again under the same leader').toEqual([2, 2, 2])
  }

  it('a proposal at the leader', () => {
    const processes = resting({}, 'a')
    const { groups } = processes.at('a')
    expect(groups.use(1, (raft) => raft.propose(0, [bytes('x')]))).toMatchObject({ accepted: true })
    processes.stabilize()
    const commits = peers.map((peerId) => processes.at(peerId).groups.view(1)?.commitIndex)
    expect(commits, 'the entry is committed on all peers').toEqual([3, 3, 3])
    processes.run(heartbeat)
    wakes(processes, 1)
  })

  it('a proposal at a follower, which refuses it, names the leader, and wakes it', () => {
    const processes = resting({}, 'a')
    const { groups } = processes.at('b')
    expect(groups.use(1, (raft) => raft.propose(0, [bytes('x')]))).toMatchObject({ reason: 'not-leader', leader: 'a' })
    processes.run(10)
    wakes(processes, 1)
    const campaigns = ofGroups(processes.sent).filter(({ type }) => type === 'preVote')
    expect(campaigns, 'no peer has to campaign').toEqual([])
  })

  it.each(['a', 'b'])('[R1] a read at %s, which waits for a round of its own', (peerId) => {
    const processes = resting({ raft: { leaseTicks: T - 1 } }, 'a')
    const process = processes.at(peerId)
    process.groups.use(2, (raft) => raft.read(7))
    processes.pumpAll()
    expect(process.reads, 'beats do not confirm a read').toEqual([])
    processes.stabilize()
    expect(process.reads).toEqual([{ group: 2, id: 7, index: 2 }])
    processes.run(10)
    wakes(processes, 2)
  })

  it('[M6] a read of the leader, which waits for a round even if the lease is recent', () => {
    const processes = new Processes({ peers, groups: 1, raft: { leaseTicks: T - 1 } })
    processes.lead('a', 1)
    const { groups, reads } = processes.at('a')
    processes.until(() => groups.status(1).quiet)
    groups.use(1, (raft) => raft.read(1))
    processes.pumpAll()
    expect(reads, 'the read waits for a round').toEqual([])
    processes.stabilize()
    expect(reads).toEqual([{ group: 1, id: 1, index: 2 }])
  })

  it('a read after hours of rest, which no old lease answers', () => {
    const processes = resting({ groups: 1, raft: { leaseTicks: T - 1 } }, 'a')
    processes.cut(['a'], ['b', 'c'])
    const { groups, reads } = processes.at('a')
    groups.use(1, (raft) => raft.read(1))
    processes.stabilize()
    expect(reads, 'the read waits for a quorum').toEqual([])
    processes.run(2 * T)
    expect(reads, 'the leader steps down without a quorum').toEqual([{ group: 1, id: 1, index: null }])
  })

  it('a change of the members, a handover, a campaign, or a new priority', () => {
    const processes = resting({}, 'a')
    const { groups } = processes.at('a')
    const next = configuration(['a', 'b'], ['c'])
    expect(groups.use(1, (raft) => raft.proposeConfiguration(0, next))).toMatchObject({ accepted: true })
    processes.stabilize()
    expect(processes.at('c').groups.view(1)?.configuration.learners).toEqual(['c'])
    expect(groups.use(2, (raft) => raft.transferLeadership('b'))).toBe('started')
    processes.stabilize()
    expect(processes.leaderOf(2), 'leadership was handed over').toBe('b')
    processes.at('c').groups.use(3, (raft) => raft.setPriority(5))
    processes.run(3 * heartbeat)
    const told = ofGroups(processes.sent).filter((one) => one.type === 'heartbeat' && one.heir === 'c')
    expect(told.length, 'the leader knows the fitter voter').toBeGreaterThan(0)
    processes.until(() => processes.isAllQuiet())
    expect(processes.leaderOf(3)).toBe('a')
  })

  it('a report that a peer is unreachable, and then rests without that peer', () => {
    const processes = resting({}, 'a')
    processes.at('c').isUp = false
    const { groups } = processes.at('a')
    groups.reportUnreachable('c')
    expect(
      [1, 2, 3].map((id) => groups.status(id).quiet),
      'awake',
    ).toEqual([false, false, false])
    processes.until(() => processes.isAllQuiet())
    groups.reportUnreachable('c')
    expect(groups.status(1).quiet, 'a repeated report changes nothing').toBe(true)
    const active = groups.status(1).progress.map(({ peerId, active }) => [peerId, active])
    expect(active, 'the lost peer is not active').toEqual([
      ['b', true],
      ['c', false],
    ])
  })

  it('a report that its leader is gone, and elects a new one at once', () => {
    const processes = resting({ groups: 100 }, 'a')
    processes.at('a').isUp = false
    for (const peerId of ['b', 'c']) processes.at(peerId).groups.forgetLeader('a')
    processes.run(T / 2)
    for (let id = 1; id <= 100; id++) expect(processes.leaderOf(id), 'elected without a time-out').toBe('b')
  })

  it('a message after hours of rest, without counting them as silence of the leader', () => {
    const processes = resting({ options: { recheckTicks: Number.POSITIVE_INFINITY } }, 'a')
    for (let i = 0; i < 2000; i++) processes.run(heartbeat, heartbeat)
    expect(processes.isAllQuiet()).toBe(true)
    processes.sent = []
    const { groups } = processes.at('b')
    const address = { from: 'c', to: 'b', term: 3, last: { term: 2, index: 2 } }
    groups.step(1, { type: 'preVote', ...address })
    groups.tick(0)
    processes.stabilize()
    const types = new Set(ofGroups(processes.sent).map(({ type }) => type))
    expect(types.has('preVote') || types.has('preVoteReply'), 'the follower still refuses other candidates').toBe(false)
    expect(groups.view(1)).toMatchObject({ role: 'follower', leader: 'a', term: 2 })
  })

  it('a recheck from time to time, after which it rests again', () => {
    const processes = resting({ groups: 1, options: { recheckTicks: 1000 } }, 'a')
    processes.run(1500)
    const beats = ofGroups(processes.sent).filter(({ type }) => type === 'heartbeat')
    expect(beats.length, 'the group woke').toBeGreaterThan(0)
    expect(beats.length, 'the group rested again').toBeLessThan(40)
    const isCalm = ofGroups(processes.sent).every(({ type }) => type === 'heartbeat' || type === 'heartbeatReply')
    expect(isCalm, 'there was no election').toBe(true)
  })
})

describe('beginning to rest', () => {
  it('[M6] a group rests when all live members agree on term and commit index, and the leader repeats lost requests', () => {
    const processes = new Processes({ peers, groups: 1 })
    let lost = 0
    processes.filter = ({ message }) => {
      const isLost = message.type === 'heartbeat' && message.quiet === true && message.to === 'c' && lost < 3
      if (isLost) lost++
      return !isLost
    }
    processes.lead('a', 1)
    processes.until(() => processes.at('b').groups.status(1).quiet)
    expect(processes.at('a').groups.status(1).quiet, 'the leader waits for c').toBe(false)
    processes.until(() => processes.isAllQuiet())
    expect(lost).toBe(3)
    const campaigns = ofGroups(processes.sent).filter(({ type, from }) => type === 'preVote' && from !== 'a')
    expect(campaigns, 'no other peer campaigned').toEqual([])
  })

  it('[M6] the leader asks again if answers are lost', () => {
    const processes = new Processes({ peers, groups: 1 })
    let lost = 0
    processes.filter = ({ message }) => !(message.type === 'heartbeatReply' && message.quiet && lost++ < 4)
    processes.lead('a', 1)
    processes.until(() => processes.isAllQuiet())
    expect(lost).toBeGreaterThan(4)
    expect(processes.at('a').groups.view(1)?.term).toBe(2)
  })

  it.each([
    ['an older commit index', { commitIndex: 1 }],
    ['an older term', { term: 1 }],
    ['a term that is not durable yet', { term: 3 }],
  ])('a follower that is asked with %s does not agree, and wakes the leader', (_, other) => {
    const processes = resting({ groups: 1 }, 'a')
    const { groups } = processes.at('b')
    const quiet = { type: 'heartbeat', from: 'a', to: 'b', term: 2, commitIndex: 2, quiet: true } as const
    groups.step(1, { ...quiet, round: 99, electionTicks: T, ...other })
    expect(groups.status(1).quiet, 'awake').toBe(false)
    processes.run(5)
    expect(processes.at('a').groups.status(1).quiet, 'the leader is awake').toBe(false)
    const answers = ofGroups(processes.sent).filter((one) => one.type === 'heartbeatReply' && one.round === 99)
    expect(answers).toHaveLength(1)
    expect(answers[0]).not.toHaveProperty('quiet')
  })

  it('a follower that lacks entries or has not written them does not rest', () => {
    const groups = new RaftGroups({ ...timing, peerId: 'b', epoch: 1 })
    const processes = new Processes({ peers, groups: 1 })
    const restored = processes.at('b').disks.get(1)
    groups.add(1, { seed: 1, ...(restored && { restored }) })
    const from = { from: 'a', to: 'b', term: 1 } as const
    groups.receive({ type: 'beat', from: 'a', to: 'b', epoch: 1, electionTicks: T })
    const electionTicks = T
    const quiet = { type: 'heartbeat', ...from, round: 1, electionTicks, quiet: true } as const
    const previous = { term: 1, index: 1 }
    const entries = [{ type: 'noop', term: 1, index: 2, time: 0 }] as const
    groups.step(1, { type: 'append', ...from, previous, entries, commitIndex: 1 })
    groups.step(1, { ...quiet, commitIndex: 1 })
    expect(groups.status(1).quiet, 'its log has an uncommitted entry').toBe(false)
    groups.step(1, { ...quiet, commitIndex: 2 })
    expect(groups.status(1).quiet, 'its disk has not finished').toBe(false)
    groups.persisted(1, groups.ready(1).sequence)
    groups.step(1, { ...quiet, commitIndex: 2 })
    expect(groups.status(1).quiet, 'it has written all entries').toBe(true)
    const answers = groups.ready(1).messages.filter(({ type }) => type === 'heartbeatReply')
    expect(answers).toMatchObject([{ quiet: true }])
  })

  it('[M2] a group of two voters does not rest if one is missing or a vote is promised', () => {
    const processes = new Processes({ peers: ['a', 'b'], groups: 1 })
    processes.lead('a', 1)
    const { groups } = processes.at('a')
    expect(groups.use(1, (raft) => raft.promiseVote())).toBe(true)
    processes.run(10 * T)
    expect(groups.status(1).quiet, 'the promise keeps it awake').toBe(false)
    groups.use(1, (raft) => raft.revokePromise())
    processes.until(() => processes.isAllQuiet())
    processes.at('b').isUp = false
    processes.run(20 * T)
    expect(groups.status(1), 'the leader cannot be replaced and waits for its quorum').toMatchObject({
      role: 'leader',
      quiet: false,
    })
  })

  it('a peer that receives no beats of the leader does not rest', () => {
    const processes = new Processes({ peers, groups: 2 })
    processes.filter = ({ message }) => message.type !== 'beat' || message.to !== 'b'
    processes.lead('a', 1)
    processes.lead('a', 2)
    processes.run(20 * T)
    expect(processes.at('b').quiet(), 'b stays awake').toEqual([])
    expect(processes.at('a').quiet(), 'the leader stays awake').toEqual([])
    expect(processes.at('a').groups.view(1)?.term, 'no peer campaigns').toBe(2)
    processes.heal()
    processes.until(() => processes.isAllQuiet())
  })

  it('a core without `RaftGroups` answers as usual, so its leader stays awake', () => {
    const raft = new Raft({ ...timing, peerId: 'b', seed: 1 })
    raft.step({
      ...{ type: 'heartbeat', from: 'a', to: 'b', term: 1, commitIndex: 0, round: 1, electionTicks: T, quiet: true },
      type: 'heartbeat',
    })
    const { sequence } = raft.ready()
    raft.persisted(sequence)
    raft.step({
      type: 'heartbeat',
      from: 'a',
      to: 'b',
      term: 1,
      commitIndex: 0,
      round: 2,
      electionTicks: T,
      quiet: true,
    })
    expect(raft.ready().messages).toEqual([{ type: 'heartbeatReply', from: 'b', to: 'a', term: 1, round: 2 }])
  })
})

describe('while groups rest', () => {
  it('the leader of 1,000 groups crashes: each group has a new leader within two election time-outs, and the elections are spread', () => {
    const processes = resting({ groups: 1000 }, 'a')
    processes.at('a').isUp = false
    processes.run(T - heartbeat - 5)
    expect(ofGroups(processes.sent), 'no election begins before a time-out').toEqual([])
    const campaigns = new Map<number, number>()
    for (let at = 0; at < 2 * timing.electionTicksMax; at += 5) {
      processes.sent = []
      processes.run(5)
      campaigns.set(at, ofGroups(processes.sent).filter(({ type }) => type === 'preVote').length)
    }
    for (let id = 1; id <= 1000; id++) expect(processes.leaderOf(id), 'the group has a new leader').not.toBeNull()
    const most = Math.max(...campaigns.values())
    expect(most, 'the campaigns are spread over time').toBeLessThan(500)
    processes.until(() => processes.isAllQuiet())
  })

  it('[F2] a leader restarts at once and has forgotten its groups: its new epoch wakes them all', () => {
    const processes = resting({ groups: 20 }, 'a')
    // The restarted process leads one group again, so its beats continue.
    processes.at('a').restart()
    processes.lead('a', 1)
    processes.until(() => processes.at('a').groups.status(1).quiet)
    processes.run(2 * timing.electionTicksMax)
    for (let id = 1; id <= 20; id++) {
      const leader = processes.leaderOf(id)
      expect(leader, `group ${id} has a leader`).not.toBeNull()
      const led = peers.map((peerId) => processes.at(peerId).groups.view(id)?.leader)
      expect(led, 'all peers know the leader').toEqual([leader, leader, leader])
    }
    processes.until(() => processes.isAllQuiet())
  })

  it('[F2] a new epoch wakes the followers of the old one, and an older epoch is ignored', () => {
    const processes = resting({ groups: 2 }, 'a')
    const { groups } = processes.at('b')
    const beat: PeerMessage = { type: 'beat', from: 'a', to: 'b', epoch: 2, electionTicks: T }
    groups.receive(beat)
    expect([1, 2].map((id) => groups.status(id).quiet)).toEqual([false, false])
    groups.takeBeats()
    groups.receive({ ...beat, epoch: 1 })
    expect(groups.takeBeats(), 'a beat of an earlier life gets no answer').toEqual([])
  })

  it('a restarted follower or learner finds its leader again', () => {
    const processes = new Processes({ peers: [...peers, 'l'], learners: ['l'], groups: 2 })
    for (const id of [1, 2]) processes.lead('a', id)
    processes.until(() => processes.isAllQuiet())
    processes.run(T)
    processes.at('l').restart()
    processes.at('l').groups.tick(0)
    processes.until(() => processes.at('l').groups.view(1)?.leader === 'a', 2 * T)
    processes.until(() => processes.isAllQuiet())
    expect(processes.at('a').groups.view(1)?.term).toBe(2)
  })

  it('a crashed follower does not keep groups awake, and catches up when it returns', () => {
    const processes = resting({ groups: 10 }, 'a')
    const c = processes.at('c')
    c.isUp = false
    processes.until(() => !processes.at('a').groups.status(1).quiet)
    processes.until(() => processes.isAllQuiet())
    processes.at('a').groups.use(4, (raft) => raft.propose(0, [bytes('x')]))
    processes.until(() => processes.at('a').groups.status(4).commitIndex === 3)
    processes.until(() => processes.isAllQuiet())
    processes.sent = []
    processes.run(20 * T)
    expect(ofGroups(processes.sent), 'the group rests without the crashed member').toEqual([])
    c.restart()
    processes.until(() => c.groups.view(4)?.commitIndex === 3)
    processes.until(() => processes.isAllQuiet())
    for (let id = 1; id <= 10; id++) {
      expect(processes.at('a').groups.view(id), 'its return does not depose the leader').toMatchObject({
        role: 'leader',
        term: 2,
      })
    }
  })

  it('a learner that was cut off while it rested catches up', () => {
    const processes = new Processes({ peers: [...peers, 'l'], learners: ['l'], groups: 1 })
    processes.lead('a', 1)
    processes.until(() => processes.isAllQuiet())
    processes.cut(['l'], peers)
    processes.cut(peers, ['l'])
    processes.until(() => !processes.at('a').groups.status(1).quiet)
    processes.until(() => processes.at('a').groups.status(1).quiet)
    processes.at('a').groups.use(1, (raft) => raft.propose(0, [bytes('x')]))
    processes.until(() => processes.at('a').groups.status(1).quiet)
    processes.heal()
    processes.until(() => processes.at('l').groups.view(1)?.commitIndex === 3, 4 * T)
  })

  it('a learner that was cut off before it rested catches up as soon as it answers a beat', () => {
    const processes = new Processes({ peers: [...peers, 'l'], learners: ['l'], groups: 2 })
    for (const id of [1, 2]) processes.lead('a', id)
    processes.cut(['l'], peers)
    processes.cut(peers, ['l'])
    const { groups } = processes.at('a')
    groups.use(1, (raft) => raft.propose(0, [bytes('x')]))
    processes.until(() => groups.status(1).quiet && groups.status(2).quiet)
    const learner = processes.at('l').groups
    expect(
      [learner.status(1).quiet, learner.view(1)?.commitIndex],
      'it lacks an entry, and the group rests without it',
    ).toEqual([false, 2])
    processes.heal()
    processes.sent = []
    processes.until(() => learner.view(1)?.commitIndex === 3 && learner.view(2)?.leader === 'a', 2 * heartbeat)
    const [first] = ofGroups(processes.sent)
    expect(first, 'the leader sends the first message').toMatchObject({ from: 'a' })
    processes.until(() => processes.isAllQuiet())
    expect(groups.view(1)?.term).toBe(2)
  })

  it('a follower that woke repeats this with each beat until the leader answers', () => {
    const processes = new Processes({ peers: [...peers, 'l'], learners: ['l'], groups: 2 })
    for (const id of [1, 2]) processes.lead('a', id)
    processes.until(() => processes.isAllQuiet())
    processes.run(T)
    const { groups } = processes.at('l')
    let lost = 0
    processes.filter = ({ message }) => message.type !== 'heartbeatReply' || message.round > 0 || lost++ > 0
    groups.forgetLeader('a')
    processes.until(() => groups.view(1)?.leader === 'a' && groups.view(2)?.leader === 'a', 3 * heartbeat)
    expect(lost, 'the first message was lost').toBeGreaterThan(1)
    processes.heal()
    processes.until(() => processes.isAllQuiet())
    expect(processes.at('a').groups.view(1)?.term).toBe(2)
  })

  it('single lost beats do not wake a group', () => {
    const processes = resting({ groups: 5 }, 'a')
    let count = 0
    processes.filter = ({ message }) => message.type !== 'beat' || count++ % 3 > 0
    processes.run(20 * T)
    expect(ofGroups(processes.sent), 'an election time-out is longer than a heartbeat interval').toEqual([])
  })

  it('a leader without a quorum steps down, and the others elect a new one', () => {
    const processes = resting({ groups: 10 }, 'a')
    processes.cut(['a'], ['b', 'c'])
    processes.cut(['b', 'c'], ['a'])
    processes.run(2 * T + 2 * heartbeat)
    expect(processes.at('a').leads(), 'the old leader leads no group').toEqual([])
    processes.run(timing.electionTicksMax)
    for (let id = 1; id <= 10; id++) expect(processes.leaderOf(id)).not.toBeNull()
    processes.heal()
    processes.until(() => processes.isAllQuiet())
  })

  it.each([
    ['to the leader', ['b', 'c'], ['a']],
    ['from the leader', ['a'], ['b', 'c']],
  ])('if no message arrives %s, it steps down and another peer leads', (_, from, to) => {
    const processes = resting({ groups: 10 }, 'a')
    processes.cut(from, to)
    processes.run(4 * T + 2 * heartbeat)
    expect(processes.at('a').leads(), 'the old leader leads no group').toEqual([])
    processes.heal()
    processes.until(() => processes.isAllQuiet())
    for (let id = 1; id <= 10; id++) expect(processes.leaderOf(id)).not.toBeNull()
  })

  it('[C3] a process that slept for a minute reads its messages before it gives up a peer', () => {
    const processes = resting({ groups: 100 }, 'a')
    for (const sleeper of peers) {
      processes.sent = []
      processes.at(sleeper).groups.tick(60_000)
      for (const other of peers) if (other !== sleeper) processes.at(other).groups.tick(heartbeat)
      processes.stabilize()
      processes.run(2 * T)
      expect(ofGroups(processes.sent), `${sleeper} wakes no group`).toEqual([])
    }
    processes.at('a').isUp = false
    const { groups } = processes.at('b')
    groups.tick(1000)
    expect(groups.readyGroups(), 'the process itself was stopped').toEqual([])
    groups.tick(1000)
    expect(groups.readyGroups(), 'the leader is silent').toHaveLength(100)
  })

  it('a leader that was deposed while it rested learns of it', () => {
    const processes = resting({ groups: 5 }, 'a')
    const { filter } = processes
    processes.cut(['a'], ['b', 'c'])
    processes.run(6 * T)
    processes.filter = filter
    processes.until(() => processes.isAllQuiet())
    for (let id = 1; id <= 5; id++) {
      const terms = new Set(peers.map((peerId) => processes.at(peerId).groups.view(id)?.term))
      expect(terms.size, 'all peers are in one term').toBe(1)
    }
  })

  it('invalid messages throw nothing and leave a working group', () => {
    const processes = resting({ groups: 2 }, 'a')
    for (const to of ['a', 'b']) {
      const { groups } = processes.at(to)
      for (const from of ['a', 'c', 'z']) {
        for (const term of [0, 1, 2]) {
          for (const index of [0, 1, 2, 99]) {
            const address = { from, to, term }
            const id = { term, index }
            groups.step(1, { ...address, type: 'append', previous: id, entries: [], commitIndex: 99 })
            groups.step(1, { ...address, type: 'appendReply', rejected: true, index, hint: id })
            groups.step(1, {
              ...address,
              type: 'heartbeat',
              commitIndex: index,
              round: 9,
              electionTicks: T,
              quiet: true,
            })
            groups.step(2, { ...address, type: 'heartbeatReply', round: index, quiet: true })
            groups.step(2, { ...address, type: 'readIndex', id: index })
            groups.receive({ from, to, epoch: index, type: 'beat', electionTicks: Number.NaN })
            groups.receive({ from, to, epoch: index - 1, type: 'beatReply' })
            groups.tick(index)
          }
        }
      }
    }
    processes.stabilize()
    for (const process of processes.up) {
      // Higher than the epochs in the invalid messages.
      process.epoch = 100
      process.restart()
    }
    processes.until(() => processes.isAllQuiet())
    for (const id of [1, 2]) {
      const commits = peers.map((peerId) => processes.at(peerId).groups.view(id)?.commitIndex)
      expect(new Set(commits).size, 'all logs are equal').toBe(1)
    }
  })

  it('a group that often woke and rested has one timer, not one for each rest', () => {
    const processes = resting({ groups: 1, options: { idleTicks: 0, recheckTicks: 100_000 } }, 'a')
    for (let i = 0; i < 40; i++) {
      processes.at('a').groups.use(1, (raft) => raft.propose(0, [bytes('again')]))
      processes.until(() => processes.isAllQuiet())
      processes.run(4 * T)
    }
    // From here on only time and beats pass, until the recheck of b is almost due.
    const { groups } = processes.at('b')
    let due = 0
    for (let passed = 0; passed < 180_000;) {
      groups.receive({ type: 'beat', from: 'a', to: 'b', epoch: 1, electionTicks: T })
      const step = groups.ticksUntilDue()
      if (step < T) due++
      groups.tick(Math.min(T - 1, step))
      passed += Math.max(1, Math.min(T - 1, step))
    }
    for (let passed = 0; passed < 25_000; passed += 10) {
      groups.receive({ type: 'beat', from: 'a', to: 'b', epoch: 1, electionTicks: T })
      if (groups.ticksUntilDue() < 10) due++
      groups.tick(10)
    }
    expect(groups.status(1).quiet, 'the recheck is not due yet').toBe(true)
    expect(due, 'at most the timer of the last wake-up was left').toBeLessThanOrEqual(1)
  })

  it('longer election time-outs also lengthen the time until a group rests', () => {
    const processes = resting({ groups: 1 }, 'a')
    const slow = { electionTicks: 8 * T, electionTicksMax: 16 * T, heartbeatTicks: 50, preVoteTicks: 100 }
    for (const peerId of peers) processes.at(peerId).groups.retime(slow)
    processes.run(15 * T)
    expect(processes.at('a').groups.status(1).quiet, 'the group was idle for less than two election time-outs').toBe(
      false,
    )
    processes.until(() => processes.isAllQuiet(), 4 * T)
  })

  it('peers that are not members are forgotten', () => {
    const processes = resting({ groups: 2 }, 'a')
    const { groups } = processes.at('b')
    for (let i = 0; i < 2000; i++) {
      const from = `stranger ${i}`
      groups.receive({ type: 'beat', from, to: 'b', epoch: 1, electionTicks: T })
      groups.step(1, { type: 'heartbeatReply', from: `${from}!`, to: 'b', term: 0, round: 1 })
      if (i % 5 === 0) groups.tick(0)
    }
    groups.tick(0)
    expect(groups.peerCount).toBeLessThan(200)
    processes.stabilize()
    processes.until(() => processes.isAllQuiet())
    processes.run(20 * T)
    expect(processes.isAllQuiet(), 'the members are still known').toBe(true)
    expect(groups.view(1)).toMatchObject({ leader: 'a', term: 2 })
  })

  it('invalid messages have no lasting effect, and all groups adopt new times', () => {
    const processes = resting({ groups: 2 }, 'a')
    const { groups } = processes.at('a')
    expect(groups.step(9, { type: 'timeoutNow', from: 'b', to: 'a', term: 2 }), 'there is no such group').toBe(false)
    groups.step(1, { type: 'timeoutNow', from: 'b', to: 'elsewhere', term: 2 })
    groups.receive({ type: 'beat', from: 'b', to: 'elsewhere', epoch: 5, electionTicks: T })
    groups.receive({ type: 'beat', from: 'b', to: 'a', epoch: Number.NaN, electionTicks: T })
    groups.step(1, { type: 'heartbeatReply', from: 'b', to: 'a', term: 2, round: 3, quiet: true })
    expect(groups.status(1).quiet, 'nothing has changed').toBe(true)
    groups.retime({ electionTicks: 400, electionTicksMax: 800, heartbeatTicks: 100, preVoteTicks: 100 })
    processes.until(() => processes.isAllQuiet())
    processes.run(2000)
    expect(groups.view(1)).toMatchObject({ role: 'leader', term: 2 })
    processes.at('b').groups.remove(1)
    expect(processes.at('b').groups.view(1)).toBeUndefined()
  })
})
