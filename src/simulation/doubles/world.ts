import { Coverage } from './coverage.js'
import { settled } from './macrotask.js'
import { Prng } from './prng.js'
import { Trace } from './trace.js'

/** The reason why a run has failed. */
export class Violation extends Error {
  override readonly name = 'Violation'
  /** The checker's name for the rule. It stays the same, since tables and tests use it. */
  readonly rule: string

  constructor(rule: string, sentence: string) {
    super(`${rule}: ${sentence}`)
    this.rule = rule
  }
}

interface Event {
  readonly time: number
  /** Events of the same time happen in the order in which they were planned. */
  readonly order: number
  readonly label: string
  readonly run: () => void
  cancelled: boolean
}

export interface Planned {
  cancel(): void
}

/**
 * True time, and everything that will happen in it. All simulated code runs in events of this list.
 */
export class World {
  readonly prng: Prng
  readonly trace: Trace
  readonly coverage = new Coverage()
  #now = 0
  #order = 0
  #events = 0
  readonly #heap: Event[] = []
  readonly #checks: (() => void)[] = []
  readonly #outside: Promise<unknown>[] = []
  #violation: Violation | null = null
  /** The thread whose task the present event runs. Only its state may have changed. */
  active: { readonly name: string } | null = null

  constructor(seed: string, trace = new Trace()) {
    this.prng = new Prng(seed)
    this.trace = trace
  }

  /** True time in ms since the beginning. Simulated code must not read it, since it has clocks. */
  get now(): number {
    return this.#now
  }

  /** How many events have happened. */
  get events(): number {
    return this.#events
  }

  get violation(): Violation | null {
    return this.#violation
  }

  /** Reports a broken rule. The first report counts, and the run ends after the present event. */
  convict(rule: string, sentence: string): void {
    if (this.#violation) return
    this.#violation = new Violation(rule, sentence)
    this.note(`VIOLATION ${rule}: ${sentence}`)
  }

  note(line: string): void {
    this.trace.line(this.#now, line)
  }

  /** `run` is called after each event, when no microtask is left. */
  check(run: () => void): void {
    this.#checks.push(run)
  }

  /** No event happens until this work has settled. So the real time that it takes decides nothing. */
  waitFor(work: Promise<unknown>): void {
    this.#outside.push(work.catch(() => {}))
  }

  after(delay: number, label: string, run: () => void): Planned {
    const event: Event = { time: this.#now + Math.max(0, delay), order: this.#order++, label, run, cancelled: false }
    push(this.#heap, event)
    return {
      cancel: () => {
        event.cancelled = true
      },
    }
  }

  /**
   * Runs until this much time has passed, or the condition holds after an event. Throws the
   * violation if there is one. Returns whether the condition holds.
   */
  async run(ms: number, until: () => boolean = () => false): Promise<boolean> {
    const end = this.#now + ms
    while (!this.#violation) {
      while (this.#outside.length > 0) await this.#outside.pop()
      if (until()) return true
      const next = this.#heap[0]
      if (!next || next.time > end) break
      await this.#step(next)
    }
    if (this.#violation) throw this.#violation
    this.#now = Math.max(this.#now, end)
    return until()
  }

  async #step(event: Event): Promise<void> {
    pop(this.#heap)
    if (event.cancelled) return
    this.#now = event.time
    this.#events += 1
    this.active = null
    this.trace.event(event.time, event.label)
    try {
      event.run()
    } catch (error) {
      this.convict('uncaught', `${event.label}: ${error instanceof Error ? error.stack : String(error)}`)
    }
    await settled()
    for (const check of this.#checks) check()
  }
}

function isBefore(a: Event, b: Event): boolean {
  return a.time < b.time || (a.time === b.time && a.order < b.order)
}

function push(heap: Event[], event: Event): void {
  let at = heap.length
  heap.push(event)
  while (at > 0) {
    const parent = (at - 1) >> 1
    const above = heap[parent]
    if (!above || isBefore(above, event)) break
    heap[at] = above
    at = parent
  }
  heap[at] = event
}

function pop(heap: Event[]): void {
  const last = heap.pop()
  if (!last || heap.length === 0) return
  let at = 0
  while (true) {
    const left = heap[2 * at + 1]
    const right = heap[2 * at + 2]
    const child = right && left && isBefore(right, left) ? right : left
    if (!child || isBefore(last, child)) break
    heap[at] = child
    at = child === left ? 2 * at + 1 : 2 * at + 2
  }
  heap[at] = last
}
