/**
 * The state that one peer, or one browser's disk, has of a room's variables. Replicas that have
 * seen the same updates are equal, in whatever order and by whatever way these came. A deletion
 * leaves no record, and a replica that was away needs no history: replicas compare their clocks.
 */

import { assert } from '../shared/assert.js'
import { type Author, authorOf, type Batch, type Dot, dotOf, lastNumberOf, numberOf } from './batch.js'

/** A value that no update has replaced. If a variable has two versions, these are in conflict. */
export interface Version {
  readonly name: string
  readonly at: number
  readonly value: Uint8Array
}

/** What a replica has seen of one author. */
export interface Seen {
  /** The replica has seen all updates of the author up to this number. */
  readonly number: number
  /**
   * The time of the newest update that the author made, or that replaced one of its versions. In ms
   * since 1970. It is stored, and is part of the fingerprint.
   */
  readonly at: number
}

/** What one replica tells another about itself. */
export interface State<V = Version> {
  /** Never loses an author. Otherwise a replica that was away would bring back that author's replaced values. */
  readonly clock: ReadonlyMap<Author, Seen>
  /**
   * The updates that no later one refers to. A replica that has seen these has seen everything that
   * is here.
   */
  readonly tips: ReadonlySet<Dot>
  /** All present versions. Null: the receiver has seen this version, so its value is left out. */
  readonly versions: ReadonlyMap<Dot, V | null>
}

export interface Replica<V = Version> extends State<V> {
  readonly clock: Map<Author, Seen>
  readonly tips: Set<Dot>
  readonly versions: Map<Dot, V>
}

export function emptyReplica<V = Version>(): Replica<V> {
  return { clock: new SummedClock(), tips: new Set(), versions: new Map() }
}

export function hasSeen(clock: State['clock'], dot: Dot): boolean {
  return (clock.get(authorOf(dot))?.number ?? 0) >= numberOf(dot)
}

export function hasSeenBatch({ clock }: Replica<unknown>, batch: Batch): boolean {
  return (clock.get(batch.author)?.number ?? 0) >= lastNumberOf(batch)
}

/**
 * Whether the batch can be applied now: the replica has seen the author's update before it, and
 * everything that the author had seen. Otherwise an answer could appear before its question. And if
 * a clock counted an update without the one before it, that one would be deleted everywhere.
 */
export function fits({ clock }: Replica<unknown>, { author, number, after }: Batch): boolean {
  return (clock.get(author)?.number ?? 0) === number - 1 && after.every((dot) => hasSeen(clock, dot))
}

/** Applies a batch for which `fits` is true. */
export function apply(replica: Replica<Version | null>, { author, number, after, updates }: Batch): void {
  const { clock, tips, versions } = replica
  invariant: assert(
    !hasSeenBatch(replica, { author, number, after, updates }),
    'a batch is applied once, or replaced values would return (V1)',
  )
  for (const dot of after) tips.delete(dot)
  tips.delete(dotOf(author, number - 1))
  let last = number - 1
  for (const { name, at, value, over } of updates) {
    last += 1
    for (const dot of over) {
      versions.delete(dot)
      // The previous release raises this time too, and fingerprints must agree with its replicas.
      if (clock.has(authorOf(dot))) raise(clock, authorOf(dot), { number: 0, at })
    }
    if (value) versions.set(dotOf(author, last), { name, at, value })
    raise(clock, author, { number: last, at })
  }
  tips.add(dotOf(author, last))
}

/**
 * Merges the state of another replica into this one. A version that the other one has seen and does
 * not have is deleted, and one that this replica has not seen is added. Associative, commutative
 * and idempotent.
 */
export function join<V>(mine: Replica<V>, theirs: State<V>): void {
  for (const [own, others] of [
    [mine.versions, theirs.versions],
    [mine.tips, theirs.tips],
  ] as const)
    for (const dot of own.keys()) if (!others.has(dot) && hasSeen(theirs.clock, dot)) own.delete(dot)
  for (const [dot, version] of theirs.versions)
    if (version !== null && !hasSeen(mine.clock, dot)) mine.versions.set(dot, version)
  for (const dot of theirs.tips) if (!hasSeen(mine.clock, dot)) mine.tips.add(dot)
  for (const [author, seen] of theirs.clock) raise(mine.clock, author, seen)
}

