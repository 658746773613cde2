import type { Permit } from '../../../src/client/semaphore/permit.js'
import type { AcquireOptions, Semaphore } from '../../../src/client/semaphore/semaphore.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { SimPage } from '../../../src/simulation/page.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import { PermitChecker } from '../checkers/permits.js'
import type { UserTools } from './user-tools.js'

/** Fewer permits than the users of most runs want at once. */
const seats = 3
const mostSeats = 5

/** The users of a semaphore and a counter that all pages share. */
export class SemaphoreUsers {
  readonly #sim: Simulation
  readonly #resizes: boolean
  readonly #checker: PermitChecker

  /** `resizes`: whether they also change the number of permits. */
  constructor(sim: Simulation, resizes: boolean) {
    this.#sim = sim
    this.#resizes = resizes
    this.#checker = new PermitChecker(sim.world, sim.checkers, (page, permit) => this.#seatsAt(page, permit))
    sim.world.check(() => this.#checker.check())
  }

  /** One user: takes permits, holds them, gives them back, and counts. */
  async use(page: SimPage, prng: Prng, tools: UserTools): Promise<void> {
    const { room } = page
    await page.thread.sleep(prng.between(0, 1_000))
    const semaphore = room.semaphore('seats', { permits: seats })
    while (!tools.isOver && room.status !== 'left' && room.status !== 'failed') {
      if (this.#resizes && prng.chance(0.15))
        await tools.tolerate('resize', () => semaphore.resize(prng.integer(1, mostSeats)))
      else if (prng.chance(0.6)) await tools.tolerate('permits', () => this.#sit(page, semaphore, prng, tools))
      else await tools.tolerate('counter', () => count(page, prng, tools))
      await page.thread.sleep(prng.tail(200, 2_000))
    }
    // A changed size would keep the semaphore in the room for ever.
    if (this.#resizes) await tools.tolerate('resize', () => semaphore.resize(seats))
  }

  /**
   * How many permits there were at this grant. If the page's worker is gone, its history is
   * unknown, and this is the largest number possible.
   */
  #seatsAt({ worker }: SimPage, { id }: Permit): number {
    const record = worker?.record
    return (record && this.#sim.checkers.of(record).log.sizeAt(id)) ?? mostSeats
  }

  async #sit(page: SimPage, semaphore: Semaphore, prng: Prng, tools: UserTools): Promise<void> {
    const permit = await semaphore.acquire(prng.pick([1, 1, 1, 2, 3]), optionsOf(page, prng))
    if (!permit) return
    this.#checker.got(page, permit)
    const { count, id, state } = permit
    this.#sim.world.note(`${page.thread.name} got ${count} seats under ${id}: ${state}`)
    const until = prng.chance(0.2) ? prng.between(1_000, 12_000) : prng.tail(300, 3_000)
    for (let i = 0; i < 3 && !tools.isOver; i++) await page.thread.sleep(until / 3)
    await permit.release()
  }
}

function optionsOf(page: SimPage, prng: Prng): AcquireOptions {
  const { lease } = page.settings.timing
  const options: AcquireOptions = { priority: prng.pick([0, 0, 0, 2, -2]) }
  if (prng.chance(0.4)) options.lease = Math.floor(prng.between(lease / 4, lease * 1.5))
  if (prng.chance(0.1)) return { ...options, ifAvailable: true }
  if (prng.chance(0.3)) options.timeout = prng.tail(500, 20_000)
  if (prng.chance(0.15)) {
    const controller = new AbortController()
    options.signal = controller.signal
    page.thread.clock.after(prng.tail(200, 5_000), () => controller.abort())
  }
  return options
}

async function count(page: SimPage, prng: Prng, tools: UserTools): Promise<void> {
  const counter = page.room.counter('visits')
  const n = prng.integer(-1, 3)
  const dice = prng.fraction()
  if (dice < 0.6) await tools.record('add', 'visits', { n }, counter.add(n), (sum) => ({ sum }))
  else if (dice < 0.8) await tools.record('count', 'visits', null, counter.get(), (value) => ({ value }))
  else {
    const expected = await tools.record('count', 'visits', null, counter.get(), (value) => ({ value }))
    const next = expected + n
    const answer = counter.compareAndSet(expected, next)
    await tools.record('exchange', 'visits', { expected, next }, answer, (swapped) => ({ swapped }))
  }
}
