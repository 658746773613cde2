/**
 * Opens signaling sockets while the worker is loaded. TCP, TLS and the upgrade take three round
 * trips, and only the first frame needs the worker's identity.
 */
import type { WebSocketLike } from '../../../signaling/client/platform.js'

/** An unused socket is closed after this long, ms: half the time that a server waits for the first frame. */
export const keepMs = 5_000

const spare = new Map<string, WebSocket>()

/**
 * Keeps `dialed` unless it has closed, or else dials. Never throws. If this dial fails, the signaling
 * client dials by itself and reports the cause.
 */
export function dialEarly(url: string, dialed?: WebSocket): void {
  if (spare.has(url)) return
  try {
    const socket = dialed && dialed.readyState <= WebSocket.OPEN ? dialed : new WebSocket(url)
    spare.set(url, socket)
    const drop = (): void => {
      if (spare.get(url) !== socket) return
      spare.delete(url)
      socket.close()
    }
    // A server that speaks first refuses the page.
    for (const type of ['message', 'close']) socket.addEventListener(type, drop, { once: true })
    setTimeout(drop, keepMs)
  } catch {
    // The page may not use this URL.
  }
}

/** The early socket to that server, or a new one. Either fires `open` after this call. */
export function takeSocket(url: string): WebSocketLike {
  const socket = spare.get(url) ?? new WebSocket(url)
  spare.delete(url)
  if (socket.readyState === WebSocket.OPEN) queueMicrotask(() => socket.dispatchEvent(new Event('open')))
  return socket
}
