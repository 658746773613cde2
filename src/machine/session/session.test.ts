import { describe, expect, it } from 'vitest'
import { observeLock } from '../lock/view.js'
import { defaultSettings } from '../settings.js'
import { readStore } from '../store/view.js'
import { lock, put, release, roomOf, Script } from '../test-script.js'
import { answersMax, peersMax } from './limits.js'
import { findSession, findSessionOfPeer, listSessions, longestLease, nextLease, pendingExpiry } from './view.js'

describe('open', () => {
  it('[S1] gives a session whose id is the index of its entry', () => {
    const script = new Script()
    script.found()
    const { opened, events } = script.tryOpen('ann', 3, 1)
    expect(opened).toMatchObject({ peerId: 'ann', incarnation: { counter: 3 }, attempt: 1, session: 2 })
    expect(events).toEqual([{ type: 'session.opened', session: 2, peerId: 'ann' }])
    expect(findSession(script.state, 2)).toEqual({
      session: 2,
      peerId: 'ann',
      incarnation: { counter: 3, nonce: 'nonce 3' },
      attempt: 1,
      browserId: 'browser',
      user: 'browser',
      state: null,
      lease: defaultSettings.timing.lease,
      lastNumber: 0,
    })
  })

  it('[S1] gives the same session for the same life and attempt', () => {
    const { script, sessions } = roomOf('ann')
    const again = script.tryOpen('ann', 1, 1)
    expect(again.opened?.session).toBe(sessions.ann)
    expect(again.events).toEqual([])
  })

  it('[S1] gives no session for the same life and attempt after its session has ended', () => {
    const { script } = roomOf('ann')
    script.close('ann')
    expect(script.tryOpen('ann', 1, 1).opened?.session).toBeNull()
    expect(script.open('ann', 1, 2)).toBe(script.index)
  })

  it.each([
    { counter: 4, attempt: 9, why: 'an earlier life' },
    { counter: 5, attempt: 1, why: 'an earlier attempt' },
  ])('[S1] refuses $why, also after the newer session has ended', ({ counter, attempt }) => {
    const script = new Script()
    const session = script.open('ann', 5, 2)
    expect(script.tryOpen('ann', counter, attempt).opened?.session).toBeNull()
    script.expire(session, 1_000_000)
    expect(script.tryOpen('ann', counter, attempt).opened?.session).toBeNull()
  })

  it.each([
    { counter: 1, attempt: 2 },
    { counter: 2, attempt: 0 },
  ])('[S1] a newer one (life $counter, attempt $attempt) ends the older session at once', ({ counter, attempt }) => {
    const { script, sessions } = roomOf('ann', 'bob')
    const held = script.send(sessions.ann, lock('a'))
    const waiting = script.send(sessions.bob, lock('a'))
    const { opened, events } = script.tryOpen('ann', counter, attempt)
    const session = opened?.session
    expect(session).toBe(script.index)
    expect(events).toEqual([
      { type: 'lost', session: sessions.ann, request: held.number, name: 'a', reason: 'left' },
      {
        ...{ type: 'answered', session: sessions.bob, request: waiting.number },
        outcome: { type: 'lock.granted', token: 1000 + script.index, since: 0 },
      },
      { type: 'session.ended', session: sessions.ann, peerId: 'ann', reason: 'replaced' },
      { type: 'session.opened', session, peerId: 'ann' },
      { type: 'lock.changed', name: 'a' },
    ])
    expect(findSessionOfPeer(script.state, 'ann')?.session).toBe(session)
  })

  it('[S1] [F2] refuses the same life with another nonce, since that is a copied storage', () => {
    const { script, sessions } = roomOf('ann')
    expect(script.tryOpen('ann', 1, 1, 'copy').opened?.session).toBeNull()
    expect(script.tryOpen('ann', 1, 2, 'copy').opened?.session).toBeNull()
    expect(findSession(script.state, sessions.ann)).not.toBeNull()
  })

  it('[S1] remembers a limited number of peers, and each one that has a session', () => {
    const { script } = roomOf('ann')
    for (let i = 0; i <= peersMax; i += 1) {
      script.open(`peer ${i}`)
      script.close(`peer ${i}`)
    }
    expect(script.state.peers.size).toBe(peersMax)
    expect(script.state.peers.has('ann')).toBe(true)
    expect(script.state.peers.has('peer 0')).toBe(false)
    expect(script.state.peers.has('peer 2')).toBe(true)
    // A peer that has come back lately is not the oldest any more.
    script.open('peer 2', 2)
    script.close('peer 2', 2)
    script.open('another')
    expect(script.state.peers.has('peer 2')).toBe(true)
    expect(script.state.peers.has('peer 3')).toBe(false)
  })
})

