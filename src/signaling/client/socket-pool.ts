/**
 * The client's end of shared sockets. Each channel gets a stream that behaves like a socket of its
 * own. With a server that does not share, it is one. The pool has no timers: the channels notice
 * silence, and the pool decides whether that ends one stream or the socket.
 */

import { closeCodes, parseServerMessage, type Refusal, refusals } from '../protocol.js'
import {
  pingFrame,
  pongFrame,
  readControl,
  readStreamPrefix,
  streamMax,
  writeControl,
  writeStreamFrame,
} from '../stream-frame.js'
import type { WebSocketLike } from './platform.js'

type Sent = Parameters<WebSocketLike['send']>[0]

/** The refusals with which a server turns a whole socket away. They hold for every room that waits for it. */
const socketRefusals: readonly string[] = ['origin', 'address-full', 'server-full'] satisfies Refusal[]

const silence = 'the server did not answer'

export class SocketPool {
  readonly #dial: (url: string) => WebSocketLike
  readonly #sockets = new Set<PooledSocket>()

  /** `dial` returns a real socket that has yet to fire `open`. */
  constructor(dial: (url: string) => WebSocketLike) {
    this.#dial = dial
  }

  /** Whether another room would need no dial to this server. */
  hasPlace(url: string): boolean {
    return this.#withPlace(url) !== undefined
  }

  /** A stream to the server. It fires `open` after this call. Throws what `dial` throws. */
  open(url: string): WebSocketLike {
    const stream = new Stream()
    this.#place(url, stream, false)
    return stream
  }

  /** A shared socket to that server stays open without a stream: until it gets the next one, or the result is called. */
  keep(url: string): (() => void) | undefined {
    return this.#withPlace(url)?.keep()
  }

  #withPlace(url: string): PooledSocket | undefined {
    return [...this.#sockets].find((socket) => socket.url === url && socket.hasPlace)
  }

  #place(url: string, stream: Stream, isAlone: boolean): void {
    const found = isAlone ? undefined : this.#withPlace(url)
    if (found) {
      found.add(stream)
      return
    }
    const socket: PooledSocket = new PooledSocket(url, this.#dial(url), stream, {
      ended: () => this.#sockets.delete(socket),
      move: (waiting, isAlone) => {
        try {
          this.#place(url, waiting, isAlone)
        } catch (error) {
          waiting.end(closeCodes.lost, String(error))
        }
      },
    })
    this.#sockets.add(socket)
  }
}

class Stream implements WebSocketLike {
  onalive?: (isPong: boolean) => void
  /** Null once the stream has ended. */
  socket: PooledSocket | null = null
  /** Given with the first frame, since the server takes new numbers only in rising order. */
  number: number | null = null
  /** True from the stream's first frame or its ping until any frame arrives on the socket. */
  isUnanswered = false
  readonly #listeners: [type: string, listener: (event: never) => void][] = []

  addEventListener(type: string, listener: (event: never) => void): void {
    this.#listeners.push([type, listener])
  }

  send(frame: Sent): void {
    this.socket?.send(this, frame)
  }

  close(code: number = closeCodes.normal): void {
    const { socket } = this
    this.socket = null
    socket?.remove(this, code)
  }

  doubt(): void {
    this.socket?.doubt(this)
  }

  fire(type: 'open' | 'message' | 'close', event?: object): void {
    for (const [wanted, listener] of this.#listeners) if (wanted === type) listener(event as never)
  }

  /** Each room hears it in a microtask of its own, so that a listener that throws affects no other room. */
  end(code: number, reason: string): void {
    this.socket = null
    queueMicrotask(() => this.fire('close', { code, reason }))
  }
}

interface PoolEvents {
  ended(): void
  /** A stream that has not opened needs another socket. `isAlone`: one of its own. */
  move(stream: Stream, isAlone: boolean): void
}

class PooledSocket {
  readonly url: string
  readonly #socket: WebSocketLike
  readonly #pool: PoolEvents
  readonly #first: Stream
  readonly #streams = new Set<Stream>()
  /** `asking`: until the server's first frame, only the first stream is open. `plain`: the server does not share. */
  #state: 'asking' | 'shared' | 'plain' | 'ended' = 'asking'
  #roomsMax = 1
  #nextNumber = 0
  /** A ping is overdue, so new streams need another socket. */
  #isDoubted = false
  #isKept = false
  /** The stream whose ping is under way. That ping serves all streams. */
  #pinging: { readonly stream: Stream; readonly wantsPong: boolean } | null = null

