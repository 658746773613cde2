import { beforeEach, describe, expect, it } from 'vitest'
import type { HostEvent } from '../../contract/messages.js'
import type { Applied } from '../../machine/outcome.js'
import type { SemaphoreCommand } from '../../machine/semaphore/command.js'
import { acquire as acquireLock, lock, permits, put } from '../../machine/test-script.js'
import { TestContext } from '../test-context.js'
import { PageRequests } from './requests.js'
import { OwnSession } from './session.js'

let context: TestContext
let session: OwnSession
let page: PageRequests
let replies: string[]
let bob: number

const tell = (applied: Applied) => {
  page.happened(applied.events)
  session.applied(applied)
}
const commit = () => context.commit(tell)

beforeEach(() => {
  context = new TestContext()
  if (context.machine.version < 2) context.script.raise(2)
  replies = []
  bob = context.script.open('bob')
  session = new OwnSession(context, {
    pendingMax: () => 128,
    state: null,
    tokenFloor: 0,
    opened: () => {},
    ended: (_session, isSeen) => page.sessionEnded(isSeen),
  })
  page = new PageRequests(context, session)
  session.open()
  commit()
})

const acquire = (handle: number, options: Partial<Extract<SemaphoreCommand, { type: 'semaphore.acquire' }>> = {}) =>
  page.ask({ type: 'request', handle, command: permits('a', 1, { permits: 2, ...options }) })
const release = (handle: number, name?: string) =>
  page.release({ type: 'release', handle, ...(name !== undefined && { name }) }, ({ ok }) =>
    replies.push(`${handle} ${ok}`),
  )
/** The events that the page got since the last call. */
const told = () => context.emitted.splice(0).map(describeEvent)
function describeEvent(event: HostEvent): string {
  if (event.type === 'queued') return `${event.handle} waits`
  if (event.type === 'lost') return `${event.handle} lost${event.name ? ` ${event.name}` : ''}: ${event.reason}`
  if (event.type !== 'answered') return event.type
  const { handle, outcome, isHeld } = event
  return `${handle} ${outcome.type === 'failed' ? outcome.failure.code : outcome.type}${isHeld ? ', held' : ''}`
}
const bobSends = (command: SemaphoreCommand) => tell(context.script.send(bob, command))
const bobHasAll = () => bobSends(permits('a', 2, { permits: 2 }))
const bobReleases = (request: number) => bobSends({ type: 'semaphore.release', request })
const bobResizes = (to: number) => bobSends({ type: 'semaphore.resize', name: 'a', permits: 2, to })
const expire = () => tell(context.script.expire(session.id ?? 0, 1e9))

const held = 'semaphore.granted, held'

describe('a request', () => {
  it('is repeated as it was amended, whether the room has queued it or not', () => {
    bobHasAll()
    acquire(1)
    acquire(2)
    commit()
    acquire(3)
    for (const handle of [1, 3]) page.amend({ type: 'amend', handle, changes: { priority: 5 } })
    expire()
    commit()
    commit()
    expect(context.machine.semaphores.byName.get('a')?.queue.map(({ priority }) => priority)).toEqual([5, 5, 0])
  })

  it("tells the page the room's answer", () => {
    acquire(1)
    acquire(2, { count: 2 })
    acquire(3, { ifAvailable: true })
    acquire(4, { count: 3 })
    commit()
    expect(told()).toEqual([`1 ${held}`, '2 waits', '3 semaphore.unavailable', '4 limit-exceeded'])
    expect(context.machine.semaphores.byName.get('a')?.size).toBe(2)
  })

  it('tells the page that the room has dropped its waiting request, so that the page asks again', () => {
    context.script.raise()
    page.ask({ type: 'request', handle: 1, command: { type: 'queue.take', prefix: 'a', lease: 5_000 } })
    page.ask({ type: 'request', handle: 2, command: lock('a', { lease: 60_000 }) })
    commit()
    tell(context.script.expire(session.id ?? 0, 5_000))
    expect(told()).toEqual(['1 waits', '2 lock.granted, held', '1 lost: revoked'])
    expire()
    commit()
    expect(told()).toEqual(['2 lost: expired'])
  })

  it('tells the page once that a waiting request was granted', () => {
    bobHasAll()
    acquire(1)
    commit()
    bobReleases(1)
    expect(told()).toEqual(['1 waits', `1 ${held}`])
  })

  it('is refused and removed when a resize makes the semaphore too small for it', () => {
    bobHasAll()
    acquire(1, { count: 2, lease: 300 })
    commit()
    bobResizes(1)
    expect([told(), page.shortestLease()]).toEqual([['1 waits', '1 limit-exceeded'], null])
  })

  it("is not refused for the number of unanswered commands, only by the room's limits", () => {
    for (let handle = 1; handle <= 200; handle += 1) acquire(handle, { name: `${handle}` })
    while (context.submitted.length > 0) commit()
    expect(told().filter((event) => event.endsWith(held))).toHaveLength(200)
  })

  it('is found by the number of its command while it waits or holds something', () => {
    bobHasAll()
    acquire(7)
    acquire(8, { ifAvailable: true })
    commit()
    expect([1, 2].map((number) => page.handleOf(number))).toEqual([7, null])
  })
})

