import { describe, expect, it } from 'vitest'
import type { Declaration } from '../../contract/messages.js'
import { decodeMessage, encodeMessage } from '../../replica/message.js'
import { Mesh, Node, type Row, row } from '../test-presence.js'
import { isOfPresence } from './codes.js'
import { encodePresence } from './message.js'

describe('presence between neighbours', () => {
  it('sends the first declaration at once, then the newest one every 50 ms, and always the last one', () => {
    const mesh = new Mesh()
    const [a, b] = mesh.add('a', 'b') as [Node, Node]
    mesh.link(a, b)
    a.declare('1')
    expect(b.sight).toEqual({ a: '1' })
    for (let i = 2; i <= 1_000; i += 1) {
      a.declare(`${i}`)
      mesh.clock.pass(1)
    }
    expect(b.received).toBeLessThanOrEqual(20)
    mesh.clock.pass(50)
    expect(b.sight).toEqual({ a: '1000' })
  })

  it('sends the positions of a mouse without delay', () => {
    const mesh = new Mesh()
    const [a, b] = mesh.add('a', 'b') as [Node, Node]
    mesh.link(a, b)
    for (let i = 0; i < 60; i += 1) {
      a.declare(`${i}`)
      mesh.clock.pass(1_000 / 60)
    }
    expect(b.received).toBeGreaterThan(17)
    expect(b.received).toBeLessThanOrEqual(20)
    expect(Math.max(...b.ages)).toBe(0)
  })

  it('sends earlier declarations to a new neighbour, with their age', () => {
    const mesh = new Mesh()
    const [a, b] = mesh.add('a', 'b') as [Node, Node]
    a.declare('idle', 500)
    mesh.clock.pass(1_000)
    mesh.link(a, b)
    expect(b.sight).toEqual({ a: 'idle' })
    expect(b.ages).toEqual([1_500])
  })

  it('withdraws a declaration', () => {
    const { a, b, mesh } = row()
    a.declare('here')
    mesh.pass(50)
    a.declare(null)
    expect(b.sight).toEqual({})
  })

  it('sends the newest declaration over a slow link once that has caught up', () => {
    const { a, b, mesh } = row()
    a.waiting = 1_000_000
    for (const state of ['1', '2', '3']) {
      a.declare(state)
      mesh.pass(50)
    }
    expect(b.sight).toEqual({})
    a.waiting = 0
    mesh.pass(50)
    expect(b.sight).toEqual({ a: '3' })
    expect(b.received).toBe(1)
  })

  it.each([
    ['one of two links', ({ a }: Row) => a.presence.parted('b')],
    ['a link that another one replaces', ({ a, b }: Row) => a.presence.met(b)],
  ])('repeats what may have been lost with %s', (_title, happen) => {
    const peers = row()
    const { a, b, mesh } = peers
    mesh.pass(50)
    mesh.silent.add('a')
    a.declare('lost')
    mesh.silent.delete('a')
    mesh.pass(50)
    expect(b.sight).toEqual({})
    happen(peers)
    mesh.pass(50)
    expect(b.sight).toEqual({ a: 'lost' })
  })
})

