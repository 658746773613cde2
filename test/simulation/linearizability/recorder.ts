import type { Operation } from './history.js'

/** An operation that is being recorded. Its outcome is unknown until it has returned. */
export interface Recorded {
  returned(output: unknown, at: number): void
  /** The operation did not take effect before this time. */
  notBefore(at: number): void
  /** The operation surely had no effect and returned no information, so it is removed. */
  dropped(): void
}

/** Records operations when they are called and when they return. */
export class Recorder {
  readonly #operations = new Set<Operation>()

  get history(): Operation[] {
    return [...this.#operations]
  }

  call(called: Pick<Operation, 'client' | 'op' | 'key' | 'input' | 'call'>): Recorded {
    const operation = { ...called, output: null as unknown, return: null as number | null }
    this.#operations.add(operation)
    return {
      returned: (output, at) => Object.assign(operation, { output, return: Math.max(at, operation.call) }),
      notBefore: (at) => Object.assign(operation, { call: Math.max(at, operation.call) }),
      dropped: () => this.#operations.delete(operation),
    }
  }
}
