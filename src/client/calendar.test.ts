import * as fc from 'fast-check'
import { beforeEach, describe, expect, it } from 'vitest'
import type { Call } from '../contract/messages.js'
import { viewOf } from '../machine/registry.js'
import { listStore } from '../machine/store/view.js'
import { put, roomAt, roomOf, type TestRoom } from '../machine/test-script.js'
import { fullTimes } from '../shared/slots.js'
import { encodeValue } from '../shared/value.js'
import { RoomCalendar } from './calendar.js'
import { RoomConnection } from './page/connection/connection.js'
import { TestClock, TestPort, testScope } from './test-port.js'

type Peer = 'ann' | 'bob'
let room: TestRoom<Peer>

beforeEach(() => {
  room = roomOf('ann', 'bob')
})

/** Answers a call from the real machine. */
function answer(call: Call, peer: Peer): unknown {
  const { script, sessions } = room
  if (call.type === 'view') return { ok: true, value: viewOf(script.state, call.primitive, call.name) }
  if (call.type === 'store.entries') return { ok: true, value: { entries: listStore(script.state, call.prefix) } }
  if (call.type !== 'write') throw new Error(`a call of ${call.type}`)
  const { outcome } = script.send(sessions[peer], call.command)
  return outcome?.type === 'failed' ? { ok: false, failure: outcome.failure } : { ok: true, value: outcome }
}

/** The calendar in a new page. */
function calendarOf(options?: unknown, peerId: Peer = 'ann'): RoomCalendar {
  const connection = new RoomConnection(new TestClock())
  connection.attach(Object.assign(new TestPort(), { call: async (call: Call) => answer(call, peerId) as never }))
  return new RoomCalendar(testScope(connection), { peerId }, 'the lab/', options)
}

const slot = (start: number, end: number) => ({ start, end })

function store(...values: unknown[]): void {
  for (const [i, value] of values.entries())
    room.script.send(room.sessions.bob, put(`the lab/booking:${i}`, { value: encodeValue(value) }))
}

it('the full times are those at which a count of the slots reaches the capacity', async () => {
  const slots = fc.array(fc.tuple(fc.nat(9), fc.nat(4)).map(([start, more]) => slot(start, start + 1 + more)))
  await fc.assert(
    fc.property(slots, fc.integer({ min: 1, max: 3 }), (slots, capacity) => {
      const full = fullTimes(slots, capacity)
      expect(full.filter(({ start, end }) => end <= start)).toEqual([])
      for (let at = 0; at < 15; at++) {
        const count = (some: typeof full) => some.filter(({ start, end }) => start <= at && at < end).length
        expect(count(full)).toBe(count(slots) >= capacity ? 1 : 0)
      }
    }),
  )
})

describe('book()', () => {
  it('only one of two pages books what both saw free', async () => {
    store(slot(0, 10), slot(20, 30))
    const both = [calendarOf().book(slot(19, 20)), calendarOf({}, 'bob').book(slot(10, 20))]
    expect(await Promise.allSettled(both)).toMatchObject([
      { value: slot(19, 20) },
      { reason: { name: 'ConflictError', conflicts: [slot(19, 20)] } },
    ])
  })

  it('a conflict names only the bookings of the times that are full', async () => {
    store(slot(15, 25), slot(0, 10), slot(10, 20))
    const booked = calendarOf({ capacity: 2 }).book(slot(0, 30))
    await expect(booked).rejects.toMatchObject({ code: 'conflict', conflicts: [slot(10, 20), slot(15, 25)] })
  })

  it('the bookings of a page take turns, also after a refusal, with the attributes of their calls', async () => {
    store(slot(0, 1))
    const [calendar, attributes] = [calendarOf(), { seats: 1 }]
    const refused = calendar.book(slot(0, 1))
    const second = calendar.book({ ...slot(1, 2), attributes })
    attributes.seats = 2
    await expect(refused).rejects.toThrow('the calendar "the lab/" is not free from 0 to 1')
    expect(await second).toMatchObject({ ...slot(1, 2), peerId: 'ann', attributes: { seats: 1 }, ephemeral: false })
    expect(await calendar.list({ from: 1 })).toEqual([await second])
  })

  it('an aborted booking leaves its slot free, whether it was sent or not', async () => {
    const [calendar, controller] = [calendarOf(), new AbortController()]
    const calls = [0, 1].map((at) => calendar.book(slot(at, at + 1), { signal: controller.signal }))
    controller.abort('enough')
    expect(await Promise.allSettled(calls)).toMatchObject([{ reason: 'enough' }, { reason: 'enough' }])
    expect(await calendar.book(slot(0, 2))).toMatchObject(slot(0, 2))
  })
})