describe('the end of a page', () => {
  it('is known at once from its goodbye, also two links away, and its late messages are ignored', () => {
    const { a, b, c, mesh } = row()
    a.declare('here')
    expect(c.sight).toEqual({ a: 'here' })
    a.sayGoodbye()
    expect([b.sight, c.sight]).toEqual([{}, {}])
    a.presence.met(b)
    mesh.pass(2_000)
    expect([b.sight, c.sight]).toEqual([{}, {}])
  })

  it('is told by a tab that has proof of it to peers whose links still look alive', () => {
    const mesh = new Mesh()
    const [a, b, c] = mesh.add('a', 'b', 'c') as [Node, Node, Node]
    mesh.link(a, b)
    mesh.link(b, c)
    mesh.link(a, c)
    a.declare('here')
    mesh.silent.add('a')
    b.presence.ended(a, true)
    expect([b.sight, c.sight]).toEqual([{}, {}])
  })

  it('is noticed when no peer hears the page, and undone when the page runs again', () => {
    const { a, b, c, mesh } = row()
    a.declare('here')
    mesh.silent.add('a')
    mesh.pass(1_100)
    expect([b.sight, c.sight]).toEqual([{}, {}])
    mesh.silent.delete('a')
    mesh.pass(50)
    expect([b.sight, c.sight]).toEqual([{ a: 'here' }, { a: 'here' }])
  })

  it('is known when its next life appears, which has declared nothing yet', () => {
    const { a, b, c, mesh } = row()
    a.declare('before the reload')
    const again = new Node(mesh, 'a', 2)
    b.presence.met(again)
    expect([b.sight, c.sight]).toEqual([{}, {}])
    again.declare('after it')
    expect([b.sight, c.sight]).toEqual([{ a: 'after it' }, { a: 'after it' }])
  })
})

describe('presence without a link', () => {
  it('is passed on by one common neighbour, and without a gap by another one when that has left', () => {
    const mesh = new Mesh()
    const [a, b, c, d] = mesh.add('a', 'b', 'c', 'd') as [Node, Node, Node, Node]
    for (const between of [b, c]) {
      mesh.link(a, between)
      mesh.link(between, d)
    }
    mesh.link(b, c)
    a.declare('1')
    expect(d.sight).toEqual({ a: '1' })
    expect(d.received).toBe(1)
    const carrier = [b, c].find(({ received }) => received > 0)
    expect(carrier).toBeDefined()
    for (const between of [b, c]) {
      const other = between === b ? c : b
      mesh.cut(between, d)
      mesh.pass(50)
      expect(d.sight).toEqual({ a: '1' })
      mesh.pass(2_000)
      expect(d.sight).toEqual({ a: '1' })
      mesh.link(between, d)
      expect(other.sight).toEqual({ a: '1' })
    }
  })

  it('ends when the neighbour that passed it on has lost the page too', () => {
    const { a, b, c, mesh } = row()
    a.declare('here')
    mesh.cut(b, c)
    mesh.cut(a, b)
    mesh.pass(50)
    mesh.link(b, c)
    mesh.pass(1_100)
    expect(c.sight).toEqual({})
  })

  it.each([
    ['has greeted it again', ({ b, c }: Row) => b.presence.met(c)],
    ['has lost one of two links to it', ({ b }: Row) => b.presence.parted('c')],
  ])('ends for a peer that has got its own link to the page, after the neighbour %s', (_title, happen) => {
    const peers = row()
    const { a, b, c, mesh } = peers
    a.declare('here')
    mesh.link(a, c)
    happen(peers)
    mesh.pass(50)
    expect(c.sight).toEqual({ a: 'here' })
    mesh.silent.add('a')
    mesh.pass(1_100)
    expect([b.sight, c.sight]).toEqual([{}, {}])
  })

  it('is not passed on twice', () => {
    const { mesh, a, c } = row()
    const [d] = mesh.add('d') as [Node]
    mesh.link(c, d)
    a.declare('here')
    mesh.pass(2_000)
    expect(c.sight).toEqual({ a: 'here' })
    expect(d.sight).toEqual({})
  })

  it('continues when a direct link breaks', () => {
    const mesh = new Mesh()
    // `tick` is called in this order.
    const [c, b, a] = mesh.add('c', 'b', 'a') as [Node, Node, Node]
    for (const [one, other] of [[a, b] as const, [b, c] as const, [a, c] as const]) mesh.link(one, other)
    a.declare('here')
    mesh.cut(a, c)
    mesh.pass(3_000)
    expect(c.sight).toEqual({ a: 'here' })
    expect(c.losses).toBe(0)
  })
})

