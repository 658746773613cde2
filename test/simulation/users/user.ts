import { ComityError } from '../../../src/client/errors.js'
import type { Lock, LockMode } from '../../../src/client/locks/lock.js'
import type { LockOptions } from '../../../src/client/locks/options.js'
import type { Expectation, Revised } from '../../../src/client/store/store.js'
import type { Value } from '../../../src/shared/value.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { SimPage } from '../../../src/simulation/page.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import type { Recorded } from '../linearizability/recorder.js'
import { updateAtOnce } from './update-users.js'
import type { LockUserTools } from './user-tools.js'
import type { Workload } from './workload.js'

const keys = ['k1', 'k2', 'k3'] as const
/** Always written together, so that a read must never find only one of them. */
const pair = ['pair 1', 'pair 2'] as const
/** After these errors a write surely had no effect. After any other, that is unknown. */
const refusals = new Set(['stale-fence', 'limit-exceeded', 'lock-timeout', 'incompatible-peer'])

interface Role {
  readonly name: string
  readonly page: SimPage
  readonly prng: Prng
  readonly readsOnly: boolean
}

/** A general user of a page. It also provides the tools of all other users. */
export class User implements LockUserTools {
  readonly #workload: Workload
  readonly #sim: Simulation
  readonly #page: SimPage
  readonly #prng: Prng
  doing = 'nothing'

  readonly #readsOnly: boolean
  readonly #swaps: Prng
  readonly #transactions: Prng
  readonly #name: string

  constructor(workload: Workload, sim: Simulation, { name, page, prng, readsOnly }: Role) {
    this.#name = name
    this.#workload = workload
    this.#sim = sim
    this.#page = page
    this.#prng = prng
    this.#readsOnly = readsOnly
    this.#swaps = prng.fork('compareAndSet')
    this.#transactions = prng.fork('transact')
  }

  get page(): SimPage {
    return this.#page
  }

