import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { SimPage } from '../../../src/simulation/page.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import type { SimTab } from '../../../src/simulation/tab.js'
import { Recorder } from '../linearizability/recorder.js'
import { BallotUsers } from './ballot-users.js'
import { useBarrier } from './barrier-users.js'
import { CalendarUsers } from './calendar-users.js'
import { ElectionUsers } from './election-users.js'
import { FenceUsers } from './fence-users.js'
import { LockUsers } from './lock-users.js'
import { QueueUsers } from './queue-users.js'
import { SemaphoreUsers } from './semaphore-users.js'
import { useTurns } from './turn-users.js'
import { User } from './user.js'
import { WatchUsers } from './watch-users.js'

/** The habits of the users in one run. */
interface Habits {
  /** The share of locks among their operations. */
  readonly locks: number
  readonly holdMs: number
  readonly longHolds: number
  readonly pauseMs: number
  readonly names: readonly string[]
}

/** The users that each page has beside the general ones. */
export interface WorkloadOptions {
  /** Whether there are users of a semaphore and a counter. */
  readonly usesSemaphore: boolean
  /** Whether they also resize the semaphore. */
  readonly resizesSemaphore: boolean
  /** Whether there are users of what locks have beyond Web Locks. */
  readonly usesLocks: boolean
  /** Whether there are users that watch the store. */
  readonly watchesStore: boolean
  /** Whether there are users that write by fenced transactions. */
  readonly writesFenced: boolean
  /** Whether there are users of a barrier. */
  readonly usesBarrier: boolean
  /** Whether there are candidates of an election. */
  readonly usesElection: boolean
  /** Whether there are proposers and voters. */
  readonly usesBallots: boolean
  /** Whether there are users of a queue. */
  readonly usesQueue: boolean
  /** Whether there are users of a calendar. */
  readonly usesCalendar: boolean
}

/** Users of every primitive beside locks and the store, which each run has anyway. */
export const allPrimitives: Partial<WorkloadOptions> = {
  usesSemaphore: true,
  usesBarrier: true,
  usesElection: true,
  usesBallots: true,
  usesQueue: true,
  usesCalendar: true,
}

/** The users of one primitive. `use` runs the user of one page, until the workload stops. */
interface Specialists {
  use(page: SimPage, prng: Prng, tools: User): Promise<void>
}

/** The number of general users of each page. */
const usersPerPage = 2

/**
 * Random users of every page: they take and hold locks, write under them, read, and give requests
 * up.
 */
export class Workload {
  readonly #sim: Simulation
  readonly habits: Habits
  /** By their role, which also names their random stream. */
  readonly #specialists = new Map<string, Specialists>()
  readonly watchUsers: WatchUsers | null
  readonly ballotUsers: BallotUsers | null
  /** Whether a barrier or a ballot of this run counts users. */
  readonly #countsUsers: boolean
  #isOver = false
  #values = 0
  readonly #users = new Set<User>()
  /** The users' operations and their answers, by true time. */
  readonly recorder = new Recorder()
  /** How often each kind of operation was done. Shows that a run did something. */
  readonly done = new Map<string, number>()

  constructor(sim: Simulation, options: WorkloadOptions) {
    this.#sim = sim
    this.#countsUsers = options.usesBarrier || options.usesBallots
    this.watchUsers = options.watchesStore ? new WatchUsers(sim) : null
    this.ballotUsers = options.usesBallots ? new BallotUsers(sim) : null
    if (options.usesSemaphore) this.#specialists.set('sharer', new SemaphoreUsers(sim, options.resizesSemaphore))
    if (options.usesLocks) this.#specialists.set('tenant', new LockUsers(sim))
    if (options.writesFenced) this.#specialists.set('fencer', new FenceUsers(sim))
    if (options.usesBarrier) this.#specialists.set('player', { use: useBarrier })
    if (options.usesBarrier) this.#specialists.set('mover', { use: useTurns })
    if (options.usesElection) this.#specialists.set('candidate', new ElectionUsers(sim))
    if (this.ballotUsers) this.#specialists.set('voter', this.ballotUsers)
    if (options.usesQueue) this.#specialists.set('taker', new QueueUsers(sim))
    if (options.usesCalendar) this.#specialists.set('booker', new CalendarUsers(sim))
    const prng = sim.world.prng.fork('habits')
    this.habits = {
      locks: prng.pick([0.3, 0.5, 0.8]),
      holdMs: prng.pick([50, 300, 2_000]),
      longHolds: prng.pick([0.05, 0.3]),
      pauseMs: prng.pick([30, 100, 300]),
      names: prng.pick([['alpha'], ['alpha', 'beta'], ['alpha', 'beta', 'gamma']]),
    }
  }

  /** The option `user` of the page with this name. Pages share users within a browser and across browsers. */
  userOf(page: string): string | undefined {
    const prng = this.#sim.world.prng.fork(`user of ${page}`)
    return this.#countsUsers && prng.chance(0.8) ? prng.pick(['ada', 'ada', 'bob']) : undefined
  }

  start(page: SimPage, tab: SimTab): void {
    // A write that waits for a quorum delays the reads behind it. So some pages only read, which
    // shows stale reads.
    const readsOnly = this.#sim.world.prng.fork(`role of ${page.thread.name}`).chance(0.3)
    for (let i = 0; i < usersPerPage; i++) {
      const prng = this.#sim.world.prng.fork(`actor ${page.thread.name} ${i}`)
      const user = new User(this, this.#sim, { name: `${page.thread.name} ${i}`, page, prng, readsOnly })
      this.#users.add(user)
      void user.run().then(() => this.#users.delete(user))
    }
    for (const [role, specialists] of this.#specialists) this.#enlist(page, role, specialists)
    if (!this.watchUsers) return
    // The end of the run does not wait for these users, since they watch until then.
    const prng = this.#sim.world.prng.fork(`watcher ${page.thread.name}`)
    void this.watchUsers.use({ page, tab, prng, tools: this.#createUser(page, 'watcher', prng) })
  }

  #enlist(page: SimPage, role: string, specialists: Specialists): void {
    const prng = this.#sim.world.prng.fork(`${role} ${page.thread.name}`)
    const user = this.#createUser(page, role, prng)
    this.#users.add(user)
    void specialists.use(page, prng, user).then(() => this.#users.delete(user))
  }

  #createUser(page: SimPage, role: string, prng: Prng): User {
    return new User(this, this.#sim, { name: `${page.thread.name} ${role}`, page, prng, readsOnly: false })
  }

  /** What users of living pages still wait for. */
  get waiting(): readonly string[] {
    return [...this.#users]
      .filter(({ page }) => !page.thread.isDead)
      .map(({ page, doing }) => `${page.thread.name} ${doing}`)
  }

  /** Users finish what they do, and begin nothing new. */
  stop(): void {
    this.#isOver = true
  }

  get isOver(): boolean {
    return this.#isOver
  }

  /** A value that no other write uses. */
  value(): string {
    this.#values += 1
    return `value ${this.#values}`
  }

  count(what: string): void {
    this.done.set(what, (this.done.get(what) ?? 0) + 1)
  }
}
