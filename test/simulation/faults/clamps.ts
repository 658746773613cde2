import { Prng } from '../../../src/simulation/doubles/prng.js'
import type { Simulation } from '../../../src/simulation/simulation.js'

/** What a seed decides about idle rooms and late timers. This part has its own random stream. */
export interface Clamps {
  readonly prng: Prng
  /**
   * A room counts as idle after this long, ms (M6). With a short time it falls asleep and wakes
   * more often.
   */
  readonly idleAfter: number
  /**
   * For a while the timers of all pages and workers fire only at multiples of this, ms (C3). 0: no
   * such limit.
   */
  readonly grain: number
}

export function drawClamps(seed: string): Clamps {
  const prng = new Prng(`${seed}/clamps`)
  return {
    prng,
    idleAfter: prng.pick([50, 300, 1_000, 5_000]),
    grain: prng.chance(0.2) ? prng.pick([1_000, 60_000]) : 0,
  }
}

/**
 * The browser delays the timers of all hidden tabs. This ends when a tab is shown, and at the
 * latest when the faults end.
 */
export function clampTimers(sim: Simulation, { prng, grain }: Clamps, isOver: () => boolean): void {
  if (grain === 0) return
  sim.world.after(prng.between(0, 5_000), 'all timers clamped', () => {
    // If the faults have already ended, nothing would end this.
    if (isOver()) return
    sim.world.coverage.hit(`fault clamp ${grain}`)
    for (const tab of sim.tabs) if (!tab.browser.isKeeper) tab.throttle(grain)
  })
}
