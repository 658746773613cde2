import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Clock, Instant, Timer } from '../../shared/instant.js'
import { encodeValue } from '../../shared/value.js'
import { LimitExceededError, RoomLeftError } from '../errors.js'
import { RoomConnection } from '../page/connection/connection.js'
import type { Scope } from '../scope.js'
import { plainRecord, quiet, TestClock, TestPort, testScope } from '../test-port.js'
import { type Intent, type IntentOptions, RoomIntents } from './intents.js'

/** The clock of another computer. */
class Offset implements Clock {
  readonly #clock: Clock
  readonly #ms: number

  constructor(clock: Clock, ms: number) {
    this.#clock = clock
    this.#ms = ms
  }

  now(): Instant {
    const { monotonic, wall } = this.#clock.now()
    return { monotonic: monotonic + this.#ms, wall: wall + 3 * this.#ms }
  }

  after(ms: number, run: () => void): Timer {
    return this.#clock.after(ms, run)
  }
}

/**
 * A page whose host forwards declarations to the other pages after so many ms, and acknowledges
 * them.
 */
class Page {
  readonly peerId: string
  readonly port = new TestPort()
  readonly connection: RoomConnection
  readonly scope: Scope
  readonly intents: RoomIntents

  constructor(peerId: string, world: Page[], clock: TestClock, delay = 0, offset = 0) {
    this.peerId = peerId
    this.connection = new RoomConnection(new Offset(clock, offset))
    this.port.notice = (notice) => {
      if (notice.type !== 'declare') return
      const { declaration } = notice
      const others = world.filter((page) => page !== this)
      clock.after(delay, () => {
        for (const { port } of others) port.tell({ type: 'declared', peerId, declarations: [declaration] })
        const by = others.map((page) => page.peerId)
        this.port.tell({ type: 'acknowledged', number: declaration.number, by, isAll: true })
      })
    }
    this.connection.attach(this.port)
    this.scope = testScope(this.connection)
    this.intents = new RoomIntents(this.scope, { peerId, onpeerchange: () => () => {} })
    world.push(this)
  }

