import { describe, expect, it } from 'vitest'
import { decodeMachine, encodeMachine } from '../machine.js'
import type { Applied } from '../outcome.js'
import { longestLease, nextLease } from '../session/view.js'
import { permits, roomAt, roomOf, type Script, stateOf } from '../test-script.js'
import type { SemaphoreCommand } from './command.js'
import { readSemaphore, semaphoresInUse } from './view.js'

const give = (request: number): SemaphoreCommand => ({ type: 'semaphore.release', request })
const resize = (name: string, to: number): SemaphoreCommand => ({ type: 'semaphore.resize', name, permits: 3, to })
const eventsOf = ({ events }: Applied) =>
  events.map((event) => (event.type === 'answered' ? event.outcome.type : event.type))
const statesOf = (script: Script, session: number, ...requests: number[]) =>
  requests.map((request) => stateOf(script.state, session, request))

describe('a semaphore', () => {
  it('grants all permits of a request or none, and tells the requests that waited', () => {
    const { script, sessions } = roomOf('ann', 'bob')
    expect(script.send(sessions.ann, permits('a', 2)).outcome).toMatchObject({ type: 'semaphore.granted', since: 0 })
    expect(script.send(sessions.bob, permits('a', 2)).outcome).toEqual({ type: 'semaphore.queued' })
    expect(readSemaphore(script.state, 'a')).toMatchObject({ size: 3, free: 1 })
    const { events } = script.send(sessions.ann, give(1))
    const [{ token = 0 } = {}] = semaphoresInUse(script.state)[0]?.holders ?? []
    const outcome = { type: 'semaphore.granted', token, since: 0 }
    expect(events).toEqual([{ type: 'answered', session: sessions.bob, request: 1, outcome }])
  })

  it('lets no request pass the first one, even if there are enough permits for it', () => {
    const { script, sessions } = roomOf('ann', 'bob')
    script.send(sessions.ann, permits('a', 2))
    script.send(sessions.bob, permits('a', 3))
    script.send(sessions.bob, permits('a', 1))
    expect(script.send(sessions.ann, permits('a', 1, { ifAvailable: true })).outcome?.type).toBe(
      'semaphore.unavailable',
    )
    script.send(sessions.ann, give(1))
    expect(statesOf(script, sessions.bob, 1, 2)).toEqual(['held', 'queued'])
  })

  it('grants by rank: a level of priority counts as one second of waiting, and no more', () => {
    const { script, sessions } = roomOf('ann', 'bob')
    script.send(sessions.ann, permits('a', 3))
    script.send(sessions.bob, permits('a', 1))
    script.time = 900
    script.send(sessions.bob, permits('a', 1, { priority: 1 }))
    script.time = 1_100
    script.send(sessions.bob, permits('a', 1, { priority: 1 }))
    expect(semaphoresInUse(script.state)[0]?.waiters.map(({ request }) => request)).toEqual([2, 1, 3])
  })

  it('is deleted with its last user', () => {
    const { script, sessions } = roomOf('ann', 'bob')
    script.send(sessions.ann, permits('a'))
    script.send(sessions.bob, permits('a', 3))
    script.send(sessions.bob, give(1))
    script.send(sessions.ann, give(1))
    expect(script.state.semaphores.byName.size + script.state.semaphores.bySession.size).toBe(0)
    expect(readSemaphore(script.state, 'a')).toBeNull()
  })

  it('has the size that its first user declares; the size of a later user is ignored', () => {
    const { script, sessions } = roomOf('ann', 'bob')
    script.send(sessions.ann, permits('a', 1, { permits: 2 }))
    script.send(sessions.bob, permits('a', 1, { permits: 9 }))
    expect(readSemaphore(script.state, 'a')).toMatchObject({ size: 2, free: 0 })
    script.send(sessions.ann, give(1))
    script.send(sessions.bob, give(1))
    script.send(sessions.bob, permits('a', 1, { permits: 9 }))
    expect(readSemaphore(script.state, 'a')?.size).toBe(9)
  })
})

describe('a grant', () => {
  it('[T1] has a token of its own, higher than all before, also if one entry makes several grants', () => {
    const { script, sessions } = roomOf('ann', 'bob')
    script.send(sessions.ann, permits('a', 3))
    for (let i = 0; i < 3; i += 1) script.send(sessions.bob, permits('a'))
    script.send(sessions.ann, give(1))
    script.send(sessions.ann, permits('b'))
    const tokens = semaphoresInUse(script.state).flatMap(({ holders }) => holders.map(({ token }) => token))
    expect(new Set(tokens).size).toBe(4)
    expect([...tokens].sort((a, b) => a - b)).toEqual(tokens)
  })

  it('[S2] is not repeated for a command that is sent again', () => {
    const { script, sessions } = roomOf('ann')
    const first = script.send(sessions.ann, permits('a'))
    const again = script.resend(sessions.ann, first.number, permits('a'))
    expect(again.answer?.outcome).toEqual(first.outcome)
    expect(readSemaphore(script.state, 'a')?.free).toBe(2)
  })
})

