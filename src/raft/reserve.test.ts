import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Raft } from './raft.js'
import { reserveDelayTicks } from './reserve.js'
import { acknowledge, bytes, Cluster, configuration, core, drain, leader, log, only, T } from './test-cluster.js'

const three = ['a', 'b', 'c']
const five = [...three, 'd', 'e']

function propose(raft: Raft, by?: string): string[] {
  raft.propose(0, [bytes('x')], by)
  return appended(raft)
}

/** The members that receive entries now. */
function appended(raft: Raft): string[] {
  return only(drain(raft), 'append').flatMap(({ to, entries }) => (entries.length > 0 ? [to] : []))
}

/**
 * Commits this many commands. The members in `needed` acknowledge first, and those in `late` after
 * the commit.
 */
function work(raft: Raft, commands: number, needed: readonly string[], late: readonly string[]): void {
  for (let i = 0; i < commands; i += 1) {
    propose(raft)
    for (const from of [...needed, ...late]) {
      acknowledge(raft, from)
      drain(raft)
    }
  }
}

/** A leader whose follower b was faster than c for eight commits. */
function busy(): Raft {
  const raft = leader()
  work(raft, 8, ['b'], ['c'])
  return raft
}

describe('a voter in reserve', () => {
  it('was not needed for eight commits in a row', () => {
    // The first of the eight is the leader's own entry of this term.
    const raft = leader()
    work(raft, 6, ['b'], ['c'])
    expect(propose(raft)).toEqual(['b', 'c'])
    acknowledge(raft, 'b')
    drain(raft)
    expect(propose(raft)).toEqual(['b'])
    expect(raft.status().progress.map(({ peerId, inReserve }) => [peerId, inReserve])).toEqual([
      ['b', false],
      ['c', true],
    ])
  })

  it('leaves the reserve when a commit needs it', () => {
    const raft = leader()
    work(raft, 7, ['b'], ['c'])
    work(raft, 1, ['c'], ['b'])
    expect(propose(raft)).toEqual(['c'])
  })

  it.each([
    ['a', ['c']],
    ['b', ['b', 'c']],
  ])('is one of two equally fast voters only if no follower waits: for the commands of %s', (by, served) => {
    const raft = leader()
    for (let i = 0; i < 7; i += 1) {
      propose(raft, by)
      for (const from of i % 2 === 0 ? ['c', 'b'] : ['b', 'c']) {
        acknowledge(raft, from)
        drain(raft)
      }
    }
    expect(propose(raft, by)).toEqual(served)
  })

  it('gets entries and the commit index in one message', () => {
    const raft = busy()
    expect(propose(raft)).toEqual(['b'])
    const { lastIndex } = raft
    acknowledge(raft, 'b')
    const told = drain(raft).filter(({ to }) => to === 'c')
    expect(told).toMatchObject([{ type: 'append', commitIndex: lastIndex, entries: [{ index: lastIndex }] }])
    expect(told).toHaveLength(1)
  })

  it('gets an entry after `reserveDelayTicks` if the other voters have not committed it, and leaves the reserve', () => {
    const raft = busy()
    propose(raft)
    expect(raft.ticksUntilDue()).toBe(reserveDelayTicks)
    raft.tick(reserveDelayTicks - 1)
    expect([appended(raft), raft.ticksUntilDue()]).toEqual([[], 1])
    raft.tick(1)
    expect(appended(raft)).toEqual(['c'])
    acknowledge(raft, 'c')
    expect(raft.commitIndex).toBe(raft.lastIndex)
    drain(raft)
    expect(propose(raft)).toEqual(['b', 'c'])
  })

  it('gets the whole delay anew for each commit', () => {
    const raft = busy()
    for (let i = 0; i < 5; i += 1) {
      expect(propose(raft)).toEqual(['b'])
      raft.tick(reserveDelayTicks - 1)
      acknowledge(raft, 'b')
      expect(appended(raft)).toEqual(['c'])
    }
  })

  it('leaves the reserve as soon as another member cannot be reached', () => {
    const raft = busy()
    propose(raft)
    raft.reportUnreachable('b')
    expect(appended(raft)).toEqual(['c'])
  })

  it('gets all entries before it is told to lead', () => {
    const raft = busy()
    propose(raft)
    raft.transferLeadership('c')
    expect(appended(raft)).toEqual(['c'])
    acknowledge(raft, 'c')
    expect(only(drain(raft), 'timeoutNow').map(({ to }) => to)).toEqual(['c'])
  })

  it('gets all entries when nothing is being committed, because any voter may lead next', () => {
    const raft = busy()
    raft.tick(50)
    drain(raft)
    expect(raft.status().progress.some(({ inReserve }) => inReserve)).toBe(true)
    raft.tick(50)
    drain(raft)
    expect(raft.status().progress.some(({ inReserve }) => inReserve)).toBe(false)
    expect(propose(raft)).toEqual(['b', 'c'])
  })

  it('leaves the reserve when the configuration changes', () => {
    const raft = busy()
    raft.proposeConfiguration(0, configuration(three, ['l']))
    expect(appended(raft)).toEqual(['b', 'c', 'l'])
  })

  it('is not told what is durable at the leader, even if it has proposed an entry', () => {
    const raft = busy()
    raft.propose(0, [bytes('x')], 'c')
    expect(drain(raft).filter(({ to }) => to === 'c')).toEqual([])
  })

  it('changes places with the other follower after eight commits that only it has waited for', () => {
    const raft = busy()
    for (let i = 0; i < 8; i += 1) {
      expect(propose(raft, 'c')).toEqual(['b'])
      acknowledge(raft, 'b')
      drain(raft)
    }
    expect(propose(raft, 'c')).toEqual(['c'])
    raft.tick(reserveDelayTicks)
    expect(appended(raft)).toEqual(['b'])
  })

  it.each([
    ['another follower proposes too', three, ['b'], ['b', 'c']],
    ['it is no quorum with the leader', five, ['b', 'd'], ['c']],
  ])('keeps its place if %s', (_why, voters, needed, proposers) => {
    const raft = leader({ entries: log(voters, [1]) }, voters.slice(1))
    work(raft, 8, needed, [])
    for (let i = 0; i < 20; i += 1) {
      expect(propose(raft, proposers[i % proposers.length])).toEqual(needed)
      for (const from of needed) acknowledge(raft, from)
      drain(raft)
    }
  })

  it('gets an entry at once, and is told when the leader has it, if a client there waits for it', () => {
    const raft = busy()
    raft.propose(0, [bytes('x')])
    raft.awaitedBy('c')
    const told = drain(raft).filter(({ to }) => to === 'c')
    expect(told).toMatchObject([{ type: 'append' }, { type: 'stable', index: raft.lastIndex }])
  })

  it('always leaves a quorum of other voters', () => {
    let most = 0
    const stretch = fc.record({
      quick: fc.shuffledSubarray(['b', 'c', 'd', 'e']),
      turns: fc.integer({ min: 1, max: 12 }),
    })
    fc.assert(
      fc.property(fc.array(stretch, { maxLength: 12 }), (stretches) => {
        const raft = leader({ entries: log(five, [1]) }, five.slice(1))
        for (const quick of stretches.flatMap(({ quick, turns }) => Array<string[]>(turns).fill(quick))) {
          propose(raft)
          for (const from of quick) {
            acknowledge(raft, from)
            drain(raft)
          }
          const inReserve = raft.status().progress.filter((progress) => progress.inReserve)
          expect(inReserve.length).toBeLessThanOrEqual(2)
          most = Math.max(most, inReserve.length)
        }
      }),
      { numRuns: 300 },
    )
    expect(most).toBe(2)
  })
})