describe('numbered commands', () => {
  it('[S2] a command that is sent again gets the first answer and changes nothing', () => {
    const { script, sessions } = roomOf('ann')
    const first = script.send(sessions.ann, put('k'))
    const retry = script.resend(sessions.ann, first.number, put('k', { value: Uint8Array.of(9) }))
    expect(retry).toEqual({ answer: first.answer, events: [] })
    expect(readStore(script.state, 'k')).toEqual({ value: Uint8Array.of(1), revision: sessions.ann + 1 })
  })

  it('[S2] a command that would leave a gap is refused, and its number stays free', () => {
    const { script, sessions } = roomOf('ann')
    const gap = script.resend(sessions.ann, 2, put('k'))
    expect(gap.answer).toEqual({ session: sessions.ann, number: 2, outcome: null, reason: 'gap' })
    expect(readStore(script.state, 'k')).toBeUndefined()
    expect(script.resend(sessions.ann, 1, put('k')).answer?.outcome).toMatchObject({ type: 'store.set' })
    expect(script.resend(sessions.ann, 2, put('k')).answer?.outcome).toMatchObject({ type: 'store.set' })
  })

  it('[S2] a command of an ended session is refused', () => {
    const { script, sessions } = roomOf('ann')
    script.send(sessions.ann, put('k'))
    script.close('ann')
    for (const number of [1, 2]) {
      const { answer, events } = script.resend(sessions.ann, number, put('x'))
      expect(answer).toEqual({ session: sessions.ann, number, outcome: null, reason: 'session-ended' })
      expect(events).toEqual([])
    }
  })

  it('[S2] a command of an unknown session is refused', () => {
    const { script } = roomOf('ann')
    expect(script.resend(77, 1, put('x')).answer).toMatchObject({ outcome: null, reason: 'session-ended' })
  })

  it('[S2] a confirmed answer is forgotten, and its command is not answered again', () => {
    const { script, sessions } = roomOf('ann')
    script.resend(sessions.ann, 1, put('k'), 0)
    script.resend(sessions.ann, 2, put('k'), 1)
    expect(script.resend(sessions.ann, 1, put('k'), 0)).toEqual({ events: [] })
    expect(script.resend(sessions.ann, 2, put('k'), 0).answer?.outcome).toEqual({
      type: 'store.set',
      revision: sessions.ann + 2,
    })
  })

  it(`[S2] keeps ${answersMax} answers, and refuses the next command until one is confirmed`, () => {
    const { script, sessions } = roomOf('ann')
    for (let number = 1; number <= answersMax; number += 1) {
      expect(script.resend(sessions.ann, number, put('k')).answer?.outcome).not.toBeNull()
    }
    const next = answersMax + 1
    expect(script.resend(sessions.ann, next, put('k')).answer).toMatchObject({ outcome: null, reason: 'gap' })
    expect(script.resend(sessions.ann, 1, put('k')).answer?.outcome).toMatchObject({ type: 'store.set' })
    expect(script.resend(sessions.ann, next, put('k'), 1).answer?.outcome).toMatchObject({ type: 'store.set' })
  })

  it('[S2] a refused command has an answer, and uses up its number', () => {
    const { script, sessions } = roomOf('ann')
    const refused = script.send(sessions.ann, put('k', { fence: { name: 'a', token: 1 } }))
    expect(refused.outcome).toMatchObject({ type: 'failed' })
    expect(script.send(sessions.ann, put('k')).outcome).toMatchObject({ type: 'store.set' })
  })
})

describe('close', () => {
  it('[M1] ends the session that it names: its locks pass to the next waiters at once, with the reason `left`', () => {
    const { script, sessions } = roomOf('ann', 'bob')
    const { number } = script.send(sessions.ann, lock('a'))
    script.send(sessions.bob, lock('a'))
    const { events } = script.close('ann')
    expect(events.map((event) => event.type)).toEqual(['lost', 'answered', 'session.ended', 'lock.changed'])
    expect(events[0]).toEqual({ type: 'lost', session: sessions.ann, request: number, name: 'a', reason: 'left' })
    expect(events[2]).toEqual({ type: 'session.ended', session: sessions.ann, peerId: 'ann', reason: 'closed' })
    expect(observeLock(script.state, 'a').holders.map((view) => view.peerId)).toEqual(['bob'])
  })

  it.each([
    { counter: 1, nonce: 'nonce 1', why: 'an earlier life' },
    { counter: 2, nonce: 'copy', why: 'the life of a copied store' },
  ])('[L2] $why ends nothing', ({ counter, nonce }) => {
    const { script } = roomOf()
    const session = script.open('ann', 2)
    expect(script.close('ann', counter, nonce).events).toEqual([])
    expect(findSession(script.state, session)).not.toBeNull()
  })

  it('[L2] the end of a life also ends every earlier life of that identity', () => {
    const { script, sessions } = roomOf('ann')
    expect(script.close('ann', 3, 'nonce 3').events).toMatchObject([{ type: 'session.ended', session: sessions.ann }])
  })

  it('changes nothing for an unknown peer', () => {
    const { script } = roomOf('ann')
    expect(script.close('zoe').events).toEqual([])
  })
})

