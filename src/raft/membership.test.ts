import { describe, expect, it } from 'vitest'
import type { Configuration, PeerId } from './entry.js'
import {
  acknowledge,
  Cluster,
  command,
  configuration,
  configurationEntry,
  core,
  drain,
  elect,
  leader,
  log,
  only,
  T,
} from './test-cluster.js'

const three = ['a', 'b', 'c']
const refused = (reason: string) => ({ accepted: false, reason, leader: 'a' })

describe('a change of the members', () => {
  it('is refused before the term’s first commit', () => {
    const raft = elect(core('a'), ['b'])
    expect(raft.proposeConfiguration(0, configuration([...three, 'd']))).toEqual(refused('no-commit-in-term'))
    acknowledge(raft, 'b')
    expect(raft.committedInTerm).toBe(true)
    expect(raft.proposeConfiguration(0, configuration([...three, 'd']))).toMatchObject({ accepted: true })
  })

  it('is refused while another change is pending', () => {
    const raft = leader()
    raft.proposeConfiguration(0, configuration(three, ['l']))
    expect(raft.proposeConfiguration(0, configuration(three))).toEqual(refused('pending-change'))
    drain(raft)
    acknowledge(raft, 'b')
    expect(raft.proposeConfiguration(0, configuration(three))).toMatchObject({ accepted: true })
  })

  it('is refused by a follower, which names the leader if it knows it', () => {
    const reply = core('b').proposeConfiguration(0, configuration(three))
    expect(reply).toEqual({ accepted: false, reason: 'not-leader', leader: null })
  })

  it('is in force at once: the new member receives entries and counts for the quorum', () => {
    const raft = leader()
    const next = configuration([...three, 'd'])
    expect(raft.proposeConfiguration(7, next)).toEqual({ accepted: true, firstIndex: 3, lastIndex: 3 })
    const ready = raft.ready()
    expect(ready.write?.entries).toEqual([{ ...configurationEntry(2, 3, next), time: 7 }])
    expect(only(ready.messages, 'append').map(({ to }) => to)).toEqual(['b', 'c', 'd'])
    raft.persisted(ready.sequence)
    acknowledge(raft, 'b')
    expect(raft.commitIndex).toBe(2)
    acknowledge(raft, 'c')
    expect(raft.commitIndex).toBe(3)
  })

  it('is refused if no voter would remain or if it is contradictory', () => {
    const two = leader({ entries: log(['a', 'b'], [1]) }, ['b'])
    expect(two.proposeConfiguration(0, configuration([]))).toEqual(refused('no-voters'))
    expect(two.proposeConfiguration(0, configuration(['a', 'b'], ['b']))).toEqual(refused('contradictory'))
    const joint = { ...configuration(['a', 'b']), outgoing: ['a'] }
    expect(two.proposeConfiguration(0, joint)).toEqual(refused('contradictory'))
    const half = { ...configuration(['a', 'b']), learnersNext: ['c'] }
    expect(two.proposeConfiguration(0, half)).toEqual(refused('contradictory'))
    expect(two.lastIndex).toBe(2)
    // The voter that is being removed has no part in this quorum any more.
    expect(two.proposeConfiguration(0, configuration(['a']))).toMatchObject({ accepted: true })
    drain(two)
    expect(two.commitIndex).toBe(3)
  })

  it('can be repeated, sorts the members, and may change learners and incarnations', () => {
    const raft = leader()
    const incarnations = { a: { counter: 2, nonce: 'n' } }
    const next = { ...configuration(['c', 'a', 'b', 'a'], ['z', 'l']), incarnations }
    expect(raft.proposeConfiguration(0, next)).toMatchObject({ accepted: true })
    const ordered: Configuration = { ...configuration(three, ['l', 'z']), incarnations }
    expect(raft.configuration).toEqual(ordered)
    drain(raft)
    acknowledge(raft, 'b')
    expect(raft.proposeConfiguration(0, ordered)).toMatchObject({ accepted: true })
    expect(raft.configuration).toEqual(ordered)
  })

  it('gives a new member time to answer before the quorum check', () => {
    const raft = leader()
    raft.proposeConfiguration(0, configuration([...three, 'd']))
    drain(raft)
    raft.step({ type: 'heartbeatReply', from: 'b', to: 'a', term: 2, round: 1 })
    raft.tick(T)
    expect(raft.role).toBe('leader')
    raft.tick(T)
    expect(raft.role).toBe('follower')
  })

  it('has to wait for a commit of the leader’s own term, so that two changes cannot have separate majorities', () => {
    // Leader a was deposed before its change was committed. Leader b first has to commit an entry
    // of its own term. Without this rule two changes could be committed by separate majorities.
    const raft = core('b')
    const next = configuration([...three, 'd'])
    const previous = { term: 1, index: 1 }
    const entries = [configurationEntry(2, 2, next)]
    raft.step({ type: 'append', from: 'a', to: 'b', term: 2, previous, entries, commitIndex: 0 })
    drain(raft)
    elect(raft, ['c', 'd'])
    expect(raft.proposeConfiguration(0, configuration(['a', 'b', 'c']))).toMatchObject({ reason: 'no-commit-in-term' })
    acknowledge(raft, 'c')
    expect(raft.commitIndex, 'the uncommitted configuration needs three of four').toBe(0)
    acknowledge(raft, 'd')
    expect(raft.commitIndex).toBe(3)
  })
})

