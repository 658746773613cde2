/**
 * The link between one guest and one member, from the end of the handshake on. It carries messages of any size in
 * order, as sealed frames with a number. A link begins on the server's relay if there is one, and moves to the data
 * channel when that opens. A frame is its number in four bytes, then the sealed kind and payload.
 */
import { concatBytes } from '@noble/hashes/utils.js'
import { TokenBucket } from '../signaling/bucket.js'
import type { Direct } from './direct.js'
import { LateCandidates } from './late-candidates.js'
import { guestPace, guestRate } from './limits.js'
import { guestMessageMax, memberMessageMax, type Refusal, refusals, writeSignal } from './messages.js'
import { type LinkKeys, seal, unseal } from './noise.js'
import type { GuestPlatform } from './platform.js'

/** The largest payload of a frame, bytes. Each browser takes a message of that size on a data channel. */
const pieceBytes: number = 16 * 1024
/** The bytes of a frame beside its payload: number, kind and tag. */
const frameOverhead = 4 + 1 + 16
/** The most bytes that the other end has not acknowledged: 0.8 MB a second at a round trip of 150 ms. */
const windowBytes: number = 128 * 1024
/** The most bytes that wait for an earlier frame, or in the browser. An end that keeps its window stays far below. */
const backlogBytesMax: number = 8 * windowBytes
/** The bytes that take the relay while the data channel may still open: a small view comes at once, and costs the server little. */
const headStartBytes: number = 32 * 1024
/** The time that the data channel gets before the relay carries everything, ms: as between members. */
const directWithin = 3_000
/** A link whose first frame has not come after this long has failed, ms. Browsers have tried all addresses by then. */
export const connectWithin = 10_000
/** The same for a link that has needed late candidates, ms. Its handshakes take some ten round trips through TURN. */
const connectSlowlyWithin = 30_000
/** Late candidates are collected for this long, ms. A data channel that opens meanwhile saves their signal. */
const collectFor = 1_000
/** The time for the last frame to leave, before the data channel closes, ms. */
const lastFrameWithin = 250

/** `part` and `last` carry a message. `ack` has the number of frames that this end has read, and answers a `ping`. */
const kinds = { part: 0, last: 1, ping: 2, ack: 3, end: 4 } as const

/**
 * After how much silence an end pings, and how long it then waits, ms. A guest finds another member within 5 s. A
 * member is patient, since a silent guest costs little. Answers need no timer, which a hidden page would delay.
 */
const silences = {
  guest: { pingAfter: 2_000, pongWithin: 3_000 },
  member: { pingAfter: 5_000, pongWithin: 10_000 },
} as const

export interface LinkEvents {
  /** The first frame has come, so the other end has the keys, and its handshake was no replay. */
  confirmed(): void
  message(bytes: Uint8Array): void
  /** All messages have left, so the next one does not wait. */
  idle?(): void
  /** Both ends use the data channel, and need the server no longer. */
  direct?(): void
  candidate(candidate: string): void
  /** With this listener a direct link outlasts a ping without an answer: true then, and false with the next frame. */
  stalled?(isStalled: boolean): void
  /** Called once, unless this end has called `close`. `lost`: the other end has not said why. */
  ended(reason: Refusal | 'lost'): void
}

export interface LinkOptions {
  readonly side: 'guest' | 'member'
  readonly platform: GuestPlatform
  readonly keys: LinkKeys
  readonly direct: Direct | null
  /** Sends a frame through the server. Null if it does not relay. */
  readonly relay: ((frame: Uint8Array) => void) | null
  /** Sends a signal to the other end, by the way that the handshake took. */
  readonly signal?: (text: string) => void
  readonly events: LinkEvents
}

