import { beforeEach, describe, expect, it } from 'vitest'
import type { Command, Instruction } from '../../machine/command.js'
import { decodeMachine, encodeMachine } from '../../machine/machine.js'
import type { Outcome } from '../../machine/outcome.js'
import { findSessionOfPeer } from '../../machine/session/view.js'
import { lock, release } from '../../machine/test-script.js'
import { machineVersion } from '../../machine/version.js'
import type { Failure } from '../../shared/failure.js'
import { TestContext } from '../test-context.js'
import { OwnSession, waitingMax } from './session.js'

let context: TestContext
let session: OwnSession
let events: string[]
let results: (Outcome | Failure | null)[]
let pendingMax: number

const set = (key: string): Command => ({
  type: 'store.set',
  key,
  value: Uint8Array.of(1),
  fence: null,
  ephemeral: false,
})
const large = (key: string): Command => ({
  type: 'store.set',
  key,
  value: new Uint8Array(64 * 1024),
  fence: null,
  ephemeral: false,
})
const settle = (result: Outcome | Failure | null) => void results.push(result)
const numbers = (instructions: readonly Instruction[]) =>
  instructions.map((instruction) => (instruction.type === 'numbered' ? instruction.number : instruction.type))
const commit = () => context.commit((applied) => session.applied(applied))
const kinds = () =>
  results.map((result) => {
    if (!result) return 'void'
    return 'type' in result ? result.type : result.code
  })

beforeEach(() => {
  context = new TestContext()
  context.script.raise()
  events = []
  results = []
  pendingMax = 1_000
  session = new OwnSession(context, {
    pendingMax: () => pendingMax,
    state: null,
    tokenFloor: 0,
    opened: (id) => events.push(`opened ${id}`),
    ended: (id) => events.push(`ended ${id}`),
  })
})

/** An open session without unanswered commands. */
function opened(): number {
  session.open()
  commit()
  if (session.id === null) throw new Error('no session')
  return session.id
}

describe('[S1] opening', () => {
  it('sends nothing before `open` is called', () => {
    session.submit(set('a'), { settle })
    session.leaderChanged()
    context.wait(10_000)
    session.tick()
    expect(context.taken()).toEqual([])
    expect(session.pending).toBe(1)
  })

  it('names the incarnation and the attempt, and then sends waiting commands', () => {
    session.submit(set('a'), { settle })
    session.open()
    const [open, ...more] = context.taken()
    expect(open).toMatchObject({
      type: 'open',
      peerId: 'me',
      incarnation: { counter: 1, nonce: 'nonce 1' },
      attempt: 1,
    })
    expect(more).toEqual([])
    if (open) session.applied(context.script.apply(open))
    expect(events).toEqual([`opened ${session.id}`])
    expect(numbers(context.taken())).toEqual([1])
  })

  it('is repeated until the session is open, not too often, and at once to a new leader', () => {
    session.open()
    expect(context.taken()).toHaveLength(1)
    context.wait(400)
    session.tick()
    expect(context.taken()).toEqual([])
    context.wait(100)
    session.tick()
    expect(context.taken()).toHaveLength(1)
    session.leaderChanged()
    expect(context.taken()).toHaveLength(1)
  })

  it('gives the same session when it is repeated, and reports it once', () => {
    session.open()
    session.leaderChanged()
    const opens = context.taken()
    for (const open of opens) session.applied(context.script.apply(open))
    expect(events).toHaveLength(1)
  })

  it('is sent once there is a leader that accepts it', () => {
    context.accepts = false
    session.open()
    context.accepts = true
    session.tick()
    expect(context.taken()).toHaveLength(1)
  })

  it('ignores sessions of other peers', () => {
    session.open()
    session.applied(
      context.script.apply({
        type: 'open',
        peerId: 'bob',
        incarnation: { counter: 1, nonce: 'n' },
        attempt: 1,
        browserId: 'b',
        state: null,
        tokenFloor: 0,
      }),
    )
    expect(session.id).toBeNull()
  })
})