describe('removal', () => {
  it('a leader that removes itself does not count itself, announces the commit, steps down, and never campaigns again', () => {
    const raft = leader()
    raft.proposeConfiguration(0, configuration(['b', 'c']))
    drain(raft)
    acknowledge(raft, 'b')
    expect([raft.role, raft.commitIndex]).toEqual(['leader', 2])
    acknowledge(raft, 'c')
    expect(raft.status()).toMatchObject({ role: 'follower', commitIndex: 3, leader: null, term: 2 })
    const last = { term: 2, index: 3 }
    expect(only(raft.ready().messages, 'commit')).toMatchObject([
      { to: 'b', last },
      { to: 'c', last },
    ])
    raft.tick(4 * T)
    raft.campaign()
    expect([raft.role, raft.ticksUntilDue()]).toEqual(['follower', Number.POSITIVE_INFINITY])
  })

  it('a leader that makes itself a learner steps down and continues as a learner', () => {
    const cluster = new Cluster({ voters: three })
    const { raft, peerId } = cluster.elect()
    raft.proposeConfiguration(
      0,
      configuration(
        three.filter((id) => id !== peerId),
        [peerId],
      ),
    )
    cluster.stabilize()
    expect(raft.role).toBe('follower')
    const next = cluster.elect()
    cluster.run(T)
    expect(next.peerId).not.toBe(peerId)
    expect(raft.commitIndex).toBe(next.raft.lastIndex)
  })

  it('a leader that loses its vote hands over to the voter with the longest log, without a time-out', () => {
    const cluster = new Cluster({ voters: ['a', 'b', 'c', 'd'] })
    cluster.raft('a').campaign()
    cluster.stabilize()
    cluster.isolate('b')
    cluster.raft('a').proposeConfiguration(0, configuration(['b', 'c', 'd'], ['a']))
    cluster.stabilize()
    expect(cluster.leaders()).toEqual(['c'])
  })

  it('a voter whose removal is not known to be committed can win if only its log can (dissertation 4.2.2)', () => {
    const cluster = new Cluster({ voters: ['a', 'b'] })
    const raft = elect(cluster.raft('a'), ['b'])
    cluster.raft('b').step({ type: 'voteReply', from: 'a', to: 'b', term: raft.term, granted: false })
    cluster.node('a').pump()
    cluster.run(60)
    cluster.isolate('b')
    expect(raft.proposeConfiguration(0, configuration(['b']))).toMatchObject({ accepted: true })
    cluster.stabilize()
    raft.stepDown()
    cluster.heal()
    cluster.run(10 * T)
    expect(cluster.leaders()).toEqual(['b'])
    expect(cluster.raft('b').configuration.voters).toEqual(['b'])
  })

  it('a removed member learns of its removal and then receives nothing more', () => {
    const cluster = new Cluster({ voters: ['a', 'b', 'c', 'd'] })
    const raft = elect(cluster.raft('a'), ['b', 'c', 'd'])
    cluster.run(60)
    raft.proposeConfiguration(0, configuration(three))
    cluster.stabilize()
    expect(cluster.raft('d').status()).toMatchObject({ configuration: { voters: three } })
    expect(cluster.raft('d').commitIndex).toBe(raft.commitIndex)
    expect(raft.status().progress.map(({ peerId }) => peerId)).toEqual(['b', 'c'])
  })

  it('a removed member that does not answer is dropped at the next quorum check', () => {
    const raft = leader()
    raft.proposeConfiguration(0, configuration(['a', 'b']))
    drain(raft)
    acknowledge(raft, 'b')
    drain(raft)
    expect(raft.status().progress.map(({ peerId }) => peerId)).toEqual(['b', 'c'])
    for (let i = 0; i < 2; i++) {
      raft.tick(T)
      drain(raft)
      raft.step({ type: 'heartbeatReply', from: 'b', to: 'a', term: 2, round: raft.currentRound })
    }
    expect(raft.status().progress.map(({ peerId }) => peerId)).toEqual(['b'])
  })

  it('a removed member with an old configuration cannot depose the leader, whatever its term is', () => {
    const cluster = new Cluster({ voters: ['a', 'b', 'c', 'd'] })
    const raft = elect(cluster.raft('a'), ['b', 'c', 'd'])
    cluster.run(60)
    cluster.isolate('d')
    raft.proposeConfiguration(0, configuration(three))
    cluster.run(3 * T)
    const { term } = raft
    cluster.raft('d').step({ type: 'voteReply', from: 'x', to: 'd', term: term + 5, granted: false })
    cluster.heal()
    cluster.run(20 * T)
    expect([raft.role, raft.term]).toEqual(['leader', term])
    const address = { from: 'd', to: 'a', term: term + 9 } as const
    raft.step({ ...address, type: 'appendReply', rejected: false, index: 0 })
    raft.step({ ...address, type: 'heartbeatReply', round: 0 })
    raft.step({ ...address, type: 'vote', last: { term: 9, index: 9 }, transfer: false })
    expect([raft.role, raft.term]).toEqual(['leader', term])
  })
})

