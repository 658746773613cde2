/** The keeper of a week of nights (M7): it is turned on at once or later, and stopped, killed and wiped. It also checks that its room is not founded again. */
import type { SimBrowser } from '../../../src/simulation/doubles/browser.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { SimPage } from '../../../src/simulation/page.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import type { SimTab } from '../../../src/simulation/tab.js'

/** Longest time that an orderly stop takes, ms: a leaving peer waits 30 s at most (M8). */
const stopsWithin = 35_000
/** Longest time until the signaling server has heard of a keeper that is ready, ms. */
const registersWithin = 1_000

export class NightKeeper {
  /** True once a disk is lost. It may have had the only vote, so that a person has to call `recover()`. */
  wasWiped = false
  readonly #sim: Simulation
  readonly #prng: Prng
  readonly #createMachine: () => SimBrowser
  readonly #forget: ((machine: SimBrowser) => Promise<void>) | null
  /** True once the keeper has had the room while the signaling server was up, until its name is freed. */
  #isKnown = false
  /** How often the operator has freed the room's name. */
  #freed = 0
  #machine: SimBrowser | null = null
  #process: SimTab | null = null

  /** `createMachine` returns a keeper's machine with an empty disk. With `forget`, no disk is lost: the operator calls that instead. */
  constructor(
    sim: Simulation,
    prng: Prng,
    createMachine: () => SimBrowser,
    forget: ((machine: SimBrowser) => Promise<void>) | null,
  ) {
    this.#sim = sim
    this.#prng = prng
    this.#createMachine = createMachine
    this.#forget = forget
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

  /** For each new page, also the keeper's own. A page that waits for its room must not found a kept one again. */
  loaded(page: SimPage, { isKeeper }: SimBrowser): void {
    const { world, registrar } = this.#sim
    const [wasKnown, freed] = [this.#isKnown, this.#freed]
    const whenReady = async (): Promise<void> => {
      if (isKeeper && registrar?.isUp) {
        await page.thread.sleep(registersWithin)
        this.#isKnown ||= registrar.isUp
      }
      const mayFound = !wasKnown || freed !== this.#freed || this.wasWiped || page.peer.partition === 'continue'
      if (!mayFound && this.#hasFounded(page))
        world.convict('founded-twice', `${page.thread.name} has founded a kept room`)
    }
    page.room.ready.then(whenReady, () => {})
  }

  #hasFounded({ worker }: SimPage): boolean {
    const record = worker?.record
    const first = record && this.#sim.checkers.of(record).log.entryAt(1)
    if (!record || first?.type !== 'configuration') return false
    return first.configuration.incarnations[record.self.peerId]?.nonce === record.self.incarnation.nonce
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
      if (this.#forget) await this.#forget(process.browser)
      else {
        process.browser.forgetRoom()
        this.#machine = null
        this.wasWiped = true
      }
      this.#isKnown = false
      this.#freed += 1
      this.#sim.registrar?.free()
    }
    if (this.#prng.chance(0.5)) return
    await world.run(this.#prng.pick([100, 3_000]))
    this.start()
  }
}