export class Link {
  /** Called for each frame of the other end, pings too. */
  onFrame: (() => void) | undefined
  readonly #options: LinkOptions
  /** A guest's pace, or the rate that a member allows. */
  readonly #bucket: TokenBucket
  #direct: Direct | null
  #relay: LinkOptions['relay']
  #path: 'head-start' | 'relay' | 'direct'
  #isEnded = false
  #isSettled = false
  /** The messages that have not left completely. They are not copied, so many links can share one. */
  readonly #queue: Uint8Array[] = []
  /** The pieces that are not acknowledged. */
  #inFlight: { readonly number: number; readonly bytes: number }[] = []
  #sentFrames = 0
  #sentBytes = 0
  #readFrames = 0
  #unacknowledgedBytes = 0
  #parts: Uint8Array[] = []
  #partBytes = 0
  /** Frames of the data channel that have overtaken those of the relay. */
  readonly #early = new Map<number, Uint8Array>()
  #earlyBytes = 0
  #heardAt: number
  #isPinging = false
  #isStalled = false
  readonly #late: LateCandidates
  /** True once late candidates have gone either way. */
  #isSlow = false
  #cancelCollecting = (): void => {}
  #cancelWatch: () => void
  #cancelHeadStart: () => void
  #cancelPause: (() => void) | null = null

