import { describe, expect, it } from 'vitest'
import type { Raft } from '../raft.js'
import {
  acknowledge,
  bytes,
  Cluster,
  command,
  configuration,
  configurationEntry,
  core,
  drain,
  leader,
  log,
  only,
  T,
} from '../test-cluster.js'

const three = ['a', 'b', 'c']

/** Follower b has received entries of term 2 up to index 3, and its write is under way. */
function receiving(voters: readonly string[] = three, learners: readonly string[] = []): { raft: Raft; write: number } {
  const raft = core('b', { entries: log(voters, [1], learners) })
  const previous = { term: 1, index: 1 }
  const entries = [command(2, 2), command(2, 3)]
  raft.step({ type: 'append', from: 'a', to: 'b', term: 2, previous, entries, commitIndex: 0 })
  return { raft, write: raft.ready().sequence }
}

const stable = (index: number, term = 2) => ({ type: 'stable', from: 'a', to: 'b', term, index }) as const

describe('a follower that is a quorum together with its leader', () => {
  it('knows that an entry is committed once both disks have it, in either order', () => {
    const late = receiving()
    late.raft.step(stable(3))
    expect(late.raft.commitIndex).toBe(0)
    late.raft.persisted(late.write)
    expect(late.raft.commitIndex).toBe(3)

    const early = receiving()
    early.raft.persisted(early.write)
    expect(early.raft.commitIndex).toBe(0)
    early.raft.step(stable(2))
    expect(early.raft.commitIndex).toBe(2)
    early.raft.step(stable(1))
    expect(early.raft.commitIndex).toBe(2)
  })

  it.each([
    ['works with two voters', ['a', 'b'], 3],
    ['works with three voters', three, 3],
    ['does not work with four voters', [...three, 'd'], 0],
    ['does not work with five voters', [...three, 'd', 'e'], 0],
    ['does not work if the follower does not vote', ['a', 'c', 'd'], 0],
    ['does not work if the leader does not vote', ['b', 'c', 'd'], 0],
  ])('%s', (_, voters, commit) => {
    const { raft, write } = receiving(voters)
    raft.persisted(write)
    raft.step(stable(3))
    expect(raft.commitIndex).toBe(commit)
  })

  it('counts only entries of this term', () => {
    const raft = core('b', { entries: [...log(three, [1]), command(1, 2)] })
    raft.step({ type: 'heartbeat', from: 'a', to: 'b', term: 2, commitIndex: 0, round: 1, electionTicks: T })
    raft.step(stable(3))
    drain(raft)
    expect(raft.commitIndex).toBe(0)
  })

  it('forgets what the leader has durable when the term changes', () => {
    const { raft, write } = receiving()
    raft.step(stable(3))
    raft.tick(2 * T)
    raft.step({ type: 'vote', from: 'c', to: 'b', term: 3, last: { term: 9, index: 9 }, transfer: false })
    raft.persisted(write)
    expect(raft.commitIndex).toBe(0)
    raft.step(stable(3))
    expect(raft.commitIndex).toBe(0)
  })

  it('counts nothing during a joint change', () => {
    const joint = { ...configuration(three), outgoing: ['a', 'b', 'd'] }
    const raft = core('b', { entries: [configurationEntry(1, 1, joint)] })
    const previous = { term: 1, index: 1 }
    raft.step({ type: 'append', from: 'a', to: 'b', term: 2, previous, entries: [command(2, 2)], commitIndex: 0 })
    drain(raft)
    raft.step(stable(2))
    expect(raft.commitIndex).toBe(0)
  })
})

describe('a leader with two or three voters', () => {
  it('tells the waiting member once what is durable, and sends it no commit message', () => {
    const raft = leader()
    raft.propose(0, [bytes('x')], 'b')
    const ready = raft.ready()
    expect(only(ready.messages, 'stable')).toEqual([])
    raft.persisted(ready.sequence)
    expect(only(drain(raft), 'stable')).toMatchObject([{ to: 'b', index: 3 }])
    acknowledge(raft, 'b', 3)
    expect(only(drain(raft), 'commit')).toMatchObject([{ to: 'c', last: { index: 3 } }])
    raft.propose(0, [bytes('y')], 'b')
    const next = raft.ready()
    acknowledge(raft, 'c', 4)
    raft.persisted(next.sequence)
    expect(raft.commitIndex).toBe(4)
    const messages = drain(raft)
    expect(only(messages, 'stable')).toEqual([])
    expect(only(messages, 'commit').map(({ to }) => to)).toEqual(['b', 'c'])
  })

  it('tells a member that `awaitedBy` names, as it tells a proposer', () => {
    const raft = leader()
    raft.propose(0, [bytes('x')])
    raft.awaitedBy('c')
    expect(only(drain(raft), 'stable')).toMatchObject([{ to: 'c', index: 3 }])
  })

  it('sends nothing if no member waits', () => {
    const raft = leader()
    raft.propose(0, [bytes('x')])
    raft.propose(0, [bytes('y')], 'nobody')
    expect(only(drain(raft), 'stable')).toEqual([])
  })

  it('sends the commit message after all if the earlier message may be lost', () => {
    const raft = leader()
    raft.propose(0, [bytes('x')], 'b')
    drain(raft)
    raft.reportUnreachable('b')
    raft.step({ type: 'heartbeatReply', from: 'b', to: 'a', term: 2, round: 0 })
    drain(raft)
    acknowledge(raft, 'b', 3)
    expect(only(drain(raft), 'commit').map(({ to }) => to)).toEqual(['b', 'c'])
  })

  it('sends nothing if there are five voters', () => {
    const five = ['a', 'b', 'c', 'd', 'e']
    const raft = leader({ entries: log(five, [1]) }, ['b', 'c', 'd', 'e'])
    raft.propose(0, [bytes('x')], 'b')
    expect(only(drain(raft), 'stable')).toEqual([])
  })

  it('makes a read wait for entries that a follower may already treat as committed', () => {
    const raft = leader()
    raft.propose(0, [bytes('x')], 'b')
    drain(raft)
    raft.read(1)
    drain(raft)
    raft.step({ type: 'heartbeatReply', from: 'b', to: 'a', term: 2, round: raft.currentRound })
    expect(raft.ready().reads).toEqual([])
    acknowledge(raft, 'c')
    expect(raft.ready().reads).toEqual([{ id: 1, index: 3 }])
  })

  it('fails a read that waits for such an entry when it steps down', () => {
    const raft = leader()
    raft.propose(0, [bytes('x')], 'b')
    drain(raft)
    raft.read(1)
    drain(raft)
    raft.step({ type: 'heartbeatReply', from: 'b', to: 'a', term: 2, round: raft.currentRound })
    raft.stepDown()
    expect(raft.ready().reads).toEqual([{ id: 1, index: null }])
  })
})

it('a follower’s proposal is committed there after one round trip', () => {
  const cluster = new Cluster({ voters: three })
  const first = cluster.elect()
  const other = [...cluster.nodes.values()].find((node) => node !== first)
  if (!other) throw new Error('three nodes')
  first.raft.propose(0, [bytes('x')], other.peerId)
  // The leader receives nothing more, because the follower needs none of its later messages.
  cluster.filter = ({ to }) => to !== first.peerId
  cluster.stabilize()
  expect(other.raft.commitIndex).toBe(first.raft.lastIndex)
  expect(first.raft.commitIndex).toBe(first.raft.lastIndex - 1)
})
