/** What the service needs of a socket. The package `ws` has it, and so have the adapters for a keeper and for Cloudflare. */
import type { Frame } from '../stream-frame.js'

export interface ServerSocket {
  /** Equals `OPEN` until a close begins. */
  readonly readyState: number
  readonly OPEN: number
  /** The bytes that were sent and that the client may not have read yet. */
  readonly bufferedAmount: number
  /** Calls `onSent` once the frame no longer counts in `bufferedAmount`. Does nothing on a closed socket. */
  send(frame: Frame, onSent?: () => void): void
  close(code: number, reason: string): void
  /** Ends the socket without waiting for the client. */
  terminate(): void
  /** A live client causes a `pong`. */
  ping(): void
  /** Emits no `message` until `resume`. Bun's `ws` has neither method. */
  pause?(): void
  resume?(): void
  on(event: 'message', listener: (data: Buffer, isBinary: boolean) => void): unknown
  on(event: 'ping' | 'pong', listener: () => void): unknown
  /** The socket closes itself after an error. */
  on(event: 'error', listener: (error: Error & { code?: string }) => void): unknown
  /** Emitted exactly once, and never within a call of `close` or `terminate`. */
  on(event: 'close', listener: (code: number) => void): unknown
  removeAllListeners(event: string): unknown
}

/** The code with which a socket reports a close frame that has none. */
export const noCloseCode = 1005
/** The code with which a socket reports an end without a valid close frame. */
export const abnormalCloseCode = 1006
