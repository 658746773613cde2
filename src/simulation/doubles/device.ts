import type { DeviceClock } from './clock.js'
import type { Thread } from './thread.js'

/** `offline`: the browser knows that it has no network, and `navigator.onLine` is false. `silent`: packets just vanish. */
export type Line = 'up' | 'offline' | 'silent'

/** The phone or laptop of one browser: its line, and all that stops when it sleeps. `SimInternet` changes it. */
export class SimDevice {
  line: Line = 'up'
  /** Added to each way between its pages and signaling, ms. */
  lag = 0
  /** True once its links to other browsers have given up, until it is connected again. */
  isGivenUp = false
  /** Whether `performance.now()` of its later pages counts the time of a sleep. Platforms differ. */
  countsSleep = true
  /** The devices that its pages find without the server, as by `comity/pairing`. */
  readonly paired: Set<SimDevice> = new Set()
  readonly #threads = new Set<Thread>()
  readonly #clocks: DeviceClock[] = []
  #isAsleep = false

  get isAsleep(): boolean {
    return this.#isAsleep
  }

  /** Whether packets come and go. */
  get isConnected(): boolean {
    return this.line === 'up' && !this.#isAsleep
  }

  /** Returns the thread, which sleeps with this device from now on. */
  run(thread: Thread): Thread {
    this.#threads.add(thread)
    thread.onDeath(() => this.#threads.delete(thread))
    if (this.#isAsleep) thread.freeze()
    return thread
  }

  setAsleep(isAsleep: boolean): void {
    if (isAsleep === this.#isAsleep) return
    this.#isAsleep = isAsleep
    for (const clock of this.#clocks) isAsleep ? clock.fallAsleep(true) : clock.wakeUp()
    for (const thread of this.#threads) isAsleep ? thread.freeze() : thread.thaw()
  }

  /** Returns the clock, which sleeps with this device from now on. */
  wind(clock: DeviceClock): DeviceClock {
    this.#clocks.push(clock)
    return clock
  }
}