  constructor(url: string, socket: WebSocketLike, first: Stream, pool: PoolEvents) {
    this.url = url
    this.#socket = socket
    this.#pool = pool
    this.#first = first
    this.add(first)
    socket.binaryType = 'arraybuffer'
    socket.addEventListener('open', () => first.socket === this && first.fire('open'))
    socket.addEventListener('message', ({ data }) => this.#onFrame(data))
    socket.addEventListener('close', ({ code, reason }) => this.#end(code, reason))
    // `close` follows. Without a listener the ws package would throw.
    socket.addEventListener('error', () => {})
  }

  get hasPlace(): boolean {
    if (this.#state !== 'shared') return this.#state === 'asking'
    if (this.#isDoubted) return false
    return this.#streams.size < this.#roomsMax && this.#nextNumber + this.#streams.size < streamMax
  }

  keep(): () => void {
    this.#isKept = this.#state === 'shared'
    return () => {
      if (this.#isKept && this.#streams.size === 0) this.#close(closeCodes.normal)
      this.#isKept = false
    }
  }

  add(stream: Stream): void {
    this.#isKept = false
    stream.socket = this
    this.#streams.add(stream)
    if (this.#state === 'shared') queueMicrotask(() => stream.socket === this && stream.fire('open'))
  }

  send(stream: Stream, frame: Sent): void {
    if (this.#state === 'shared' && frame === pingFrame) {
      this.#ping(stream, true)
      return
    }
    const isFirstFrame = stream.number === null
    stream.number ??= this.#nextNumber++
    // The first frame is an `enter`. Released servers ignore the field.
    const offers = isFirstFrame && stream === this.#first && typeof frame === 'string'
    this.#write(offers ? `${frame.slice(0, -1)},"shares":true}` : writeStreamFrame(stream.number, frame))
    // The pong tells a slow check of this room's token from a dead socket.
    if (isFirstFrame && this.#state === 'shared') this.#ping(stream, false)
  }

  remove(stream: Stream, code: number): void {
    this.#streams.delete(stream)
    const isDialOver = this.#state === 'asking' && stream === this.#first
    const isSilent = code === closeCodes.lost && (isDialOver || stream.isUnanswered)
    if (isSilent || isDialOver || (this.#streams.size === 0 && !this.#isKept)) {
      const waiting = isSilent ? [] : this.#takeWaiting()
      this.#close(code)
      for (const other of waiting) this.#pool.move(other, false)
    } else if (stream.number !== null) {
      this.#write(writeStreamFrame(stream.number, writeControl({ type: 'close', code, reason: '' })))
    }
  }

  /** Only that stream waits for the pong. The others dial again at once. */
  doubt(stream: Stream): void {
    this.#isDoubted = true
    for (const other of this.#streams) if (other !== stream) other.end(closeCodes.lost, silence)
    this.#streams.clear()
    this.#streams.add(stream)
  }

  #ping(stream: Stream, wantsPong: boolean): void {
    stream.isUnanswered = true
    if (this.#pinging) return
    this.#pinging = { stream, wantsPong }
    this.#write(pingFrame)
  }

  #onFrame(data: unknown): void {
    if (this.#state === 'asking') this.#onFirstFrame(data)
    else if (this.#state === 'plain') this.#first.fire('message', { data })
    else if (this.#state === 'shared') this.#onSharedFrame(data)
  }

  #onFirstFrame(data: unknown): void {
    const control = typeof data === 'string' ? readControl(data) : null
    const waiting = this.#takeWaiting()
    if (control?.type === 'shared') {
      this.#state = 'shared'
      this.#roomsMax = Math.floor(control.rooms)
      for (const stream of waiting) this.#pool.move(stream, false)
      return
    }
    this.#state = 'plain'
    const parsed = parseServerMessage(String(data))
    const isTurnedAway = parsed.ok && parsed.message.type === 'error' && socketRefusals.includes(parsed.message.code)
    for (const stream of waiting) {
      if (isTurnedAway) stream.fire('message', { data })
      else this.#pool.move(stream, true)
    }
    this.#first.fire('message', { data })
  }

  #onSharedFrame(data: unknown): void {
    // Any frame answers a ping, whose pong may be behind another room's packets. A pong also puts off
    // the next ping of every room, so that an idle page sends one for all.
    const isPong = data === pongFrame
    for (const stream of this.#streams) {
      if (isPong || stream.isUnanswered) stream.onalive?.(isPong)
      stream.isUnanswered = false
    }
    if (isPong) {
      const pinging = this.#pinging
      this.#pinging = null
      this.#isDoubted = false
      if (pinging?.wantsPong && pinging.stream.socket === this) pinging.stream.fire('message', { data })
    } else if (typeof data === 'string' || data instanceof ArrayBuffer) this.#deliver(data)
  }

  #deliver(data: string | ArrayBuffer): void {
    const { stream: number, bodyAt } = readStreamPrefix(typeof data === 'string' ? data : new Uint8Array(data))
    const body = bodyAt === 0 ? data : data.slice(bodyAt)
    const stream = [...this.#streams].find((open) => open.number === number)
    const control = typeof body === 'string' ? readControl(body) : null
    if (control?.type !== 'close') {
      stream?.fire('message', { data: body })
      return
    }
    if (control.code === refusals['socket-full']) this.#roomsMax = 0
    if (!stream) return
    this.#streams.delete(stream)
    stream.end(control.code, control.reason)
    if (this.#streams.size === 0) this.#close(closeCodes.lost)
  }

  /** Takes out the streams that wait for the server's first frame. */
  #takeWaiting(): Stream[] {
    const waiting = [...this.#streams].filter((stream) => stream !== this.#first)
    for (const stream of waiting) this.#streams.delete(stream)
    return waiting
  }

  #close(code: number): void {
    this.#end(closeCodes.lost, silence)
    this.#socket.close(code)
  }

  #end(code: number, reason: string): void {
    this.#state = 'ended'
    this.#pool.ended()
    for (const stream of this.#streams) stream.end(code, reason)
    this.#streams.clear()
  }

  #write(frame: Sent): void {
    try {
      this.#socket.send(frame)
    } catch {
      // The socket is no longer open. Its close event follows.
    }
  }
}
