import type { HeldLock, LockService } from '../../tabs/browser.js'
import type { Prng } from './prng.js'
import type { Thread } from './thread.js'
import type { World } from './world.js'

interface Request {
  readonly held: HeldLock
  readonly thread: Thread
  readonly name: string
  readonly granted: () => void
  state: 'waiting' | 'held' | 'over'
}

const delayMax = 5

/**
 * The Web Locks of one browser: one queue for each name, shared by all threads. The locks of a dead
 * thread are freed.
 */
export class SimLocks {
  readonly #world: World
  readonly #prng: Prng
  readonly #queues = new Map<string, Request[]>()
  readonly #known = new Set<Thread>()
  readonly #releasedUntil = new WeakMap<Thread, number>()

  constructor(world: World, browser: string) {
    this.#world = world
    this.#prng = world.prng.fork(`locks ${browser}`)
  }

  /** The lock service for one thread. */
  of(thread: Thread): LockService {
    if (!this.#known.has(thread)) {
      this.#known.add(thread)
      // The browser takes a while to notice a crash. Frames from before the crash may arrive
      // earlier or later than that.
      thread.onDeath(() =>
        this.#world.after(this.#prng.tail(4, 60), `locks of ${thread.name} freed`, () => this.#free(thread)),
      )
    }
    return { hold: (name, options = {}) => this.#hold(thread, name, options), heldNames: () => this.#heldNames(thread) }
  }

  /**
   * Frees the locks of a thread that may be alive: its page is in the back/forward cache, or its
   * worker was terminated.
   */
  freeAll(thread: Thread): void {
    this.#free(thread)
  }

  #heldNames(thread: Thread): Promise<readonly string[]> {
    const names = [...this.#queues.keys()]
    return new Promise((resolve) => thread.post(this.#delay(), 'held locks', () => resolve(names)))
  }

  #hold(
    thread: Thread,
    name: string,
    { ifAvailable = false, steal = false, signal }: NonNullable<Parameters<LockService['hold']>[1]>,
  ): Promise<HeldLock | null> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) {
        reject(signal.reason)
        return
      }
      const held: HeldLock = { release: () => this.#release(request), onlost: null }
      const request: Request = {
        ...{ held, thread, name },
        state: 'waiting',
        granted: () => {
          thread.post(this.#delay(), `granted ${name}`, () => {
            signal?.removeEventListener('abort', abort)
            if (request.state === 'held') resolve(held)
          })
        },
      }
      const abort = () => {
        this.#release(request)
        reject(signal?.reason)
      }
      signal?.addEventListener('abort', abort)
      this.#world.after(this.#delay(), `${thread.name} asks for ${name}`, () => {
        if (request.state === 'over' || thread.isDead) return
        const queue = this.#queueOf(name)
        if (ifAvailable && queue.length > 0) {
          request.state = 'over'
          thread.post(this.#delay(), `refused ${name}`, () => resolve(null))
          return
        }
        if (steal) {
          const holder = queue.shift()
          if (holder) this.#takeAway(holder)
          queue.unshift(request)
        } else queue.push(request)
        this.#advance(name)
      })
    })
  }

  /** The thread gets the event when it runs, and after the grant. */
  #takeAway({ thread, held, name }: Request): void {
    thread.post(delayMax + this.#delay(), `has lost ${name}`, () => held.onlost?.())
  }

  #release(request: Request): void {
    if (request.state === 'over') return
    request.state = 'over'
    // Browsers process the releases of one thread in order.
    const at = Math.max(this.#world.now + this.#delay(), this.#releasedUntil.get(request.thread) ?? 0)
    this.#releasedUntil.set(request.thread, at)
    this.#world.after(at - this.#world.now, `${request.thread.name} lets go of ${request.name}`, () =>
      this.#remove(request),
    )
  }

  #free(thread: Thread): void {
    for (const queue of [...this.#queues.values()]) {
      for (const request of queue.filter((request) => request.thread === thread)) {
        request.state = 'over'
        this.#remove(request)
      }
    }
  }

  #remove(request: Request): void {
    const queue = this.#queueOf(request.name)
    const at = queue.indexOf(request)
    if (at >= 0) queue.splice(at, 1)
    this.#advance(request.name)
  }

  /** The first request in the queue has the lock. */
  #advance(name: string): void {
    const queue = this.#queueOf(name)
    const [first] = queue
    if (!first) this.#queues.delete(name)
    else if (first.state === 'waiting') {
      first.state = 'held'
      first.granted()
    }
  }

  #queueOf(name: string): Request[] {
    const queue = this.#queues.get(name) ?? []
    this.#queues.set(name, queue)
    return queue
  }

  #delay(): number {
    return this.#prng.tail(0.1, delayMax)
  }
}