  async announce(clock: TestClock, options: Partial<IntentOptions> = {}): Promise<Intent> {
    const announced = this.intents.announce({ resource: 'paragraph', action: `of ${this.peerId}`, ...options })
    clock.pass(0)
    return announced
  }
}

function pair(): { clock: TestClock; a: Page; b: Page } {
  const clock = new TestClock()
  const world: Page[] = []
  return { clock, a: new Page('a', world, clock), b: new Page('b', world, clock) }
}

function actions(intent: Intent): string[] {
  return intent.conflicts.current.map((one) => ('action' in one ? one.action : `lock of ${one.clientId}`))
}

describe('room.intents', () => {
  it('shows the same conflict to both pages until one of them withdraws', async () => {
    const { clock, a, b } = pair()
    const first = await a.announce(clock)
    expect(first).toMatchObject({ peerId: 'a', resource: 'paragraph', action: 'of a', until: null, acks: ['b'] })
    expect(actions(first)).toEqual([])
    const seen: number[] = []
    first.conflicts.subscribe((conflicts) => seen.push(conflicts.length))
    await quiet()
    const second = await b.announce(clock)
    const elsewhere = await b.announce(clock, { resource: 'title' })
    expect([first, second, elsewhere].map(actions)).toEqual([['of b'], ['of a'], []])
    expect(a.intents.current.map(({ peerId, resource }) => `${peerId} ${resource}`)).toEqual([
      'a paragraph',
      'b paragraph',
      'b title',
    ])
    second.withdraw()
    second.withdraw()
    clock.pass(0)
    expect([first, second].map(actions)).toEqual([[], []])
    expect(seen).toEqual([0, 1, 0])
    expect(a.intents.current).toHaveLength(2)
  })

  it('has times relative to now, whatever the clocks of the two computers say', async () => {
    const clock = new TestClock()
    const world: Page[] = []
    const [a, b] = [new Page('a', world, clock), new Page('b', world, clock, 0, 77_000)]
    const soon = await a.announce(clock, { in: 1_000, duration: 1_000 })
    const later = await b.announce(clock, { in: 2_500, duration: 1_000 })
    expect([soon, later].map(actions)).toEqual([[], []])
    const long = await b.announce(clock, { duration: 1_500 })
    expect([soon, long].map(actions)).toEqual([['of b'], ['of a']])
    expect(b.intents.current.map(({ from, until }) => (until ?? 0) - from)).toEqual([1_500, 1_000, 1_000])
    for (let passed = 0; passed < 1_600; passed += 10) clock.pass(10)
    expect(a.intents.current.map(({ peerId }) => peerId)).toEqual(['a', 'b'])
    expect(actions(soon)).toEqual([])
    for (let passed = 0; passed < 2_000; passed += 10) clock.pass(10)
    expect([a.intents.current, b.intents.current]).toEqual([[], []])
    expect(clock.timers).toBe(0)
  })

  it('shows the same conflict to both pages even if the overlap is shorter than the way of a message', async () => {
    const plan = fc.record({ in: fc.integer({ min: 1_000, max: 1_300 }), duration: fc.integer({ min: 1, max: 800 }) })
    const delay = fc.integer({ min: 0, max: 300 })
    await fc.assert(
      fc.property(plan, plan, delay, delay, async (planA, planB, delayA, delayB) => {
        const clock = new TestClock()
        const world: Page[] = []
        const pages = [new Page('a', world, clock, delayA), new Page('b', world, clock, delayB)] as const
        const announced = pages.map(({ intents }, i) =>
          intents.announce({ resource: 'x', action: 'y', ...(i === 0 ? planA : planB) }),
        )
        for (let passed = 0; passed < 1_000; passed += 50) clock.pass(50)
        const [a, b] = await Promise.all(announced)
        expect(a?.conflicts.current.length).toBe(b?.conflicts.current.length)
        const overlap = Math.min(planA.in + planA.duration, planB.in + planB.duration) - Math.max(planA.in, planB.in)
        if (overlap > 350) expect(a?.conflicts.current.length).toBe(1)
      }),
      { numRuns: 200 },
    )
  })

  it('counts a lock of the same name held by another page, but not by this one', async () => {
    const { clock, a } = pair()
    const watches: number[] = []
    const { notice } = a.port
    a.port.notice = (one) => {
      if (one.type === 'watch') watches.push(one.id)
      if (one.type === 'unwatch') watches.splice(watches.indexOf(one.id), 1)
      notice.call(a.port, one)
    }
    const intent = await a.announce(clock)
    const [id = 0] = watches
    const record = { ...plainRecord, name: 'paragraph', mode: 'shared', token: 1, since: 0, position: 0 } as const
    const holders = [
      { ...record, peerId: 'a', attributes: null, handle: 5 },
      { ...record, peerId: 'c', attributes: null, handle: null },
    ]
    a.port.tell({ type: 'watched', id, value: { type: 'lock', holders, waiters: [] } })
    expect(actions(intent)).toEqual(['lock of c'])
    a.port.tell({ type: 'watched', id, value: { type: 'lock', holders: [], waiters: [] } })
    expect(actions(intent)).toEqual([])
    intent.withdraw()
    expect(watches).toEqual([])
  })

  it('refuses wrong intents and sends nothing', async () => {
    const { a, b } = pair()
    const good = { resource: 'r', action: 'a' }
    const refused: [unknown, new (...parameters: never) => Error, RegExp][] = [
      [undefined, TypeError, /^intent: expected an object/],
      [{ action: 'a' }, TypeError, /^intent\.resource/],
      [{ resource: 'r', action: Symbol('s') }, TypeError, /^intent\.action/],
      [{ ...good, resource: 'r'.repeat(1_025) }, LimitExceededError, /^intent\.resource/],
      [{ ...good, action: 'a'.repeat(257) }, LimitExceededError, /^intent\.action/],
      [{ ...good, in: -1 }, RangeError, /^intent\.in: .* got -1/],
      [{ ...good, in: Number.NaN }, RangeError, /NaN/],
      [{ ...good, duration: Number.POSITIVE_INFINITY }, RangeError, /^intent\.duration: .* Infinity/],
      [{ ...good, duration: '5s' }, TypeError, /^intent\.duration/],
    ]
    for (const [intent, type, message] of refused) {
      const error = await a.intents.announce(intent as IntentOptions).catch((error: unknown) => error)
      expect(error).toBeInstanceOf(type)
      expect((error as Error).message).toMatch(message)
    }
    expect(b.intents.current).toEqual([])
  })

  it('allows 64 intents for each page, over all of its handles', async () => {
    const { clock, a } = pair()
    const announced: Intent[] = []
    for (let i = 0; i < 64; i += 1) announced.push(await a.announce(clock))
    await expect(a.announce(clock)).rejects.toMatchObject({ code: 'limit-exceeded', limit: 'intents', value: 64 })
    announced[0]?.withdraw()
    await a.announce(clock)
  })

  it('ends with the handle that announced it, and other handles continue', async () => {
    const { clock, a, b } = pair()
    const other = testScope(a.connection)
    const intents = new RoomIntents(other, { peerId: 'a', onpeerchange: () => () => {} })
    await a.announce(clock, { action: 'stays' })
    const announced = intents.announce({ resource: 'r', action: 'ends' })
    clock.pass(0)
    const ends = await announced
    const late = intents.announce({ resource: 'r', action: 'late' })
    other.leave()
    clock.pass(0)
    await expect(late).rejects.toBeInstanceOf(RoomLeftError)
    expect(b.intents.current.map(({ action }) => action)).toEqual(['stays'])
    expect(ends.conflicts.current).toEqual([])
    await expect(intents.announce({ resource: 'r', action: 'after it' })).rejects.toBeInstanceOf(RoomLeftError)
  })

  it('resolves after 1 s if a linked peer does not answer', async () => {
    const { clock, a } = pair()
    a.port.notice = () => {}
    let acks: readonly string[] | null = null
    void a.intents.announce({ resource: 'r', action: 'a' }).then((intent) => {
      acks = intent.acks
    })
    clock.pass(500)
    a.port.tell({ type: 'acknowledged', number: 1, by: ['b'], isAll: false })
    await quiet()
    expect(acks).toBeNull()
    clock.pass(500)
    await quiet()
    expect(acks).toEqual(['b'])
  })

  it('ignores bytes that no page of this version would send', () => {
    const { a } = pair()
    const bodies = [
      encodeValue(3),
      encodeValue([[1, 'r', 'a']]),
      encodeValue([[1, 'r', 'a', Number.NaN, null, []]]),
      new Uint8Array([255]),
    ]
    for (const [number, body] of bodies.entries())
      a.port.tell({ type: 'declared', peerId: 'x', declarations: [{ topic: 'intents', number, age: 0, body }] })
    expect(a.intents.current).toEqual([])
  })
})
