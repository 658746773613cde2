import { describe, expect, it } from 'vitest'
import { acknowledge, core, drain, leader, log, only, T } from './test-cluster.js'

const beat = { type: 'heartbeat', from: 'a', to: 'b', term: 1, commitIndex: 0, round: 1, electionTicks: T } as const
const request = { type: 'preVote', from: 'c', to: 'b', term: 2, last: { term: 1, index: 1 } } as const
const slow = { electionTicks: 8 * T, electionTicksMax: 16 * T, heartbeatTicks: 400, preVoteTicks: 800 }
const usual = { electionTicks: T, electionTicksMax: 2 * T, heartbeatTicks: 50, preVoteTicks: 100 }

/** A follower of `a` with this election time-out of its leader. */
function follower(electionTicks: number) {
  const raft = core('b')
  raft.step({ ...beat, electionTicks })
  drain(raft)
  return raft
}

describe('changing times', () => {
  it('[M5] a follower with slower links waits longer than its leader asks for, but votes against it no later', () => {
    const raft = follower(T)
    raft.retime(slow)
    expect(raft.ticksUntilDue()).toBeGreaterThanOrEqual(8 * T)
    raft.tick(4 * T)
    expect(only(drain(raft), 'preVote')).toEqual([])
    raft.step(request)
    expect(drain(raft)).toMatchObject([{ type: 'preVoteReply', granted: true }])
    raft.retime(usual)
    expect(raft.ticksUntilDue()).toBeLessThan(2 * T)
  })

  it('[M5] a candidate that learns of slower links waits for the votes that are on their way', () => {
    const raft = core('b')
    raft.campaign()
    raft.step({ type: 'preVoteReply', from: 'c', to: 'b', term: 2, granted: true })
    drain(raft)
    raft.retime(slow)
    raft.tick(4 * T)
    raft.step({ type: 'voteReply', from: 'c', to: 'b', term: 2, granted: true })
    expect(raft.role).toBe('leader')
  })

  it('[M5][M6] a candidate uses its own time-outs, not those of the leader that it gave up', () => {
    const raft = follower(20 * T)
    raft.tick(raft.ticksUntilDue())
    drain(raft)
    raft.step({ type: 'preVoteReply', from: 'c', to: 'b', term: 2, granted: true })
    expect(only(drain(raft), 'vote')).toHaveLength(2)
    expect(raft.ticksUntilDue()).toBeLessThan(2 * T)
  })

  it('[M5][M6] when the leader is known to be gone, the voters take turns by their own time-outs', () => {
    const raft = follower(20 * T)
    raft.forgetLeader()
    expect(raft.ticksUntilDue()).toBeLessThanOrEqual(1 + T / 3)
  })

  it('[M5] a new leader gets the follower’s own time-out until it announces another', () => {
    const raft = follower(20 * T)
    raft.step({
      type: 'append',
      from: 'c',
      to: 'b',
      term: 2,
      previous: { term: 1, index: 1 },
      entries: [],
      commitIndex: 1,
    })
    expect(raft.ticksUntilDue()).toBeLessThan(2 * T)
  })

  it('[M6] a doubted leader of an idle group has one of the follower’s own time-outs to send something', () => {
    const raft = follower(20 * T)
    raft.tick(10 * T)
    expect(raft.doubtLeader()).toBe(true)
    expect(raft.ticksUntilDue()).toBeGreaterThanOrEqual(T)
    expect(raft.ticksUntilDue()).toBeLessThan(2 * T)
    raft.step(request)
    expect(drain(raft), 'the follower still refuses other candidates').toEqual([])
    expect(raft.doubtLeader(), 'a second call changes nothing').toBe(false)
    raft.tick(raft.ticksUntilDue())
    expect(only(drain(raft), 'preVote')).toHaveLength(2)
  })

  it('[M6] a leader that was silent for its whole time-out gets no more time, so the follower votes against it at once', () => {
    const raft = follower(20 * T)
    raft.tick(20 * T)
    expect(raft.doubtLeader()).toBe(true)
    raft.step(request)
    expect(only(drain(raft), 'preVoteReply')).toMatchObject([{ granted: true }])
    expect(raft.ticksUntilDue()).toBeLessThan(2 * T)
  })

  it('[M6] a doubted leader gets its usual time-out again when it sends a heartbeat', () => {
    const raft = follower(20 * T)
    raft.doubtLeader()
    raft.step({ ...beat, round: 2, electionTicks: 20 * T })
    expect(raft.ticksUntilDue()).toBeGreaterThanOrEqual(20 * T)
  })

  it('[M6] leaders, candidates, and followers of a leader with the usual time-out have no leader to doubt', () => {
    expect(leader().doubtLeader()).toBe(false)
    expect(follower(T).doubtLeader()).toBe(false)
    const candidate = core('b')
    candidate.campaign()
    expect(candidate.doubtLeader()).toBe(false)
  })

  it('[M6] a leader with shorter times gives its followers a whole new time-out to answer', () => {
    const raft = leader()
    raft.retime(slow)
    for (const from of ['b', 'c']) raft.step({ type: 'heartbeatReply', from, to: 'a', term: 2, round: 0 })
    raft.tick(8 * T)
    raft.tick(2 * T)
    raft.retime(usual)
    raft.tick(1)
    expect(raft.role).toBe('leader')
    raft.tick(T)
    expect(raft.role, 'the time-out is over').toBe('follower')
  })

  it('[M5] a leader that steps down can shorten its own time-out', () => {
    const raft = leader()
    raft.retime(slow)
    raft.stepDown()
    raft.retime(usual)
    expect(raft.ticksUntilDue()).toBeLessThan(2 * T)
  })

  it('[M5] refuses an election time-out that is not longer than the lease', () => {
    const raft = core('a', { ...slow, leaseTicks: 4 * T })
    expect(() => raft.retime(usual)).toThrow('leaseTicks must be less than')
    expect(() => raft.retime({ ...slow, electionTicks: 5 * T })).not.toThrow()
  })

  it('[C3] a peer that slept for a minute begins one pre-vote, and follows its leader again after the next heartbeat', () => {
    const raft = follower(T)
    raft.tick(60_000)
    expect(only(drain(raft), 'preVote').map(({ term }) => term)).toEqual([2, 2])
    expect(raft.term).toBe(1)
    raft.step({ ...beat, round: 2 })
    raft.step({ type: 'preVoteReply', from: 'c', to: 'b', term: 2, granted: true })
    drain(raft)
    expect(raft.status()).toMatchObject({ role: 'follower', leader: 'a', term: 1 })
  })

  it('learners hear one heartbeat of so many, are told to wait for it, and hear the first of another pace in time', () => {
    const raft = leader({ entries: log(['a', 'b', 'c'], [1], ['l']), learnerRounds: 4 })
    acknowledge(raft, 'l')
    drain(raft)
    const beats = (to: string, rounds: number) => {
      const heard: (number | undefined)[] = []
      for (let i = 0; i < rounds; i++) {
        for (const from of ['b', 'c'])
          raft.step({ type: 'heartbeatReply', from, to: 'a', term: 2, round: raft.currentRound })
        raft.tick(raft.ticksUntilDue())
        const beat = only(drain(raft), 'heartbeat').find((message) => message.to === to)
        heard.push(beat?.electionTicks)
      }
      return heard
    }
    expect(beats('b', 4)).toEqual([T, T, T, T])
    const heard = beats('l', 8)
    expect(heard.filter((electionTicks) => electionTicks === 4 * T)).toHaveLength(2)
    expect(heard.filter((electionTicks) => electionTicks === undefined)).toHaveLength(6)
    raft.retime({ ...usual, learnerRounds: 1 })
    expect(beats('l', 8).slice(4)).toEqual([T, T, T, T])
  })
})
