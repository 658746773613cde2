import { beforeEach, describe, expect, it } from 'vitest'
import { lock } from '../../machine/test-script.js'
import { TestContext } from '../test-context.js'
import { SessionLeases, startRound } from './session-leases.js'

let context: TestContext
let leases: SessionLeases
let bob: number

beforeEach(() => {
  context = new TestContext()
  context.core.role = 'leader'
  context.core.leader = 'me'
  leases = new SessionLeases(context)
  bob = context.script.open('bob')
  settle()
  leases.restart()
})

/** Everything is committed and applied. */
function settle(): void {
  context.core.commitIndex = context.machine.appliedIndex
}

/** A round begins, and a quorum answers it. */
function round(): void {
  context.core.currentRound += 1
  context.core.confirmedRound = context.core.currentRound
}

const alive = (monotonic: number, from = 'bob', session = bob) => leases.alive(from, session, monotonic, monotonic + 7)
const echoes = () => {
  leases.release()
  return context.sent.splice(0).map(({ to, item }) => {
    if (item.type !== 'echo') throw new Error(`an unexpected ${item.type}`)
    return { to, ...item }
  })
}
const expiries = () => {
  leases.tick()
  return context.taken()
}

describe('[S5] a confirmation of a page\u2019s time', () => {
  it('is sent only after a quorum has answered a round that began after the message arrived', () => {
    context.core.currentRound = 4
    context.core.confirmedRound = 3
    alive(50)
    expect(echoes()).toEqual([])
    context.core.confirmedRound = 4
    expect(echoes()).toEqual([])
    context.core.currentRound = 5
    expect(echoes()).toEqual([])
    context.core.confirmedRound = 5
    context.clusterTime = 77
    expect(echoes()).toEqual([
      {
        to: 'bob',
        type: 'echo',
        session: bob,
        monotonic: 50,
        wall: 57,
        clusterTime: 77,
        commitIndex: context.machine.appliedIndex,
      },
    ])
    expect(echoes()).toEqual([])
  })

  it.each([
    [['me', 'bob'], 3_000, 1],
    [['me', 'bob', 'cy'], 3_000, 1],
    [['me', 'bob'], 0, 0],
    [['me', 'cy', 'di'], 3_000, 0],
    [['me', 'bob', 'cy', 'di'], 3_000, 0],
  ])('needs no round only from a slow majority: the voters %j, %i ms apart', (voters, quorumTrip, count) => {
    Object.assign(context, { quorumTrip })
    Object.assign(context.core, { hasQuorum: true, configuration: { ...context.core.configuration, voters } })
    alive(50)
    expect(echoes()).toHaveLength(count)
  })

  it('covers only the latest message of a session before a round', () => {
    alive(50)
    alive(60)
    round()
    expect(echoes().map(({ monotonic }) => monotonic)).toEqual([60])
  })

  it('is sent although the page speaks again before a quorum has answered', () => {
    const heard: number[] = []
    for (let time = 1; time <= 20; time += 1) {
      alive(time)
      // A round begins with every message, and is answered four messages later.
      context.core.currentRound += 1
      context.core.confirmedRound = Math.max(0, context.core.currentRound - 4)
      heard.push(...echoes().map(({ monotonic }) => monotonic))
    }
    expect(heard.length).toBeGreaterThanOrEqual(4)
    expect(heard).toEqual([...heard].sort((a, b) => a - b))
    context.core.confirmedRound = context.core.currentRound
    expect(echoes().at(-1)?.monotonic, 'the last word is echoed too').toBe(20)
    expect(echoes()).toEqual([])
  })

  it('[S20] has the latest message of a session whose round is answered', () => {
    for (let time = 1; time <= 20; time += 1) {
      alive(time)
      context.core.currentRound += 1
    }
    context.core.confirmedRound = context.core.currentRound - 5
    expect(echoes().map(({ monotonic }) => monotonic)).toEqual([15])
  })

  it('is not sent before the leader has committed an entry of its own term', () => {
    context.core.committedInTerm = false
    alive(50)
    round()
    expect(echoes()).toEqual([])
    context.core.committedInTerm = true
    expect(echoes()).toHaveLength(1)
  })

  it('is not sent while a committed entry is not applied', () => {
    alive(50)
    round()
    context.core.commitIndex += 1
    expect(echoes()).toEqual([])
    settle()
    expect(echoes()).toHaveLength(1)
  })

  it('is not sent once an end of the session is in the log', () => {
    alive(50)
    round()
    leases.ending(bob, context.machine.appliedIndex + 1)
    expect(echoes()).toEqual([])
    alive(60)
    round()
    expect(echoes()).toEqual([])
  })

  it('is sent again if that entry did not end the session (void in another term)', () => {
    leases.ending(bob, context.machine.appliedIndex + 1)
    context.script.expire(bob, 1e9, 99)
    settle()
    alive(50)
    round()
    expect(echoes()).toHaveLength(1)
  })

  it('is sent in a later term, although an end of the session was in a log that is dropped', () => {
    leases.ending(bob, context.machine.appliedIndex + 50)
    Object.assign(context.core, { entriesAfter: () => [] })
    leases.inherit()
    alive(50)
    round()
    expect(echoes()).toHaveLength(1)
  })

  it('is not sent for a session that has ended', () => {
    alive(50)
    context.script.close('bob')
    settle()
    round()
    expect(echoes()).toEqual([])
  })

  it('is not sent for another peer\u2019s session, or for an unknown one', () => {
    alive(50, 'eve')
    alive(50, 'bob', 999)
    round()
    expect(echoes()).toEqual([])
  })

  it('starts a round of its own the first time in a term, and not later', () => {
    alive(50)
    expect(context.core.reads).toEqual([startRound])
    round()
    echoes()
    alive(60)
    expect(context.core.reads).toEqual([startRound])
    leases.restart()
    alive(70)
    expect(context.core.reads).toEqual([startRound, startRound])
  })

  it.each([
    ['a restart', () => leases.restart()],
    ['[C3] this host stood still', () => leases.resume(context.now)],
  ])('what was heard before %s is not confirmed after it', (_title, happens) => {
    alive(50)
    happens()
    round()
    expect(echoes()).toEqual([])
  })
})