  constructor(options: LinkOptions) {
    const { side, platform, direct, relay } = options
    this.#late = new LateCandidates(options.keys)
    this.#options = options
    this.#direct = direct
    this.#relay = relay
    this.#path = direct ? 'head-start' : 'relay'
    this.#heardAt = platform.now()
    this.#bucket = new TokenBucket({ ...(side === 'guest' ? guestPace : guestRate), now: this.#heardAt })
    this.#cancelWatch = platform.setTimer(() => {
      if (this.#isSlow) this.#cancelWatch = platform.setTimer(() => this.#lose(), connectSlowlyWithin - connectWithin)
      else this.#lose()
    }, connectWithin)
    this.#cancelHeadStart = platform.setTimer(() => this.#useRelay(), directWithin)
    if (direct) {
      direct.events = {
        opened: () => this.#useDirect(),
        frame: (frame) => {
          this.#useDirect()
          this.receive(frame, true)
        },
        ended: () => this.#loseDirect(),
        candidate: (candidate) => this.#tellCandidate(candidate),
      }
    }
    if (side === 'guest' && relay) this.#write(kinds.ping)
  }

  /** False while a message waits. A sender that has newer content should then wait for `idle`. */
  get isIdle(): boolean {
    return this.#queue.length === 0
  }

  get isDirect(): boolean {
    return this.#path === 'direct'
  }

  send(message: Uint8Array): void {
    if (this.#isEnded) return
    this.#queue.push(message)
    this.#flush()
  }

  addCandidate(candidate: string): void {
    this.#direct?.addCandidate(candidate)
  }

  /** Takes the bytes of a signal `more`, which any page may have sent. */
  addLateCandidates(bytes: Uint8Array): void {
    if (this.#isEnded) return
    for (const candidate of this.#late.read(bytes)) {
      this.#isSlow = true
      this.addCandidate(candidate)
    }
  }

  /** Takes a frame of the other end. */
  receive(frame: Uint8Array, isDirect = false): void {
    if (this.#isEnded) return
    if (frame.length < frameOverhead || frame.length > pieceBytes + frameOverhead) {
      this.#refuse('protocol')
      return
    }
    const number = numberIn(frame)
    if (number > this.#readFrames && isDirect) {
      this.#hold(number, frame)
      return
    }
    this.#read(frame, isDirect)
    for (
      let next = this.#early.get(this.#readFrames);
      next && !this.#isEnded;
      next = this.#early.get(this.#readFrames)
    ) {
      this.#early.delete(this.#readFrames)
      this.#earlyBytes -= next.length
      this.#read(next, true)
    }
  }

  /** The socket of one end is gone, and with it maybe frames. Only a link on the data channel goes on. */
  loseRelay(): void {
    if (!this.#relay) return
    this.#relay = null
    if (this.#path !== 'direct') this.#lose()
  }

  /** Asks now whether the other end is still there. */
  probe(): void {
    if (this.#isEnded || this.#readFrames === 0) return
    this.#cancelWatch()
    this.#ping()
  }

  /** Drops the messages that wait, tells the other end why, and reads nothing more. */
  close(reason: Refusal): void {
    if (this.#isEnded) return
    if (this.#maySend) this.#write(kinds.end, Uint8Array.of(refusals.indexOf(reason)))
    const direct = this.#path === 'direct' ? this.#direct : null
    if (direct) {
      direct.events = null
      this.#direct = null
      this.#options.platform.setTimer(() => direct.close(), lastFrameWithin)
    }
    this.#stop()
  }

  /** A member sends nothing before the guest's first frame, since a packet could overtake its answer at the server. */
  get #maySend(): boolean {
    const hasPath = this.#path === 'direct' || this.#relay !== null
    return hasPath && (this.#options.side === 'guest' || this.#readFrames > 0)
  }

  #tellCandidate(candidate: string): void {
    const { platform, signal, events } = this.#options
    events.candidate(candidate)
    if (this.#relay || this.isDirect || this.#late.found.push(candidate) > 1) return
    this.#isSlow = true
    this.#cancelCollecting = platform.setTimer(() => {
      if (!this.isDirect) signal?.(writeSignal({ type: 'more', bytes: this.#late.write() }))
    }, collectFor)
  }

  #flush(): void {
    // A member that wakes would take the frames of a long stall for a flood.
    if (this.#isStalled) return
    for (let message = this.#queue[0]; message && this.#maySend && !this.#cancelPause; message = this.#queue[0]) {
      const flying = this.#inFlight.reduce((sum, { bytes }) => sum + bytes, 0)
      if (flying >= windowBytes || (this.#path === 'head-start' && this.#sentBytes >= headStartBytes)) return
      if (this.#mustPause()) return
      const isLast = message.length <= pieceBytes
      const piece = message.subarray(0, pieceBytes)
      if (isLast) this.#queue.shift()
      else this.#queue[0] = message.subarray(pieceBytes)
      this.#inFlight.push({ number: this.#sentFrames, bytes: piece.length + frameOverhead })
      this.#sentBytes += piece.length
      this.#write(isLast ? kinds.last : kinds.part, piece)
    }
  }

  #mustPause(): boolean {
    const { side, platform } = this.#options
    if (side === 'member' || this.#bucket.take(platform.now())) return false
    this.#cancelPause = platform.setTimer(() => {
      this.#cancelPause = null
      this.#resume()
    }, this.#bucket.waitMs(platform.now()))
    return true
  }

  #resume(): void {
    if (this.isIdle || this.#isEnded) return
    this.#flush()
    if (this.isIdle) this.#options.events.idle?.()
  }

  #write(kind: number, payload: Uint8Array = new Uint8Array()): void {
    const number = this.#sentFrames++
    const frame = concatBytes(
      bytesOf(number),
      seal(this.#options.keys.sending, number, concatBytes(Uint8Array.of(kind), payload)),
    )
    if (this.#path === 'direct') this.#direct?.send(frame)
    else this.#relay?.(frame)
  }

  #hold(number: number, frame: Uint8Array): void {
    this.#earlyBytes += frame.length
    if (this.#early.has(number) || this.#earlyBytes > backlogBytesMax) this.#refuse('protocol')
    else this.#early.set(number, frame)
  }

  #read(frame: Uint8Array, isDirect: boolean): void {
    const { keys, platform, events } = this.#options
    const plain = numberIn(frame) === this.#readFrames && unseal(keys.receiving, this.#readFrames, frame.subarray(4))
    if (!plain) {
      this.#refuse('protocol')
      return
    }
    this.#readFrames += 1
    this.onFrame?.()
    this.#heardAt = platform.now()
    if (this.#readFrames === 1 || this.#isPinging) this.#watch()
    if (this.#readFrames === 1) events.confirmed()
    if (this.#isStalled && plain[0] !== kinds.end) {
      this.#isStalled = false
      events.stalled?.(false)
    }
    if (!this.#isEnded) this.#take(plain[0], plain.subarray(1))
    this.#resume()
    if (!isDirect || this.#isSettled || this.#isEnded) return
    // The other end has moved, and all its frames on the relay have come.
    this.#isSettled = true
    this.#relay = null
    events.direct?.()
  }

  #take(kind: number | undefined, payload: Uint8Array): void {
    const { side, platform, events } = this.#options
    if (kind === kinds.end) {
      this.#stop()
      events.ended(refusals[payload[0] ?? -1] ?? 'lost')
      return
    }
    // A guest that acknowledges frames without reading them would fill this browser's memory.
    if ((this.#direct?.buffered ?? 0) > backlogBytesMax) {
      this.#refuse('protocol')
      return
    }
    if (kind === kinds.ack && payload.length === 4 && this.#acknowledge(numberIn(payload))) return
    if (side === 'member' && !this.#bucket.take(platform.now())) this.#refuse('rate')
    else if (kind === kinds.ping) this.#sendAck()
    else if (kind === kinds.part || kind === kinds.last) this.#takePiece(payload, kind === kinds.last)
    else if (kind !== kinds.ack) this.#refuse('protocol')
  }

  /** False if the count frees nothing. */
  #acknowledge(count: number): boolean {
    const before = this.#inFlight.length
    this.#inFlight = this.#inFlight.filter(({ number }) => number >= count)
    return this.#inFlight.length < before
  }

  #takePiece(piece: Uint8Array, isLast: boolean): void {
    const { side, events } = this.#options
    this.#partBytes += piece.length
    const isTooLarge = this.#partBytes > (side === 'member' ? guestMessageMax : memberMessageMax)
    if (isTooLarge || (!isLast && piece.length < pieceBytes)) {
      this.#refuse('protocol')
      return
    }
    this.#parts.push(piece)
    this.#unacknowledgedBytes += piece.length + frameOverhead
    if (this.#unacknowledgedBytes >= windowBytes / 4) this.#sendAck()
    if (!isLast) return
    const message = concatBytes(...this.#parts)
    this.#parts = []
    this.#partBytes = 0
    events.message(message)
  }

  #sendAck(): void {
    this.#unacknowledgedBytes = 0
    this.#write(kinds.ack, bytesOf(this.#readFrames))
  }

  #useDirect(): void {
    if (this.#path === 'direct') return
    this.#path = 'direct'
    // The answer shows that the member has moved too.
    if (this.#options.side === 'guest') this.#write(kinds.ping)
    this.#resume()
  }

  #useRelay(): void {
    if (this.#path !== 'head-start') return
    this.#path = 'relay'
    this.#resume()
  }

  #loseDirect(): void {
    if (this.#path === 'direct' || !this.#relay) {
      this.#lose()
      return
    }
    this.#direct?.close()
    this.#direct = null
    this.#useRelay()
  }

  #watch(): void {
    const { side, platform } = this.#options
    this.#cancelWatch()
    this.#isPinging = false
    const dueIn = this.#heardAt + silences[side].pingAfter - platform.now()
    if (dueIn < 1) this.#ping()
    else this.#cancelWatch = platform.setTimer(() => this.#watch(), dueIn)
  }

  #ping(): void {
    const { side, platform } = this.#options
    this.#isPinging = true
    this.#write(kinds.ping)
    this.#cancelWatch = platform.setTimer(() => this.#stall(), silences[side].pongWithin)
  }

  #stall(): void {
    const { stalled } = this.#options.events
    if (!stalled || !this.#isSettled) this.#lose()
    else if (!this.#isStalled) {
      this.#isStalled = true
      stalled(true)
    }
  }

  #refuse(reason: 'rate' | 'protocol'): void {
    this.close(reason)
    this.#options.events.ended(reason)
  }

  #lose(): void {
    if (this.#isEnded) return
    this.#stop()
    this.#options.events.ended('lost')
  }

  #stop(): void {
    this.#isEnded = true
    this.#cancelWatch()
    this.#cancelHeadStart()
    this.#cancelCollecting()
    this.#cancelPause?.()
    this.#direct?.close()
    this.#queue.length = 0
    this.#parts = []
    this.#early.clear()
  }
}

function numberIn(bytes: Uint8Array): number {
  return new DataView(bytes.buffer, bytes.byteOffset).getUint32(0)
}

function bytesOf(number: number): Uint8Array {
  return Uint8Array.of(number >>> 24, number >>> 16, number >>> 8, number)
}
