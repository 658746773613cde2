/**
 * The server's end of a socket that several rooms share. Each stream gets a `Connection`, with the
 * rate and the refusals of a socket. This class bounds what the streams take together, and lets
 * them send in turns.
 */
import { TokenBucket } from '../bucket.js'
import { closeCodes, type Refusal, refusals, type ServerMessage } from '../protocol.js'
import { type Frame, pingFrame, pongFrame, readControl, readStreamPrefix, writeControl } from '../stream-frame.js'
import type { SignalingLimits } from './limits.js'
import { abnormalCloseCode, type ServerSocket } from './server-socket.js'
import { ServerStream, type StreamCarrier } from './server-stream.js'

/** Above this many unsent bytes, frames wait in their streams: one window of a relayed link. */
const unsentBytesMax = 64 * 1024

export interface SharedSocketOptions {
  readonly limits: SignalingLimits
  /** The frames of all shared sockets of this address. */
  readonly addressFrames: TokenBucket
  /** The client has begun another stream. */
  opened(stream: ServerStream): void
  pinged(): void
  refused(reason: Refusal): void
  /** The socket has ended. Called exactly once, and last. */
  closed(): void
}

export class SharedSocket implements StreamCarrier {
  /** The stream of the room that asked for sharing. */
  readonly first: ServerStream = new ServerStream(0, this)
  readonly #socket: ServerSocket
  readonly #options: SharedSocketOptions
  readonly #streams = new Map<number, ServerStream>([[0, this.first]])
  /** The streams with frames to send. The next in turn is the first. */
  readonly #turns = new Set<ServerStream>()
  readonly #pauses = new Set<object>()
  /** The pings and pongs of WebSocket itself. */
  readonly #bucket: TokenBucket
  readonly #onSent = (): void => this.#sendInTurns()
  #highestNumber = 0
  #isOpen = true
  /** False from a ping until its pong. */
  #isAlive = true
  #idleTimer: NodeJS.Timeout | undefined
  #rateTimer: NodeJS.Timeout | undefined

