import { ballot } from '../../src/machine/ballot/ballot.js'
import { barrier } from '../../src/machine/barrier/barrier.js'
import { isRemembered } from '../../src/machine/barrier/values.js'
import { election } from '../../src/machine/election/election.js'
import type { MachineState } from '../../src/machine/machine.js'
import { queue } from '../../src/machine/queue/queue.js'
import type { Prng } from '../../src/simulation/doubles/prng.js'
import { Trace } from '../../src/simulation/doubles/trace.js'
import { Violation } from '../../src/simulation/doubles/world.js'
import { Simulation, type Surgery } from '../../src/simulation/simulation.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { Ambush } from './faults/ambush.js'
import { Attention } from './faults/attention.js'
import { clampTimers } from './faults/clamps.js'
import { drawWeights, Faults, type FaultWeights } from './faults/faults.js'
import { Keeper } from './faults/keeper.js'
import { breakMinority } from './faults/minority.js'
import { RoomFaults } from './faults/room-faults.js'
import { playSchism } from './faults/schism.js'
import { Standstill } from './faults/standstill.js'
import { checkHistory } from './linearizability/check.js'
import type { Operation } from './linearizability/history.js'
import { drawPlan, type Plan } from './plan.js'
import { groupsForOneLock } from './users/lock-groups.js'
import { Workload, type WorkloadOptions } from './users/workload.js'

export interface RunOptions {
  /** Called with every line of the run. */
  readonly print?: (line: string) => void
  readonly faults?: Partial<FaultWeights>
  /** Overrides which users the seed has. */
  readonly users?: Partial<WorkloadOptions>
  /** True: the room has a keeper, whatever the seed says. */
  readonly keeper?: boolean
  /** A key of `defects`. If the seed breaks some voters for ever, it breaks them in this way. */
  readonly defect?: string
  readonly surgery?: Surgery
  /** How long faults strike, ms of virtual time. */
  readonly chaosMs?: number
}

export interface RunResult {
  readonly seed: string
  readonly violation: Violation | null
  /** Equal for two runs of one seed. */
  readonly hash: string
  readonly tail: readonly string[]
  readonly events: number
  readonly virtualMs: number
  readonly entries: number
  readonly elections: number
  readonly checkedOperations: number
  readonly done: ReadonlyMap<string, number>
  /** How often each fault happened, and each branch of core and host was executed. */
  readonly coverage: ReadonlyMap<string, number>
  /** Every operation of the users, by true time, also after a violation. */
  readonly history: readonly Operation[]
  /** Keys and locks whose history was too long for the checker. */
  readonly undecided: readonly string[]
}

/**
 * The time in which a healthy room answers everything: elections, the lease of a peer that is gone,
 * and a few retries.
 */
const settleWithin = 60_000

/**
 * The time in which a healthy quorum makes progress, whatever the others do: an election or two,
 * and a few retries.
 */
const progressWithin = 15_000

/**
 * One run, which its seed decides: a room with random users, first with faults and then without.
 */
export async function runSeed(seed: string | number, options: RunOptions = {}): Promise<RunResult> {
  const { surgery = {} } = options
  const plan = drawPlan(String(seed), options.keeper)
  const sim = new Simulation(String(seed), { ...plan.options, surgery }, new Trace(options.print ?? null))
  const workload = new Workload(sim, { ...plan, ...options.users })
  sim.userOf = (page) => workload.userOf(page)
  sim.onpage = (page, tab) => {
    if (!tab.browser.isKeeper) workload.start(page, tab)
  }
  let undecided: readonly string[] = []
  try {
    await story(sim, workload, options, plan)
    undecided = judge(sim, workload)
  } catch (error) {
    if (!(error instanceof Violation)) sim.world.convict('harness', String((error as Error).stack))
  }
  const { world } = sim
  return {
    seed: String(seed),
    violation: world.violation,
    hash: world.trace.hash,
    tail: world.trace.tail,
    events: world.events,
    virtualMs: world.now,
    entries: sim.log.lastIndex,
    elections: sim.raft.elections,
    checkedOperations: sim.history.checked,
    done: workload.done,
    coverage: world.coverage.counts,
    history: workload.recorder.history,
    undecided,
  }
}

/**
 * Checks the users' operations without any knowledge of logs, by what they asked, what they were
 * answered, and when.
 */
function judge({ world }: Simulation, workload: Workload): readonly string[] {
  const { failures, undecided } = checkHistory(workload.recorder.history)
  const [failure] = failures
  if (failure) world.convict('linearizability', failure.explanation)
  return undecided
}

async function story(sim: Simulation, workload: Workload, options: RunOptions, plan: Plan): Promise<void> {
  const prng = sim.world.prng.fork('story')
  openTabs(sim, prng)
  const keeper = plan.keeper && new Keeper(sim, plan.keeper)
  const attention = plan.attention && new Attention(sim, plan.attention)
  const ambush = plan.ambush && new Ambush(sim, plan.ambush)
  const standstill = plan.standstill && new Standstill(sim, plan.standstill)
  const isEstranged = plan.separatesBrowsers && estrange(sim)
  await sim.world.run(prng.between(500, 3_000))
  const faults = new Faults(sim, { ...drawWeights(prng), ...options.faults }, prng.between(200, 1_800))
  const roomFaults = plan.roomFaults && new RoomFaults(sim, plan.prng, plan.roomFaults, () => faults.mend())
  clampTimers(sim, plan.clamps, () => faults.isOver)
  await sim.world.run(options.chaosMs ?? prng.between(5_000, 18_000))
  roomFaults?.end()
  keeper?.end()
  attention?.end()
  ambush?.end()
  standstill?.end()
  faults.end()
  await sim.world.run(4_000)
  for (const { log } of sim.checkers.all) log.locks.checkDeadlocks()
  workload.stop()
  await checkLiveness(sim, workload)
  await workload.ballotUsers?.checkAllVote(settleWithin)
  await workload.watchUsers?.checkCaughtUp(settleWithin)
  // Parts of one browser always reach each other, and voters that are broken for ever could not
  // meet the others again.
  if (plan.schism && sim.registrar && !isEstranged) await playSchism(sim, plan.schism)
  // Without its only relay, a room would be split although all its peers are healthy.
  else if (plan.breaksMinority && !isEstranged) await checkHealthyQuorum(sim, plan.prng, options.defect)
  for (const record of sim.hosts) sim.checkers.of(record).log.compareNow(record)
}

