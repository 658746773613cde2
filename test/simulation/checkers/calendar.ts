import type { Slot } from '../../../src/client/calendar-slots.js'
import { decodeValue } from '../../../src/shared/value.js'
import type { ChangeBooks } from '../../../src/simulation/checkers/changes.js'
import type { World } from '../../../src/simulation/doubles/world.js'

/** The bookings from the entry with this index on, by key. */
interface State {
  readonly index: number
  readonly bookings: ReadonlyMap<string, Slot>
}

/**
 * Judges one calendar by the content of the store, counting the bookings of each whole hour. No
 * hour is ever overbooked, and each answer fits a state that the calendar had during the call.
 * `after` is always the highest index that was acknowledged before the call.
 */
export class CalendarChecker {
  readonly #world: World
  readonly #capacity: number
  readonly #states: State[] = [{ index: 0, bookings: new Map() }]
  /** The number of changes that were read. */
  #read = 0

  /** Checks after every event of the world. */
  constructor(world: World, changes: ChangeBooks, prefix: string, capacity: number) {
    this.#world = world
    this.#capacity = capacity
    world.check(() => this.#follow(changes, prefix))
  }

  booked(after: number, key: string, { start, end }: Slot): void {
    this.#expect(after, `the booking ${key} is not in the store`, ({ bookings }) => {
      const stored = bookings.get(key)
      return stored?.start === start && stored.end === end
    })
  }

  refused(after: number, slot: Slot): void {
    this.#world.coverage.hit('booking refused')
    const sentence = `${slot.start} to ${slot.end} was refused, and was free`
    this.#expect(after, sentence, (state) => peakIn(state, slot) >= this.#capacity)
  }

  /** `gaps` is the answer of `free` for this range and a duration of one hour. */
  foundFree(after: number, range: Slot, gaps: readonly Slot[]): void {
    const found = gaps.flatMap(hoursOf).join()
    this.#expect(after, `the free hours were never ${found}`, (state) => {
      const free = hoursOf(range).filter((hour) => countAt(state, hour) < this.#capacity)
      return free.join() === found
    })
  }

  #expect(after: number, sentence: string, fits: (state: State) => boolean): void {
    const during = this.#states.filter((_, i) => (this.#states[i + 1]?.index ?? Number.POSITIVE_INFINITY) > after)
    if (!during.some(fits)) this.#world.convict('calendar', sentence)
  }

  #follow({ all }: ChangeBooks, prefix: string): void {
    for (const { key, now, revision: index } of all.slice(this.#read)) {
      if (!key.startsWith(prefix)) continue
      // The key that all bookings compare has the value null.
      const slot = now && (decodeValue(now.value) as { start: number; end: number } | null)
      const state = { index, bookings: new Map(this.#states.at(-1)?.bookings) }
      if (slot) state.bookings.set(key, slot)
      else state.bookings.delete(key)
      this.#states.push(state)
      if (slot && peakIn(state, slot) > this.#capacity)
        this.#world.convict('calendar', `entry ${index} overbooked ${slot.start} to ${slot.end}`)
    }
    this.#read = all.length
  }
}

function hoursOf({ start, end }: Slot): number[] {
  return Array.from({ length: end - start }, (_, i) => start + i)
}

function countAt({ bookings }: State, hour: number): number {
  return [...bookings.values()].filter(({ start, end }) => start <= hour && hour < end).length
}

function peakIn(state: State, slot: Slot): number {
  return Math.max(...hoursOf(slot).map((hour) => countAt(state, hour)))
}
