/** What guests and their members are given: by the browser, by `comity/node`, or by `comity/testing`. */
import type { TextStorage } from '../client/page/platform.js'
import { afterQueued } from '../shared/after-queued.js'
import { browserLocks } from '../shared/browser-locks.js'
import { type ChannelPlatform, createPlatform } from '../signaling/client/platform.js'
import { type Direct, RtcDirect } from './direct.js'

export interface PageEvents {
  /** The page closes, or goes into the back/forward cache. */
  hide(): void
  /** The page is no longer visible. */
  hidden?(): void
  /** The page is visible again, or has its network back. */
  wake(): void
}

export interface GuestPlatform extends ChannelPlatform {
  /** Null without WebRTC. Throws if the browser refuses another connection. */
  readonly createDirect: ((iceServers: RTCIceServer[]) => Direct) | null
  /** Stands in for the option `signaling` if the server is a simulated one. */
  readonly signaling?: string
  /** True for a page that its user does not see, which the browser may soon slow down or freeze. */
  isHidden(): boolean
  /** Runs the callback in a new task, without a timer. Absent where timers are never delayed. */
  afterQueued?(run: () => void): void
  /** Where a guest keeps the secret of its `user`, and its pending actions and edits. May throw. */
  storage(): TextStorage | null
  /** The Web Locks of a browser, by which its tabs agree on that secret. Absent outside a secure context. */
  readonly locks?: LockManager | undefined
  /** Returns a function that ends the events. */
  listen(events: PageEvents): () => void
}

/** The platform of a peer outside a browser, which says how its guests are served. */
export interface ServingPlatform {
  guestPlatform(): GuestPlatform
}

/** The pages that `comity/testing` has installed. The last one stands in for the browser's page. */
export const installed: GuestPlatform[] = []

/** Throws `TypeError` where there is no page. */
export function browserPlatform(): GuestPlatform {
  if (typeof document === 'undefined')
    throw new TypeError("visit() of comity/guests needs a page: in Node, import it from 'comity/node'")
  const Connection = globalThis.RTCPeerConnection
  return {
    ...createPlatform({}),
    createDirect: Connection ? (iceServers) => new RtcDirect(Connection, iceServers) : null,
    isHidden: () => document.visibilityState === 'hidden',
    afterQueued,
    storage: () => localStorage,
    locks: browserLocks,
    listen({ hide, hidden, wake }) {
      const listening = new AbortController()
      const options = { signal: listening.signal }
      addEventListener('pagehide', hide, options)
      addEventListener('pageshow', wake, options)
      addEventListener('online', wake, options)
      const changed = (): void => (document.visibilityState === 'visible' ? wake() : hidden?.())
      document.addEventListener('visibilitychange', changed, options)
      return () => listening.abort()
    },
  }
}
