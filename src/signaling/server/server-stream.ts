/** The server's end of one room's stream in a shared socket: what a `Connection` uses of a WebSocket. */
import { EventEmitter } from 'node:events'
import { refusals } from '../protocol.js'
import { type Frame, writeControl, writeStreamFrame } from '../stream-frame.js'

/** A waiting frame counts as at least this many bytes, so that a limit of bytes also bounds the number of frames. */
const frameBytesMin = 64

/** Frames in order, and their size. */
export class FrameQueue<F extends Frame> {
  bytes = 0
  #frames: F[] = []

  push(frame: F): void {
    this.#frames.push(frame)
    this.bytes += Math.max(frame.length, frameBytesMin)
  }

  shift(): F | undefined {
    const frame = this.#frames.shift()
    if (frame !== undefined) this.bytes -= Math.max(frame.length, frameBytesMin)
    return frame
  }

  /** Returns the frames that waited. */
  clear(): F[] {
    this.bytes = 0
    return this.#frames.splice(0)
  }
}

/** What a stream needs of its socket. */
export interface StreamCarrier {
  /** The stream has a new frame in `outgoing`. */
  flush(stream: ServerStream): void
  /** Sends at once, ahead of the frames that wait. */
  write(frame: Frame): void
  /** While any reason is set, the socket reads nothing. */
  setPaused(reason: object, isPaused: boolean): void
  ended(stream: ServerStream): void
}

/** Emits `message` and `close` like a WebSocket, and `overflow` when it has to make room in the socket's buffer. */
export class ServerStream extends EventEmitter {
  readonly number: number
  readonly outgoing: FrameQueue<Frame> = new FrameQueue()
  /** The frames that have arrived during `hold`. */
  readonly held: FrameQueue<Frame> = new FrameQueue()
  readonly #carrier: StreamCarrier
  #isHolding = false
  #isOpen = true

  constructor(number: number, carrier: StreamCarrier) {
    super()
    this.number = number
    this.#carrier = carrier
  }

  get bufferedAmount(): number {
    return this.outgoing.bytes
  }

  send(frame: Frame): void {
    if (!this.#isOpen) return
    this.outgoing.push(writeStreamFrame(this.number, frame))
    this.#carrier.flush(this)
  }

  /** Of the frames that wait, only a last text is still sent: the reason of a refusal. */
  close(code: number, reason: string): void {
    if (!this.#isOpen) return
    const last = this.outgoing.clear().at(-1)
    this.held.clear()
    this.end(code)
    if (typeof last === 'string' && code !== refusals.slow) this.#carrier.write(last)
    this.#carrier.write(writeStreamFrame(this.number, writeControl({ type: 'close', code, reason })))
  }

  /** Stops reading the whole socket, for a cause that all rooms have. */
  pause(): void {
    this.#carrier.setPaused(this, true)
  }

  /** Stops reading this stream alone. */
  hold(): void {
    this.#isHolding = true
  }

  /** Ends `pause` and `hold`. */
  resume(): void {
    this.#isHolding = false
    this.#carrier.setPaused(this, false)
    while (!this.#isHolding && this.held.bytes > 0) this.readHeld()
  }

  receive(body: Buffer, isBinary: boolean): void {
    // A copy, since the body is a view that keeps all that the socket has read with it.
    if (this.#isHolding) this.held.push(isBinary ? new Uint8Array(body) : body.toString())
    else this.emit('message', body, isBinary)
  }

  /** Passes on the oldest held frame, also during `hold`. */
  readHeld(): void {
    const frame = this.held.shift()
    if (typeof frame === 'string') this.emit('message', Buffer.from(frame), false)
    else if (frame) this.emit('message', frame, true)
  }

  /** Ends the stream and sends nothing. Held frames are read first, since a goodbye may be among them. */
  end(code: number): void {
    while (this.held.bytes > 0) this.readHeld()
    if (!this.#isOpen) return
    this.#isOpen = false
    this.outgoing.clear()
    this.#carrier.ended(this)
    this.emit('close', code)
  }
}
