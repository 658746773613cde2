import type { Clock, Timer } from '../../../shared/instant.js'

/**
 * The open handles of a page on one room. Their peer lingers: it leaves the room some time after
 * the last handle was removed, unless another one is added before.
 */
export class Handles {
  readonly #open = new Set<object>()
  readonly #leave: () => Promise<void>
  readonly #clock: Clock
  #timer: Timer | null = null
  /** Counts the calls of `stopLingering`. */
  #round = 0
  /** The last wait of `stayFor`. */
  #asking: Promise<void> | undefined
  /** Resolves when the peer need not stay for the writes of any removed handle (S15). */
  written: Promise<unknown> = Promise.resolve()

  /** `leave` is called when the peer has lingered for long enough. */
  constructor(clock: Clock, leave: () => Promise<void>) {
    this.#clock = clock
    this.#leave = leave
  }

  get isEmpty(): boolean {
    return this.#open.size === 0
  }

  add(handle: object): void {
    this.#open.add(handle)
    this.stopLingering()
  }

  /** If this was the last handle, the peer leaves after `linger` ms. With 0, waits until it has. */
  async remove(handle: object, linger: number, written?: Promise<void>): Promise<void> {
    this.written = this.written.then(() => written)
    this.#open.delete(handle)
    if (!this.isEmpty) return
    this.stopLingering()
    const round = this.#round
    const leave = async (): Promise<void> => {
      await this.written
      if (this.#asking) await this.#asking
      if (round === this.#round) await this.#leave()
    }
    if (linger === 0) await leave()
    else this.#timer = this.#clock.after(linger, leave)
  }

  /** Delays the end of the lingering until the task after the answer, so that its caller can add a handle. */
  async stayFor<T>(answer: Promise<T> | undefined): Promise<T | undefined> {
    this.#asking = answer?.then(() => new Promise<void>((resolve) => this.#clock.after(0, resolve)))
    return answer
  }

  stopLingering(): void {
    this.#round += 1
    this.#timer?.cancel()
    this.#timer = null
  }
}