it('move() may overlap the old slot, keeps it after a conflict, and keeps the owner of the booking', async () => {
  store(slot(20, 30))
  const booking = await calendarOf().book({ ...slot(0, 10), attributes: 'M31', ephemeral: true })
  const bob = calendarOf({}, 'bob')
  const moved = await bob.move(booking.key, slot(5, 15))
  expect(moved).toEqual({ ...booking, ...slot(5, 15) })
  await expect(bob.move(booking.key, slot(12, 22))).rejects.toMatchObject({ conflicts: [slot(20, 30)] })
  expect(await bob.list({ until: 20 })).toEqual([moved])
  room.script.close('ann')
  expect(await bob.list({ until: 20 })).toEqual([])
})

it('move() does not bring back a booking that is cancelled meanwhile', async () => {
  const { key } = await calendarOf().book(slot(0, 1))
  const moving = calendarOf().move(key, slot(1, 2))
  room.script.send(room.sessions.bob, { type: 'store.delete', key, fence: null })
  await expect(moving).rejects.toThrow('does not exist')
})

it('a booking that does not fit into the store changes nothing', async () => {
  room = roomAt(6, 'ann', 'bob')
  store(...Array(4_095).fill(null))
  await expect(calendarOf().book(slot(0, 1))).rejects.toMatchObject({ name: 'LimitExceededError' })
  expect(room.script.state.store.items.size).toBe(4_095)
})

it.each([
  [{ duration: 5, from: 0 }, 1, [slot(0, 10), slot(35, Infinity)]],
  [{ duration: 2, from: 12, until: 34 }, 1, [slot(30, 32)]],
  [{ duration: 1, from: 12, until: 40 }, 2, [slot(12, 15), slot(20, 40)]],
  [{ duration: 1, from: 5, until: 5 }, 1, []],
])('free(%j) with capacity %i lists the gaps that are long enough', async (query, capacity, gaps) => {
  store(slot(10, 20), slot(15, 30), slot(32, 35))
  const free = calendarOf({ capacity }).free(query)
  expect(await free).toEqual(gaps)
})

it('list() sorts what overlaps the range, and skips values that are not bookings', async () => {
  store(slot(20, 31), slot(0, 10), 'text', { start: 1n, end: 20 }, slot(30, 40), slot(9, 11))
  const listed = calendarOf().list({ from: 10, until: 30 })
  expect(await listed).toMatchObject([slot(9, 11), slot(20, 31)])
})

it('wrong arguments are refused before anything is sent', async () => {
  for (const capacity of [0, 1.5, Number.NaN]) expect(() => calendarOf({ capacity })).toThrow(RangeError)
  const calendar = calendarOf()
  const { appliedIndex } = room.script.state
  const wrong: [() => Promise<unknown>, string][] = [
    [() => calendar.book(slot(2, 1)), 'RangeError: booking.end: expected a time after 2, got 1'],
    [() => calendar.book(slot(2, 2)), 'RangeError: booking.end: expected a time after 2, got 2'],
    [() => calendar.book(slot(Number.NaN, 1)), 'RangeError: booking.start: expected a finite number, got NaN'],
    [() => calendar.book(slot(0, new Date() as never)), 'TypeError: booking.end: expected a number, got object'],
    [() => calendar.book(undefined as never), 'TypeError: booking: expected an object'],
    [() => calendar.book({ ...slot(0, 1), attributes: (() => {}) as never }), 'TypeError: booking.attributes'],
    [() => calendar.book({ ...slot(0, 1), attributes: new Uint8Array(70_000) }), 'LimitExceededError: booking:'],
    [() => calendar.list({ from: 2, until: 1 }), 'RangeError: range.until: expected a time from 2 on, got 1'],
    [() => calendar.free({ duration: 0, from: 0 }), 'RangeError: query.duration: expected a number above 0, got 0'],
    [() => calendar.free({ duration: 1 } as never), 'TypeError: query.from: expected a number, got undefined'],
    [() => calendar.move('other', slot(0, 1)), 'RangeError: key: expected a booking of this calendar'],
    [() => calendar.move('the lab/booking:1', slot(1, 1)), 'RangeError: to.end: expected a time after 1'],
    [() => calendar.book(slot(0, 1), { signal: 1 as never }), 'TypeError: options.signal'],
    [() => calendar.cancel('other'), 'RangeError: key: expected a booking of this calendar, got "other"'],
    [() => calendar.cancel('the lab/booking:'), 'RangeError: key: expected a booking of this calendar'],
  ]
  for (const [call, error] of wrong) expect(await call().catch(String)).toContain(error)
  expect(room.script.state.appliedIndex).toBe(appliedIndex)
})