/** Two of three browsers never connect (F4). */
function estrange({ browsers, ether, world }: Simulation): boolean {
  const [a, b, c] = browsers
  if (!a || !b || !c) return false
  ether.estrange(a.id, b.id)
  world.coverage.hit('fault estranged')
  return true
}

function openTabs(sim: Simulation, prng: Prng): void {
  const browsers = sim.options.registrar ? prng.integer(1, 3) : 1
  for (let i = 0; i < browsers; i++) {
    sim.createBrowser({
      rate: prng.between(0.9905, 1.0095),
      wallOffset: prng.chance(0.3) ? prng.between(-3e10, 3e10) : prng.between(-5_000, 5_000),
      countsSleep: prng.chance(0.5),
    })
  }
  const tabs = Math.max(browsers, prng.pick([1, 2, 3, 3, 3, 3, 4, 5]))
  for (let i = 0; i < tabs; i++) {
    const browser = sim.browsers[i] ?? prng.pick(sim.browsers)
    sim.world.after(prng.chance(0.5) ? 0 : prng.between(0, 1_500), 'open tab', () => void sim.openTab(browser))
  }
}

/**
 * After the faults there is a leader, every page is ready and gets a lock, and nothing is left
 * over.
 */
async function checkLiveness(sim: Simulation, workload: Workload): Promise<void> {
  const { world } = sim
  const pages = () => sim.tabs.filter((tab) => tab.isOpen).map((tab) => tab.page)
  const isReady = () => pages().every((page) => page.room.status === 'ready')
  if (!(await world.run(settleWithin, isReady))) {
    const states = pages().map((page) => `${page.thread.name} ${page.peerId} ${page.room.status}`)
    world.convict('liveness', `not every page is ready: ${states.join(', ')}; leader ${sim.leader?.self.peerId}`)
    return
  }
  for (const group of groupsForOneLock(sim, pages())) {
    const waiting = new Set(group)
    for (const page of group) {
      page.room.locks
        .request('fresh', () => {})
        .then(
          () => waiting.delete(page),
          (error: unknown) => world.convict('liveness', `${page.thread.name} was refused a lock: ${String(error)}`),
        )
    }
    if (!(await world.run(settleWithin, () => waiting.size === 0)))
      world.convict('liveness', `no lock for ${[...waiting].map((page) => page.thread.name).join(', ')}`)
  }
  const isIdle = () =>
    workload.waiting.length === 0 &&
    pages().every((page) => page.unanswered.length === 0) &&
    leftovers(sim.log.machine).length === 0
  if (!(await world.run(settleWithin, isIdle))) {
    const locks = [...sim.log.machine.locks.resources.values()].map(
      ({ name, held, queue }) => `${name}: held by ${held.map((h) => h.session)}, ${queue.length} wait`,
    )
    const calls = pages().map((page) => `${page.thread.name} ${page.unanswered.join('+')}`)
    world.convict(
      'leftovers',
      `unanswered: ${calls.join(', ')}; locks: ${locks.join(', ')}; in use: ${leftovers(sim.log.machine).join(', ')}; waiting: ${workload.waiting.join(', ')}`,
    )
  }
}

/** What is still in use, such as `2 locks`. */
function leftovers(machine: MachineState): string[] {
  const { waits, tasks } = queue.in(machine)
  const counts = {
    locks: machine.locks.resources.size,
    semaphores: machine.semaphores.byName.size,
    barriers: [...barrier.in(machine).values()].filter((one) => one.seats.length > 0 || !isRemembered(one)).length,
    elections: election.in(machine).size,
    // A ballot whose proposer has gone stays open for an evaluator that never answers.
    ballots: [...ballot.in(machine).open.values()].filter(({ session }) => session !== 0).length,
    'requests for tasks': waits.length,
    tasks: [...tasks.values()].filter(({ holder }) => holder).length,
  }
  return Object.entries(counts).flatMap(([what, count]) => (count > 0 ? [`${count} ${what}`] : []))
}

/** Breaks some voters for ever. All others have to get one lock after another. */
async function checkHealthyQuorum(sim: Simulation, prng: Prng, defect?: string): Promise<void> {
  const { world } = sim
  const healthy = breakMinority(sim, prng, defect)
  if (!healthy) return
  for (const name of ['then', 'and then']) {
    const waiting = new Set<SimTab>(healthy)
    for (const tab of healthy) {
      const settled = () => waiting.delete(tab)
      tab.page.room.locks
        .request(name, () => {})
        .then(settled, (error: unknown) => {
          world.convict('progress', `${tab.name} was refused a lock: ${String(error)}`)
        })
    }
    if (!(await world.run(progressWithin, () => waiting.size === 0)))
      world.convict('progress', `a quorum is whole, and no lock for ${[...waiting].map((tab) => tab.name).join(', ')}`)
    await world.run(prng.between(500, 3_000))
  }
}
