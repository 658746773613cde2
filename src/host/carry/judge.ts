/** Compares the store of an ended history with the room's, and decides what becomes of each write (N4). */
import { readCounter } from '../../machine/counter/counter.js'
import type { MachineState } from '../../machine/machine.js'
import { fillAfter, hasResult, isLocked } from '../../machine/store/carry.js'
import type { CarriedChange } from '../../machine/store/command.js'
import { fillOf, overfull } from '../../machine/store/items.js'
import { transactionBytesMax } from '../../machine/store/limits.js'
import { isUndated, originOf, originsSince } from '../../machine/store/origins.js'
import { clockCovers, type Dot, type Dots, dotsCover } from '../../shared/dots.js'
import { encodeValue } from '../../shared/value.js'
import type { EndedStore, UnmergedReason, UnmergedRecord } from './records.js'

/** Bytes that a dot adds to a command, rounded up, with a share of the field names. */
const dotBytes = 48

/** The writes of one old entry. They are carried together or not at all. */
type Revision = readonly CarriedChange[]

/** The decisions on some revisions. They hold only if the machine applies `changes`. */
export interface Batch {
  readonly changes: readonly CarriedChange[]
  readonly left: readonly UnmergedRecord[]
  /** The locks for which writes wait. */
  readonly locks: readonly string[]
  /** Where the next batch begins, or null after the last one. */
  readonly next: number | null
}

export class Judge {
  readonly #ended: EndedStore
  readonly #dots: ReadonlyMap<string, Dots>
  readonly #revisions: readonly Revision[]

  /** `listed`: the browser's records. A write that was refused or dismissed is not judged again. */
  constructor(ended: EndedStore, machine: MachineState, listed: readonly UnmergedRecord[]) {
    this.#ended = ended
    this.#dots = new Map(ended.changes.map(({ key, dots }) => [key, dots]))
    const decided = new Set(listed.filter(({ reason }) => reason !== 'pending').map(({ id }) => id))
    const isOpen = ({ key, dots }: CarriedChange): boolean => !decided.has(idOf('key', key, dots))
    const byDot = new Map<string, CarriedChange[]>()
    for (const change of ended.changes.filter(isOpen)) {
      const dot = change.dots[0].join()
      byDot.set(dot, [...(byDot.get(dot) ?? []), change])
    }
    const forgotten = this.#forgottenDeletions(machine).filter(isOpen)
    this.#revisions = [...forgotten.map((change) => [change]), ...byDot.values()]
  }

