import type { Change, DeleteChange, ResyncChange, SetChange } from '../../../src/client/store/watch.js'
import { compareStrings } from '../../../src/shared/codec.js'
import { encodeValue, type Value } from '../../../src/shared/value.js'
import type { ChangeBooks, Kept, TrueChange } from '../../../src/simulation/checkers/changes.js'
import type { World } from '../../../src/simulation/doubles/world.js'

type KeyChange = SetChange | DeleteChange

/** The position of a watch. */
type Place =
  /** It has delivered this many of all changes, or they do not concern it. */
  | { readonly type: 'behind'; readonly count: number }
  /**
   * It has delivered nothing yet. It begins after that revision, or where the next host is if this
   * one has not reported the beginning.
   */
  | { readonly type: 'now'; readonly since: number; readonly isSameHost: () => boolean }
  /** It has to deliver everything, at that revision or a later one. */
  | { readonly type: 'anew'; readonly since: number }
  /** It is delivering the state at that revision. `keys` are the ones that are still missing. */
  | {
      readonly type: 'resync'
      readonly revision: number
      readonly keys: readonly (readonly [string, Kept])[]
      readonly gone: string | null
    }

/**
 * The changes that one user received from `store.watch`, over all lives of its page and host. The
 * watch must deliver every change of the prefix in the room's order, without repeats and gaps. Or
 * it delivers one batch with the whole state, and continues from there.
 */
export class WatchChecker {
  readonly #world: World
  readonly #books: ChangeBooks
  readonly #name: string
  readonly #prefix: string
  #place: Place = { type: 'anew', since: 0 }
  #last = 'nothing'
  /**
   * For a watch that began `now`: the first revision that it delivered, and the revision of the
   * user's own write after the beginning.
   */
  #first: number | null = null
  #own: number | null = null
  #begun = 0

  constructor(world: World, books: ChangeBooks, name: string, prefix: string) {
    this.#world = world
    this.#books = books
    this.#name = name
    this.#prefix = prefix
  }

  /** Whether everything was delivered, including the whole last entry. */
  get isCaughtUp(): boolean {
    const place = this.#place
    // The exact beginning is unknown, but it was before the user's own later write.
    return place.type === 'now' ? this.#own === null : place.type === 'behind' && this.#nextAt(place.count) === null
  }

  /** Describes what is missing. */
  get story(): string {
    const place = this.#place
    const next = place.type === 'behind' ? textOf(this.#nextAt(place.count)) : place.type
    return `${this.#name}: the last it was told of '${this.#prefix}' was ${this.#last}, to come is ${next}`
  }

  beginAfter(revision: number): void {
    this.#begin({ type: 'behind', count: this.#books.countUpTo(revision) })
  }

  beginAnew(since: number): void {
    this.#begin({ type: 'anew', since })
  }

  /** The page has no quorum, so a watch from 0 may begin with an older state (R2). */
  allowLastKnown(): void {
    if (this.#place.type === 'anew') this.#place = { type: 'anew', since: 0 }
  }

  beginNow(since: number, isSameHost: () => boolean): void {
    this.#begin({ type: 'now', since, isSameHost })
  }

  /**
   * The user writes a key with this prefix. Call the returned function with the write's revision: a
   * watch that runs already has to deliver it.
   */
  writes(): (revision: number) => void {
    const begun = this.#begun
    return (revision) => {
      if (begun !== this.#begun) return
      this.#own = revision
      this.#checkFirst()
    }
  }

  /** `mayHaveGap`: whether the changes right after that revision may be unknown to the host. */
  told(change: Change, mayHaveGap: (revision: number) => boolean): void {
    const place = this.#place
    if (change.type === 'resync') this.#resync(change, place, mayHaveGap)
    else if (change.resync) this.#isNow(change, place)
    else if (place.type === 'behind') this.#changed(change, place.count)
    else if (place.type === 'now') this.#changed(change, this.#beginningOf(change, sinceOf(place)))
    else this.#report(change, 'everything anew')
    this.#last = `${change.type} ${change.key ?? ''} at ${change.revision}`
  }

  #begin(place: Place): void {
    this.#begun += 1
    this.#place = place
    this.#first = null
    this.#own = null
  }

  #changed(change: KeyChange, count: number): void {
    const next = this.#nextAt(count)
    const after = next ? this.#books.all.indexOf(next, count) + 1 : count
    const isLast = this.#nextAt(after)?.revision !== next?.revision
    if (!next || !isSame(change, next) || change.last !== isLast) this.#report(change, textOf(next))
    this.#place = { type: 'behind', count: after }
  }

  /** A watch begins with all changes of an entry. */
  #beginningOf({ revision }: KeyChange, since: number): number {
    this.#first = revision
    this.#checkFirst()
    if (revision <= since) this.#world.convict('watch', `${this.#name} was told of ${revision}, from ${since} on`)
    return this.#books.countUpTo(revision - 1)
  }

