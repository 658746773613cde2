/** Apart from its class, so that the package's declarations do not lead into the simulator. */
import type { forget, join } from '../client/join.js'
import type { Subscription } from '../client/observable.js'
import type { Visit, VisitOptions } from '../guests/guest/types.js'
import type { UnsentWorkOptions } from '../shared/unsent-marks.js'

/** A page in a tab of its own. It can join any number of rooms. */
export interface TestPage {
  /** The name of its browser, for `partition` and for further tabs. */
  readonly browser: string
  /** As `join` of `comity`, in this page. Rejects with the code `room-left` once the page has ended. */
  readonly join: typeof join
  /** As `forget` of `comity`, in this page. */
  readonly forget: typeof forget
  /** As `hasUnsentWork` of `comity/mailbox`, in this page. */
  readonly hasUnsentWork: (name: string, options?: UnsentWorkOptions) => Promise<boolean>
  /** As `visit` of `comity/guests`, in this page. It finds the pages that call `serveGuests`, and needs no `signaling`. */
  readonly visit: (ticket: string, options?: Partial<VisitOptions>) => Promise<Visit>
  /**
   * Makes `join` and `forget` of `comity`, `hasUnsentWork` of `comity/mailbox` and `visit` of `comity/guests` use this
   * page, until the result is disposed or the network is closed. Of several installed pages the last one counts.
   */
  install(): Subscription
  /** Closes the tab. Its peers say goodbye, so that its locks are free at once. Its calls end as in `crash`. */
  close(): void
  /** Ends the page without a goodbye. Its rooms fall silent, and their calls never settle, except `leave`. */
  crash(): void
  /** Stops the page's peers for this many virtual ms, without notice. Throws `TypeError` or `RangeError`. */
  freeze(ms: number): void
}
