/**
 * Records which write gave each key its state, and which writes it replaced. When two histories
 * meet, this tells a newer value from a conflicting one (N4). Since version 4.
 */
import { compareStrings } from '../../shared/codec.js'
import { clockCovers, type Dot, type Dots } from '../../shared/dots.js'
import type { MachineState } from '../state.js'
import type { Guard } from './command.js'
import type { Origin, Origins } from './state.js'

/** The first machine version that records origins. */
export const originsSince = 4
/**
 * Most dots of a key: about 250 bytes. A dropped dot can only make a peer that returns very late
 * list a replaced value as a conflict.
 */
export const dotsMax = 16
/** Most deleted keys that are remembered: a quarter of a full store. */
export const deletionsMax = 1_024
/** Most writers in a clock: 64 KiB, or a year with ten elections a day. */
const writersMax = 4_096
/** Most counters whose last change is remembered: twice the number that can be in use. */
const counterDotsMax = 2_048
/** Characters of a history's random id that name it in a dot: 48 bits. */
export const tagLength = 8

export function createOrigins(): Origins {
  return { clock: new Map(), keys: new Map(), deleted: new Map(), forgotten: new Map(), counters: new Map() }
}

export function originOf({ keys, deleted }: Origins, key: string): Origin | undefined {
  return keys.get(key) ?? deleted.get(key)
}

/** The last entry that changed a lasting key or a counter, or null. */
export function lastChange({ clock }: Origins): Dot | null {
  return [...clock].at(-1) ?? null
}

/** Whether the write is older than version 4, so that its term is unknown. */
export function isUndated([writer]: Dot): boolean {
  return writer.endsWith('.0')
}

/**
 * Records that the present entry has set or deleted a lasting key. Call it after the change.
 * `carried`: the dots of a write from another history, which keeps its name.
 */
export function noteKey(state: MachineState, key: string, guard: Guard, carried?: Dots): void {
  if (state.version < originsSince) return
  const { origins, items } = state.store
  const own = advanceClock(state)
  const dots = joinDots(carried ?? [own], originOf(origins, key)?.dots ?? [])
  origins.keys.delete(key)
  origins.deleted.delete(key)
  const list = items.get(key)?.session === null ? origins.keys : origins.deleted
  list.set(key, { dots, guard, revision: state.appliedIndex })
  forgetOldDeletions(origins)
}

/** Records that the present entry has changed a counter. */
export function noteCounter(state: MachineState, name: string): void {
  if (state.version >= originsSince) setLast(state.store.origins.counters, name, advanceClock(state), counterDotsMax)
}

/**
 * Gives origins to the keys and counters of a room that reaches version 4. Histories that parted
 * before come to the same dots for what they share.
 */
export function beginOrigins(state: MachineState, counters: Iterable<string>): void {
  const { origins, items } = state.store
  const { branches, lastCommand } = state
  const dotAt = (index: number): Dot => {
    const forks = branches.filter((branch) => branch.lastCommand.index < index).length
    return [writerOf(state, forks, 0), index]
  }
  for (const { index } of [...branches.map((branch) => branch.lastCommand), lastCommand])
    if (index > 0) raise(origins.clock, dotAt(index))
  const lasting = [...items].filter(([, { session }]) => session === null)
  for (const [key, { revision }] of lasting.sort(([, a], [, b]) => a.revision - b.revision)) {
    const dot = dotAt(revision)
    origins.keys.set(key, { dots: [dot], guard: 'condition', revision })
    raise(origins.clock, dot)
  }
  for (const name of [...counters].sort(compareStrings)) origins.counters.set(name, dotAt(lastCommand.index))
}

/** The dots of both lists, in their order, with the highest index of each writer. */
function joinDots(first: Dots, second: readonly Dot[]): Dots {
  const highest = new Map<string, number>()
  for (const [writer, index] of [...first, ...second]) highest.set(writer, Math.max(index, highest.get(writer) ?? 0))
  const [head = first[0], ...rest] = [...highest].slice(0, dotsMax)
  return [head, ...rest]
}

export function writerOf({ roomId, branches }: MachineState, forks: number, term: number): string {
  return `${(branches[forks - 1]?.forkId ?? roomId ?? '').slice(-tagLength)}.${term}`
}

/** Adds the present entry to the clock, and returns its dot. */
function advanceClock(state: MachineState): Dot {
  const dot: Dot = [writerOf(state, state.branches.length, state.appliedTerm), state.appliedIndex]
  raise(state.store.origins.clock, dot)
  return dot
}

function forgetOldDeletions({ deleted, forgotten, clock }: Origins): void {
  if (deleted.size <= deletionsMax) return
  const [oldest] = deleted
  if (!oldest) return
  deleted.delete(oldest[0])
  for (const dot of oldest[1].dots) if (!clockCovers(clock, dot)) raise(forgotten, dot)
}

function raise(clock: Map<string, number>, dot: Dot): void {
  if (!clockCovers(clock, dot)) setLast(clock, ...dot, writersMax)
}

/** Sets an entry at the end of the map, and drops the first one if there are too many. */
function setLast<T>(map: Map<string, T>, key: string, value: T, max: number): void {
  map.delete(key)
  map.set(key, value)
  if (map.size > max) map.delete(map.keys().next().value ?? key)
}
