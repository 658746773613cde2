/** Joins the updates of a Yjs document into one that has no deleted content, without Yjs (X8). */
import { kinds, listIn, type Range, readUpdate, type Struct, split, type Update, writeUpdate } from './yjs-update.js'

export interface Joined {
  /** One update with all sound ones, and after it the damaged ones as they are. */
  readonly updates: readonly Uint8Array[]
  /** False if `more` has no insertion and no deletion that `known` lacks. */
  readonly isMore: boolean
}

/**
 * Content that any of the updates has dropped is dropped. Unless `keepsDeleted`, so is all other deleted content. A
 * deleted type stays as an empty one, since later insertions may name it as their parent. Never throws.
 */
export function joinUpdates(known: readonly Uint8Array[], more: readonly Uint8Array[], keepsDeleted: boolean): Joined {
  const all: Update = { structs: new Map(), deletions: new Map() }
  const damaged: Uint8Array[] = []
  /** Returns a text that differs if the updates have added anything. */
  const add = (updates: readonly Uint8Array[]): string => {
    for (const bytes of updates) {
      try {
        const { structs, deletions } = readUpdate(bytes)
        for (const [client, list] of structs) for (const struct of list) listIn(all.structs, client).push(struct)
        for (const [client, list] of deletions) for (const range of list) listIn(all.deletions, client).push(range)
      } catch {
        damaged.push(bytes)
      }
    }
    for (const [client, ranges] of all.deletions) all.deletions.set(client, union(ranges))
    const inserted = [...all.structs].map(([client, structs]) => [client, union(structs.map(rangeOf))])
    return JSON.stringify([inserted, [...all.deletions], damaged.length])
  }
  const isMore = add(known) !== add(more)
  for (const [client, structs] of all.structs) {
    const dropped = structs.filter(({ kind }) => kind <= kinds.deleted).map(rangeOf)
    const erased = union(dropped.concat((!keepsDeleted && all.deletions.get(client)) || []))
    all.structs.set(client, erase(client, withoutOverlaps(client, structs), erased))
  }
  return { updates: [writeUpdate(all), ...damaged], isMore }
}

export function rangeOf({ clock, length }: Struct): Range {
  return [clock, clock + length]
}

/** Sorted, and no two of them touch. */
export function union(ranges: Range[]): Range[] {
  const joined: Range[] = []
  for (const [from, to] of ranges.sort(([a], [b]) => a - b)) {
    const last = joined.at(-1)
    if (last && from <= last[1]) last[1] = Math.max(last[1], to)
    else if (from < to) joined.push([from, to])
  }
  return joined
}

function withoutOverlaps(client: number, structs: Struct[]): Struct[] {
  let end = 0
  return structs
    .sort((a, b) => a.clock - b.clock || b.length - a.length)
    .flatMap((struct) => {
      const from = Math.max(end, struct.clock)
      end = Math.max(end, struct.clock + struct.length)
      return from >= end ? [] : from > struct.clock ? split(client, struct, from)[1] : struct
    })
}

function erase(client: number, structs: readonly Struct[], ranges: readonly Range[]): Struct[] {
  const parts: Struct[] = []
  let next = 0
  for (const struct of structs) {
    for (let rest: Struct | undefined = struct; rest;) {
      while ((ranges[next]?.[1] ?? Number.POSITIVE_INFINITY) <= rest.clock) next++
      const [from, to] = ranges[next] ?? [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]
      const hasContent: boolean = rest.kind > kinds.deleted && rest.kind !== kinds.type
      const isErased: boolean = hasContent && from <= rest.clock
      const end: number = isErased ? to : from
      const [part, after]: readonly [Struct, Struct?] =
        hasContent && end < rest.clock + rest.length ? split(client, rest, end) : [rest]
      parts.push(isErased ? { ...part, kind: kinds.deleted, content: part.content.subarray(0, 0) } : part)
      rest = after
    }
  }
  return parts
}
