import { describe, expect, it } from 'vitest'
import type { Command } from '../../machine/command.js'
import { lock, permits } from '../../machine/test-script.js'
import { TestContext } from '../test-context.js'
import { Idle } from './idle.js'

const after = 5_000
const barrier = { name: 'b', parties: 2, share: null, timeout: 30_000, stages: [] }

/**
 * A leader of a room in which nothing was asked for a while. In the next round it asks whether all
 * members agree.
 */
function offering(prepare: (context: TestContext) => void = () => {}) {
  const context = new TestContext()
  prepare(context)
  Object.assign(context.core, { role: 'leader', leader: 'me', currentRound: 7, members: ['ann', 'bob'] })
  const idle = new Idle(context, { after, isWaiting: () => false, isLeaseEnding: () => false, woke: () => {} })
  context.wait(after)
  idle.review(300)
  const reply = (from: string, round: number, quiet: boolean) => {
    idle.replied({ type: 'heartbeatReply', from, to: 'me', term: 1, round, ...(quiet && { quiet }) })
    idle.review(300)
  }
  return { context, idle, reply }
}

describe('[M6] a room', () => {
  it.each<[string, Command]>([
    ['a lock', lock('a')],
    ['permits', permits('a')],
    ['a party of a barrier', { type: 'barrier.join', ...barrier, lease: 10_000 }],
    ['a wait for one', { type: 'barrier.wait', ...barrier }],
    ['a leadership', { type: 'election.stand', name: 'e', stability: 0, score: 0, attributes: null, lease: 10_000 }],
  ])('is idle while a peer has %s', (_what, command) => {
    const { idle } = offering(({ script }) => {
      script.raise()
      script.send(script.open('ann'), command)
    })
    expect(idle.isOffering).toBe(true)
  })

  it('is idle when every member has agreed, and not before', () => {
    const { idle, reply } = offering()
    reply('ann', 8, true)
    expect([idle.isOffering, idle.isCalm]).toEqual([true, false])
    reply('bob', 8, true)
    expect(idle.isCalm).toBe(true)
  })

  it('becomes idle although a member of a crowd is late with its answers when it is asked', () => {
    const context = new TestContext()
    Object.assign(context.core, { role: 'leader', leader: 'me', currentRound: 7, members: ['ann', 'bob'] })
    context.core.laggardsWhenIdle = () => ['bob']
    context.linked.set('bob', { counter: 1, nonce: '' })
    const idle = new Idle(context, { after, isWaiting: () => false, isLeaseEnding: () => false, woke: () => {} })
    context.wait(after)
    idle.review(300)
    expect(idle.isOffering).toBe(true)
    for (const from of ['ann', 'bob']) {
      idle.replied({ type: 'heartbeatReply', from, to: 'me', term: 1, round: 8, quiet: true })
      idle.review(300)
    }
    expect(idle.isCalm).toBe(true)
    context.wait(5_000)
    idle.review(300)
    expect(idle.isCalm, 'it had time to answer').toBe(false)
  })

  it('is not idle if a member agreed only to an earlier offer', () => {
    const { idle, reply } = offering()
    reply('ann', 8, true)
    reply('bob', 7, true)
    expect(idle.isCalm).toBe(false)
  })

  it('stays awake if a member disagrees, and its leader stops asking for a while', () => {
    const { context, idle, reply } = offering()
    reply('ann', 8, true)
    reply('bob', 8, false)
    expect(idle.isCalm).toBe(false)
    context.wait(5_000)
    idle.review(300)
    expect([idle.isOffering, idle.isCalm]).toEqual([false, false])
  })

  it('is awake again as soon as a member disagrees', () => {
    const { idle, reply } = offering()
    reply('ann', 8, true)
    reply('bob', 8, true)
    reply('ann', 9, false)
    expect([idle.isOffering, idle.isCalm]).toEqual([false, false])
  })
})

/**
 * A follower of ann that is also linked with bob. It has just heard a heartbeat of ann: of an idle
 * room if `quiet`, else of one that is awake.
 */
function following(quiet: boolean) {
  const context = new TestContext()
  Object.assign(context.core, { step: () => {}, stepQuiet: () => true })
  for (const peerId of ['ann', 'bob']) context.linked.set(peerId, { counter: 1, nonce: peerId })
  const idle = new Idle(context, { after, isWaiting: () => false, isLeaseEnding: () => false, woke: () => {} })
  const beat = {
    type: 'heartbeat',
    from: 'ann',
    to: 'me',
    term: 1,
    round: 1,
    commitIndex: 0,
    electionTicks: 2_500,
  } as const
  idle.heartbeat({ ...beat, ...(quiet && { quiet }) })
  const follow = (leader: string | null) => {
    context.core.leader = leader
    idle.leaderChanged()
    return context.sent.splice(0)
  }
  return { follow }
}

describe('[M6] a follower that loses the leader', () => {
  it('wakes all other peers of an idle room once, since they would refuse it their votes', () => {
    const { follow } = following(true)
    const wake = { type: 'wake' }
    expect(follow(null)).toEqual([
      { to: 'ann', item: wake },
      { to: 'bob', item: wake },
    ])
    expect(follow(null)).toEqual([])
  })

  it('wakes no peer of a room that was awake, since the others notice as soon', () => {
    const { follow } = following(false)
    expect(follow(null)).toEqual([])
  })

  it('wakes no peer if another one leads already, also if that one goes before its first heartbeat', () => {
    const { follow } = following(true)
    expect(follow('bob')).toEqual([])
    expect(follow(null)).toEqual([])
  })
})