describe('ending silent sessions', () => {
  it('proposes the end after a silence of the whole lease, naming term and silence', () => {
    context.wait(9_999)
    expect(expiries()).toEqual([])
    context.wait(1)
    expect(expiries()).toEqual([{ type: 'expire', session: bob, silence: 10_000, term: context.core.term }])
  })

  it('counts the lease from the last message of the page', () => {
    context.wait(9_000)
    alive(50)
    context.wait(9_000)
    expect(expiries()).toEqual([])
    context.wait(1_000)
    expect(expiries()).toHaveLength(1)
  })

  it('[C2] goes by the clock that shows less time', () => {
    context.wait(60_000, 9_000)
    expect(expiries()).toEqual([])
    context.wait(0, 1_000)
    expect(expiries()).toHaveLength(1)
  })

  it('[C2] ends nothing when the wall clock jumps, in either direction', () => {
    context.wait(0, 1e9)
    expect(expiries()).toEqual([])
    context.wait(20_000, -2e9)
    expect(expiries()).toEqual([])
  })

  it('[S5] gives every session a full lease after a restart', () => {
    context.wait(9_999)
    leases.restart()
    context.wait(9_999)
    expect(expiries()).toEqual([])
    context.wait(1)
    expect(expiries()).toHaveLength(1)
  })

  it('[C3] does not count the time during which this host stood still', () => {
    context.wait(4_000)
    const stoppedAt = context.now
    context.wait(700)
    leases.resume(stoppedAt)
    context.wait(5_999)
    expect(expiries()).toEqual([])
    context.wait(1)
    expect(expiries()).toEqual([{ type: 'expire', session: bob, silence: 10_000, term: context.core.term }])
  })

  it('counts a session that was opened since from when it is first seen', () => {
    context.wait(50_000)
    const cid = context.script.open('cid')
    alive(1)
    expect(expiries()).toEqual([])
    context.wait(10_000)
    expect(expiries().map((instruction) => 'session' in instruction && instruction.session)).toEqual([bob, cid])
  })

  it('waits until an entry of its own term is committed', () => {
    context.wait(20_000)
    context.core.committedInTerm = false
    expect(expiries()).toEqual([])
  })

  it('does not propose an end again that is in the log', () => {
    context.wait(20_000)
    expect(expiries()).toHaveLength(1)
    leases.ending(bob, context.machine.appliedIndex + 1)
    expect(expiries()).toEqual([])
  })

  it('[S6] proposes a void end again under the new term', () => {
    context.wait(20_000)
    const [first] = expiries()
    leases.ending(bob, context.machine.appliedIndex + 1)
    context.script.term = 2
    if (first) context.script.apply(first)
    context.core.term = 2
    expect(expiries()).toMatchObject([{ type: 'expire', term: 2 }])
  })

  it('keeps nothing of sessions that have ended, however long this leader stays', () => {
    for (let i = 0; i < 5; i += 1) {
      const session = context.script.open('cid', i + 1)
      alive(50, 'cid', session)
      settle()
      round()
      expect(echoes()).toHaveLength(1)
      leases.ending(session, context.machine.appliedIndex + 1)
      expiries()
      expect(leases.known).toBe(2)
      context.script.close('cid', i + 1)
      expiries()
      expect(leases.known).toBe(1)
    }
  })

  it('[S3] a shorter lease ends alone, a longer one keeps the session', () => {
    context.script.send(bob, lock('short', { lease: 1_000 }))
    context.script.send(bob, lock('long', { lease: 30_000 }))
    context.wait(999)
    expect(expiries()).toEqual([])
    context.wait(1)
    const [first] = expiries()
    expect(first).toMatchObject({ silence: 1_000 })
    if (first) context.script.apply(first)
    context.wait(20_000)
    expect(expiries()).toEqual([])
    context.wait(9_000)
    expect(expiries()).toHaveLength(1)
  })
})
