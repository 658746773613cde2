/**
 * All tabs of a browser except one stand still. Meanwhile that one reopens their logs (L4), and
 * they run again before it has finished. Random freezes are rarely that long, and rarely leave the
 * room without a majority. This part has its own random stream.
 */
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { Simulation } from '../../../src/simulation/simulation.js'

export class Standstill {
  readonly #sim: Simulation
  readonly #prng: Prng
  #isOver = false

  constructor(sim: Simulation, prng: Prng) {
    this.#sim = sim
    this.#prng = prng
    this.#plan(prng.between(0, 3_000))
  }

  /** `Faults.end` wakes the tabs. */
  end(): void {
    this.#isOver = true
  }

  #plan(after: number): void {
    this.#sim.world.after(after, 'standstill', () => {
      if (this.#isOver) return
      const ms = this.#prng.between(5_000, 14_000)
      this.#strike(ms)
      this.#plan(ms + this.#prng.between(500, 3_000))
    })
  }

  #strike(ms: number): void {
    const { browsers, tabs, world } = this.#sim
    const browser = this.#prng.pick(browsers)
    const open = tabs.filter((tab) => tab.browser === browser && tab.isWell)
    const awake = open.length > 1 ? this.#prng.pick(open) : null
    if (!awake) return
    world.coverage.hit('fault standstill')
    for (const tab of open) if (tab !== awake) tab.freeze(ms + this.#prng.between(0, 2_000))
  }
}