describe('a candidate without all committed entries', () => {
  const stale = log(three, [1])
  const fresh = log(three, [1, 1])

  it('makes the third voter campaign at once if that one has them', () => {
    const cluster = new Cluster({ voters: three, entries: { a: stale, b: stale, c: fresh } })
    cluster.isolate('b')
    cluster.raft('a').campaign()
    cluster.stabilize()
    expect(cluster.raft('c').status()).toMatchObject({ role: 'leader', term: 2 })
  })

  it('makes no other peer campaign if there are five voters, because several might do so together', () => {
    const longer = log(five, [1, 1])
    const cluster = new Cluster({ voters: five, entries: { c: longer, d: longer, e: longer } })
    cluster.raft('a').campaign()
    cluster.stabilize()
    expect(cluster.leaders()).toEqual([])
    expect(cluster.raft('c').role).toBe('follower')
  })

  it('makes no peer campaign that still hears the leader', () => {
    const cluster = new Cluster({ voters: three })
    const { peerId, raft } = cluster.elect()
    const [behind = '', other = ''] = three.filter((id) => id !== peerId)
    cluster.isolate(behind)
    raft.propose(0, [bytes('x')])
    cluster.stabilize()
    cluster.heal()
    cluster.raft(behind).campaign()
    cluster.stabilize()
    expect([cluster.leaders(), cluster.raft(other).role]).toEqual([[peerId], 'follower'])
  })

  it('makes no peer campaign that hears a leader of a later term', () => {
    const raft = core('b', { entries: log(three, [1, 1]) })
    raft.step({ type: 'heartbeat', from: 'c', to: 'b', term: 2, commitIndex: 0, round: 1, electionTicks: T })
    drain(raft)
    raft.step({ type: 'preVote', from: 'a', to: 'b', term: 2, last: { term: 1, index: 1 } })
    expect(drain(raft)).toMatchObject([{ type: 'preVoteReply', granted: false, term: 2 }])
  })

  it('[M1] loses to the voter with all entries, even if it was named as heir', () => {
    const cluster = new Cluster({ voters: three })
    const { peerId, raft } = cluster.elect()
    const [heir = '', other = ''] = three.filter((id) => id !== peerId)
    cluster.isolate(heir)
    raft.propose(0, [bytes('x')])
    cluster.stabilize()
    cluster.heal()
    cluster.isolate(peerId)
    for (const id of [heir, other]) cluster.raft(id).forgetLeader(heir)
    cluster.stabilize()
    expect(cluster.raft(other).role).toBe('leader')
  })
})
