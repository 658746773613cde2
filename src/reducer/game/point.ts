/** A state with all that the result of the next action depends on. */
import { type Action, contentOf, isAccepted, type Outcome, reachesReduce } from './action.js'
import { diceFrom } from './dice.js'
import { mixText } from './hash.js'
import { hasNoReroll, unmarked } from './seed.js'

export interface Point<S> {
  readonly state: S
  readonly hash: number
  /** The time of the last accepted action, ms. */
  readonly time: number
  /** Gives each game its own dice. Empty until a page has written the game in format 2, and secret from format 3 on. */
  readonly seed: string
  /** By the hash of a user: how many of its actions have drawn. The user that drew last comes last. */
  readonly draws: ReadonlyMap<number, number>
  /** The users of the last accepted `online` action, and the number of such actions, with refused ones. */
  readonly online: readonly [users: readonly string[], seen: number]
}

/** Users whose draws a game counts: 4 KiB in each checkpoint. */
const drawersMax = 400
/** The entry of `draws` at which a new user begins. It is above the counts that were dropped, so no dice come again. */
const newDrawer = -1

export function firstPoint<S>(state: S, hash: number, time = 0): Point<S> {
  return { state, hash, time, seed: '', draws: new Map(), online: [[], 0] }
}

/** The seed of the next `random()` of this user. It is the same in each of the user's pages. */
export function diceOf({ seed, draws }: Point<unknown>, user: string): number | string {
  return diceFrom(unmarked(seed), user, drawsOf(draws, mixText(0, user)))
}

/** True for an `online` action if another page has reported that change first. */
export function isSuperseded(before: Point<unknown>, action: Action): boolean {
  return action.kind === 'online' && contentOf(action).online?.[1] !== before.online[1]
}

/** The point after an action, except for its state and hash. */
export function advance<S>(before: Point<S>, action: Action, outcome: Outcome, hasDrawn: boolean): Point<S> {
  const users = action.kind === 'online' && contentOf(action).online?.[0]
  const [known, seen] = before.online
  const point = users ? { ...before, online: [isAccepted(outcome) ? users : known, seen + 1] as const } : before
  if (action.kind === 'spend' || (hasDrawn && outcome === 'refused'))
    return hasNoReroll(point.seed) ? point : { ...point, draws: drawn(point.draws, mixText(0, action.user)) }
  if (!isAccepted(outcome) || !reachesReduce(action.kind)) return point
  const draws = hasDrawn ? drawn(point.draws, mixText(0, action.user)) : point.draws
  return { ...point, time: Math.max(point.time, action.time), draws }
}

/** True if each action has the same result at both points. */
export function isSamePoint(a: Point<unknown>, b: Point<unknown>): boolean {
  const isSameDraws = (): boolean => a.draws === b.draws || String([...a.draws]) === String([...b.draws])
  return a.hash === b.hash && a.time === b.time && a.online[1] === b.online[1] && a.seed === b.seed && isSameDraws()
}

function drawsOf(draws: Point<unknown>['draws'], drawer: number): number {
  return draws.get(drawer) ?? draws.get(newDrawer) ?? 0
}

function drawn(before: Point<unknown>['draws'], drawer: number): Point<unknown>['draws'] {
  const draws = new Map(before)
  draws.delete(drawer)
  draws.set(drawer, drawsOf(before, drawer) + 1)
  const oldest = draws.size > drawersMax && [...draws].find(([key]) => key !== newDrawer)
  if (oldest) {
    draws.delete(oldest[0])
    draws.set(newDrawer, Math.max(oldest[1], drawsOf(before, newDrawer)))
  }
  return draws
}
