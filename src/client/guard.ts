/** A page survives an uncaught error, and a process of Node does not. So a keeper sets a guard while it runs (W3). */

export interface Guard {
  /** Takes an error that a page would report as uncaught. */
  report(error: unknown): void
  /** Takes what a callback of the app has returned, and reports its rejection. */
  result(returned: unknown): void
  /** Reports the errors of the listeners that are added to the target from now on. */
  listeners(target: EventTarget): void
}

/** Undefined in a page, and in a process without a keeper. */
export let guard: Guard | undefined

export function setGuard(next: Guard | undefined): void {
  guard = next
}

/** Passes on the result of a callback that must not be async. If it is, a keeper logs its rejection. */
export function guarded<T>(returned: T): T {
  guard?.result(returned)
  return returned
}
