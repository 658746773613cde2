/**
 * A clock that stands still while a thread of this process or of its descendants works. On it a `SlowLine` shows only the
 * line's share of a time, however busy the machine is. It reads `/proc`, so it needs Linux.
 */
import { readdirSync, readFileSync } from 'node:fs'
import process from 'node:process'
import { setImmediate } from 'node:timers/promises'
import type { LineTime } from './slow-line.js'
import { sleep } from './waiting.js'

/** The longest step, ms: the error of a time that follows a page's timer. */
const stepMax = 10
/** Events within this share of the time so far make one step, so that a large download needs few. */
const precision = 0.005
/** The turns of the event loop in which bytes pass this process's servers and proxies. */
const turns = 30
/** Threads that use no more CPU than this have only woken for a timer, ms. On a busy machine some always wait for a core. */
const wakeMax = 0.3

export const hasVirtualTime: boolean = process.platform === 'linux'

export class VirtualTime implements LineTime {
  #now = 0
  #events: { readonly at: number; readonly fire: () => void }[] = []
  #isRunning = true
  #threads = threadsOf(String(process.pid))

  constructor() {
    void this.#run()
  }

  now(): number {
    return this.#now
  }

  reach(at: number): Promise<void> {
    return new Promise((fire) => (at <= this.#now || !this.#isRunning ? fire() : this.#events.push({ at, fire })))
  }

  /** Each wait ends at once from now on. */
  stop(): void {
    this.#isRunning = false
    for (const { fire } of this.#events.splice(0)) fire()
  }

  /** It is never ahead of real time, so a page's timer counts at most in full. */
  async #run(): Promise<void> {
    while (this.#isRunning) {
      const began = performance.now()
      await this.#whenIdle()
      const next = Math.min(...this.#events.map(({ at }) => at))
      const step = Math.max(Math.min(stepMax, next - this.#now), precision * this.#now)
      const left = began + step - performance.now()
      if (left > 1) await sleep(left).then(() => this.#whenIdle())
      this.#now += step
      const due = this.#events.filter(({ at }) => at <= this.#now).sort((one, other) => one.at - other.at)
      this.#events = this.#events.filter(({ at }) => at > this.#now)
      for (const { fire } of due) fire()
    }
  }

  /** Work can pass from a thread that a scan has yet to read to one that it has read, so it takes two. */
  async #whenIdle(): Promise<void> {
    for (let idle = 0; idle < 2 && this.#isRunning;) {
      for (let turn = 0; turn < turns; turn++) await setImmediate()
      const busy = this.#threads.filter(isBusy)
      const before = cpuOf(busy)
      for (let left = busy; left.length > 0 && this.#isRunning; left = left.filter(isBusy)) await sleep(2)
      const hasWorked = cpuOf(busy) - before > wakeMax
      if (hasWorked) this.#threads = threadsOf(String(process.pid))
      idle = hasWorked ? 0 : idle + 1
    }
  }
}

/** The folders of the threads of that process and of its descendants, without the one that runs this code. */
function threadsOf(pid: string): string[] {
  return orElse(() => readdirSync(`/proc/${pid}/task`), []).flatMap((thread) => {
    const folder = `/proc/${pid}/task/${thread}`
    const below = read(`${folder}/children`).match(/\d+/g)?.flatMap(threadsOf) ?? []
    return thread === String(process.pid) ? below : [folder, ...below]
  })
}

/** Whether it runs, waits for a core, or waits for the disk. */
function isBusy(thread: string): boolean {
  return /\) [RD] /.test(read(`${thread}/stat`))
}

/** ms. */
function cpuOf(threads: readonly string[]): number {
  return threads.reduce((sum, thread) => sum + (Number.parseInt(read(`${thread}/schedstat`), 10) || 0), 0) / 1e6
}

function read(path: string): string {
  return orElse(() => readFileSync(path, 'utf8'), '')
}

/** A thread may end at any time. */
function orElse<T>(read: () => T, other: T): T {
  try {
    return read()
  } catch {
    return other
  }
}