/**
 * Everything that a replica with the clock `seen` needs. Values that it has seen are left out, but
 * their versions are always listed, since a missing version means a deletion.
 */
export function stateFor({ clock, tips, versions }: Replica, seen: State['clock']): State {
  const needed = [...versions].map(([dot, version]) => [dot, hasSeen(seen, dot) ? null : version] as const)
  return { clock, tips, versions: new Map(needed) }
}

/** Raises an author's entry to at least that number and time. */
export function raise(clock: Map<Author, Seen>, author: Author, { number, at }: Seen): void {
  const known = clock.get(author)
  if (known && known.number >= number && known.at >= at) return
  clock.set(author, { number: Math.max(known?.number ?? 0, number), at: Math.max(known?.at ?? 0, at) })
}

interface Hashes {
  readonly author: Author
  readonly high: number
  readonly low: number
}

const lowStart = 0x9e3779b9
/**
 * Hashes of the entries of clocks. These are replaced and never changed. An old room has thousands
 * of them, of which an update changes two.
 */
const hashesOfSeen = new WeakMap<Seen, Hashes>()

export function hashesOf(author: Author, seen: Seen): Hashes {
  const known = hashesOfSeen.get(seen)
  if (known?.author === author) return known
  const text = `c${author}:${seen.number}:${seen.at}`
  const hashes = { author, high: hashOf(text), low: hashOf(text, lowStart) }
  hashesOfSeen.set(seen, hashes)
  return hashes
}

/** Sums of hashes, so that the order of the items does not matter. */
export interface Sums {
  readonly high: number
  readonly low: number
}

/** A clock that keeps the sums of its entries, so that a fingerprint takes no longer in an old room. */
class SummedClock extends Map<Author, Seen> {
  #high = 0
  #low = 0

  get sums(): Sums {
    return { high: this.#high, low: this.#low }
  }

  override set(author: Author, seen: Seen): this {
    this.#count(author, -1)
    super.set(author, seen)
    this.#count(author, 1)
    return this
  }

  override delete(author: Author): boolean {
    this.#count(author, -1)
    return super.delete(author)
  }

  #count(author: Author, sign: 1 | -1): void {
    const seen = this.get(author)
    if (!seen) return
    const { high, low } = hashesOf(author, seen)
    this.#high += sign * high
    this.#low += sign * low
  }
}

export function sumsOf(clock: State['clock']): Sums {
  if (clock instanceof SummedClock) return clock.sums
  let [high, low] = [0, 0]
  for (const [author, seen] of clock) {
    const hashes = hashesOf(author, seen)
    high += hashes.high
    low += hashes.low
  }
  return { high, low }
}

/**
 * A fingerprint of the state: equal for equal replicas. Two different ones have the same in one
 * case of 2^53.
 */
export function printOf(state: State<unknown>): number {
  return printWith(state, { high: 0, low: 0 })
}

/** The fingerprint of a state whose clock has further entries with the sums `rest`. */
export function printWith({ clock, tips, versions }: State<unknown>, rest: Sums): number {
  let { high, low } = sumsOf(clock)
  const add = (text: string) => {
    high += hashOf(text)
    low += hashOf(text, lowStart)
  }
  for (const dot of tips) add(`t${dot}`)
  for (const dot of versions.keys()) add(`v${dot}`)
  return ((high + rest.high) % 2 ** 21) * 2 ** 32 + ((low + rest.low) % 2 ** 32)
}

/**
 * A 32-bit hash: FNV-1a over the code units, then mixed so that each bit depends on every other.
 * Without the mixing, sums of similar texts would be equal.
 */
export function hashOf(text: string, start = 0x811c9dc5): number {
  let bits = start
  for (let i = 0; i < text.length; i++) bits = Math.imul(bits ^ text.charCodeAt(i), 0x01000193)
  bits = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b)
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35)
  return (bits ^ (bits >>> 16)) >>> 0
}
