/** The locks of a worker that has no other tabs: they order its own host and its residents (L1, L4). */
import type { HeldLock, LockService } from '../tabs/browser.js'

interface Request {
  readonly lock: HeldLock
  grant(): void
}

export class LocalLocks implements LockService {
  /** By name. The first request of a queue holds the lock. */
  readonly #queues = new Map<string, Request[]>()

  async hold(name: string, options: Parameters<LockService['hold']>[1] = {}): Promise<HeldLock | null> {
    const { ifAvailable, steal, signal } = options
    signal?.throwIfAborted()
    if (ifAvailable && this.#queues.has(name)) return null
    const queue = this.#queues.get(name) ?? []
    this.#queues.set(name, queue)
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        request.lock.release()
        reject(signal?.reason)
      }
      const request: Request = {
        lock: { release: () => this.#remove(name, request), onlost: null },
        grant: () => {
          signal?.removeEventListener('abort', abort)
          resolve(request.lock)
        },
      }
      signal?.addEventListener('abort', abort)
      if (steal) {
        const [holder] = queue.splice(0, 1, request)
        if (holder) setImmediate(() => holder.lock.onlost?.())
      } else queue.push(request)
      if (queue[0] === request) request.grant()
    })
  }

  async heldNames(): Promise<readonly string[]> {
    return [...this.#queues.keys()]
  }

  #remove(name: string, request: Request): void {
    const queue = this.#queues.get(name) ?? []
    const at = queue.indexOf(request)
    if (at < 0) return
    queue.splice(at, 1)
    if (queue.length === 0) this.#queues.delete(name)
    else if (at === 0) queue[0]?.grant()
  }
}
