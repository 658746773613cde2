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
  async remove(handle: object, linger: number): Promise<void> {
    this.#open.delete(handle)
    if (!this.isEmpty) return
    this.stopLingering()
    if (linger === 0) await this.#leave()
    else this.#timer = this.#clock.after(linger, this.#leave)
  }

  stopLingering(): void {
    this.#timer?.cancel()
    this.#timer = null
  }
}