  /** Takes over a socket that has no listeners, and tells the client that it is shared. */
  constructor(socket: ServerSocket, options: SharedSocketOptions) {
    const { messagesPerSecond, messagesBurst, roomsPerSocket } = options.limits
    this.#socket = socket
    this.#options = options
    this.#bucket = new TokenBucket({ perSecond: messagesPerSecond, burst: messagesBurst, now: performance.now() })
    socket.on('message', (data, isBinary) => this.#onFrame(data, isBinary))
    socket.on('ping', () => this.#countPing())
    socket.on('pong', () => {
      this.#isAlive = true
      this.#countPing()
    })
    // After a protocol error ws closes the socket itself.
    socket.on('error', ({ code }: Error & { code?: string }) => {
      if (this.#isOpen) options.refused(code === 'WS_ERR_UNSUPPORTED_MESSAGE_LENGTH' ? 'too-large' : 'malformed')
      this.#endStreams(abnormalCloseCode)
    })
    socket.on('close', (code) => {
      this.#endStreams(code)
      options.closed()
    })
    this.write(writeControl({ type: 'shared', rooms: roomsPerSocket }))
  }

  /** Ends all streams. That is no goodbye of their peers. */
  close(code: number, reason: string): void {
    if (!this.#isOpen) return
    this.#socket.close(code, reason)
    this.#endStreams(closeCodes.lost)
  }

  /** Called every `pingMs`. Cuts a socket that did not answer the last ping. */
  ping(): void {
    if (!this.#isAlive) this.terminate()
    else if (this.#isOpen) this.#socket.ping()
    this.#isAlive = false
  }

  terminate(): void {
    this.#socket.terminate()
    this.#endStreams(closeCodes.lost)
  }

  flush(stream: ServerStream): void {
    this.#turns.add(stream)
    this.#sendInTurns()
    if (this.#turns.size === 0) return
    const { bytes, largest } = this.#measure('outgoing')
    if (bytes + this.#socket.bufferedAmount > this.#options.limits.bufferedBytes) largest?.emit('overflow')
  }

  write(frame: Frame): void {
    if (!this.#isOpen) return
    if (this.#socket.bufferedAmount > this.#options.limits.bufferedBytes) this.#refuse('slow')
    else this.#socket.send(frame, this.#onSent)
  }

  setPaused(reason: object, isPaused: boolean): void {
    if (isPaused && this.#isOpen) {
      this.#pauses.add(reason)
      // Bun has a `ws` of its own, without `pause` and `resume`.
      this.#socket.pause?.()
    } else if (this.#pauses.delete(reason) && this.#pauses.size === 0) this.#socket.resume?.()
  }

  ended(stream: ServerStream): void {
    this.#streams.delete(stream.number)
    this.#turns.delete(stream)
    this.setPaused(stream, false)
    if (this.#streams.size > 0 || !this.#isOpen) return
    // The client closes the socket. If the server did, it could cut a room whose `enter` is under way.
    this.#idleTimer ??= setTimeout(() => this.#refuse('idle'), this.#options.limits.enterMs).unref()
  }

  #onFrame(data: Buffer, isBinary: boolean): void {
    if (!this.#isOpen) return
    const text = isBinary ? null : data.toString()
    const { stream: number, bodyAt } = readStreamPrefix(text ?? data)
    const known = this.#streams.get(number)
    // The packets of a room count towards its quotas of bytes instead.
    if (!isBinary || !known) this.#countFrame()
    if (text === pingFrame) {
      this.#options.pinged()
      this.write(pongFrame)
      return
    }
    const control = text === null ? null : readControl(text.slice(bodyAt))
    if (control?.type === 'close') {
      known?.end(control.code)
      return
    }
    // A frame of an ended stream was under way when the server ended it.
    const stream = known ?? (number > this.#highestNumber ? this.#open(number) : null)
    stream?.receive(data.subarray(bodyAt), isBinary)
    if (stream?.held.bytes) this.#limitHeld()
  }

  /** Null if the socket has all its rooms. */
  #open(number: number): ServerStream | null {
    const { roomsPerSocket } = this.#options.limits
    const stream = new ServerStream(number, this)
    this.#highestNumber = number
    if (this.#streams.size >= roomsPerSocket) {
      const message = `the socket has all of its ${roomsPerSocket} rooms`
      this.#options.refused('socket-full')
      stream.send(JSON.stringify({ type: 'error', code: 'socket-full', message } satisfies ServerMessage))
      stream.close(refusals['socket-full'], 'socket-full')
      return null
    }
    clearTimeout(this.#idleTimer)
    this.#idleTimer = undefined
    this.#streams.set(number, stream)
    this.#options.opened(stream)
    return stream
  }

  /** Reads the stream that holds the most. Its quota refuses it once it is too far ahead. */
  #limitHeld(): void {
    for (;;) {
      const { bytes, largest } = this.#measure('held')
      if (!largest || bytes <= this.#options.limits.bufferedBytes) return
      largest.readHeld()
    }
  }

  #measure(queue: 'held' | 'outgoing'): { bytes: number; largest: ServerStream | null } {
    let bytes = 0
    let largest: ServerStream | null = null
    for (const stream of this.#streams.values()) {
      bytes += stream[queue].bytes
      if (stream[queue].bytes > (largest?.[queue].bytes ?? 0)) largest = stream
    }
    return { bytes, largest }
  }

  #sendInTurns(): void {
    const max = Math.min(unsentBytesMax, this.#options.limits.bufferedBytes / 4)
    // The loop also visits a stream that is added again.
    for (const stream of this.#turns) {
      if (this.#socket.bufferedAmount > max) return
      const frame = stream.outgoing.shift()
      this.#turns.delete(stream)
      if (stream.outgoing.bytes > 0) this.#turns.add(stream)
      if (frame !== undefined) this.write(frame)
    }
  }

  /** An address above its rate is slowed, not refused, since a page cannot know what its neighbours send. */
  #countFrame(): void {
    const { addressFrames } = this.#options
    addressFrames.borrow(performance.now(), 1)
    const waitMs = addressFrames.waitMs(performance.now())
    if (waitMs === 0) return
    this.setPaused(this, true)
    clearTimeout(this.#rateTimer)
    this.#rateTimer = setTimeout(() => this.setPaused(this, false), waitMs).unref()
  }

  #countPing(): void {
    if (!this.#bucket.take(performance.now())) this.#refuse('rate')
  }

  #refuse(reason: Refusal): void {
    if (this.#isOpen) this.#options.refused(reason)
    this.close(refusals[reason], reason)
  }

  #endStreams(code: number): void {
    this.#isOpen = false
    clearTimeout(this.#idleTimer)
    clearTimeout(this.#rateTimer)
    for (const stream of [...this.#streams.values()]) stream.end(code)
    this.setPaused(this, false)
  }
}
