/** One run: plays the script, ends all faults, waits for the room, and judges its history. */
import { setTimeout } from 'node:timers/promises'
import { clock, reasonOf, until, within } from '../../bench/waiting.js'
import { Witness } from '../browser/witness.js'
import type { Operation } from '../simulation/linearizability/history.js'
import { judge } from './judge.js'
import type { PageState } from './page/protocol.js'
import { writeScript } from './script.js'
import { Stage, type TabSlot } from './stage.js'

export interface RunOptions {
  readonly seed: number
  /** How long faults go on, ms. */
  readonly ms: number
  readonly browsers: number
  readonly tabs: number
  readonly executablePath: string
  /** For the profiles; the caller removes it. */
  readonly folder: string
  readonly site: string
  /** Called with each line of the log. */
  readonly print?: (line: string) => void
}

export interface RunResult {
  readonly violations: readonly string[]
  /** The keys and locks whose history was too long for the linearizability checker. */
  readonly undecided: readonly string[]
  readonly history: readonly Operation[]
  readonly log: readonly string[]
  /** How often each kind of fault was started. */
  readonly done: Readonly<Record<string, number>>
  /** The number of faults that this program failed to cause. */
  readonly troubles: number
  /** From the end of the last fault until every tab was ready, ms; null: never. */
  readonly readyMs: number | null
}

/** The time for each step of the recovery, ms. It includes the leases of dead tabs. */
const recoverWithin = 30_000
const readWithin = 60_000

export async function runChaos(options: RunOptions): Promise<RunResult> {
  const run = new Run(options)
  try {
    return await run.play()
  } finally {
    await run.close()
  }
}

class Run {
  readonly #options: RunOptions
  readonly #log: string[] = []
  readonly #violations: string[] = []
  readonly #witness = new Witness()
  /** Calls that neither returned nor failed, by the life of their page. */
  readonly #open = new Map<string, string>()
  readonly #stage: Stage
  #begun = clock()

