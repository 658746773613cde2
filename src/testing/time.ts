/** Runs a `World`: in step with real time, and ahead of it on request. */
import { createTurns, type InTurn } from '../shared/in-turn.js'
import { nodeModule, settled } from '../simulation/doubles/macrotask.js'
import type { World } from '../simulation/doubles/world.js'

/** The real time between two steps, ms: the shortest that timers have. */
const stepEvery = 1
/** The longest step, ms. So a busy machine or a breakpoint causes no burst of time-outs. */
const stepMax = 20
/** The step of hurried time, ms: short, so that the hurry ends soon after its cause. */
const hurriedStep = 5

// Taken at import, before a test can fake them.
const { setTimeout, clearTimeout } = nodeModule<typeof globalThis>('node:timers') ?? globalThis
const realClock = nodeModule<typeof globalThis>('node:perf_hooks')?.performance ?? performance
const realNow = realClock.now.bind(realClock)

export class VirtualTime {
  readonly #world: World
  readonly #follows: () => boolean
  readonly #isHurried: () => boolean
  readonly #onError: (error: unknown) => void
  /** Settles after the last run that was asked for. Runs of the world must not overlap. */
  readonly #inTurn: InTurn = createTurns()
  #timer: ReturnType<typeof setTimeout> | undefined
  #isStopped = false

  /**
   * Time passes by itself until `follows` returns false, and while `isHurried` as fast as it can. `onError` is called once
   * if the world fails. Time stands still after that.
   */
  constructor(world: World, follows: () => boolean, isHurried: () => boolean, onError: (error: unknown) => void) {
    this.#world = world
    this.#follows = follows
    this.#isHurried = isHurried
    this.#onError = onError
    world.check(runFakedMicrotasks)
    this.#follow(realNow())
  }

  get isStopped(): boolean {
    return this.#isStopped
  }

  /** Lets this much virtual time pass, ms, or less if `stop` is called. Rejects if the world has failed. */
  pass(ms: number): Promise<void> {
    return this.#inTurn(async () => {
      runFakedMicrotasks()
      // What the test has just called reaches the world in microtasks.
      await settled()
      await this.#world.run(ms, () => this.#isStopped)
    })
  }

  /** Resolves when no event runs any more, and no timer is left. */
  async stop(): Promise<void> {
    this.#isStopped = true
    clearTimeout(this.#timer)
    await this.#inTurn(() => {})
  }

  #follow(since: number): void {
    if (this.#isStopped) return
    this.#timer = setTimeout(() => {
      if (!this.#follows()) return
      const now = realNow()
      this.#step(Math.min(stepMax, now - since)).then(() => this.#follow(now), this.#onError)
    }, stepEvery)
  }

  async #step(ms: number): Promise<void> {
    await this.pass(ms)
    while (!this.#isStopped && this.#isHurried()) await this.pass(hurriedStep)
  }
}

/** Jest's fake timers also hold back `queueMicrotask`, by which a page sends its writes and tells its subscribers. */
function runFakedMicrotasks(): void {
  const { clock } = queueMicrotask as { clock?: { runMicrotasks?(): void } }
  clock?.runMicrotasks?.()
}
