/** The order of a list that several people change at once. Each item has a place, and a move changes only that item's. */
import { generateKeyBetween } from 'fractional-indexing'

/** A new place lies in one of 2 ** 32 random parts of its gap. */
const halvings = 32

/** Comes after the places that `placeAt` makes for a list without it. */
export const lastPlace = 'z'.repeat(27)

export interface Placed {
  readonly id: string
  readonly place: string
}

/** Places compare by code units. `localeCompare` would give another order. */
export function byPlace(one: Placed, other: Placed): number {
  const [a, b] = one.place === other.place ? [one.id, other.id] : [one.place, other.place]
  return a < b ? -1 : Number(a > b)
}

/**
 * A place for an item that goes to this index of a sorted list without it. Two people who use one gap at once get
 * different places, so a later item still fits between theirs.
 */
export function placeAt(others: readonly Placed[], index: number): string {
  let before = others[index - 1]?.place ?? null
  let after = others.slice(index).find(({ place }) => place !== before)?.place ?? null
  for (const byte of crypto.getRandomValues(new Uint8Array(halvings))) {
    const middle = generateKeyBetween(before, after)
    if (byte % 2) before = middle
    else after = middle
  }
  return generateKeyBetween(before, after)
}
