import type { Lock } from '../../../src/client/locks/lock.js'
import type { LockOptions, WaitOptions } from '../../../src/client/locks/options.js'
import type { AcquireOptions } from '../../../src/client/semaphore/semaphore.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { SimPage } from '../../../src/simulation/page.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import { PermitChecker } from '../checkers/permits.js'
import type { LockUserTools } from './user-tools.js'

/** A small tree of names, and one name beside it. */
const lockNames = ['farm', 'farm/field', 'farm/field/well', 'farm/barn', 'mill'] as const
/**
 * Fewer permits than an owner may want in addition to its locks, so that waiting for them may cause
 * a deadlock.
 */
const permitCount = 2
/** The most holds of one owner inside each other. */
const depthMax = 3

/** One turn of a user: the owner that it asks for, and how many of its holds it is inside. */
interface Turn {
  readonly page: SimPage
  readonly prng: Prng
  readonly tools: LockUserTools
  readonly owner: string | null
  readonly depth: number
}

/**
 * Users of everything that locks have beyond Web Locks, on a few names of which some contain
 * others.
 */
export class LockUsers {
  readonly #sim: Simulation
  readonly #permits: PermitChecker

  constructor(sim: Simulation) {
    this.#sim = sim
    this.#permits = new PermitChecker(sim.world, sim.checkers, () => permitCount)
    sim.world.check(() => this.#permits.check())
  }

  /**
   * One user: takes locks, more locks inside them, changes their modes, and revokes those of
   * others.
   */
  async use(page: SimPage, prng: Prng, tools: LockUserTools): Promise<void> {
    const { room } = page
    await page.thread.sleep(prng.between(0, 1_000))
    while (!tools.isOver && room.status !== 'left' && room.status !== 'failed') {
      const owner = prng.chance(0.75) ? prng.pick(['anna', 'bert']) : null
      const turn: Turn = { page, prng, tools, owner, depth: 0 }
      const dice = prng.fraction()
      if (dice < 0.62) await tools.tolerate('hold', () => this.#hold(turn))
      else if (dice < 0.78) await tools.tolerate('all', () => this.#takeAll(turn))
      else if (dice < 0.84) await tools.tolerate('permits beside locks', () => this.#takePermits(turn))
      else if (dice < 0.94) await tools.tolerate('revoke', () => revoke(turn))
      else await tools.tolerate('graph', async () => void (await room.locks.waitGraph()))
      await page.thread.sleep(prng.tail(150, 2_000))
    }
  }

  async #hold(turn: Turn): Promise<void> {
    const { page, prng, tools } = turn
    const name = prng.pick(lockNames)
    const options = optionsOf(turn)
    const lock = await page.room.locks.acquire(name, options)
    if (!lock) return
    this.#got(turn, lock, options)
    try {
      const pieces = prng.integer(1, 3)
      const until = prng.chance(0.15) ? prng.between(1_000, 8_000) : prng.tail(200, 2_000)
      const isPolite = prng.chance(0.6)
      for (let i = 0; i < pieces && !tools.isOver; i++) {
        await page.thread.sleep(until / pieces)
        if (isPolite && lock.revoking.aborted) break
        await this.#use(turn, lock)
      }
    } finally {
      await lock.release()
    }
  }

  /** An error in here, such as a deadlock, does not end the hold. */
  async #use(turn: Turn, lock: Lock): Promise<void> {
    const { prng, tools, owner, depth } = turn
    const dice = prng.fraction()
    if (dice < 0.25 && lock.mode === 'shared')
      await tools.tolerate('upgrade', () => change(lock, () => lock.upgrade(waitOf(turn))))
    else if (dice < 0.25) await tools.tolerate('downgrade', () => change(lock, () => lock.downgrade()))
    else if (dice < 0.6 && owner !== null && depth < depthMax) await this.#takeNested({ ...turn, depth: depth + 1 })
    else if (dice < 0.75) await tools.tolerate('tenant set', () => tools.write(lock))
    else if (lock.state === 'held') this.#fence(turn, lock)
    if (lock.state === 'lost') tools.count('tenant lost')
  }

  async #takeNested(turn: Turn): Promise<void> {
    const { prng, tools } = turn
    const dice = prng.fraction()
    if (dice < 0.7) await tools.tolerate('nested hold', () => this.#hold(turn))
    else if (dice < 0.85) await tools.tolerate('nested all', () => this.#takeAll(turn))
    else await tools.tolerate('nested permits', () => this.#takePermits(turn))
  }

  async #takeAll(turn: Turn): Promise<void> {
    const { page, prng, tools } = turn
    const names = lockNames.filter(() => prng.chance(0.4))
    if (names.length === 0) return
    const options = optionsOf(turn)
    await page.room.locks.requestAll(names, options, async (locks) => {
      for (const lock of locks ?? []) this.#got(turn, lock, options)
      await page.thread.sleep(prng.tail(200, 2_000))
      const lock = locks?.[0]
      if (!lock || tools.isOver) return
      if (prng.chance(0.3)) await tools.tolerate('one of all', () => lock.release())
      else await tools.tolerate('one of all', () => tools.write(lock))
      await page.thread.sleep(prng.tail(100, 1_000))
    })
  }

  async #takePermits({ page, prng, owner }: Turn): Promise<void> {
    const semaphore = page.room.semaphore('stalls', { permits: permitCount })
    const options: AcquireOptions = { ...boundsOf(page, prng), ...(owner !== null && { owner }) }
    const permit = await semaphore.acquire(prng.integer(1, permitCount), options)
    if (!permit) return
    this.#permits.got(page, permit)
    await page.thread.sleep(prng.tail(200, 2_000))
    await permit.release()
  }

  #got({ page, tools, depth }: Turn, lock: Lock, { scope = 'exact' }: LockOptions): void {
    this.#sim.belief.got(page, lock, scope)
    const { name, mode, token, state } = lock
    this.#sim.world.note(`${page.thread.name} has ${name} ${scope} ${mode} under ${token}: ${state}`)
    tools.count(depth > 0 ? 'had nested' : 'had')
  }

  /**
   * An outside resource of that name refuses older tokens. An owner may have a newer token for a
   * part of what it already holds.
   */
  #fence({ owner }: Turn, { name, token, mode }: Lock): void {
    if (mode === 'exclusive')
      this.#sim.fence.write(name, token, owner === null && !this.#sim.log.wasStolen(name, token))
  }
}

