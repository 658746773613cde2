/**
 * The timers, tasks, channels, databases and Web Locks of one life in a worker that other rooms use
 * too. They end together, as they would with a thread. Code of the life that is still under way
 * then gets nothing new, and waits for ever.
 */
import type { BroadcastPort } from '../network/broadcast-message.js'
import { afterQueued } from '../shared/after-queued.js'
import { coalescingClock } from '../shared/coalescing-clock.js'
import type { Clock, Timer } from '../shared/instant.js'
import type { HeldLock, LockService } from '../tabs/browser.js'
import { BrowserLocks } from './worker-locks.js'

type HoldOptions = Parameters<LockService['hold']>[1]

export class LifeScope {
  readonly clock: Clock = { now: coalescingClock.now, after: (ms, run, slack) => this.#after(ms, run, slack) }
  readonly locks: LockService = {
    hold: (name, options) => this.#hold(name, options),
    heldNames: () => this.#browserLocks.heldNames(),
  }
  readonly #browserLocks: LockService
  readonly #onThrown: (error: unknown) => void
  readonly #ended: AbortController = new AbortController()
  readonly #timers: Set<Timer> = new Set()
  readonly #channels: Set<BroadcastPort> = new Set()
  readonly #stops: (() => void)[] = []
  readonly #requests: Set<AbortController> = new Set()
  readonly #held: Set<HeldLock> = new Set()

  /** `onThrown` gets the exceptions of the life's timers, tasks and listeners. */
  constructor(onThrown: (error: unknown) => void, browserLocks: LockService = new BrowserLocks()) {
    this.#onThrown = onThrown
    this.#browserLocks = browserLocks
  }

  /** Aborted when the life ends. Its databases close with it. */
  get signal(): AbortSignal {
    return this.#ended.signal
  }

  /** Runs code of this life now, unless the life has ended. */
  run(code: () => void): void {
    if (this.signal.aborted) return
    try {
      code()
    } catch (error) {
      this.#onThrown(error)
    }
  }

  /** Runs code of this life in a task of its own, after those that the worker has queued. */
  soon(code: () => void): void {
    afterQueued(() => this.run(code))
  }

  /** A `BroadcastChannel` that is silent once the life has ended. */
  openChannel(name: string): BroadcastPort {
    const channel = new BroadcastChannel(name)
    const port: BroadcastPort = {
      onmessage: null,
      postMessage: (message) => {
        if (!this.signal.aborted) channel.postMessage(message)
      },
      close: () => {
        this.#channels.delete(port)
        channel.close()
      },
    }
    channel.onmessage = (event) => this.run(() => port.onmessage?.(event))
    this.#channels.add(port)
    if (this.signal.aborted) port.close()
    return port
  }

  /** Calls `stop` at the end, before the functions that were given earlier. */
  atEnd(stop: () => void): void {
    this.#stops.push(stop)
  }

  /**
   * The Web Locks go last, so that no write and no message of this life follows the release of its
   * identity (L1). The browser runs a transaction that has begun before those of the next life.
   */
  end(): void {
    this.#ended.abort()
    for (const timer of this.#timers) timer.cancel()
    for (const channel of this.#channels) channel.close()
    for (const stop of this.#stops.splice(0).reverse()) {
      try {
        stop()
      } catch (error) {
        this.#onThrown(error)
      }
    }
    for (const request of this.#requests) request.abort()
    for (const lock of [...this.#held].reverse()) lock.release()
    this.#held.clear()
  }

  #after(ms: number, code: () => void, slack: number | undefined): Timer {
    if (this.signal.aborted) return { cancel: () => {} }
    const fire = (): void => {
      this.#timers.delete(timer)
      this.run(code)
    }
    const real = coalescingClock.after(ms, fire, slack)
    const timer: Timer = {
      cancel: () => {
        this.#timers.delete(timer)
        real.cancel()
      },
    }
    this.#timers.add(timer)
    return timer
  }

  async #hold(name: string, { signal, ...options }: HoldOptions = {}): Promise<HeldLock | null> {
    if (this.signal.aborted) return never()
    signal?.throwIfAborted()
    const request = new AbortController()
    const abort = (): void => request.abort(signal?.reason)
    signal?.addEventListener('abort', abort)
    this.#requests.add(request)
    try {
      // A request that steals never waits, and the browser refuses a signal for it.
      const lock = await this.#browserLocks.hold(name, options.steal ? options : { ...options, signal: request.signal })
      if (!this.signal.aborted) return lock && this.#keep(lock)
      lock?.release()
    } catch (error) {
      if (!this.signal.aborted) throw error
    } finally {
      signal?.removeEventListener('abort', abort)
      this.#requests.delete(request)
    }
    return never()
  }

  #keep(lock: HeldLock): HeldLock {
    const kept: HeldLock = {
      onlost: null,
      release: () => {
        // From the abort on, only `end` releases, after the life's last link has closed.
        if (this.signal.aborted) return
        this.#held.delete(lock)
        lock.release()
      },
    }
    lock.onlost = () => {
      this.#held.delete(lock)
      this.run(() => kept.onlost?.())
    }
    this.#held.add(lock)
    return kept
  }
}

function never(): Promise<never> {
  return new Promise(() => {})
}
