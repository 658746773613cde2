/**
 * The rules of Splash. Each turn all players pick a field at the same time. Their paint covers it and the fields beside it; where the
 * paint of two players meets, the field stays as it was. The most fields win. Everything here is a pure function of a match and the
 * orders of a turn.
 */

/** Fields of a row, and rows of the board. */
export const width = 7
/** Turns of a match: so many splashes can just cover the board, which is what a player tries that plays alone. */
export const turnCount = 12

/** What a player does in a turn. */
export type Order = {
  /** The player's `room.user`. Her paint stays hers while she is away. */
  readonly user: string
  readonly field: number
}

export type Match = {
  /** Decides where the rocks are. */
  readonly seed: number
  /** Turns that have been played. */
  readonly turn: number
  /** The user whose paint each field has, row by row. Empty for a field without paint. */
  readonly fields: readonly string[]
  /** The orders of the last turn, so that a page can show how it went. */
  readonly last: readonly Order[]
}

/** Where the rock of a quarter of the board may be, as column and row. None cuts off a field, so the whole board can be painted. */
const rockPlaces = [
  [1, 1],
  [2, 1],
  [1, 2],
  [2, 2],
] as const
/** So many boards differ. */
export const seedCount = rockPlaces.length ** 2

export function newMatch(seed: number): Match {
  return { seed, turn: 0, fields: Array.from({ length: width * width }, () => ''), last: [] }
}

/** The same seen from each side: two quarters have a rock by the seed, and the ones across from them mirror it. */
export function rocksOf(seed: number): readonly number[] {
  const [left] = rockPlaces.slice(seed % rockPlaces.length)
  const [right] = rockPlaces.slice(Math.floor(seed / rockPlaces.length) % rockPlaces.length)
  if (!left || !right) return []
  const end = width - 1
  const first = left[1] * width + left[0]
  const second = right[1] * width + end - right[0]
  return [first, second, width * width - 1 - first, width * width - 1 - second]
}

/** The fields that paint covers when it falls on `field`. */
export function splashOf(seed: number, field: number): readonly number[] {
  const column = field % width
  const rocks = rocksOf(seed)
  return [
    field,
    ...(column > 0 ? [field - 1] : []),
    ...(column < width - 1 ? [field + 1] : []),
    field - width,
    field + width,
  ].filter((each) => each >= 0 && each < width * width && !rocks.includes(each))
}

/** The fields that the paint of several orders reaches. They do not change. */
export function clashesOf(seed: number, orders: readonly Order[]): ReadonlySet<number> {
  const reached = orders.flatMap(({ field }) => splashOf(seed, field))
  return new Set(reached.filter((field, index) => reached.indexOf(field) !== index))
}

/** Plays a turn, with at most one order of each player. An order for a rock, or for no field, does not count. */
export function play(match: Match, given: readonly Order[]): Match {
  const { seed, turn } = match
  if (isOver(match)) return match
  const rocks = rocksOf(seed)
  const orders = given.filter(({ field }) => field in match.fields && !rocks.includes(field))
  const clashes = clashesOf(seed, orders)
  const fields = [...match.fields]
  for (const { user, field } of orders) {
    for (const each of splashOf(seed, field)) if (!clashes.has(each)) fields[each] = user
  }
  return { seed, turn: turn + 1, fields, last: orders }
}

export function isOver({ turn }: Match): boolean {
  return turn >= turnCount
}

/** The number of fields of each user that has any. */
export function scoresOf({ fields }: Match): ReadonlyMap<string, number> {
  const scores = new Map<string, number>()
  for (const user of fields) if (user) scores.set(user, (scores.get(user) ?? 0) + 1)
  return scores
}

/** The users with the most fields: several after a draw. */
export function leadersOf(match: Match): readonly string[] {
  const scores = scoresOf(match)
  const most = Math.max(...scores.values())
  return [...scores].filter(([, score]) => score === most).map(([user]) => user)
}