describe('[S2] commands', () => {
  it('numbers commands from 1 without a gap, in the order of the calls, and reports the numbers', () => {
    opened()
    const told: number[] = []
    for (const key of ['a', 'b', 'c']) session.submit(set(key), { settle, numbered: (number) => told.push(number) })
    expect(numbers(context.taken())).toEqual([1, 2, 3])
    expect([told, session.lastNumber]).toEqual([[1, 2, 3], 3])
  })

  it('handles answers in order, and the next command confirms them', () => {
    opened()
    session.submit(set('a'), { settle })
    session.submit(set('b'), { settle })
    commit()
    expect(kinds()).toEqual(['store.set', 'store.set'])
    session.submit(set('c'), { settle })
    expect(context.taken()).toMatchObject([{ number: 3, answered: 2 }])
  })

  it('sends at most 128 commands before they are answered', () => {
    opened()
    for (let i = 0; i < 130; i += 1) session.submit(set(`${i}`), { settle })
    const sent = context.taken()
    expect(numbers(sent)).toEqual(Array.from({ length: 128 }, (_, i) => i + 1))
    expect([session.pending, session.lastNumber]).toEqual([130, 128])
    const [first] = sent
    if (first) session.applied(context.script.apply(first))
    expect(numbers(context.taken())).toEqual([129])
    for (const instruction of sent.slice(1)) session.applied(context.script.apply(instruction))
    expect(numbers(context.taken())).toEqual([130])
  })

  it('sends fewer large commands, since repeats in one frame must not hold up heartbeats or exceed 4 MiB of the log', () => {
    opened()
    const count = 128
    for (let i = 0; i < count; i += 1) session.submit(large(`${i}`), { settle })
    const first = context.taken()
    expect(numbers(first)).toEqual([1, 2, 3, 4])
    session.leaderChanged()
    expect(numbers(context.taken())).toEqual([1, 2, 3, 4])
    for (const instruction of first) session.applied(context.script.apply(instruction))
    while (session.pending > 0) commit()
    expect(kinds()).toEqual(Array(count).fill('store.set'))
  })

  it('sends the largest transaction alone', () => {
    context.script.raise(2)
    opened()
    const set = { type: 'set', value: new Uint8Array(64 * 1024 - 1), fence: null, ephemeral: false } as const
    const success = Array.from({ length: 4 }, (_, i) => ({ ...set, key: `${i}` }))
    for (let i = 0; i < 2; i += 1)
      session.submit({ type: 'store.transact', compare: [], success, failure: [], fence: null }, { settle })
    expect(numbers(context.taken())).toEqual([1])
    session.leaderChanged()
    commit()
    expect(numbers(context.taken())).toEqual([2])
  })

  it('lets commands wait beyond those in flight, up to a bound that does not apply to a release', () => {
    opened()
    context.core.hasQuorum = true
    pendingMax = 2
    for (let i = 0; i < 2 + waitingMax; i++) session.submit(set('a'), { settle })
    expect(numbers(context.taken())).toEqual([1, 2])
    expect(results).toEqual([])
    session.submit(set('b'), { settle })
    session.submit(release(2), { settle, exempt: true })
    expect(results).toMatchObject([
      { code: 'limit-exceeded', details: { limit: 'pendingProposals', value: waitingMax } },
    ])
    expect(session.pending).toBe(3 + waitingMax)
  })

  it('names the missing quorum as the cause when commands wait for one', () => {
    opened()
    context.core.configuration = { ...context.core.configuration, voters: ['me', 'ann', 'bob'] }
    Object.assign(context.peers, { isReachable: (peerId: string) => peerId === 'bob' })
    pendingMax = 1
    for (let i = 0; i <= waitingMax; i++) session.submit(set('a'), { settle })
    session.submit(set('b'), { settle })
    expect(results).toMatchObject([{ code: 'no-quorum', details: { missing: ['ann'] } }])
  })

  it('cancels a command that was never sent', () => {
    session.submit(set('a'), { settle })
    session.withdraw(settle)
    session.withdraw(settle)
    expect(kinds()).toEqual(['void'])
    opened()
    expect(session.pending).toBe(0)
    session.submit(set('b'), { settle })
    session.withdraw(settle)
    expect(session.pending).toBe(1)
  })
})