  constructor(options: RunOptions) {
    this.#options = options
    const { seed, executablePath, folder, site, browsers, tabs } = options
    this.#stage = new Stage({
      ...{ executablePath, folder, site, browsers, tabs },
      pageOptions: { room: `chaos ${seed}`, locks: ['alpha', 'beta'], restMs: 100, registerMs: 5_000 },
      log: (line) => this.#note(line),
      hear: (told) => {
        if (told.type === 'call') {
          if (told.op !== 'release') this.#open.set(told.id, `${told.op} ${told.key}`)
        } else if (told.type !== 'notBefore') {
          this.#open.delete(told.id)
        }
        this.#witness.hear(told)
      },
    })
  }

  close(): Promise<void> {
    return this.#stage.close()
  }

  async play(): Promise<RunResult> {
    await this.#stage.open()
    // Faults begin only when the room exists.
    await this.#everyTab('ready at first', recoverWithin, isReady)
    this.#begun = clock()
    const done = await this.#faults()
    await this.#stage.settled()
    this.#note('all faults have ended')
    const readyMs = await this.#recover()
    const { history } = this.#witness
    const { violations, undecided } = judge(history)
    this.#violations.push(...violations)
    this.#violations.push(...this.#log.filter((line) => line.includes(' FAILED ')))
    return {
      ...{ violations: this.#violations, undecided, history, log: this.#log, done, readyMs },
      troubles: this.#stage.troubles,
    }
  }

  async #faults(): Promise<Record<string, number>> {
    const { seed, browsers, tabs, ms } = this.#options
    const done: Record<string, number> = {}
    for (const step of writeScript(seed, { browsers, tabs, ms })) {
      await setTimeout(Math.max(0, this.#begun + step.at - clock()))
      const isBegun = this.#stage.begin(step)
      const { kind, target } = step
      const on = kind === 'server' ? '' : kind === 'kill' ? ` ${target}` : ` ${this.#stage.slots[target]?.name}`
      this.#note(`${isBegun ? '>' : '(busy)'} ${kind}${on} for ${step.ms} ms`)
      if (isBegun) done[kind] = (done[kind] ?? 0) + 1
    }
    return done
  }

  /**
   * Checks that every tab is ready, has all its answers and gets every lock. Then reads all keys.
   * Returns the time until all were ready, ms, or null.
   */
  async #recover(): Promise<number | null> {
    const from = clock()
    const isRecovered = await this.#everyTab('ready again', recoverWithin, isReady)
    const readyMs = isRecovered ? clock() - from : null
    if (readyMs === null) return null
    const ends = (slot: TabSlot) => slot.page?.evaluate(() => window.chaos?.finish()).then(() => true)
    if (!(await this.#everyTab('answers to all calls', recoverWithin, ends))) return readyMs
    const probe = (slot: TabSlot) => slot.page?.evaluate(() => window.chaos?.probe()).then(() => true)
    if (!(await this.#everyTab('a write and every lock', recoverWithin, probe))) return readyMs
    const { history } = this.#witness
    const keys = new Set(history.filter(({ op }) => op === 'set' || op === 'compareAndSet').map(({ key }) => key))
    const shares = this.#stage.slots.map((_, i) => [...keys].filter((_, k) => k % this.#stage.slots.length === i))
    const read = (slot: TabSlot, i: number) =>
      slot.page?.evaluate((keys) => window.chaos?.read(keys), shares[i] ?? []).then(() => true)
    await this.#everyTab('reading everything', readWithin, read)
    return readyMs
  }

  /** Records a violation and returns false if a tab does not finish in time. */
  async #everyTab(
    what: string,
    ms: number,
    does: (slot: TabSlot, at: number) => Promise<boolean | undefined> | undefined,
  ): Promise<boolean> {
    const deadline = clock() + ms
    const outcomes = await Promise.allSettled(
      this.#stage.slots.map((slot, at) =>
        until(
          what,
          async () => {
            const left = Math.max(1, Math.ceil(deadline - clock()))
            const isDone = await within(left, what, does(slot, at) ?? Promise.resolve(false))
            return isDone ? true : null
          },
          ms,
        ),
      ),
    )
    const failed = this.#stage.slots.flatMap((slot, i) => {
      const outcome = outcomes[i]
      return outcome?.status === 'rejected' ? [{ slot, reason: reasonOf(outcome.reason) }] : []
    })
    if (failed.length === 0) return true
    const names = failed.map(({ slot }) => slot.name).join(', ')
    this.#violations.push(`not live: ${what}: ${names}, within ${ms} ms (${failed[0]?.reason})`)
    for (const slot of this.#stage.slots) this.#note(await this.#describe(slot))
    for (const slot of this.#stage.firstOfEach) {
      const asked = slot.page?.evaluate(() => window.chaos?.locks()) ?? Promise.resolve([])
      const locks = await within(2_000, 'its locks', asked).catch((error) => [reasonOf(error)])
      this.#note(`locks of browser ${slot.name[0]}: ${locks?.join('; ')}`)
    }
    return false
  }

  async #describe({ name, page }: TabSlot): Promise<string> {
    try {
      const state = await within(
        2_000,
        'its state',
        page?.evaluate(() => window.chaos?.state()) ?? Promise.resolve(null),
      )
      const asked = page?.evaluate(() => window.chaos?.metrics()) ?? Promise.resolve(null)
      const metrics = await within(2_000, 'its metrics', asked).catch(reasonOf)
      const open = [...this.#open].filter(([id]) => state && id.startsWith(state.life)).map((call) => call.join(': '))
      return `${name}: ${JSON.stringify(state)} waits for [${open.join(', ')}] ${JSON.stringify(metrics)}`
    } catch (error) {
      return `${name}: ${reasonOf(error)}`
    }
  }

  #note(line: string): void {
    const text = `${((clock() - this.#begun) / 1_000).toFixed(3).padStart(7)} ${line}`
    this.#log.push(text)
    this.#options.print?.(text)
  }
}

async function isReady({ page }: TabSlot): Promise<boolean> {
  const state: PageState | undefined | null = await page?.evaluate(() => window.chaos?.state())
  return state?.status === 'ready'
}
