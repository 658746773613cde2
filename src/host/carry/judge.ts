/** Compares the store of an ended history with the room's, and decides what becomes of each write (N4). */
import { readCounter } from '../../machine/counter/counter.js'
import type { MachineState } from '../../machine/machine.js'
import { fillAfter, hasResult, isLocked } from '../../machine/store/carry.js'
import type { CarriedChange } from '../../machine/store/command.js'
import { fillOf, overfull } from '../../machine/store/items.js'
import { transactionBytesMax } from '../../machine/store/limits.js'
import { isUndated, originOf, originsSince } from '../../machine/store/origins.js'
import type { Origin } from '../../machine/store/state.js'
import { clockCovers, type Dot, type DotClock, type Dots, dotsCover } from '../../shared/dots.js'
import { reducerPrefixOf } from '../../shared/reducer-copy.js'
import { encodeValue } from '../../shared/value.js'
import { doubtedWriters, hasForgotten } from './doubts.js'
import { forgottenMark, forgottenOf, isMark, turnMark } from './marks.js'
import type { EndedStore, Merges, UnmergedReason, UnmergedRecord } from './records.js'
import { grouped, reducerCopies } from './reducer-copies.js'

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
  readonly #revisions: Revision[]
  /** The ids of the writes that were refused or dismissed. They are not judged again. */
  readonly #decided: ReadonlySet<string>
  /** The room's entries up to this index were in the log of the ended history too. */
  readonly #shared: number
  /** The keys that both histories had when they parted, if this browser has noted them. */
  readonly #base: ReadonlySet<string> | undefined
  /** The writers of which the ended history may have deleted a write and forgotten it. */
  readonly #doubtedThere: ReadonlySet<string>
  /** The same for the room. It only grows, since the carry itself makes the room forget. */
  readonly #doubtedHere = new Set<string>()
  /** `forgottenOf` the room, as of the present batch. */
  #forgotten: DotClock
  /** The keys of the forgotten deletions that are among the revisions. */
  readonly #found = new Set<string>()
  /** The prefixes of the reducers that have a key in the ended store. */
  readonly #reducers: ReadonlySet<string | null>

  constructor(ended: EndedStore, machine: MachineState, { unmerged, bases }: Merges) {
    const { origins } = machine.store
    const { clock, forgotten = new Map<string, number>() } = ended
    this.#ended = ended
    this.#dots = new Map(ended.changes.map(({ key, dots }) => [key, dots]))
    this.#decided = new Set(unmerged.filter(({ reason }) => reason !== 'pending').map(({ id }) => id))
    this.#forgotten = forgottenOf(origins)
    const common = [...clock].filter((dot) => !isUndated(dot))
    this.#shared = Math.max(0, ...common.map(([writer, index]) => Math.min(index, origins.clock.get(writer) ?? 0)))
    const base = bases?.find(({ dot }) => dot[1] === this.#shared && clockCovers(clock, dot))
    this.#base = base && new Set(base.keys)
    const forgets = hasForgotten(
      ended.changes.map(({ value, dots }) => ({ isDeletion: !value, isShared: clockCovers(origins.clock, dots[0]) })),
    )
    const own = [...clock.keys()].filter((writer) => !base || !origins.clock.has(writer))
    const isShared = (dot: Dot): boolean => clockCovers(origins.clock, dot) || clockCovers(this.#forgotten, dot)
    this.#doubtedThere = new Set(doubtedWriters(forgets, own, forgotten, isShared))
    this.#reducers = new Set(ended.changes.flatMap(({ key, value }) => (value && reducerPrefixOf(key)) || []))
    const open = ended.changes.filter((change) => this.#isOpen(change) && (change.value || !isMark(change.key)))
    // The marks come last, or the room would take this history's own keys for deleted ones.
    const marks = [...new Map([...forgotten, ...(forgets ? clock : [])])].filter((dot) => !isShared(dot))
    this.#revisions = [
      ...this.#revisionsOf(machine, this.#forgottenDeletions(machine), open),
      ...marks.map((dot) => [forgottenMark(dot)]),
    ]
  }

  /** Decides on the revisions from that place on, until a command is full. */
  batch(machine: MachineState, from: number): Batch {
    const { store } = machine
    this.#lookAt(machine)
    const isUntouched = this.#knowsAllOf(machine)
    const changes: CarriedChange[] = []
    const left: UnmergedRecord[] = []
    const locks: string[] = []
    let fill = fillOf(store)
    let bytes = 0
    let at = from
    for (; at < this.#revisions.length; at++) {
      const unknown = (this.#revisions[at] ?? []).filter((change) => !isKnown(machine, change))
      const size = unknown.reduce((sum, change) => sum + sizeOf(change), 0)
      if (bytes > 0 && bytes + size > transactionBytesMax) break
      const news = unknown.filter((change) => !this.#twinOf(machine, change))
      for (const change of unknown.filter(({ value }) => !value && machine.version >= originsSince)) {
        // The room's deletion learns which values this one has replaced, since a late peer may bring them.
        const twin = this.#twinOf(machine, change)
        if (twin) changes.push({ ...change, dots: [twin.dots[0], ...change.dots] })
      }
      bytes += size
      const writes = news.filter((change) => !hasResult(store, change))
      const held = writes.flatMap(({ guard }) => (typeof guard === 'object' ? [guard.lock] : []))
      const after = fillAfter(store, fill, writes)
      let reason = this.#objection(machine, writes, isUntouched) ?? (overfull(after) ? 'limit' : null)
      if (!reason && (machine.version < originsSince || held.some((name) => isLocked(machine, name)))) {
        reason = 'pending'
        locks.push(...held)
      }
      if (reason) {
        // The deletion of a key that the room lacks is listed too, since a late peer may bring that key.
        for (const change of news.filter((change) => writes.includes(change) || !(change.value || isMark(change.key))))
          left.push(this.#recordOf(change, this.#collides(machine, change) ? 'changed' : reason))
        continue
      }
      changes.push(...news)
      fill = after
    }
    if (changes.length > 0 && !store.items.has(turnMark.key)) changes.push(turnMark)
    if (at < this.#revisions.length) return { changes, left, locks, next: at }
    const copies = reducerCopies(this.#ended, machine, {
      had: (key, origin) => this.#had(key, origin),
      isKnown: (change) => isKnown(machine, change),
      collides: (change) => this.#collides(machine, change),
    })
    return { changes, left: [...left, ...copies, ...this.#counters(machine)], locks, next: null }
  }

  /** Leaves out the keys of reducers. The deletion of a whole reducer becomes one conditional revision. */
  #revisionsOf({ store }: MachineState, forgotten: Revision, remembered: Revision): Revision[] {
    const deletions = [...forgotten, ...remembered]
      .filter(({ key }) => !this.#reducers.has(reducerPrefixOf(key)) && (store.items.has(key) || !isLogKey(key)))
      .map((change): CarriedChange => ({ ...change, guard: 'condition' }))
    return [
      ...forgotten.filter(({ key }) => !reducerPrefixOf(key)).map((change) => [change]),
      ...grouped(deletions, ({ key }) => reducerPrefixOf(key)).values(),
      ...grouped(remembered, ({ key, dots }) => (reducerPrefixOf(key) ? null : dots[0].join())).values(),
    ]
  }

  #isOpen({ key, dots }: CarriedChange): boolean {
    return !this.#decided.has(idOf('key', key, dots))
  }

  /** Takes in what has changed in the room since the last batch. A peer that was behind may have brought keys. */
  #lookAt(machine: MachineState): void {
    const { origins } = machine.store
    const { clock, forgotten = new Map<string, number>() } = this.#ended
    this.#forgotten = forgottenOf(origins)
    const forgets = hasForgotten(
      [...origins.deleted, ...origins.keys].map(([key, origin]) => ({
        isDeletion: origins.deleted.has(key),
        isShared: this.#had(key, origin),
      })),
    )
    const isShared = (dot: Dot): boolean => clockCovers(clock, dot) || clockCovers(forgotten, dot)
    for (const writer of doubtedWriters(forgets, origins.clock.keys(), this.#forgotten, isShared))
      this.#doubtedHere.add(writer)
    this.#revisions.push(...this.#revisionsOf(machine, this.#forgottenDeletions(machine), []))
  }

  /** The room's own write of this key, if both histories came to the same result apart. The room keeps it. */
  #twinOf({ store }: MachineState, change: CarriedChange): Origin | undefined {
    const origin = originOf(store.origins, change.key)
    return origin && hasResult(store, change) && !this.#had(change.key, origin) ? origin : undefined
  }

  #objection(machine: MachineState, writes: Revision, isUntouched: boolean): UnmergedReason | null {
    // Without terms it is not certain that the ended history ever had a key that it lacks.
    const isGuess = ({ key, dots }: CarriedChange): boolean => !this.#dots.has(key) && dots.some(isUndated)
    const isRefused = (change: CarriedChange): boolean =>
      this.#collides(machine, change) || isGuess(change) || (change.guard === 'condition' && !isUntouched)
    const prefix = writes[0] && reducerPrefixOf(writes[0].key)
    if (prefix && !this.#hadAll(machine.store.origins.keys, prefix)) return 'conditional'
    return writes.some(isRefused) ? 'conditional' : null
  }

  /** Whether the room has set or deleted this key by a write that the ended history did not have. */
  #collides({ store }: MachineState, { key, dots }: CarriedChange): boolean {
    const { origins, items } = store
    if (typeof items.get(key)?.session === 'number') return true
    const origin = originOf(origins, key)
    if (origin) return !this.#had(key, origin)
    // The room had an earlier value, or may have had one, and has forgotten its deletion.
    return dots.some(
      (dot) => clockCovers(origins.clock, dot) || clockCovers(this.#forgotten, dot) || this.#doubtedHere.has(dot[0]),
    )
  }

  /** Whether the ended history had this write of the room. A carried write is known by the entry that carried it. */
  #had(key: string, { dots: [dot], revision }: Origin): boolean {
    return revision <= this.#shared || clockCovers(this.#ended.clock, dot) || dotsCover(this.#dots.get(key), dot)
  }

  /** Whether the ended history had every write of the room outside reducers, so that its conditions hold here too. */
  #knowsAllOf({ store }: MachineState): boolean {
    const { keys, deleted, counters, clock } = store.origins
    const others = [...counters.values(), ...[...clock].filter(isUndated)]
    return (
      others.every((dot) => clockCovers(this.#ended.clock, dot)) &&
      this.#hadAll([...keys, ...[...deleted].filter(([key]) => !isMark(key))], null)
    )
  }

  /** Whether the ended history had those of these writes that belong to this reducer, or with null to no reducer. */
  #hadAll(writes: Iterable<[string, Origin]>, prefix: string | null): boolean {
    return [...writes].every(([key, origin]) => this.#had(key, origin) || reducerPrefixOf(key) !== prefix)
  }

  /**
   * A key that the ended history had and lacks now was deleted there, even if it no longer says so.
   * If it had only an earlier value, or may have had one, the deletion collides and is listed.
   * Each key is returned once.
   */
  #forgottenDeletions({ store }: MachineState): CarriedChange[] {
    const { clock, forgotten } = this.#ended
    const last = [...clock].at(-1)
    const isDoubted = (dot: Dot): boolean =>
      this.#doubtedThere.has(dot[0]) || Boolean(forgotten && clockCovers(forgotten, dot))
    return [...store.origins.keys].flatMap(([key, origin]) => {
      if (!last || this.#dots.has(key) || this.#found.has(key)) return []
      const had = this.#had(key, origin)
      if (!had && !this.#base?.has(key) && !origin.dots.some(isDoubted)) return []
      // A log key is written once, so the ended history cannot have had an earlier value.
      if (!had && isLogKey(key)) return []
      this.#found.add(key)
      const change: CarriedChange = {
        key,
        value: null,
        guard: 'condition',
        dots: had ? [last, origin.dots[0]] : [last],
      }
      return this.#isOpen(change) ? [change] : []
    })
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

function isLogKey(key: string): boolean {
  const prefix = reducerPrefixOf(key)
  return prefix !== null && key.startsWith('log/', prefix.length)
}

function sizeOf({ key, value, dots, guard }: CarriedChange): number {
  const text = key.length + (typeof guard === 'object' ? guard.lock.length : 0)
  return 2 * text + (value?.length ?? 0) + dots.length * dotBytes
}

/** The same in every browser that lists this write. */
function idOf(space: 'key' | 'counter', key: string, [dot]: Dots): string {
  return `${dot.join('.')}:${space}:${key}`
}
