import { whenAborted } from '../client/aborted.js'

/** The listeners of one event between the parts of the records. They are called at once, and in order. */
export class Listeners<A extends readonly unknown[] = []> {
  readonly #all = new Set<(...given: A) => void>()

  add(listener: (...given: A) => void, until: AbortSignal): void {
    this.#all.add(listener)
    whenAborted(until, () => this.#all.delete(listener))
  }

  readonly tell = (...given: A): void => {
    for (const listener of [...this.#all]) if (this.#all.has(listener)) listener(...given)
  }
}