describe('learners', () => {
  it('never count for a commit', () => {
    const raft = leader({ entries: log(['a', 'b', 'c'], [1], ['l', 'm']) })
    raft.propose(0, [new Uint8Array(1)])
    for (const from of ['l', 'm']) acknowledge(raft, from)
    expect(raft.commitIndex).toBe(2)
  })

  it('receive committed entries together with the commit index', () => {
    const raft = leader({ entries: log(['a', 'b', 'c'], [1], ['l', 'm']) })
    for (const from of ['l', 'm']) acknowledge(raft, from)
    drain(raft)
    raft.propose(0, [new Uint8Array(1)])
    expect(only(drain(raft), 'append').map(({ to }) => to)).toEqual(['b', 'c'])
    acknowledge(raft, 'b', 3)
    const told = drain(raft).filter(({ to }) => to === 'l' || to === 'm')
    expect(told).toMatchObject(
      ['l', 'm'].map((to) => ({ type: 'append', to, commitIndex: 3, entries: [{ index: 3 }] })),
    )
    expect(told).toHaveLength(2)
  })

  it('receive uncommitted entries as soon as they are voters', () => {
    const raft = leader({ entries: log(['a', 'b', 'c'], [1], ['l']) })
    acknowledge(raft, 'l')
    raft.propose(0, [new Uint8Array(1)])
    drain(raft)
    raft.proposeConfiguration(0, configuration(['a', 'b', 'c', 'l']))
    expect(
      only(drain(raft), 'append')
        .find(({ to }) => to === 'l')
        ?.entries.map(({ index }) => index),
    ).toEqual([3, 4])
  })

  it('vote if a candidate asks, because it may know a newer configuration', () => {
    const learner = core('l', { entries: log(['a'], [1], ['l']) })
    const stranger = core('n', { entries: [], hardState: { term: 0 } })
    for (const raft of [learner, stranger]) {
      const { peerId: to } = raft.status()
      const last = { term: 1, index: 2 }
      raft.step({ type: 'preVote', from: 'c', to, term: 2, last })
      raft.step({ type: 'vote', from: 'c', to, term: 2, last, transfer: false })
      const messages = drain(raft)
      expect(only(messages, 'preVoteReply')).toMatchObject([{ granted: true }])
      expect(only(messages, 'voteReply')).toMatchObject([{ granted: true }])
    }
  })

  it('grant votes again when their leader has been silent for a time-out', () => {
    const learner = core('l', { entries: log(['a'], [1], ['l']) })
    learner.step({ type: 'heartbeat', from: 'a', to: 'l', term: 1, commitIndex: 0, round: 1, electionTicks: T })
    drain(learner)
    learner.tick(learner.ticksUntilDue())
    expect([learner.role, learner.leader]).toEqual(['follower', null])
  })

  it('catch up from an empty log and can become voters', () => {
    const cluster = new Cluster({ voters: ['a'], newcomers: ['b', 'c'] })
    const { raft } = cluster.elect()
    for (let i = 0; i < 50; i++) raft.propose(i, [new Uint8Array(1)])
    const change = (voters: PeerId[], learners: PeerId[]) => {
      expect(raft.proposeConfiguration(0, configuration(voters, learners))).toMatchObject({ accepted: true })
      cluster.run(60)
    }
    change(['a'], ['b'])
    expect(cluster.raft('b').commitIndex).toBe(raft.commitIndex)
    change(['a', 'b'], ['c'])
    change(['a', 'b', 'c'], [])
    cluster.isolate('a')
    cluster.run(4 * T)
    expect(cluster.leaders().some((id) => id !== 'a')).toBe(true)
  })
})

it('an uncommitted configuration survives a restart, and is gone when its entry is removed', () => {
  const next = configuration([...three, 'd'])
  const raft = core('b', { entries: [...log(three, [1]), configurationEntry(1, 2, next)] })
  expect(raft.status()).toMatchObject({ configuration: next, configurationIndex: 2, commitIndex: 0 })
  const previous = { term: 1, index: 1 }
  raft.step({ type: 'append', from: 'c', to: 'b', term: 2, previous, entries: [command(2, 2)], commitIndex: 0 })
  expect(raft.status()).toMatchObject({ configuration: { voters: three }, configurationIndex: 1 })
})
