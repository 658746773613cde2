import { beforeEach, describe, expect, it } from 'vitest'
import type { Declaration } from '../../contract/messages.js'
import { encodeValue, type Value } from '../../shared/value.js'
import { LimitExceededError, RoomLeftError } from '../errors.js'
import { RoomConnection } from '../page/connection/connection.js'
import type { Scope } from '../scope.js'
import { quiet, TestClock, TestPort, testScope } from '../test-port.js'
import { RoomPresence } from './presence.js'

let clock: TestClock
let connection: RoomConnection
let port: TestPort

beforeEach(() => {
  clock = new TestClock()
  connection = new RoomConnection(clock)
  port = new TestPort()
  connection.attach(port)
})

const alone = { peerId: 'me', onpeerchange: () => () => {} }

function open(identity: { peerId: string; onpeerchange(listener: () => void): () => void } = alone): {
  scope: Scope
  presence: RoomPresence<Value>
} {
  const scope = testScope(connection)
  return { scope, presence: new RoomPresence(scope, identity) }
}

/** The declarations sent to the host, with decoded states. */
function told(to = port): Declaration[] {
  return to.notices.flatMap((notice) => (notice.type === 'declare' ? [notice.declaration] : []))
}

function tell(peerId: string, state: unknown): void {
  const body = state === null ? null : encodeValue(state)
  port.tell({ type: 'declared', peerId, declarations: [{ topic: 'state', number: 1, age: 0, body }] })
}

describe('room.presence', () => {
  it("has this page's state at once, and those of other pages as they come and go", async () => {
    const { presence } = open()
    const seen: unknown[] = []
    presence.subscribe((states) => seen.push(Object.fromEntries(states)))
    await quiet()
    presence.declare({ x: 1 })
    expect(presence.current).toEqual(new Map([['me', { x: 1 }]]))
    tell('other', { x: 2 })
    tell('third', { x: 3 })
    port.tell({ type: 'declared', peerId: 'other', declarations: null })
    tell('third', null)
    expect(seen).toEqual([
      {},
      { me: { x: 1 } },
      { me: { x: 1 }, other: { x: 2 } },
      { me: { x: 1 }, other: { x: 2 }, third: { x: 3 } },
      { me: { x: 1 }, third: { x: 3 } },
      { me: { x: 1 } },
    ])
  })

  it('keeps the object of an unchanged state, and copies what was declared', () => {
    const { presence } = open()
    tell('other', { x: 2 })
    const before = presence.current.get('other')
    const mine = { x: 1 }
    presence.declare(mine)
    mine.x = 5
    expect(presence.current.get('me')).toEqual({ x: 1 })
    expect(presence.current.get('other')).toBe(before)
  })

  it('refuses a wrong or too large state, and keeps the last one', () => {
    const { presence } = open()
    presence.declare('before')
    expect(() => presence.declare((() => {}) as never)).toThrow(
      new TypeError('state is a function, which cannot be stored or sent'),
    )
    expect(() => presence.declare({ at: [new Error('no') as never] })).toThrow(TypeError)
    expect(() => presence.declare('x'.repeat(4_096))).toThrow(LimitExceededError)
    expect(presence.current.get('me')).toBe('before')
    expect(told()).toHaveLength(1)
    presence.declare('x'.repeat(4_000))
    expect(told()).toHaveLength(2)
  })

  it('is removed by undefined', () => {
    const { presence } = open()
    presence.declare('typing')
    presence.declare(undefined)
    expect(presence.current.size).toBe(0)
    expect(told().map(({ body }) => body === null)).toEqual([false, true])
  })

  it('ignores bytes that are not a value', () => {
    const { presence } = open()
    const garbage = { topic: 'state', number: 1, age: 0, body: new Uint8Array([255]) } as const
    port.tell({ type: 'declared', peerId: 'other', declarations: [garbage] })
    tell('third', 3)
    expect([...presence.current]).toEqual([['third', 3]])
  })

  it("forgets other pages when the host ends, and tells the next host this page's state and its age", () => {
    const { presence } = open()
    presence.declare('here')
    tell('other', 'there')
    connection.detach()
    expect([...presence.current]).toEqual([['me', 'here']])
    clock.pass(300)
    const next = new TestPort()
    connection.attach(next)
    expect(told(next)).toMatchObject([{ age: 300, body: encodeValue('here') }])
  })

  it('forgets other pages even if the next host starts at once', () => {
    const { presence } = open()
    tell('other', 'there')
    connection.attach(new TestPort())
    expect(presence.current.size).toBe(0)
  })

  it('uses the present peer id of the page', () => {
    let changed = () => {}
    const identity = {
      peerId: 'first',
      onpeerchange: (listener: () => void) => {
        changed = listener
        return () => {}
      },
    }
    const { presence } = open(identity)
    presence.declare(1)
    identity.peerId = 'second'
    changed()
    expect([...presence.current.keys()]).toEqual(['second'])
  })
})

describe('several handles of one page', () => {
  it('have one state, which ends with the handle that declared it last', () => {
    const [first, second] = [open(), open()]
    first.presence.declare('by the first')
    second.presence.declare('by the second')
    expect(first.presence.current.get('me')).toBe('by the second')
    first.scope.leave()
    expect(second.presence.current.get('me')).toBe('by the second')
    expect(() => first.presence.declare('late')).toThrow(RoomLeftError)
    const third = open()
    second.scope.leave()
    expect(third.presence.current.size).toBe(0)
    expect(told().at(-1)?.body).toBeNull()
  })
})