describe('[S9] a release', () => {
  it('of a hold lets the next request in', () => {
    acquire(1, { count: 2 })
    acquire(2)
    commit()
    release(1)
    expect(replies).toEqual([])
    commit()
    expect([replies, told()]).toEqual([['1 true'], [`1 ${held}`, '2 waits', `2 ${held}`]])
  })

  it('of a waiting request removes it from the queue, and ignores a grant that comes meanwhile', () => {
    bobHasAll()
    acquire(1)
    acquire(2)
    commit()
    release(1)
    bobReleases(1)
    commit()
    expect([replies, told()]).toEqual([['1 true'], ['1 waits', '2 waits', `2 ${held}`]])
    expect(context.machine.semaphores.byName.get('a')?.held).toHaveLength(1)
  })

  it('of an unanswered request ends its events, and its permits are not kept', () => {
    acquire(1, { count: 2 })
    release(1)
    acquire(2, { count: 2 })
    commit()
    commit()
    expect([replies, told()]).toEqual([['1 true'], [`2 ${held}`]])
  })

  it('of an unsent or unknown request sends nothing and succeeds', () => {
    expire()
    context.taken()
    acquire(1)
    release(1)
    release(9)
    expect([replies, told(), context.taken()]).toEqual([['1 true', '9 true'], [], []])
  })
})

describe('the end of the session', () => {
  it('loses the holds, and sends waiting requests again', () => {
    bobHasAll()
    acquire(1)
    acquire(2, { name: 'b' })
    commit()
    told()
    expire()
    expect(told()).toEqual(['2 lost: expired'])
    commit()
    commit()
    bobReleases(1)
    expect(told()).toEqual(['1 waits', `1 ${held}`])
  })

  it('repeats an unanswered request in the next session, but not one that was released', () => {
    acquire(1)
    acquire(2)
    release(2)
    context.taken()
    expire()
    commit()
    commit()
    expect([replies, told()]).toEqual([['2 true'], [`1 ${held}`]])
    expect(context.machine.semaphores.byName.get('a')?.held).toHaveLength(1)
  })

  it('refuses a repeated request that has become too large', () => {
    bobHasAll()
    acquire(1, { count: 2 })
    commit()
    expire()
    context.script.send(bob, { type: 'semaphore.resize', name: 'a', permits: 2, to: 1 })
    commit()
    commit()
    expect(told()).toEqual(['1 waits', '1 limit-exceeded'])
  })
})

describe('[S10] after a snapshot', () => {
  it('tells the page of grants and losses in it', () => {
    bobHasAll()
    acquire(1)
    acquire(2, { name: 'b', lease: 200 })
    commit()
    told()
    // The page gets no events of these.
    context.script.send(bob, { type: 'semaphore.release', request: 1 })
    context.script.expire(session.id ?? 0, 200)
    page.reconcile()
    expect(told()).toEqual([`1 ${held}`, '2 lost: expired'])
  })

  it('repeats a request that a resize has refused in it, and tells the refusal', () => {
    bobHasAll()
    acquire(1, { count: 2 })
    commit()
    context.script.send(bob, { type: 'semaphore.resize', name: 'a', permits: 2, to: 1 })
    page.reconcile()
    commit()
    expect(told()).toEqual(['1 waits', '1 limit-exceeded'])
  })

  it('[S9] forgets a repeated request that is released before it is sent', () => {
    bobHasAll()
    acquire(1, { count: 2 })
    commit()
    for (const to of [1, 2]) context.script.send(bob, { type: 'semaphore.resize', name: 'a', permits: 2, to })
    // As many as may be unanswered.
    for (let i = 0; i < 128; i += 1) session.submit(put(`${i}`), { settle: () => {} })
    page.reconcile()
    release(1)
    while (session.pending > 0) commit()
    expect([replies, told()]).toEqual([['1 true'], ['1 waits']])
    bobReleases(1)
    expect(context.machine.semaphores.byName.size).toBe(0)
  })

  it('repeats a request only once if the session ends as well', () => {
    bobHasAll()
    acquire(1)
    commit()
    context.script.resend(session.id ?? 0, 2, { type: 'semaphore.release', request: 1 }, 1)
    page.reconcile()
    expire()
    commit()
    commit()
    expect(context.machine.semaphores.byName.get('a')?.queue.map(({ session }) => session)).toEqual([session.id])
    bobReleases(1)
    expect(told().at(-1)).toBe(`1 ${held}`)
  })
})