describe('a resize', () => {
  it('to more permits lets in waiting requests', () => {
    const { script, sessions } = roomOf('ann', 'bob')
    script.send(sessions.ann, permits('a', 3))
    script.send(sessions.bob, permits('a', 2))
    expect(eventsOf(script.send(sessions.ann, resize('a', 5)))).toEqual(['semaphore.granted'])
    expect(readSemaphore(script.state, 'a')).toMatchObject({ size: 5, free: 0 })
  })

  it('to fewer takes none from a holder: the surplus disappears as permits are returned', () => {
    const { script, sessions } = roomOf('ann', 'bob')
    for (let i = 0; i < 3; i += 1) script.send(sessions.ann, permits('a'))
    script.send(sessions.bob, permits('a'))
    script.send(sessions.bob, resize('a', 1))
    expect(statesOf(script, sessions.ann, 1, 2, 3)).toEqual(['held', 'held', 'held'])
    for (const request of [1, 2]) expect(eventsOf(script.send(sessions.ann, give(request)))).toEqual([])
    expect(eventsOf(script.send(sessions.ann, give(3)))).toEqual(['semaphore.granted'])
  })

  it('below the size of a waiting request refuses that one, and lets in those behind it', () => {
    const { script, sessions } = roomOf('ann', 'bob')
    script.send(sessions.ann, permits('a', 1))
    script.send(sessions.bob, permits('a', 3))
    script.send(sessions.bob, permits('a', 1))
    const { events, outcome } = script.send(sessions.ann, resize('a', 2))
    expect(outcome).toEqual({ type: 'semaphore.resized' })
    expect(events).toMatchObject([
      {
        ...{ type: 'answered', session: sessions.bob, request: 1 },
        outcome: { type: 'failed', failure: { code: 'limit-exceeded', details: { limit: 'permits', value: 2 } } },
      },
      { type: 'answered', session: sessions.bob, request: 2, outcome: { type: 'semaphore.granted' } },
    ])
  })

  it('outlasts the users, until the next one declares that size, or it is undone', () => {
    const { script, sessions } = roomOf('ann')
    script.send(sessions.ann, resize('a', 2))
    expect(readSemaphore(script.state, 'a')).toMatchObject({ size: 2, free: 2 })
    script.send(sessions.ann, permits('a', 1, { permits: 4 }))
    script.send(sessions.ann, give(2))
    expect(readSemaphore(script.state, 'a')?.size).toBe(2)
    script.send(sessions.ann, permits('a', 1, { permits: 2 }))
    script.send(sessions.ann, give(4))
    expect(readSemaphore(script.state, 'a')).toBeNull()
    script.send(sessions.ann, resize('a', 2))
    script.send(sessions.ann, resize('a', 3))
    expect(readSemaphore(script.state, 'a')).toBeNull()
  })
})

describe('the end of a session', () => {
  it('returns its permits, and ends its waiting requests', () => {
    const { script, sessions } = roomOf('ann', 'bob', 'cid')
    script.send(sessions.ann, permits('a', 2))
    script.send(sessions.bob, permits('a', 3))
    script.send(sessions.ann, permits('a', 1))
    script.send(sessions.cid, permits('a', 2))
    expect(eventsOf(script.close('bob'))).toEqual(['lost', 'semaphore.granted', 'session.ended'])
    expect(eventsOf(script.close('ann'))).toEqual(['lost', 'lost', 'semaphore.granted', 'session.ended'])
    expect(statesOf(script, sessions.cid, 1)).toEqual(['held'])
  })

  it('[S3] comes with its longest lease; permits with a shorter one end before, and are granted to others', () => {
    const { script, sessions } = roomOf('ann', 'bob')
    script.send(sessions.ann, permits('a', 2, { lease: 500 }))
    script.send(sessions.ann, permits('b', 1, { lease: 30_000 }))
    script.send(sessions.bob, permits('a', 3))
    expect([nextLease(script.state, sessions.ann), longestLease(script.state, sessions.ann)]).toEqual([500, 30_000])
    expect(eventsOf(script.expire(sessions.ann, 499))).toEqual([])
    expect(script.expire(sessions.ann, 500).events).toMatchObject([
      { type: 'lost', request: 1, reason: 'expired' },
      { type: 'answered', session: sessions.bob, outcome: { type: 'semaphore.granted' } },
    ])
    expect(statesOf(script, sessions.ann, 1, 2)).toEqual(['gone', 'held'])
  })
})

