/**
 * The most steps that wait for one value. A room of locks alone adds a few a minute, and a peer that
 * shows its cursor 20 a second. So the memory is bounded, and a slow download is far from the limit.
 */
const waitingMax = 20_000

/** A value whose code a browser's worker loads after its start, and the steps that wait for it. */
export class Late<T extends object> {
  #value: T | null = null
  readonly #waiting: ((value: T) => void)[] = []
  readonly #hurry: () => void

  /** `hurry` is called whenever a step needs the value and it has not arrived. */
  constructor(hurry: () => void) {
    this.#hurry = hurry
  }

  /** A value that is there from the start. */
  static of<T extends object>(value: T): Late<T> {
    const late = new Late<T>(() => {})
    late.arrive(value)
    return late
  }

  /** Null until the value has arrived. */
  get value(): T | null {
    return this.#value
  }

  /** Runs the steps that have waited, in their order. */
  arrive(value: T): void {
    this.#value = value
    for (const step of this.#waiting.splice(0)) step(value)
  }

  /** Runs the step now, or when the value arrives. Throws if too many steps wait. */
  whenHere(step: (value: T) => void): void {
    if (this.#value) step(this.#value)
    else if (this.#waiting.push(step) > waitingMax)
      throw new Error(
        "the rest of the worker's code has not loaded, and too many messages wait for it: reload the page",
      )
  }

  /** Like `whenHere`, for a step that a page or a peer waits for: asks for the value at once. */
  need(step: (value: T) => void): void {
    if (!this.#value) this.#hurry()
    this.whenHere(step)
  }

  /** Makes another value from this one. `run` may guard the making and the waiting steps, or leave them out. */
  map<U extends object>(make: (value: T) => U, run: (arrival: () => void) => void = (arrival) => arrival()): Late<U> {
    if (this.#value) return Late.of(make(this.#value))
    const made = new Late<U>(this.#hurry)
    this.whenHere((value) => run(() => made.arrive(make(value))))
    return made
  }
}