/**
 * Two parties of one barrier, bob's and the page's. A barrier has commands of every kind that
 * waits.
 */
describe('of a barrier', () => {
  const options = { name: 'b', parties: 2, share: null, timeout: 30_000, stages: [] }
  const joined = 'barrier.joined, held'
  const wait = (handle: number) => page.ask({ type: 'request', handle, command: { type: 'barrier.wait', ...options } })
  const join = (handle: number) =>
    page.ask({ type: 'request', handle, command: { type: 'barrier.join', ...options, lease: 10_000 } })
  const arrive = (handle: number, of: number) =>
    page.askAbout({ type: 'about', handle, of, command: { type: 'barrier.arrive', phase: 1 } })
  const bobWaits = () => tell(context.script.send(bob, { type: 'barrier.wait', ...options }))
  const phase = () => context.machine.parts.get('barrier') as ReadonlyMap<string, { readonly phase: number }>

  beforeEach(() => {
    context.script.raise()
  })

  describe('a command about a hold', () => {
    it('names the hold by its number in this session, and is answered when the room has decided', () => {
      join(1)
      commit()
      arrive(2, 1)
      commit()
      bobWaits()
      expect(told()).toEqual([`1 ${joined}`, '2 waits', '2 barrier.passed'])
    })

    it('is dropped once its hold has ended, sent or not', () => {
      join(1)
      commit()
      arrive(2, 1)
      arrive(3, 9)
      expire()
      arrive(4, 1)
      commit()
      commit()
      expect([told(), session.pending]).toEqual([[`1 ${joined}`, '1 lost: expired'], 0])
    })

    it('[S10] is sent again when a snapshot does not have it, and waits otherwise', () => {
      join(1)
      commit()
      arrive(2, 1)
      commit()
      page.reconcile()
      expect(context.taken()).toEqual([])
      // In the snapshot the phase has broken, which undid each arrival.
      context.script.time = 30_000
      context.script.apply({ type: 'tick', term: 1 })
      page.reconcile()
      commit()
      bobWaits()
      expect(told()).toEqual([`1 ${joined}`, '2 waits', '2 waits', '2 barrier.passed'])
    })

    it('can be cancelled, and the hold stays', () => {
      join(1)
      commit()
      arrive(2, 1)
      commit()
      release(2)
      commit()
      bobWaits()
      expect([phase().get('b')?.phase, page.handleOf(1), told()]).toEqual([1, 1, [`1 ${joined}`, '2 waits']])
    })
  })

  describe('a verdict', () => {
    it('is repeated in the next session if this host has seen the end of the last one', () => {
      wait(1)
      commit()
      expire()
      commit()
      commit()
      bobWaits()
      expect(told()).toEqual(['1 waits', '1 waits', '1 barrier.passed'])
    })

    it('is not repeated where this host may have missed it, since it would count for the next phase', () => {
      wait(1)
      commit()
      wait(2)
      context.taken()
      const { script } = context
      script.send(bob, { type: 'barrier.wait', ...options })
      script.expire(session.id ?? 0, 1e9)
      session.reconcile(null)
      expect(told().sort()).toEqual(['1 outcome-unknown', '1 waits', '2 outcome-unknown'])
      commit()
      expect(context.taken()).toEqual([])
    })

    it('[S10] has an unknown outcome when a snapshot does not have it, and waits otherwise', () => {
      wait(1)
      commit()
      page.reconcile()
      expect(told()).toEqual(['1 waits'])
      context.script.send(bob, { type: 'barrier.wait', ...options })
      page.reconcile()
      expect(told()).toEqual(['1 outcome-unknown'])
    })

    it('that had not reached the room is repeated in the next session', () => {
      wait(1)
      context.taken()
      expire()
      commit()
      commit()
      bobWaits()
      expect(told()).toEqual(['1 waits', '1 barrier.passed'])
    })
  })
})

