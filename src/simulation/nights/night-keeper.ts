/** The keeper of a week of nights (M7): it is turned on at once or later, and stopped, killed and wiped. */
import type { SimBrowser } from '../doubles/browser.js'
import type { Prng } from '../doubles/prng.js'
import type { Simulation } from '../simulation.js'
import type { SimTab } from '../tab.js'

/** Longest time that an orderly stop takes, ms: a leaving peer waits 30 s at most (M8). */
const stopsWithin = 35_000

export class NightKeeper {
  /** True once a disk is lost. It may have had the only vote, so that a person has to call `recover()`. */
  wasWiped = false
  readonly #sim: Simulation
  readonly #prng: Prng
  readonly #createMachine: () => SimBrowser
  #machine: SimBrowser | null = null
  #process: SimTab | null = null

  /** `createMachine` returns a keeper's machine with an empty disk. */
  constructor(sim: Simulation, prng: Prng, createMachine: () => SimBrowser) {
    this.#sim = sim
    this.#prng = prng
    this.#createMachine = createMachine
  }

  /** The running process, or null. */
  get process(): SimTab | null {
    return this.#process?.isOpen ? this.#process : null
  }

  /** While this is true, the signaling server does not forget the room. */
  get hasRoom(): boolean {
    return Boolean(this.process?.page.worker?.record?.host.lineage)
  }

  /** Starts the process unless it runs. */
  start(): SimTab {
    this.#machine ??= this.#createMachine()
    this.#process = this.process ?? this.#sim.openTab(this.#machine)
    return this.#process
  }

  /** What an operator or an accident does next. */
  async change(): Promise<void> {
    const { process } = this
    const { world } = this.#sim
    if (!process) return void this.start()
    const fault = this.#prng.pick(['stop', 'stop', 'kill', 'kill', 'wipe'] as const)
    world.note(`the keeper's fault: ${fault}`)
    if (fault === 'stop') {
      const { page } = process
      let hasLeft = false
      page.thread.post(0, 'keeper stops', () => void page.room.leave().then(() => (hasLeft = true)))
      if (!(await world.run(stopsWithin, () => hasLeft))) world.convict('liveness', 'the keeper does not stop')
    }
    process.crash()
    if (fault === 'wipe') {
      process.browser.forgetRoom()
      this.#machine = null
      this.wasWiped = true
      this.#sim.registrar?.free()
    }
    if (this.#prng.chance(0.5)) return
    await world.run(this.#prng.pick([100, 3_000]))
    this.start()
  }
}
