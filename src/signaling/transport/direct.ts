/** What a transport of Comity's own tells a room, beyond the two functions that an app writes. */
import type { SignalingTransport } from './transport.js'

/** Registered, so that it is the same in two bundles of one page. */
export const direct: unique symbol = Symbol.for('comity.direct')

/** A transport without a service, which knows the devices that it reaches. */
export interface Direct {
  /** What helps a page that finds too few members, for `onWaiting` and the console. */
  readonly remedy: string
  /** True while no other device gets its messages. */
  isAlone(): boolean
  /** Calls `listener` whenever more devices get its messages, until `signal` aborts. */
  onReach(listener: () => void, signal: AbortSignal): void
}

export function directOf(transport: SignalingTransport): Direct | undefined {
  return (transport as { [direct]?: Direct })[direct]
}