/** Only locks have several names, upgrades, and revocation. */
describe('of a lock', () => {
  const ask = (handle: number, command = lock('a')) => page.ask({ type: 'request', handle, command })
  const askAbout = (handle: number, of: number, type: 'lock.upgrade' | 'lock.downgrade') =>
    page.askAbout({ type: 'about', handle, of, command: { type, name: 'a' } })
  const bobLocks = (options = {}) => tell(context.script.send(bob, lock('a', options)))
  const bobLetsGo = (request: number) => tell(context.script.send(bob, { type: 'lock.release', request }))
  const bobRevokes = { type: 'lock.revoke', name: 'a', grace: 50 } as const
  const lastToken = () => context.script.state.tokenBase + context.script.index
  /** The page's share of a lock that bob shares too. It has handle 1. */
  const share = () => {
    ask(1, lock('a', { mode: 'shared' }))
    commit()
    bobLocks({ mode: 'shared' })
    context.emitted.splice(0)
  }
  const granted = 'lock.granted, held'

  it('three requests that steal from each other at once each get their own events', () => {
    for (const handle of [1, 2, 3]) ask(handle, lock('a', { steal: true }))
    commit()
    expect(told()).toEqual([`1 ${granted}`, '1 lost: stolen', `2 ${granted}`, '2 lost: stolen', `3 ${granted}`])
  })

  it('several names are lost and released one by one, and the request ends with the last one', () => {
    ask(1, acquireLock(['a', 'b', 'c']))
    commit()
    release(1, 'b')
    commit()
    bobLocks({ steal: true })
    release(1, 'a')
    expect([told(), replies, context.taken()]).toEqual([[`1 ${granted}`, '1 lost a: stolen'], ['1 true', '1 true'], []])
    expect(context.machine.locks.resources.has('b')).toBe(false)
    tell(context.script.send(bob, lock('c', { steal: true })))
    expect([told(), page.shortestLease()]).toEqual([['1 lost: stolen'], null])
  })

  it('[S10] tells the page of several names that a snapshot grants, and of one that is lost in it', () => {
    bobLocks()
    ask(1, acquireLock(['b', 'a']))
    commit()
    context.script.send(bob, { type: 'lock.release', request: 1 })
    const token = lastToken()
    context.script.send(bob, lock('b', { steal: true }))
    context.emitted.splice(0)
    page.reconcile()
    const outcome = { type: 'lock.granted', token, since: 0 }
    expect(context.emitted).toEqual([
      { type: 'answered', handle: 1, outcome, isHeld: true },
      { type: 'lost', handle: 1, name: 'b', reason: 'expired' },
    ])
  })

  it('a waiting upgrade is answered when the lock is exclusive, also by a snapshot', () => {
    for (const tells of [bobLetsGo, (request: number) => context.script.send(bob, { type: 'lock.release', request })]) {
      share()
      askAbout(2, 1, 'lock.upgrade')
      commit()
      tells(context.machine.locks.resources.get('a')?.held.at(-1)?.request ?? 0)
      const outcome = { type: 'lock.upgraded', token: lastToken(), since: 0 }
      page.reconcile()
      commit()
      expect(context.emitted.splice(0)).toEqual([
        { type: 'queued', handle: 2 },
        { type: 'answered', handle: 2, outcome, isHeld: false },
      ])
      release(1)
      commit()
    }
  })

  it('[T2][S10] a downgrade cancels a waiting upgrade, and names the remaining token', () => {
    share()
    askAbout(2, 1, 'lock.upgrade')
    commit()
    // It was granted just before.
    context.script.send(bob, { type: 'lock.release', request: 1 })
    const token = lastToken()
    askAbout(3, 1, 'lock.downgrade')
    page.reconcile()
    commit()
    expect(context.emitted.splice(0)).toEqual([
      { type: 'queued', handle: 2 },
      { type: 'answered', handle: 3, outcome: { type: 'lock.downgraded', token }, isHeld: false },
    ])
    expect([context.taken(), context.machine.locks.resources.get('a')?.held[0]?.mode]).toEqual([[], 'shared'])
  })

  it('[S7] a revoked page hears how much time is left at least, and then that the lock has ended', () => {
    ask(1)
    commit()
    context.emitted.splice(0)
    tell(context.script.send(bob, bobRevokes))
    const revoked = { type: 'lock.revoked', handle: 1, name: 'a' }
    expect(context.emitted.splice(0)).toEqual([{ ...revoked, endsAt: 50, grace: 50 }])
    context.script.time = 20
    page.askAbout({ type: 'about', handle: 2, of: 1, command: { type: 'lock.acknowledge', name: 'a', grace: 50 } })
    commit()
    expect(context.emitted.splice(0)[0]).toEqual({ ...revoked, endsAt: 70, grace: null })
    context.script.time = 70
    tell(context.script.apply({ type: 'tick', term: 1 }))
    expect(told()).toEqual(['1 lost: revoked'])
  })

  it('[S7][S10] a revocation in a snapshot is told before the grant of the same lock', () => {
    const owned = acquireLock('a', { owner: 'o' })
    ask(1, owned)
    commit()
    context.script.send(bob, bobRevokes)
    told()
    page.reconcile()
    ask(2, owned)
    commit()
    expect(told()).toEqual(['lock.revoked', 'lock.revoked', `2 ${granted}`])
  })
})

it('finds the shortest lease of all requests', () => {
  expect(page.shortestLease()).toBeNull()
  acquire(1, { lease: 5_000 })
  acquire(2, { lease: 300 })
  expect(page.shortestLease()).toBe(300)
  release(2)
  expect(page.shortestLease()).toBe(5_000)
})
