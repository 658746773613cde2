/** Finds out which rows of two lists are the same row. */
import { isEcho } from './spelling.js'
import type { Values } from './values.js'

/**
 * Rows with one id always pair. The others pair by their content, and at last by their order:
 *
 * - `new`: only if both lack an id, so a new row never takes the place of a removed one.
 * - `any`: also if one has the id, as after a resolver has stripped it or the backend has given it.
 * - `equal`: as `any`, but only if their content is equal.
 */
export type Pairing = 'new' | 'any' | 'equal'

export const idOf = (row: unknown): string => `${Object(row).id ?? ''}`

/** For each row its place among the others, or -1. */
export function pairRows(rows: readonly Values[], others: readonly Values[], pairing: Pairing): number[] {
  const byId = new Map(others.map((other, place) => [idOf(other), place]))
  const free = new Map(others.entries())
  const places = rows.map((row) => {
    const place = idOf(row) ? (byId.get(idOf(row)) ?? -1) : -1
    return free.delete(place) ? place : -1
  })

  function pair(find: (row: Values, at: number) => number | undefined): void {
    for (const [at, row] of rows.entries()) {
      const place = places[at] === -1 && free.size > 0 ? find(row, at) : undefined
      if (place !== undefined && free.delete(place)) places[at] = place
    }
  }
  function first(fits: (other: Values) => boolean): number | undefined {
    for (const [place, other] of free) if (fits(other)) return place
    return undefined
  }
  const mayPair = (row: Values, other: Values): boolean =>
    pairing === 'new' ? !idOf(row) && !idOf(other) : !idOf(row) || !idOf(other)
  // Some backends give all rows new ids at each save.
  const isEqual = (row: Values, other: Values | undefined): boolean =>
    other !== undefined && (pairing !== 'new' || mayPair(row, other)) && hasEqualContent(row, other)

  pair((row, at) => (rows.length === others.length && isEqual(row, free.get(at)) ? at : undefined))
  pair((row) => first((other) => isEqual(row, other)))
  if (pairing === 'equal') return places

  const likenesses = rows.flatMap((row, at) =>
    places[at] === -1
      ? [...free].flatMap(([place, other]) => (mayPair(row, other) ? { at, place, of: likenessOf(row, other) } : []))
      : [],
  )
  // The sort is stable, so rows that are equally alike pair in their order.
  for (const { at, place } of likenesses.sort((a, b) => b.of - a.of))
    if (places[at] === -1 && free.delete(place)) places[at] = place
  return places
}

/** A member that one of them lacks does not count. */
function hasEqualContent(row: Values, other: Values): boolean {
  const names = sharedIn(row, other)
  return names.length > 0 && names.every((name) => isEcho(row[name], other[name]))
}

/** An equal member counts more than a text that she has typed on from the other one. */
function likenessOf(row: Values, other: Values): number {
  const scoreOf = (one: unknown, two: unknown): number => {
    if (!one || !two) return 0
    if (isEcho(one, two)) return 2
    return typeof one === 'string' && typeof two === 'string' && (one.includes(two) || two.includes(one)) ? 1 : 0
  }
  return sharedIn(row, other).reduce((sum, name) => sum + scoreOf(row[name], other[name]), 0)
}

const sharedIn = (row: Values, other: Values): string[] =>
  Object.keys(row).filter((name) => name !== 'id' && name in other)
