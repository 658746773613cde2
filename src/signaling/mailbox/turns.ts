/** Runs the tasks of each box one after the other. */
export class Turns {
  /** The end of the last task of each box that has any. None of them rejects. */
  readonly #last = new Map<string, Promise<void>>()

  /** Settles as `task` does. */
  run<T>(box: string, task: () => Promise<T>): Promise<T> {
    const result = this.#last.get(box)?.then(task) ?? task()
    const end = (): void => {
      if (this.#last.get(box) === ended) this.#last.delete(box)
    }
    const ended: Promise<void> = result.then(end, end)
    this.#last.set(box, ended)
    return result
  }

  /** Resolves when the tasks that were given so far have ended. */
  async ended(): Promise<void> {
    await Promise.all(this.#last.values())
  }
}