  #checkFirst(): void {
    if (this.#first !== null && this.#own !== null && this.#first > this.#own)
      this.#world.convict('watch', `${this.#name} was not told of its own ${this.#own}, but of ${this.#first} first`)
  }

  #resync(change: ResyncChange, place: Place, mayHaveGap: (revision: number) => boolean): void {
    this.#world.coverage.hit('watch resync')
    const { revision } = change
    const since = place.type === 'behind' ? this.#toldUpTo(place.count) : sinceOf(place)
    // The watch may begin with the whole state if its peer was in no room, or if the next changes
    // may be unknown.
    const isFromNothing = place.type === 'now' && since === 0
    const isDue = place.type === 'anew' || isFromNothing || mayHaveGap(since)
    if (place.type === 'resync' || revision < since || !isDue) this.#report(change, `what came after ${since}`)
    this.#place = { type: 'resync', revision, keys: this.#books.at(revision, this.#prefix), gone: '' }
    this.#endOf(change)
  }

  /**
   * The last entry that was delivered completely. If an entry was delivered in part, the rest may
   * be unknown.
   */
  #toldUpTo(count: number): number {
    const last = this.#books.all[count - 1]?.revision ?? 0
    return this.#nextAt(count)?.revision === last ? last - 1 : last
  }

  /** First the deleted keys and then the existing ones, each sorted by key. */
  #isNow(change: KeyChange, place: Place): void {
    if (place.type !== 'resync') {
      this.#report(change, 'the beginning of a resync')
      return
    }
    const { revision, keys, gone } = place
    const { key } = change
    if (change.type === 'delete') {
      const isThere = this.#books.at(revision, this.#prefix).some(([there]) => there === key)
      const isNext = gone !== null && compareStrings(gone, key) < 0
      if (isThere || !isNext || !key.startsWith(this.#prefix)) this.#report(change, `as of ${revision}`)
      this.#place = { ...place, gone: key }
    } else {
      const [next, ...rest] = keys
      const isNext = next && next[0] === key && isKept(change, next[1]) && change.previous === undefined
      if (!isNext) this.#report(change, next ? `${next[0]} of ${next[1].revision}` : 'nothing more')
      this.#place = { ...place, keys: rest, gone: null }
    }
    this.#endOf(change)
  }

  #endOf(change: Change): void {
    const place = this.#place
    if (place.type !== 'resync' || !change.last) return
    const [next] = place.keys
    if (next) this.#report(change, `${next[0]} of ${next[1].revision} as well`)
    this.#place = { type: 'behind', count: this.#books.countUpTo(place.revision) }
  }

  #nextAt(count: number): TrueChange | null {
    for (let i = count; i < this.#books.all.length; i++) {
      const change = this.#books.all[i]
      if (change?.key.startsWith(this.#prefix)) return change
    }
    return null
  }

  #report({ type, key, revision, last, resync }: Change, next: string): void {
    const told = `${type} ${key ?? ''} at ${revision}${last ? ', the last,' : ''}${resync ? ' in a resync' : ''}`
    const before = `after ${this.#last}`
    this.#world.convict('watch', `${this.#name} was told of '${this.#prefix}' ${told} ${before}, and it was ${next}`)
  }
}

function sinceOf(place: Exclude<Place, { readonly type: 'behind' }>): number {
  if (place.type === 'resync') return place.revision
  return place.type === 'now' && !place.isSameHost() ? 0 : place.since
}

function isSame(change: KeyChange, { key, revision, now, previous }: TrueChange): boolean {
  if (change.key !== key || change.revision !== revision) return false
  if (change.type === 'set' ? !now || !isKept(change, now) : now !== null) return false
  const before = change.previous
  if (!previous || !before) return !previous && !before
  return before.revision === previous.revision && isEqual(before.value, previous.value)
}

function isKept({ value, revision, ephemeral }: SetChange, kept: Kept): boolean {
  return revision === kept.revision && ephemeral === kept.ephemeral && isEqual(value, kept.value)
}

function isEqual(value: Value, bytes: Uint8Array): boolean {
  const encoded = encodeValue(value)
  return encoded.length === bytes.length && encoded.every((byte, i) => byte === bytes[i])
}

function textOf(change: TrueChange | null): string {
  return change ? `${change.now ? 'set' : 'delete'} ${change.key} at ${change.revision}` : 'nothing'
}
