/** Runs `work` once all earlier work has ended, well or not, and settles as `work` does. */
export type InTurn = <T>(work: () => T | Promise<T>) => Promise<T>

/** A new queue of work, in which one piece runs at a time. */
export function createTurns(): InTurn {
  let last: Promise<unknown> = Promise.resolve()
  return (work) => {
    const result = last.then(work)
    last = result.catch(() => {})
    return result
  }
}
