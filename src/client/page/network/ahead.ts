/** Opens a signaling socket before the code of the network has come. Later each step of its handshake would wait behind a download. */
import { ahead } from '../../../shared/ahead.js'

/** A socket that no room has taken is closed after this long, ms: half the time that a server waits for the first frame. */
const takenWithin = 5_000

/** Does nothing if the page has dialed that `ws:` or `wss:` URL already. Never throws. */
export function dialAhead(url: string): void {
  const socket = dial(url)
  if (!socket) return
  const { sockets } = ahead()
  sockets.set(url, socket)
  // A server that speaks first refuses the page.
  socket.onmessage = () => sockets.get(url) === socket && socket.close()
  setTimeout(() => sockets.get(url) === socket && socket.close(), takenWithin)
}

/** The socket that was dialed ahead, or a new one. Undefined if the page may not use this URL, which the signaling client reports. */
export function dial(url: string): WebSocket | undefined {
  const { sockets } = ahead()
  const early = sockets.get(url)
  sockets.delete(url)
  try {
    return early && early.readyState <= WebSocket.OPEN ? early : new WebSocket(url)
  } catch {
    return undefined
  }
}
