/**
 * The readings of both clocks of the platform, in ms. Neither is trusted alone: one may stop during
 * sleep, and the other may jump (C2).
 */
export interface Instant {
  /** `performance.now()` */
  readonly monotonic: number
  /** `Date.now()` */
  readonly wall: number
}

export interface Timer {
  cancel(): void
}

/** A source of time and timers. The simulator passes its own. */
export interface Clock {
  now(): Instant
  /** `slack`: how much later the timer may fire, ms, so that it can share a wake-up with others. */
  after(ms: number, run: () => void, slack?: number): Timer
}

/**
 * The time that has certainly passed, ms: the smaller difference of the two clocks, at least 0. For
 * a peer that may take something away from others (C2).
 */
export function elapsedAtLeast(since: Instant, now: Instant): number {
  return Math.max(0, Math.min(now.monotonic - since.monotonic, now.wall - since.wall))
}

/**
 * A new `since` for a thread that did not run between `stopped` and `now`. Only the time that had
 * certainly passed at `stopped` counts (C2, C3).
 */
export function postponed(since: Instant, stopped: Instant, now: Instant): Instant {
  const passed = elapsedAtLeast(since, stopped)
  return { monotonic: now.monotonic - passed, wall: now.wall - passed }
}

/**
 * The time that may have passed, ms: the larger difference of the two clocks. For a peer that may
 * lose something (C2).
 */
export function elapsedAtMost(since: Instant, now: Instant): number {
  return Math.max(0, now.monotonic - since.monotonic, now.wall - since.wall)
}
