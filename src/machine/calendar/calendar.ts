/**
 * Checks and writes a booking in one entry. Bookings are keys of the store, so a calendar has no
 * state of its own. Their keys begin with the calendar's guard: the key that pages compare in a
 * room below version 4, where they check a booking themselves.
 */
import * as v from 'valibot'
import { compareStrings } from '../../shared/codec.js'
import { fullTimes, overlap, type Slot, slotOf } from '../../shared/slots.js'
import { decodeValue, encodeValue } from '../../shared/value.js'
import { type Definition, definePrimitive, type Failed, refuse, type Shapes } from '../define.js'
import { bytes, natural, positive } from '../schema.js'
import type { MachineState } from '../state.js'
import { filled, fillOf, overfull, overlong, oversize } from '../store/items.js'
import type { Item } from '../store/state.js'

const commands = {
  /**
   * Writes the booking if its key still has `revision`, which is 0 for a new one, and if its slot is
   * free. A booking that is moved keeps its session, whatever `ephemeral` says.
   */
  'calendar.put': {
    since: 4,
    kind: 'write',
    takes: {
      guard: v.string(),
      key: v.string(),
      value: bytes,
      revision: natural,
      capacity: positive,
      ephemeral: v.boolean(),
    },
    gives: { 'calendar.put': { succeeded: v.boolean() } },
  },
} as const satisfies Shapes

/** The bookings of a range, sorted by key. The name of the view is `<start> <end> <guard>`. */
export interface CalendarRecord {
  /** That of the guard; 0 without one. */
  readonly revision: number
  readonly bookings: readonly { readonly key: string; readonly value: Uint8Array; readonly ephemeral: boolean }[]
}

export const calendar: Definition<'calendar', null, typeof commands> = definePrimitive('calendar', commands, {
  create: () => null,
  apply: {
    'calendar.put': (turn, { guard, key, value, revision, capacity, ephemeral }, { session }) => {
      const { store, version } = turn.machine
      const tooLarge = overlong(key) ?? oversize(value)
      if (tooLarge) return tooLarge as Failed
      const slot = slotIn(value)
      if (!slot || !key.startsWith(guard) || key === guard)
        return refuse('conflict', 'expected a booking of this calendar')
      const old = store.items.get(key)
      const others = bookingsIn(turn.machine, guard, slot).filter((other) => other.key !== key)
      if ((old?.revision ?? 0) !== revision || fullTimes(others, capacity).length > 0)
        return { type: 'calendar.put', succeeded: false }
      const empty = encodeValue(null)
      const guarded = filled(fillOf(store), guard, empty, store.items.get(guard))
      const full = overfull(guarded, version) ?? overfull(filled(guarded, key, value, old), version)
      if (full) return full as Failed
      // A page may have checked a booking before the version was raised. Its comparison must fail.
      turn.writeKey(guard, empty, null)
      const owner = ephemeral ? session : null
      turn.writeKey(key, value, null, old ? old.session : owner)
      return { type: 'calendar.put', succeeded: true }
    },
  },
  view: (_state, name, machine): CalendarRecord => {
    const [start, end, ...words] = name.split(' ')
    const guard = words.join(' ')
    const bookings = bookingsIn(machine, guard, { start: Number(start), end: Number(end) })
      .map(({ key, item }) => ({ key, value: item.value, ephemeral: item.session !== null }))
      .sort((a, b) => compareStrings(a.key, b.key))
    return { revision: machine.store.items.get(guard)?.revision ?? 0, bookings }
  },
  save: () => undefined,
  load: () => null,
})

interface Found extends Slot {
  readonly key: string
  readonly item: Item
}

/** The slots of the values that were decoded before. Stored bytes never change. */
const slots = new WeakMap<Uint8Array, Slot | null>()

function bookingsIn({ store }: MachineState, guard: string, range: Slot): Found[] {
  const found: Found[] = []
  store.items.forEach((item, key) => {
    const slot = slots.get(item.value) ?? (key.startsWith(guard) ? slotIn(item.value) : null)
    if (slot && overlap(slot, range) && key.startsWith(guard)) found.push({ ...slot, key, item })
  })
  return found
}

function slotIn(value: Uint8Array): Slot | null {
  try {
    if (!slots.has(value)) slots.set(value, slotOf(decodeValue(value)))
  } catch {
    // The store accepts any bytes.
    slots.set(value, null)
  }
  return slots.get(value) ?? null
}
