import { ComityError } from '../../../src/client/errors.js'
import type { Lock, LockMode } from '../../../src/client/locks/lock.js'
import type { LockOptions } from '../../../src/client/locks/options.js'
import type { Transaction } from '../../../src/client/store/transaction.js'
import { type FencedValue, fencedPrefix } from '../../../src/simulation/checkers/fenced-keys.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { SimPage } from '../../../src/simulation/page.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import type { LockUserTools } from './user-tools.js'

const lockNames = ['vault', 'safe'] as const
/** The number of past tokens that are tried again. */
const pastHoldsMax = 6

/** The token of a hold, which may have ended. */
interface PastHold {
  readonly name: string
  readonly token: number
  readonly mode: LockMode
}

/**
 * Users that write by transactions under the fence of a lock, while they hold it and long after.
 */
export class FenceUsers {
  readonly #sim: Simulation
  #pastHolds: PastHold[] = []
  #writes = 0

  constructor(sim: Simulation) {
    this.#sim = sim
  }

  /** One user. */
  async use(page: SimPage, prng: Prng, tools: LockUserTools): Promise<void> {
    const { room } = page
    await page.thread.sleep(prng.between(0, 1_000))
    while (!tools.isOver && room.status !== 'left' && room.status !== 'failed') {
      const past = this.#pastHolds.length > 0 && prng.chance(0.3) ? prng.pick(this.#pastHolds) : null
      if (past) await tools.tolerate('zombie transaction', () => this.#transact(page, prng, past))
      else await tools.tolerate('fenced hold', () => this.#hold(page, prng, tools))
      await page.thread.sleep(prng.tail(200, 2_000))
    }
  }

  async #hold(page: SimPage, prng: Prng, tools: LockUserTools): Promise<void> {
    const lock = await page.room.locks.acquire(prng.pick(lockNames), optionsOf(page, prng))
    if (!lock) return
    const { name, token, mode } = lock
    this.#sim.belief.got(page, lock)
    this.#pastHolds = [{ name, token, mode }, ...this.#pastHolds].slice(0, pastHoldsMax)
    const until = prng.chance(0.2) ? prng.between(1_000, 8_000) : prng.tail(200, 2_000)
    for (let i = 0; i < 2 && !tools.isOver; i++) {
      await page.thread.sleep(until / 2)
      // It does not check whether the lock is still held, since that is the purpose of the fence.
      await tools.tolerate('fenced transaction', () => this.#write(page, prng, lock))
    }
    const late = prng.chance(0.3)
      ? tools.tolerate('fenced transaction beside a release', () => this.#transact(page, prng, lock))
      : null
    await lock.release()
    await late
  }

  /** A fence never refuses a certain holder (T2). */
  async #write(page: SimPage, prng: Prng, lock: Lock): Promise<void> {
    const { name, token, state } = lock
    try {
      await this.#transact(page, prng, lock)
    } catch (error) {
      const isRefused = error instanceof ComityError && error.code === 'stale-fence'
      const isCertain = state === 'held' && lock.state === 'held' && !this.#sim.log.wasStolen(name, token)
      if (isRefused && isCertain)
        this.#sim.world.convict('fence', `a transaction under ${name} ${token} was refused, and its holder is certain`)
      throw error
    }
  }

  async #transact(page: SimPage, prng: Prng, { name, token, mode }: PastHold): Promise<void> {
    this.#writes += 1
    const fence = { name, token }
    const key = `${fencedPrefix}${name}`
    const value = { token, mode, write: this.#writes } satisfies FencedValue
    const { store } = page.room
    const set = { set: key, value }
    const forms: readonly (() => [Transaction, { fence?: typeof fence }])[] = [
      () => [{ then: [set, { get: key }] }, { fence }],
      () => [{ then: [{ get: key }, { ...set, fence }] }, {}],
      () => [{ compare: [{ key: 'nowhere', exists: true }], else: [{ ...set, fence }] }, {}],
      () => [{ compare: [{ key, exists: true }], then: [{ delete: key, fence }], else: [set] }, { fence }],
    ]
    const [ops, options] = prng.pick(forms)()
    const { coverage } = this.#sim.world
    try {
      await store.transact(ops, options)
      coverage.hit('fenced transaction done')
    } catch (error) {
      if (error instanceof ComityError && error.code === 'stale-fence') coverage.hit('fenced transaction refused')
      throw error
    }
  }
}

function optionsOf(page: SimPage, prng: Prng): LockOptions {
  const { lease } = page.settings.timing
  const options: LockOptions = { mode: prng.chance(0.25) ? 'shared' : 'exclusive' }
  if (prng.chance(0.5)) options.lease = Math.floor(prng.between(lease / 4, lease))
  if (prng.chance(0.12)) return { ...options, mode: 'exclusive', steal: true }
  if (prng.chance(0.3)) options.timeout = prng.tail(500, 10_000)
  return options
}
