import type { MachineState } from './state.js'

/** Highest base: base + index stays a safe integer (T1). */
export const tokenBaseMax = 2 ** 52

/**
 * The base of the tokens grows by this much for each second of wall time (T1). That is far more
 * than the entries that a room writes in a second.
 */
export const tokensPerSecond = 2 ** 20

/**
 * The machine adds this to the tokens of a fork, and to the `tokenFloor` of an `open`. It is part of
 * every machine version, and amounts to 68 minutes of wall time.
 */
export const tokensMargin = 2 ** 32

/**
 * Highest base that a clock gives, which a right one reaches in the year 2097. Grants, forks and
 * merges need room above it.
 */
const clockBaseMax = tokenBaseMax - 2 ** 48

/** The base for a wall time in ms since 1970. It is valid however wrong the clock is. */
export function baseAt(wall: number): number {
  return Math.max(0, Math.min(clockBaseMax, Math.floor((wall / 1_000) * tokensPerSecond)))
}

/** The `tokenFloor` with which an `open` raises the base to `base`, unless the room's tokens are above that. */
export function floorFor(base: number): number {
  return Math.max(1, Math.min(tokenBaseMax, base - tokensMargin))
}

/** Never lowers the base (T1). */
export function raiseTokenBase(state: MachineState, base: number): void {
  state.tokenBase = Math.min(tokenBaseMax, Math.max(state.tokenBase, base))
}