describe('expire', () => {
  it('[S6] is void in another term', () => {
    const { script, sessions } = roomOf('ann')
    script.term = 2
    expect(script.expire(sessions.ann, 1_000_000, 1).events).toEqual([])
    expect(script.expire(sessions.ann, 1_000_000, 3).events).toEqual([])
    expect(findSession(script.state, sessions.ann)).not.toBeNull()
  })

  it('[S3] ends each lock at its own lease, and the session at the longest', () => {
    const { script, sessions } = roomOf('ann')
    const short = script.send(sessions.ann, lock('short', { lease: 2_000 }))
    script.send(sessions.ann, lock('middle', { lease: 10_000 }))
    const long = script.send(sessions.ann, lock('long', { lease: 20_000 }))
    expect(script.expire(sessions.ann, 1_999).events).toEqual([])
    expect(script.expire(sessions.ann, 2_000).events).toEqual([
      { type: 'lost', session: sessions.ann, request: short.number, name: 'short', reason: 'expired' },
      { type: 'lock.changed', name: 'short' },
    ])
    expect(script.expire(sessions.ann, 19_999).events).toMatchObject([
      { type: 'lost', reason: 'expired' },
      { type: 'lock.changed', name: 'middle' },
    ])
    expect(script.expire(sessions.ann, 20_000).events).toEqual([
      { type: 'lost', session: sessions.ann, request: long.number, name: 'long', reason: 'expired' },
      { type: 'session.ended', session: sessions.ann, peerId: 'ann', reason: 'expired' },
      { type: 'lock.changed', name: 'long' },
    ])
  })

  it('[S3] ends a session that holds nothing at the lease of the room', () => {
    const { script, sessions } = roomOf('ann')
    expect(script.expire(sessions.ann, 9_999).events).toEqual([])
    expect(script.expire(sessions.ann, 10_000).events).toMatchObject([{ type: 'session.ended', reason: 'expired' }])
  })

  it('[S3] leaves waiting requests their place until the session ends, and they do not prolong it', () => {
    const { script, sessions } = roomOf('ann', 'bob')
    script.send(sessions.bob, lock('a'))
    const waiting = script.send(sessions.ann, lock('a', { lease: 100 }))
    script.send(sessions.ann, lock('a', { lease: 50_000 }))
    expect(script.expire(sessions.ann, 5_000).events).toEqual([])
    expect(script.expire(sessions.ann, 10_000).events[0]).toEqual({
      type: 'lost',
      session: sessions.ann,
      request: waiting.number,
      name: 'a',
      reason: 'expired',
    })
  })

  it('[S3] the leader writes one only if it would change something', () => {
    const { script, sessions } = roomOf('ann')
    const { ann } = sessions
    expect([nextLease(script.state, ann), longestLease(script.state, ann)]).toEqual([10_000, 10_000])
    script.send(ann, lock('a', { lease: 3_000 }))
    script.send(ann, lock('b', { lease: 30_000 }))
    expect([nextLease(script.state, ann), longestLease(script.state, ann)]).toEqual([3_000, 30_000])
    expect(pendingExpiry(script.state, ann, 2_999)).toBe(false)
    expect(pendingExpiry(script.state, ann, 3_000)).toBe(true)
    script.expire(ann, 3_000)
    expect(pendingExpiry(script.state, ann, 3_000)).toBe(false)
    expect(pendingExpiry(script.state, ann, 30_000)).toBe(true)
    script.expire(ann, 30_000)
    expect(pendingExpiry(script.state, ann, 1_000_000)).toBe(false)
  })

  it('[T1] a session gives back everything before anything is granted; grants follow the order of the names', () => {
    const { script, sessions } = roomOf('ann', 'bob')
    for (const name of ['b', 'c', 'a']) script.send(sessions.ann, lock(name))
    for (const name of ['c', 'b', 'a']) script.send(sessions.ann, lock(name))
    for (const name of ['a', 'b', 'c']) script.send(sessions.bob, lock(name))
    const { events } = script.expire(sessions.ann, 10_000)
    const told = events.map((event) => ('request' in event ? [event.type, event.request] : [event.type]))
    expect(told).toEqual([
      ...[1, 2, 3, 4, 5, 6].map((request) => ['lost', request]),
      ['answered', 1],
      ['answered', 2],
      ['answered', 3],
      ['session.ended'],
      ['lock.changed'],
      ['lock.changed'],
      ['lock.changed'],
    ])
  })
})

it('waiting requests end in the order in which they were made', () => {
  const { script, sessions } = roomOf('ann', 'bob')
  for (const name of ['a', 'b']) script.send(sessions.bob, lock(name))
  for (const name of ['b', 'a', 'b']) script.send(sessions.ann, lock(name))
  const { events } = script.close('ann')
  expect(events.flatMap((event) => (event.type === 'lost' ? [event.request] : []))).toEqual([1, 2, 3])
})

it('lists the living sessions, the oldest first', () => {
  const { script, sessions } = roomOf('ann', 'bob', 'cid')
  script.close('bob')
  expect(listSessions(script.state).map((view) => view.session)).toEqual([sessions.ann, sessions.cid])
  expect(findSessionOfPeer(script.state, 'bob')).toBeNull()
})

it('[S9] the release of a lock that was never requested is answered like any other', () => {
  const { script, sessions } = roomOf('ann')
  expect(script.send(sessions.ann, release(5)).outcome).toEqual({ type: 'lock.released' })
})