  async run(): Promise<void> {
    const { room } = this.#page
    await this.#sleep(this.#prng.between(0, 300))
    while (!this.#workload.isOver && room.status !== 'left' && room.status !== 'failed') {
      const { locks, pauseMs } = this.#workload.habits
      // Shared between the other operations.
      const dice = this.#readsOnly ? 0.7 : this.#prng.chance(locks) ? 0 : this.#prng.between(0.5, 1)
      if (dice < 0.5) await this.tolerate('lock', () => this.#lock())
      else if (dice < 0.7) await this.tolerate('set', () => this.#set())
      else if (dice < 0.85) await this.tolerate('get', () => this.#get())
      else if (dice < 0.9) await this.tolerate('delete', () => this.#delete())
      else if (dice < 0.93) await this.tolerate('query', async () => void (await room.locks.query()))
      else await this.tolerate('compareAndSets', () => this.#comparing())
      await this.#sleep(this.#prng.tail(pauseMs, 2_000))
    }
  }

  /** A documented error is a valid answer. Any other one is a bug. */
  async tolerate(what: string, run: () => Promise<void>): Promise<void> {
    try {
      this.doing = what
      await run()
      this.#workload.count(what)
    } catch (error) {
      const isExpected = error instanceof ComityError || (error instanceof DOMException && error.name === 'AbortError')
      if (!isExpected)
        this.#sim.world.convict('unexpected-error', `${what}: ${String(error)} ${(error as Error).stack}`)
      this.#workload.count(`${what} failed: ${error instanceof ComityError ? error.code : 'aborted'}`)
    }
  }

  get isOver(): boolean {
    return this.#workload.isOver
  }

  /**
   * A fence never refuses a certain holder (T2). The token may have changed meanwhile, by an
   * upgrade that was given up.
   */
  async write(lock: Lock): Promise<void> {
    const { token, state } = lock
    try {
      await this.#set(lock)
    } catch (error) {
      const isSame = state === 'held' && lock.state === 'held' && lock.token === token
      const isRefused = error instanceof ComityError && error.code === 'stale-fence'
      if (isRefused && isSame && !this.#sim.log.wasStolen(lock.name, token))
        this.#sim.world.convict('fence', `a write under ${lock.name} ${token} was refused, and its holder is certain`)
      throw error
    }
  }

  value(): string {
    return this.#workload.value()
  }

  count(what: string): void {
    this.#workload.count(what)
  }

  record<T>(op: string, key: string, input: unknown, answer: Promise<T>, output: (given: T) => unknown): Promise<T> {
    return this.#record(this.#call(op, key, input), answer, output)
  }

  #call(op: string, key: string, input: unknown, call = this.#sim.world.now): Recorded {
    return this.#workload.recorder.call({ client: this.#name, op, key, input, call })
  }

  /** Records one operation: its answer, or that it was refused, or that its outcome is unknown. */
  async #record<T>(recorded: Recorded, answer: Promise<T>, output: (given: T) => unknown): Promise<T> {
    try {
      const given = await answer
      recorded.returned(output(given), this.#sim.world.now)
      return given
    } catch (error) {
      if (error instanceof ComityError && refusals.has(error.code)) recorded.dropped()
      throw error
    }
  }

  #sleep(ms: number): Promise<void> {
    return this.#page.thread.sleep(ms)
  }

  #key(): string {
    return this.#prng.pick(keys)
  }

  async #lock(): Promise<void> {
    const { names, holdMs, longHolds } = this.#workload.habits
    const name = this.#prng.pick(names)
    const options = this.#options()
    const asked = this.#sim.world.now
    const lock = await this.#record(
      this.#call('acquire', name, { mode: options.mode }),
      this.#page.room.locks.acquire(name, options),
      (lock) => lock && { token: lock.token },
    )
    if (!lock) return
    const hold = this.#call('release', name, { token: lock.token }, asked)
    lock.signal.addEventListener('abort', () => hold.returned(null, this.#sim.world.now))
    this.#look(lock, hold)
    this.#sim.belief.got(this.#page, lock)
    this.#sim.world.note(`${this.#page.thread.name} got ${name} ${lock.mode} under ${lock.token}: ${lock.state}`)
    const isLong = this.#prng.chance(longHolds)
    const until = isLong ? this.#prng.between(1_000, 15_000) : this.#prng.tail(holdMs, 3_000)
    const pieces = this.#prng.integer(1, 3)
    for (let i = 0; i < pieces && !this.#workload.isOver; i++) {
      await this.#sleep(until / pieces)
      this.#look(lock, hold)
      await this.#useLock(lock)
    }
    if (lock.state === 'lost') this.#workload.count('lost')
    this.#look(lock, hold)
    await lock.release()
    hold.returned(null, this.#sim.world.now)
  }

  /**
   * The hold has surely not ended yet. `steal` does not wait for the holder, so what a victim
   * believes for a while proves nothing.
   */
  #look(lock: Lock, hold: Recorded): void {
    const isCertain = lock.state === 'held' && !this.#sim.log.wasStolen(lock.name, lock.token)
    if (isCertain) hold.notBefore(this.#sim.world.now)
  }

  #options(): LockOptions {
    const { heartbeat, lease } = this.#page.settings.timing
    const options: LockOptions = {}
    const mode: LockMode = this.#prng.chance(0.3) ? 'shared' : 'exclusive'
    options.mode = mode
    if (this.#prng.chance(0.4)) options.lease = Math.floor(this.#prng.between(lease / 4, lease * 1.5))
    // Few of these leases are enough, since pages renew them all the time. With a lease shorter
    // than a round trip to a quorum no lock would be certain.
    if (this.#prng.chance(0.04)) options.lease = 10 * heartbeat + this.#prng.integer(0, 500)
    if (this.#prng.chance(0.06)) {
      options.steal = true
      options.mode = 'exclusive'
      return options
    }
    if (this.#prng.chance(0.1)) return { ...options, ifAvailable: true }
    if (this.#prng.chance(0.3)) options.timeout = this.#prng.tail(500, 20_000)
    if (this.#prng.chance(0.15)) {
      const controller = new AbortController()
      options.signal = controller.signal
      this.#page.thread.clock.after(this.#prng.tail(200, 5_000), () => controller.abort())
    }
    return options
  }

  /** The page may leave during the call, and that releases the lock. */
  async #verify(lock: Lock): Promise<void> {
    try {
      await lock.verify()
    } catch (error) {
      if (lock.state !== 'released' || (error as Error).name !== 'InvalidStateError') throw error
    }
  }

  /**
   * What a holder does: it looks at its lock, writes under its token, and uses an outside resource.
   */
  async #useLock(lock: Lock): Promise<void> {
    const dice = this.#prng.fraction()
    if (dice < 0.3) await this.#set(lock)
    else if (dice < 0.35 && lock.state !== 'released' && lock.state !== 'lost') await this.#verify(lock)
    else if (lock.mode === 'exclusive') {
      const { name, token } = lock
      const stolen = () => this.#sim.log.wasStolen(name, token)
      this.#sim.fence.write(name, token, lock.state === 'held' && !stolen())
      // A second write, which takes a long time to arrive.
      const late = this.#prng.tail(50, 20_000)
      this.#sim.world.after(late, 'late write', () => this.#sim.fence.write(name, token, false))
    }
  }

  async #set(fence?: Lock): Promise<void> {
    const key = this.#key()
    const value = this.#workload.value()
    const ephemeral = this.#prng.chance(0.1)
    const begun = this.#sim.history.begin(key)
    const recorded = this.#call('set', key, { value })
    if (ephemeral) this.#call('expire', key, { value })
    const answer = this.#page.room.store.set(key, value, { ...(fence && { fence }), ...(ephemeral && { ephemeral }) })
    const revision = await this.#record(recorded, answer, (revision) => ({ revision }))
    this.#sim.history.wrote(begun, revision)
  }

  async #delete(): Promise<void> {
    const key = this.#key()
    await this.#record(this.#call('delete', key, null), this.#page.room.store.delete(key), (existed) => ({ existed }))
  }

  async #get(): Promise<void> {
    const key = this.#key()
    if (this.#prng.chance(0.2)) {
      await this.#page.room.store.get(key, { consistency: 'local' })
      return
    }
    await this.#read(key)
  }

  async #read(key: string): Promise<Revised<Value> | undefined> {
    const begun = this.#sim.history.begin(key)
    const found = await this.#record(
      this.#call('get', key, null),
      this.#page.room.store.get(key),
      (found) => found ?? null,
    )
    this.#sim.history.read(begun, found?.revision ?? null)
    return found
  }