/**
 * A page that leaves the room releases its locks. Changing their mode then fails without a
 * documented error.
 */
async function change(lock: Lock, run: () => Promise<void>): Promise<void> {
  try {
    await run()
  } catch (error) {
    if (lock.state !== 'released') throw error
  }
}

async function revoke({ page, prng }: Turn): Promise<void> {
  const grace = prng.chance(0.2) ? 0 : Math.floor(prng.tail(300, 3_000))
  await page.room.locks.revoke(prng.pick(lockNames), { grace })
}

function optionsOf(turn: Turn): LockOptions {
  const { page, prng, owner } = turn
  const { heartbeat, lease: usual } = page.settings.timing
  const options: LockOptions = {}
  if (owner !== null) options.owner = owner
  options.mode = prng.chance(0.4) ? 'shared' : 'exclusive'
  options.scope = prng.chance(0.3) ? 'tree' : 'exact'
  options.priority = prng.pick([0, 0, 0, 3, -3])
  const lease = Math.floor(prng.chance(0.4) ? prng.between(10 * heartbeat, usual * 1.2) : usual)
  options.lease = lease
  if (prng.chance(0.25)) options.maxHold = Math.floor(prng.between(100, 5_000))
  if (prng.chance(0.35)) options.lockDelay = Math.floor(prng.between(0, lease))
  if (prng.chance(0.04)) return { ...options, steal: true, mode: 'exclusive' }
  if (prng.chance(0.1)) return { ...options, ifAvailable: true }
  return { ...options, ...boundsOf(page, prng) }
}

function waitOf({ page, prng }: Turn): WaitOptions {
  return boundsOf(page, prng)
}

/** Most requests have no time-out, so that starvation shows. */
function boundsOf(page: SimPage, prng: Prng): WaitOptions {
  const bounds: WaitOptions = {}
  if (prng.chance(0.25)) bounds.timeout = prng.tail(500, 10_000)
  if (prng.chance(0.15)) {
    const controller = new AbortController()
    bounds.signal = controller.signal
    page.thread.clock.after(prng.tail(200, 5_000), () => controller.abort())
  }
  return bounds
}