describe('retries', () => {
  it('all unanswered commands are sent again in order, after a while or at once to a new leader', () => {
    opened()
    for (const key of ['a', 'b', 'c']) session.submit(set(key), { settle })
    context.taken()
    context.wait(499)
    session.tick()
    expect(context.taken()).toEqual([])
    context.wait(1)
    session.tick()
    expect(numbers(context.taken())).toEqual([1, 2, 3])
    session.leaderChanged()
    expect(numbers(context.taken())).toEqual([1, 2, 3])
  })

  it('[M5] an answer over a slow link has more time', () => {
    opened()
    session.submit(set('a'), { settle })
    context.taken()
    context.patience = 2_000
    context.wait(1_999)
    session.tick()
    expect(context.taken()).toEqual([])
    context.wait(1)
    session.tick()
    expect(numbers(context.taken())).toEqual([1])
  })

  it('the time until a repeat begins when the link is free', () => {
    opened()
    session.submit(large('a'), { settle })
    context.taken()
    context.buffered = 200 * 1024
    context.wait(1_000)
    session.tick()
    context.buffered = 0
    context.wait(499)
    session.tick()
    expect(context.taken()).toEqual([])
    context.wait(1)
    session.tick()
    expect(numbers(context.taken())).toEqual([1])
  })

  it('a new leader gets them at once, even if the link to it is full', () => {
    opened()
    session.submit(large('a'), { settle })
    context.taken()
    context.buffered = 200 * 1024
    session.leaderChanged()
    expect(numbers(context.taken())).toEqual([1])
  })

  it('nothing is sent again when everything is answered', () => {
    opened()
    session.submit(set('a'), { settle })
    commit()
    context.wait(60_000)
    session.tick()
    session.leaderChanged()
    expect(context.taken()).toEqual([])
  })

  it('commands are sent once there is a leader that accepts them', () => {
    opened()
    context.accepts = false
    session.submit(set('a'), { settle })
    session.submit(set('b'), { settle })
    context.accepts = true
    session.submit(set('c'), { settle })
    expect(numbers(context.taken())).toEqual([1, 2, 3])
  })

  it('a command that is in the log twice is answered once', () => {
    opened()
    session.submit(set('a'), { settle })
    session.leaderChanged()
    const twice = context.taken()
    expect(numbers(twice)).toEqual([1, 1])
    for (const instruction of twice) session.applied(context.script.apply(instruction))
    expect(kinds()).toEqual(['store.set'])
  })

  it('a gap in the numbers makes them all go again without delay', () => {
    opened()
    session.submit(set('a'), { settle })
    session.submit(set('b'), { settle })
    const [, second] = context.taken()
    if (second) session.applied(context.script.apply(second))
    session.tick()
    expect(numbers(context.taken())).toEqual([1, 2])
  })
})

describe('the end of the session while the peer lives', () => {
  const expire = (silence = 1e9) => {
    const id = session.id ?? 0
    session.applied(context.script.expire(id, silence))
  }

  it('opens a new session with the next attempt', () => {
    const id = opened()
    expire()
    expect(events).toEqual([`opened ${id}`, `ended ${id}`])
    expect(session.id).toBeNull()
    expect(context.submitted.flat()).toMatchObject([{ type: 'open', attempt: 2 }])
    commit()
    expect(session.id).toBeGreaterThan(id)
  })

  it('[S2] an unanswered write has an unknown outcome, and is never repeated', () => {
    opened()
    session.submit(set('a'), { settle })
    context.taken()
    expire()
    expect(results).toMatchObject([{ code: 'outcome-unknown', details: { retryable: false } }])
    commit()
    expect(context.taken()).toEqual([])
    expect(session.pending).toBe(0)
  })

  it('unsent commands move to the new session, with new numbers', () => {
    opened()
    for (let i = 0; i < 130; i += 1) session.submit(set(`${i}`), { settle })
    context.taken()
    expire()
    expect(kinds()).toEqual(Array(128).fill('outcome-unknown'))
    commit()
    expect(numbers(context.taken())).toEqual([1, 2])
  })

  it('a lock request is repeated with a new number, before the unsent commands', () => {
    opened()
    const told: [string, number][] = []
    const request = (name: string) =>
      session.submit(lock(name), { settle, numbered: (number) => told.push([name, number]) })
    session.submit(set('z'), { settle })
    request('a')
    context.taken()
    context.accepts = false
    expire()
    request('b')
    context.accepts = true
    session.leaderChanged()
    commit()
    commit()
    expect(told).toEqual([
      ['a', 2],
      ['a', 1],
      ['b', 2],
    ])
    expect(kinds()).toEqual(['outcome-unknown', 'lock.granted', 'lock.granted'])
  })

  it('a lock request that its page has cancelled is not repeated', () => {
    opened()
    session.submit(lock('a'), { settle, wanted: () => false })
    context.taken()
    expire()
    commit()
    expect([context.taken(), kinds()]).toEqual([[], ['void']])
  })

  it('a release is complete, sent or not, since the hold has ended', () => {
    opened()
    session.submit(release(1), { settle, exempt: true })
    for (let i = 0; i < 127; i += 1) session.submit(set(`${i}`), { settle })
    session.submit(release(2), { settle, exempt: true })
    context.taken()
    expire()
    expect(kinds().filter((kind) => kind === 'void')).toHaveLength(2)
    commit()
    expect(context.taken()).toEqual([])
  })

  it('ignores the answer to a command of the earlier session', () => {
    opened()
    session.submit(set('a'), { settle })
    const late = context.taken()
    expire()
    commit()
    session.submit(set('b'), { settle })
    for (const instruction of late) session.applied(context.script.apply(instruction))
    expect(kinds()).toEqual(['outcome-unknown'])
  })

  it('[M8] closes its session, and opens no further one', () => {
    opened()
    session.close()
    expect(context.taken()).toMatchObject([{ type: 'close', peerId: 'me' }])
    session.applied(context.script.close('me'))
    context.wait(10_000)
    session.tick()
    session.leaderChanged()
    expect(context.taken()).toEqual([])
  })

  it('repeats a refused opening with a higher attempt', () => {
    const { script } = context
    script.open('me', 1, 5)
    session.open()
    for (let i = 0; i < 10 && session.id === null; i += 1) {
      commit()
      session.leaderChanged()
    }
    expect(session.id).not.toBeNull()
  })
})