  /**
   * A compare-and-set by one of four calls. The effect of a transaction or an update on one key is
   * checked like a `compareAndSet`.
   */
  #comparing(): Promise<void> {
    const prng = this.#transactions
    if (prng.chance(0.25)) return this.#updates()
    if (prng.chance(0.4)) return this.#compareAndSets()
    return prng.chance(0.5) ? this.#transactSwap() : this.#transactPair()
  }

  /**
   * A few updates of the key that all others want too. Each run of the function gives a new value,
   * and only the last one is recorded. So a read shows it if an earlier one was written too.
   */
  async #updates(): Promise<void> {
    if (this.#transactions.chance(0.4))
      return updateAtOnce(this.#sim.world, this.#page, this.#transactions, this.#workload)
    const [key] = keys
    for (let left = this.#transactions.integer(1, 6); left > 0 && !this.#workload.isOver; left--) {
      let last: Recorded | undefined
      let [next, isRepeat] = ['', false]
      await this.#page.room.store.update<string>(key, (value) => {
        // A page that has not loaded tries the function on a made-up value, and then repeats its last run (S26).
        const isTrial = typeof value === 'object'
        if (isTrial || isRepeat) {
          isRepeat = isTrial && last !== undefined
          return next
        }
        next = this.#workload.value()
        last?.dropped()
        last = this.#call('compareAndSet', key, { expected: value === undefined ? { revision: 0 } : { value }, next })
        return next
      })
      last?.returned({ swapped: true }, this.#sim.world.now)
      this.#workload.count('updated')
    }
  }

  /** Sets a key and another one if the first is as expected, and otherwise reads the first. */
  async #transactSwap(): Promise<void> {
    const prng = this.#transactions
    const [key, other] = prng.chance(0.5) ? ([keys[0], keys[1]] as const) : ([keys[1], keys[0]] as const)
    const found = await this.#read(key)
    await this.#sleep(prng.tail(10, 500))
    const [value, next] = [this.#workload.value(), this.#workload.value()]
    const recorded = this.#call('compareAndSet', key, { expected: { revision: found?.revision ?? 0 }, next })
    const beside = this.#call('set', other, { value })
    const answer = this.#page.room.store.transact({
      compare: [{ key, revision: found?.revision ?? 0 }],
      then: [
        { set: key, value: next },
        { set: other, value },
      ],
      else: [{ get: key }],
    })
    const { succeeded, revision } = await this.#record(recorded, answer, ({ succeeded }) => ({ swapped: succeeded }))
    if (succeeded) beside.returned({ revision }, this.#sim.world.now)
    else beside.dropped()
    this.#workload.count(succeeded ? 'transacted' : 'not transacted')
  }

  /** Two keys that are always written together must never be read apart, in any way. */
  async #transactPair(): Promise<void> {
    const { store } = this.#page.room
    const prng = this.#transactions
    const value = this.#workload.value()
    if (prng.chance(0.5)) await store.transact({ then: pair.map((key) => ({ set: key, value })) })
    const consistency = prng.chance(0.5) ? 'local' : 'linearizable'
    const seen = await store.entries('pair ', { consistency })
    const revisions = new Set(seen.map(({ revision }) => revision))
    if (revisions.size > 1 || seen.length === 1)
      this.#sim.world.convict('atomicity', `a pair was seen apart: ${JSON.stringify(seen)}`)
    this.#workload.count(seen.length > 0 ? 'pair' : 'no pair')
  }

  /**
   * A few in a row, mostly on the key that all others want too. They draw from their own stream, so
   * that the other draws stay the same.
   */
  async #compareAndSets(): Promise<void> {
    const prng = this.#swaps
    const key = prng.chance(0.6) ? keys[0] : prng.pick(keys)
    for (let left = prng.integer(1, 6); left > 0 && !this.#workload.isOver; left--) {
      const expected = await this.#expectation(key)
      // Users think before they write, and another user may be faster.
      await this.#sleep(prng.tail(10, 500))
      const next = this.#workload.value()
      const recorded = this.#call('compareAndSet', key, { expected, next })
      const answer = this.#page.room.store.compareAndSet(key, expected, next)
      const swapped = await this.#record(recorded, answer, (swapped) => ({ swapped }))
      this.#workload.count(swapped ? 'swapped' : 'not swapped')
    }
  }

  /** What the user read, perhaps long ago, or that the key did not exist. */
  async #expectation(key: string): Promise<Expectation> {
    const prng = this.#swaps
    if (prng.chance(0.15)) return { revision: 0 }
    const isLocal = prng.chance(0.3)
    const found = isLocal ? await this.#page.room.store.get(key, { consistency: 'local' }) : await this.#read(key)
    if (!found) return { revision: 0 }
    return prng.chance(0.5) ? { revision: found.revision } : { value: found.value }
  }
}
