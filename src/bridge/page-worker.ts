/** A running worker, as its page sees it: the lives of the page's rooms in it, and its end. */

import type { Envelope, LateScript, PageMessage, WorkerMessage, WorkerNews } from '../contract/protocol.js'
import type { LossListener } from '../shared/data-loss.js'
import type { Failure } from '../shared/failure.js'
import { completeWorkers, whenLateSource } from './late-script.js'
import { LifeEndpoint } from './life-endpoint.js'
import { WorkerPort } from './port.js'

/**
 * How long a worker stays after a host in it has lost its identity, ms. The host's last transaction
 * may be queued behind that of the tab that took the log over, which takes up to some seconds. If
 * WebKit ends a worker with a queued transaction, the database stays locked for all later workers.
 */
const drainFor = 10_000

const died: Failure = {
  code: 'internal',
  message: "the page's worker was ended, by a call of terminate() or by the browser",
}

export class PageWorker {
  readonly #worker: Worker
  readonly #onRetired: () => void
  readonly #lives: Map<number, LifeEndpoint> = new Map()
  readonly #retired: AbortController = new AbortController()
  #lastLife = 0
  /** The lives that have ended within `drainFor`, and may still have a transaction. */
  #draining = 0
  /** The Web Locks that the page shares with the worker. Set when the worker runs. */
  #locks: Promise<LockManager> | undefined
  /** Has those locks, if they are not the page's own. */
  #frame: HTMLIFrameElement | undefined
  /** That of the first life. */
  #browserId: string | undefined

  /** `locks` are the browser's own Web Locks. `onRetired` is called when the worker takes no more lives. */
  constructor(worker: Worker, locks: LockManager, onRetired: () => void, onDataLoss?: LossListener) {
    this.#worker = worker
    this.#onRetired = onRetired
    const receive = ({ data }: MessageEvent<Envelope | WorkerNews | null>): void => {
      if (!data) return
      if ('life' in data) this.#lives.get(data.life)?.deliver(data.message)
      else if (data.comity === 'running') this.#watch(locks, data.lock)
      else if (data.comity === 'late') void completeWorkers()
      else if (data.comity === 'data-loss') onDataLoss?.(data.cause, data.database)
    }
    worker.addEventListener('message', receive)
    this.#retired.signal.addEventListener('abort', () => worker.removeEventListener('message', receive))
  }

  get isRetired(): boolean {
    return this.#retired.signal.aborted
  }

  /** Gives the worker its second script when the page has loaded it. `first` is the worker's first script. */
  complete(first: string): void {
    // The script gets the lines that it has in `worker.js`, so that one source map fits both.
    const above = '\n'.repeat(first.split('\n').length - 1)
    const post = (source: string) => this.#worker.postMessage({ lateSource: above + source } satisfies LateScript)
    whenLateSource(post, this.#retired.signal)
  }

  /** Begins a life. The worker ends, within the call, when the port of its last life is closed. */
  open(): WorkerPort {
    this.#lastLife += 1
    const life = this.#lastLife
    const endpoint = new LifeEndpoint(life, this.#worker)
    this.#lives.set(life, endpoint)
    return new WorkerPort(
      endpoint,
      (mustDrain) => this.#end(life, endpoint, mustDrain),
      ({ browserId }) => {
        this.#browserId ??= browserId
        // The site's storage was cleared, so new tabs may not see this worker's locks. The life goes to a new worker.
        if (browserId !== this.#browserId) {
          this.#onRetired()
          endpoint.deliver({ comity: 'lost', failure: null })
        }
        return this.#locks
      },
    )
  }

  #end(life: number, endpoint: LifeEndpoint, mustDrain: boolean): void {
    endpoint.postMessage({ comity: 'end' } satisfies PageMessage)
    endpoint.close()
    this.#lives.delete(life)
    if (mustDrain) {
      this.#draining += 1
      setTimeout(() => {
        this.#draining -= 1
        this.#endIfUnused()
      }, drainFor)
    }
    this.#endIfUnused()
  }

  #endIfUnused(): void {
    if (this.#lives.size > 0) return
    this.#retire()
    this.#frame?.remove()
    if (this.#draining === 0) this.#worker.terminate()
  }

  #retire(): void {
    if (this.isRetired) return
    this.#retired.abort()
    this.#onRetired()
  }

  /** A `Worker` has no event for its end. But the browser frees the lock that it holds. */
  #watch(locks: LockManager, name: string): void {
    const lose = (): void => {
      this.#retire()
      const lost: WorkerMessage = { comity: 'lost', failure: died }
      // Each in a microtask, so that an exception in one room does not keep the news from the others.
      for (const endpoint of this.#lives.values()) queueMicrotask(() => endpoint.deliver(lost))
    }
    const choose = (free: Lock | null): LockManager => (free && !this.isRetired && this.#frameLocks(lose)) || locks
    this.#locks = locks.request(name, { ifAvailable: true }, choose).catch(() => locks)
    // Rejects when the worker is retired.
    this.#locks.then((shared) => shared.request(name, { signal: this.#retired.signal }, lose)).catch(() => {})
  }

  /**
   * When a site's storage is cleared, Chromium gives it new Web Locks, and leaves an open page with the old ones. That
   * page finds the lock of its new worker free. A new frame has the same locks as the worker and as new tabs.
   */
  #frameLocks(onremoved: () => void): LockManager | undefined {
    this.#frame = document.createElement('iframe')
    this.#frame.style.display = 'none'
    // Outside the body, whose content an app may replace.
    const inner = document.documentElement.appendChild(this.#frame).contentWindow
    inner?.addEventListener('pagehide', onremoved)
    return inner?.navigator.locks
  }
}
