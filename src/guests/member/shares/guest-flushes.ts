/** Runs the `flush()` of a member's provider for its guests: one at a time, for all guests that wait (U8). */
import type { ComityError } from '../../../client/errors.js'
import { statusListenersOf } from '../../../client/status-listeners.js'
import type { Provider } from './document-share.js'
import type { Seat, ShareContext } from './shares.js'

type Done = (isStored: boolean) => void

export class GuestFlushes {
  readonly #context: ShareContext
  readonly #provider: Provider
  readonly #waiting = new Map<Seat, Done>()
  #running: AbortController | null = null
  /** True from a failed flush to the next good one. A guest must not flood `onError`. */
  #isFailing = false

  constructor(context: ShareContext, provider: Provider) {
    this.#context = context
    this.#provider = provider
    statusListenersOf(context.room).add(this.#review)
  }

  /** `done` is called after a flush that began after this call, unless a later call for this guest takes its place. */
  add(seat: Seat, done: Done): void {
    this.#waiting.set(seat, done)
    this.#review()
  }

  delete(seat: Seat): void {
    this.#waiting.delete(seat)
  }

  close(): void {
    statusListenersOf(this.#context.room).delete(this.#review)
    this.#waiting.clear()
    this.#running?.abort()
  }

  /** A flush without a majority is a waiting call, which would begin a fork under `partition: 'continue'`. */
  readonly #review = (): void => {
    if (this.#context.room.status !== 'ready') this.#running?.abort()
    else if (!this.#running && this.#waiting.size > 0) void this.#run()
  }

  async #run(): Promise<void> {
    const covered = [...this.#waiting]
    this.#running = new AbortController()
    const { signal } = this.#running
    const error = await this.#provider.flush({ signal }).then(
      () => null,
      (error: ComityError) => error,
    )
    this.#running = null
    if (!signal.aborted) {
      if (error && !this.#isFailing) this.#context.fail(error)
      this.#isFailing = error !== null
      for (const [seat, done] of covered) {
        if (this.#waiting.get(seat) === done) this.#waiting.delete(seat)
        done(error === null)
      }
    }
    this.#review()
  }
}
