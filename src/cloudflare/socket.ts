/**
 * A Worker's WebSocket as a `ServerSocket`. The runtime has no ping, no pause and no `bufferedAmount`, and queues
 * without a limit. So this class judges a client by the frames that it sends.
 */
import { EventEmitter } from 'node:events'
import { closeCodes, type Refusal, refusals } from '../signaling/protocol.js'
import type { SignalingLimits } from '../signaling/server/limits.js'
import { abnormalCloseCode, type ServerSocket } from '../signaling/server/server-socket.js'
import { FrameQueue } from '../signaling/server/server-stream.js'
import { type Frame, pingFrame } from '../signaling/stream-frame.js'
import type { RuntimeSocket } from './platform.js'

/** A socket is cut after this much silence, ms. A page pings after 20 s, but a hidden one may run its timers once a minute. */
const silenceMsMax = 90_000
/** The service refuses a frame of up to this many times `frameBytes` with a message. A larger one is not copied. */
const payloadFactor = 2
const closedState = 3

export class WorkerSocket extends EventEmitter implements ServerSocket {
  readonly OPEN = 1
  /** The runtime takes each frame at once. `send` has its own limit. */
  readonly bufferedAmount = 0
  readyState: number = this.OPEN
  readonly #socket: RuntimeSocket
  readonly #limits: SignalingLimits
  /** The frames that have arrived during a pause. */
  readonly #held = new FrameQueue<Frame>()
  readonly #onRefusal: ((reason: Refusal) => void) | undefined
  #isPaused = false
  #heardAt = Date.now()
  /** The bytes sent since the client's last frame other than a ping. A page that reads acknowledges its packets. */
  #unansweredBytes = 0

  constructor(socket: RuntimeSocket, limits: SignalingLimits, onRefusal?: (reason: Refusal) => void) {
    super()
    this.#onRefusal = onRefusal
    this.#socket = socket
    this.#limits = limits
    socket.binaryType = 'arraybuffer'
    socket.accept()
    socket.addEventListener('message', ({ data }) =>
      this.#onFrame(typeof data === 'string' ? data : new Uint8Array(data)),
    )
    socket.addEventListener('close', ({ code }) => this.#onClose(code))
    socket.addEventListener('error', () => this.#end(abnormalCloseCode, closeCodes.lost, ''))
  }

  send(frame: Frame): void {
    if (this.readyState !== this.OPEN) return
    this.#unansweredBytes += frame.length
    try {
      if (this.#unansweredBytes > this.#limits.bufferedBytes) this.#refuse('slow')
      else this.#socket.send(frame)
    } catch {
      this.terminate()
    }
  }

  close(code: number, reason: string): void {
    this.#end(closeCodes.lost, code, reason)
  }

  terminate(): void {
    this.close(closeCodes.lost, '')
  }

  /** The client's own frames stand for pongs. A `SharedSocket` would miss a pong that came within this call. */
  ping(): void {
    if (Date.now() - this.#heardAt >= silenceMsMax) this.terminate()
    else queueMicrotask(() => this.emit('pong'))
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    this.#isPaused = false
    queueMicrotask(() => this.#read())
  }

  #onFrame(frame: Frame): void {
    if (this.readyState !== this.OPEN) return
    this.#heardAt = Date.now()
    if (frame !== pingFrame) this.#unansweredBytes = 0
    if (frame.length > this.#limits.frameBytes * payloadFactor) this.#refuse('too-large')
    else this.#held.push(frame)
    this.#read()
    if (this.#held.bytes > this.#limits.bufferedBytes) this.#refuse('rate')
  }

  #read(): void {
    while (!this.#isPaused && this.#held.bytes > 0) this.#readOne()
  }

  #readOne(): void {
    const frame = this.#held.shift()
    if (frame !== undefined) this.emit('message', Buffer.from(frame), typeof frame !== 'string')
  }

  /** Held frames are read first, since a goodbye may be among them. */
  #onClose(code: number): void {
    while (this.#held.bytes > 0) this.#readOne()
    this.#end(code, closeCodes.normal, '')
  }

  #refuse(reason: Refusal): void {
    this.#onRefusal?.(reason)
    this.close(refusals[reason], reason)
  }

  /** Does not wait for the client's answer, since the runtime cannot cut a socket that gives none. */
  #end(codeForService: number, codeForClient: number, reason: string): void {
    if (this.readyState !== this.OPEN) return
    this.readyState = closedState
    this.#held.clear()
    try {
      this.#socket.close(codeForClient, reason)
    } catch {
      // The runtime repeats the error with which the socket has failed.
    }
    queueMicrotask(() => this.emit('close', codeForService))
  }
}
