/**
 * A WebSocket between a keeper and the signaling server of its own process, in memory. So a kept room
 * needs no port, no token and no file descriptor.
 */
import { EventEmitter } from 'node:events'
import type { WebSocketLike } from '../signaling/client/platform.js'

/** The server's end: what a `Connection` uses of the package `ws`. */
export class ServerEnd extends EventEmitter {
  readonly OPEN = 1
  readonly readyState = 1
  readonly bufferedAmount = 0
  readonly #socket: LocalSocket
  /** The events that wait while the server reads nothing. Null while it reads. */
  #held: (() => void)[] | null = null

  constructor(socket: LocalSocket) {
    super()
    this.#socket = socket
  }

  send(frame: string | Uint8Array): void {
    const data = typeof frame === 'string' ? frame : new Uint8Array(frame).buffer
    setImmediate(() => this.#socket.emit('message', { data }))
  }

  close(code: number, reason: string): void {
    this.#socket.close(code, reason)
  }

  terminate(): void {
    this.#socket.close()
  }

  ping(): void {
    this.emit('pong')
  }

  pause(): void {
    this.#held ??= []
  }

  resume(): void {
    const held = this.#held ?? []
    this.#held = null
    for (const event of held) this.arrive(event)
  }

  /** Runs the event now, or when the server reads again. */
  arrive(event: () => void): void {
    if (this.#held) this.#held.push(event)
    else event()
  }
}

/** The keeper's end. Frames pass in order, each in a task of its own. */
export class LocalSocket extends EventEmitter implements WebSocketLike {
  readonly serverEnd: ServerEnd = new ServerEnd(this)
  readonly isLocal = true
  #isClosed = false

  constructor() {
    super()
    setImmediate(() => this.emit('open'))
  }

  addEventListener(type: string, listener: (event: never) => void): void {
    this.on(type, listener as (event: unknown) => void)
  }

  send(frame: string | Uint8Array): void {
    if (this.#isClosed) return
    const data = Buffer.from(frame)
    this.#toServer('message', data, typeof frame !== 'string')
  }

  close(code = 1006, reason = ''): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#toServer('close', code)
    setImmediate(() => this.emit('close', { code, reason }))
  }

  #toServer(type: string, ...details: unknown[]): void {
    setImmediate(() => this.serverEnd.arrive(() => this.serverEnd.emit(type, ...details)))
  }
}