  /** Decides on the revisions from that place on, until a command is full. */
  batch(machine: MachineState, from: number): Batch {
    const { store } = machine
    const isUntouched = this.#knowsAllOf(machine)
    const changes: CarriedChange[] = []
    const left: UnmergedRecord[] = []
    const locks: string[] = []
    let fill = fillOf(store)
    let bytes = 0
    let at = from
    for (; at < this.#revisions.length; at++) {
      const news = (this.#revisions[at] ?? []).filter((change) => this.#isNews(machine, change))
      const size = news.reduce((sum, change) => sum + sizeOf(change), 0)
      if (bytes > 0 && bytes + size > transactionBytesMax) break
      const writes = news.filter((change) => !hasResult(store, change))
      const held = writes.flatMap(({ guard }) => (typeof guard === 'object' ? [guard.lock] : []))
      const after = fillAfter(store, fill, writes)
      let reason = this.#objection(machine, writes, isUntouched) ?? (overfull(after) ? 'limit' : null)
      if (!reason && (machine.version < originsSince || held.some((name) => isLocked(machine, name)))) {
        reason = 'pending'
        locks.push(...held)
      }
      if (reason) {
        for (const change of writes)
          left.push(this.#recordOf(change, this.#collides(machine, change) ? 'changed' : reason))
        continue
      }
      changes.push(...news)
      fill = after
      bytes += size
    }
    if (at < this.#revisions.length) return { changes, left, locks, next: at }
    return { changes, left: [...left, ...this.#counters(machine)], locks, next: null }
  }

  /** If both histories came to the same result apart, the room keeps its own write. */
  #isNews(machine: MachineState, change: CarriedChange): boolean {
    return !isKnown(machine, change) && !(hasResult(machine.store, change) && this.#collides(machine, change))
  }

  #objection(machine: MachineState, writes: Revision, isUntouched: boolean): UnmergedReason | null {
    // Without terms it is not certain that the ended history ever had a key that it lacks.
    const isGuess = ({ key, dots }: CarriedChange): boolean => !this.#dots.has(key) && dots.some(isUndated)
    const isRefused = (change: CarriedChange): boolean =>
      this.#collides(machine, change) || isGuess(change) || (change.guard === 'condition' && !isUntouched)
    return writes.some(isRefused) ? 'conditional' : null
  }

  /** Whether the room has set or deleted this key by a write that the ended history did not have. */
  #collides({ store }: MachineState, { key, dots }: CarriedChange): boolean {
    const { origins, items } = store
    if (typeof items.get(key)?.session === 'number') return true
    const origin = originOf(origins, key)
    if (origin) return !this.#had(key, origin.dots[0])
    // The room had an earlier value, or may have had one, and has forgotten its deletion.
    return dots.some((dot) => clockCovers(origins.clock, dot) || clockCovers(origins.forgotten, dot))
  }

  #had(key: string, dot: Dot): boolean {
    return clockCovers(this.#ended.clock, dot) || dotsCover(this.#dots.get(key), dot)
  }

  /** Whether the ended history had every write of the room, so that its conditions hold here too. */
  #knowsAllOf({ store }: MachineState): boolean {
    const { keys, deleted, counters, clock } = store.origins
    const others = [...counters.values(), ...[...clock].filter(isUndated)]
    return (
      others.every((dot) => clockCovers(this.#ended.clock, dot)) &&
      [...keys, ...deleted].every(([key, { dots }]) => this.#had(key, dots[0]))
    )
  }

  /** A key that the ended history had and lacks now was deleted there, even if it no longer says so. */
  #forgottenDeletions({ store }: MachineState): CarriedChange[] {
    const { clock } = this.#ended
    const last = [...clock].at(-1)
    if (!last) return []
    return [...store.origins.keys]
      .filter(([key, { dots }]) => !this.#dots.has(key) && clockCovers(clock, dots[0]))
      .map(([key, { dots }]) => ({ key, value: null, guard: 'condition', dots: [last, dots[0]] }))
  }

  /**
   * Counters are never carried, since programs add `lost.counters` of a `reset` back themselves.
   * Equal values are no agreement either: both histories may have added one.
   */
  #counters(machine: MachineState): UnmergedRecord[] {
    return this.#ended.counters
      .filter(({ dots }) => !clockCovers(machine.store.origins.clock, dots[0]))
      .filter(({ name, value, dots }) => !isUndated(dots[0]) || value !== readCounter(machine, name))
      .map(({ name: key, value, dots }) => {
        const id = idOf('counter', key, dots)
        return {
          id,
          kind: 'counter',
          key,
          value: encodeValue(value),
          reason: 'conditional',
          dots,
          from: this.#ended.id,
        }
      })
  }

  #recordOf({ key, value, dots }: CarriedChange, reason: UnmergedReason): UnmergedRecord {
    return {
      id: idOf('key', key, dots),
      kind: value ? 'key' : 'deletion',
      key,
      value,
      reason,
      dots,
      from: this.#ended.id,
    }
  }
}

/** Whether the room has had this write. It may have replaced it since. */
function isKnown({ store: { origins } }: MachineState, { key, dots: [dot] }: CarriedChange): boolean {
  return clockCovers(origins.clock, dot) || dotsCover(originOf(origins, key)?.dots, dot)
}

function sizeOf({ key, value, dots, guard }: CarriedChange): number {
  const text = key.length + (typeof guard === 'object' ? guard.lock.length : 0)
  return 2 * text + (value?.length ?? 0) + dots.length * dotBytes
}

/** The same in every browser that lists this write. */
function idOf(space: 'key' | 'counter', key: string, [dot]: Dots): string {
  return `${dot.join('.')}:${space}:${key}`
}
