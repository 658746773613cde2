/** Checks that this page has what a room needs. */
import { type Missing, UnsupportedError } from './errors.js'
import type { Joining } from './options.js'

/**
 * Thrown on servers, in workers, and in jsdom and happy-dom, which have a window but neither
 * workers nor `isSecureContext`.
 */
const noPage =
  'join() works only in the page of a browser: this environment has no window with workers, IndexedDB and Web Locks. ' +
  "In a unit test (Node, jsdom, happy-dom) install a page of 'comity/testing', or run the test in a browser; on a server, import it and join in the page"

/** Throws an `UnsupportedError` that names what is missing. */
export function requirePlatform({
  links,
  urls,
  transports,
  storage,
  serverRelay,
}: Pick<Joining, 'links' | 'urls' | 'transports' | 'storage' | 'serverRelay'>): void {
  const isPage = typeof window !== 'undefined' && typeof window.isSecureContext === 'boolean'
  if (!isPage) throw new UnsupportedError('workers', noPage)
  if (!window.isSecureContext) {
    throw new UnsupportedError(
      'secure-context',
      `${location.origin} is not a secure context, so the browser has no Web Locks and no WebCrypto here: use https or localhost`,
    )
  }
  const need = (isThere: boolean, missing: Missing, name: string, remedy = 'update it, or use another one') => {
    if (!isThere) throw new UnsupportedError(missing, `this browser has no ${name}: ${remedy}`)
  }
  const mayRelay = serverRelay && urls.length > 0
  const needsWebRtc = links === 'webrtc' || (!mayRelay && urls.length + transports.length > 0)
  need(typeof Worker !== 'undefined', 'workers', 'workers')
  need(
    Boolean(navigator.locks),
    'web-locks',
    'Web Locks',
    'exclude this site from Lockdown Mode, or update the browser',
  )
  need('throwIfAborted' in AbortSignal.prototype, 'web-locks', 'AbortSignal.throwIfAborted')
  need(storage === 'memory' || typeof indexedDB !== 'undefined', 'indexeddb', 'IndexedDB')
  need(!needsWebRtc || typeof RTCPeerConnection === 'function', 'webrtc', 'WebRTC, and no signaling server relays')
}

/** Throws an `UnsupportedError` in Firefox before 126, where `call` would miss the room's Yjs documents. */
export function requireDatabaseList(call: string): void {
  if (typeof indexedDB.databases === 'function') return
  throw new UnsupportedError('indexeddb', `${call} needs indexedDB.databases(), which this browser lacks: update it`)
}