describe('[S10] a snapshot', () => {
  /** Entries that this peer gets only in a snapshot. */
  function behind(run: () => void): void {
    run()
    context.script.state = decodeMachine(encodeMachine(context.script.state))
    session.reconcile(findSessionOfPeer(context.machine, 'me'))
  }

  it('may open the session', () => {
    session.open()
    const [open] = context.taken()
    behind(() => open && context.script.apply(open))
    expect(events).toEqual([`opened ${session.id}`])
  })

  it('has answers, which are handled in order', () => {
    opened()
    for (const key of ['a', 'b', 'c']) session.submit(set(key), { settle })
    const [a, b, c] = context.taken()
    behind(() => {
      for (const instruction of [a, b]) if (instruction) context.script.apply(instruction)
    })
    expect(kinds()).toEqual(['store.set', 'store.set'])
    if (c) session.applied(context.script.apply(c))
    expect(kinds()).toHaveLength(3)
  })

  it('may end the session: writes have an unknown outcome, and a new session is opened', () => {
    const id = opened()
    session.submit(set('a'), { settle })
    context.taken()
    behind(() => context.script.expire(id, 1e9))
    expect(kinds()).toEqual(['outcome-unknown'])
    expect(events.at(-1)).toBe(`ended ${id}`)
    expect(context.taken()).toMatchObject([{ type: 'open', attempt: 2 }])
  })

  it('may have a session of an earlier life of this peer, which is ignored', () => {
    session.open()
    context.taken()
    behind(() => context.script.tryOpen('me', 0, 1, 'older'))
    expect(session.id).toBeNull()
  })
})

describe('[F5] a command of a later version than the room has', () => {
  const add: Command = { type: 'counter.add', name: 'a', by: 1 }

  it('is refused by the machine, and the session goes on', () => {
    const needs = context.abilities.versionNeeded
    context.abilities = {
      ...context.abilities,
      versionNeeded: (command) => (command === add ? machineVersion + 1 : needs(command)),
    }
    opened()
    session.submit(add, { settle })
    session.submit(set('a'), { settle })
    commit()
    expect(kinds()).toEqual(['incompatible-peer', 'store.set'])
  })

  it('waits while there is no session, since the machine may be behind the room', () => {
    session.open()
    session.submit(add, { settle })
    const [open] = context.taken()
    expect(kinds()).toEqual([])
    // The log raises the version before it opens the session.
    context.script.raise(2)
    if (open) session.applied(context.script.apply(open))
    commit()
    expect(kinds()).toEqual(['counter.added'])
  })
})

it('all waiting commands fail when the host fails', () => {
  opened()
  for (let i = 0; i < 130; i += 1) session.submit(set(`${i}`), { settle })
  session.fail({ code: 'storage', message: 'gone' })
  expect(kinds()).toEqual(Array(130).fill('storage'))
  expect(session.pending).toBe(0)
})

it('[R1] `whenAnswered` is true once all commands submitted before it are answered', () => {
  opened()
  const none = session.whenAnswered()
  session.submit(set('a'), { settle })
  const one = session.whenAnswered()
  session.submit(set('b'), { settle })
  expect([none(), one()]).toEqual([true, false])
  const [a] = context.taken()
  if (a) session.applied(context.script.apply(a))
  expect(one()).toBe(true)
})
