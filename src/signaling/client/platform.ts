/** Where a page's signaling client gets sockets, time and random numbers. */

/** The used part of a WebSocket. The browser's and the one of the `ws` package both fit. */
export interface WebSocketLike {
  binaryType?: string
  /** True if the server is in this process, so that the socket cannot break unnoticed. */
  readonly isLocal?: boolean
  /** Only a stream of a shared socket calls it: a frame for another room has shown that the server is alive. */
  onalive?: (isPong: boolean) => void
  /** Its pong is overdue: it stays open, and the next dial needs another socket. A socket without this is closed instead. */
  doubt?(): void
  send(data: string | Uint8Array<ArrayBuffer>): void
  close(code?: number, reason?: string): void
  addEventListener(type: 'open' | 'error', listener: () => void): void
  addEventListener(type: 'message', listener: (event: { data: unknown }) => void): void
  addEventListener(type: 'close', listener: (event: { code: number; reason: string }) => void): void
}

/** The source of sockets, time and random numbers. */
export interface ChannelPlatform {
  createSocket(url: string): WebSocketLike
  /** From 0 to below 1. */
  random(): number
  /** Ms on a clock that never goes back. */
  now(): number
  /** Returns a function that cancels the timer. */
  setTimer(run: () => void, ms: number): () => void
}

/**
 * The page's own platform, with the given parts instead. Reads the globals when it is called, not
 * when this file is imported.
 */
export function createPlatform(options: Partial<ChannelPlatform>): ChannelPlatform {
  return {
    createSocket: options.createSocket ?? nativeSockets(),
    random: options.random ?? Math.random,
    now: options.now ?? (() => performance.now()),
    setTimer:
      options.setTimer ??
      ((run, ms) => {
        const timer = setTimeout(run, ms)
        return () => clearTimeout(timer)
      }),
  }
}

function nativeSockets(): (url: string) => WebSocketLike {
  const { WebSocket } = globalThis
  if (typeof WebSocket !== 'function')
    throw new TypeError('createSocket: expected one, since this platform has no WebSocket')
  return (url) => new WebSocket(url)
}