describe('a limit', () => {
  it.each<[string, string, number, SemaphoreCommand]>([
    ['a name that is too long', 'semaphoreName', 1024, permits('x'.repeat(1025))],
    ['a count of 0', 'permits', 1_000_000, permits('a', 0)],
    ['a negative count', 'permits', 1_000_000, permits('a', -1)],
    ['a size of 0', 'permits', 1_000_000, permits('a', 1, { permits: 0 })],
    ['a size that is too large', 'permits', 1_000_000, permits('a', 1, { permits: 1_000_001 })],
    ['a count above the size', 'permits', 3, permits('a', 4)],
    ['a lease of 0', 'lease', 86_400_000, permits('a', 1, { lease: 0 })],
    ['a priority below the lowest', 'priority', 1000, permits('a', 1, { priority: -1001 })],
    ['an owner that is too long', 'owner', 256, permits('a', 1, { owner: 'x'.repeat(257) })],
    ['a resize to 0', 'permits', 1_000_000, resize('a', 0)],
  ])('%s is refused with the name and value of the limit, and changes nothing', (_what, limit, value, command) => {
    const { script, sessions } = roomOf('ann')
    const { outcome } = script.send(sessions.ann, command)
    expect(outcome).toMatchObject({ failure: { code: 'limit-exceeded', details: { limit, value } } })
    expect(script.state.semaphores).toEqual({ byName: new Map(), bySession: new Map(), lastToken: 0 })
  })

  it('the numbers of semaphores, waiters and holders are limited', () => {
    const { script, sessions } = roomOf('ann')
    const ask = (name: string, count = 1, size = 3) =>
      script.send(sessions.ann, permits(name, count, { permits: size })).outcome
    for (let i = 0; i < 65; i += 1) ask('full', 3)
    expect(ask('full', 3)).toMatchObject({ failure: { details: { limit: 'semaphoreQueue', value: 64 } } })
    for (let i = 0; i < 1024; i += 1) ask('many', 1, 2_000)
    expect(ask('many')).toMatchObject({ failure: { details: { limit: 'semaphoreHolders', value: 1024 } } })
    // Each release lets in one waiting request, and not more than the limit allows.
    const all = script.send(sessions.ann, permits('many', 2_000, { permits: 2_000 })).number
    const next = [ask('many'), ask('many')]
    expect(next.map((outcome) => outcome?.type)).toEqual(['semaphore.queued', 'semaphore.queued'])
    const holders = () => script.state.semaphores.byName.get('many')?.held ?? []
    script.send(sessions.ann, { type: 'semaphore.release', request: all })
    expect(holders().length).toBe(1024)
    const [first] = holders()
    const gone = script.send(sessions.ann, { type: 'semaphore.release', request: first?.request ?? 0 })
    expect([eventsOf(gone)[0], holders().length]).toEqual(['semaphore.granted', 1024])
    for (let i = 2; i < 256; i += 1) ask(`${i}`)
    expect(ask('one more')).toMatchObject({ failure: { details: { limit: 'semaphores', value: 256 } } })
    expect(script.send(sessions.ann, resize('one more', 2)).outcome).toMatchObject({ type: 'failed' })
    expect(ask('2')).toMatchObject({ type: 'semaphore.granted' })
  })
})

describe('[F5] version 2', () => {
  it('is needed: an older room refuses the commands', () => {
    const { script, sessions } = roomAt(1, 'ann')
    expect(script.send(sessions.ann, permits('a')).outcome).toMatchObject({ failure: { code: 'incompatible-peer' } })
    expect(script.state.semaphores.byName.size).toBe(0)
  })

  it('adds nothing to the snapshot of a room without semaphores', () => {
    const { script } = roomOf('ann')
    expect(Buffer.from(encodeMachine(script.state)).includes('semaphore')).toBe(false)
  })
})

it.each<[string, (script: Script, ann: number) => unknown]>([
  ['permits of an unknown session', ({ state }, ann) => state.sessions.delete(ann)],
  ['a request that waits although it could be granted', ({ state }) => state.semaphores.byName.get('a')?.held.pop()],
  [
    'a request for more permits than there are',
    ({ state }) => Object.assign(state.semaphores.byName.get('a') ?? {}, { size: 1 }),
  ],
  ['a queue that is not in order', ({ state }) => state.semaphores.byName.get('a')?.queue.reverse()],
  ['permits whose tokens are not in order', ({ state }) => Object.assign(state.semaphores, { lastToken: 1 })],
  [
    'an unused semaphore that was not resized',
    ({ state }) => state.semaphores.byName.set('b', { name: 'b', size: 3, declared: 3, held: [], queue: [] }),
  ],
])('a snapshot with %s is refused', (what, damage) => {
  const { script, sessions } = roomOf('ann', 'bob')
  script.send(sessions.ann, permits('a', 2))
  script.send(sessions.bob, permits('a', 2))
  script.send(sessions.bob, permits('a', 3))
  damage(script, sessions.ann)
  expect(() => decodeMachine(encodeMachine(script.state))).toThrow(what)
})