describe('intents', () => {
  it('are acknowledged by all neighbours, and only by them', () => {
    const { a, b, mesh } = row()
    b.intend()
    expect(b.acknowledged).toEqual({ by: ['a', 'c'], isAll: true })
    a.intend()
    expect(a.acknowledged).toEqual({ by: ['b'], isAll: true })
    const [alone] = mesh.add('d') as [Node]
    alone.intend()
    expect(alone.acknowledged).toEqual({ by: [], isAll: true })
  })

  it('do not wait for neighbours that are silent or have left', () => {
    const { b, c, mesh } = row()
    mesh.silent.add('a')
    b.waiting = 1_000_000
    b.intend()
    expect(b.acknowledged).toBeNull()
    b.waiting = 0
    mesh.pass(50)
    expect(b.acknowledged).toEqual({ by: ['c'], isAll: true })
    b.acknowledged = null
    b.waiting = 1_000_000
    b.intend()
    mesh.cut(b, c)
    mesh.pass(50)
    expect(b.acknowledged).toEqual({ by: [], isAll: true })
  })
})

describe('a message of a neighbour', () => {
  const declaration = { topic: 'state', number: 1, age: 0, body: new Uint8Array([1]) } as const

  it('cannot change the own page, and is refused if it is malformed', () => {
    const { a } = row()
    const own = encodePresence({ type: 'here', peerId: 'a', life: 9, declarations: [declaration] })
    expect(a.presence.receive('b', own)).toBe(true)
    expect(a.sight).toEqual({})
    expect(a.presence.receive('b', own.slice(0, -1))).toBe(false)
    expect(a.presence.receive('b', new Uint8Array([16]))).toBe(false)
  })

  it('differs from messages of variables, which are sent in the same items', () => {
    const page = { peerId: 'a', life: 1 }
    for (const message of [
      { type: 'here', ...page, declarations: [declaration] },
      { type: 'gone', ...page, isOver: true },
      { type: 'got', ...page, number: 1 },
    ] as const) {
      expect(isOfPresence(encodePresence(message))).toBe(true)
      expect(decodeMessage(encodePresence(message))).toBeNull()
    }
    expect(isOfPresence(encodeMessage({ type: 'print', print: 1 }))).toBe(false)
  })

  it('is ignored if it is of a later version', () => {
    const { a } = row()
    expect(a.presence.receive('b', new Uint8Array([99, 1, 2, 3]))).toBe(true)
  })

  it('cannot fill the memory with invented pages', () => {
    const { a, mesh } = row()
    for (let i = 0; i < 1_100; i += 1)
      a.presence.receive(
        'b',
        encodePresence({ type: 'here', peerId: `x${i}`, life: 1, declarations: [declaration] }).slice(),
      )
    expect(a.seen.size).toBe(1_024)
    mesh.silent.add('b')
    mesh.pass(1_100)
    expect(a.seen.size).toBe(0)
    mesh.silent.delete('b')
    a.presence.receive('b', encodePresence({ type: 'here', peerId: 'late', life: 1, declarations: [declaration] }))
    expect(a.seen.size).toBe(1)
  })

  it('is ignored if it is of an earlier life of a page', () => {
    const { a } = row()
    const tell = (life: number, ...declarations: readonly Declaration[]) =>
      a.presence.receive('b', encodePresence({ type: 'here', peerId: 'x', life, declarations }))
    tell(1, declaration)
    expect(a.seen.size).toBe(1)
    tell(2, { ...declaration, topic: 'intents', body: null })
    expect(a.seen.size).toBe(0)
    tell(1, { ...declaration, number: 5 })
    expect(a.seen.size).toBe(0)
    a.presence.ended({ peerId: 'x', life: 2 }, false)
    a.presence.ended({ peerId: 'x', life: 1 }, false)
    tell(2, { ...declaration, number: 9 })
    expect(a.seen.size).toBe(0)
  })
})
