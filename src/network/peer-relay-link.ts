/**
 * One end of a link that a third peer carries, after the keys are agreed. The messages of each lane
 * are numbered. A missing one ends the link, and a repeated one is dropped (F4). At most one window
 * of each lane is on its way. What the other end has not acknowledged waits here, never at the
 * relay.
 */
import { Joiner } from './framing.js'
import { type DownReason, frameBytesMax, type Lane, type Link, type LinkListener, pieceBytesMax } from './link.js'
import { nextLinkId } from './link-id.js'
import { Outbox } from './outbox.js'
import { readSealed, type SealedMessage, writeRelayMessage, writeSealed } from './peer-relay-message.js'
import type { Seal } from './peer-relay-seal.js'

/** Acknowledgements for each window, enough for the other end to keep sending. */
const acksPerWindow = 4

export interface PeerRelayLinkOptions {
  readonly kind: 'peer-relay' | 'server-relay'
  /** The most unacknowledged bytes of a lane. The same at both ends. */
  readonly windowBytes: number
  /** The peers whose links are stopgaps at present. */
  readonly stopgaps?: ReadonlySet<string>
  readonly peerId: string
  /** The peer or the server's route that carries the link. */
  readonly via: string
  /** Whether this side opened the link. */
  readonly isOpener: boolean
  readonly seal: Seal
  /** Monotonic, ms. */
  readonly now: number
  readonly listener: LinkListener
  readonly transmit: (lane: Lane, body: Uint8Array) => void
  /** Called before the listener hears `down`. */
  readonly onEnded: (link: PeerRelayLink, reason: DownReason) => void
}

export class PeerRelayLink implements Link {
  readonly id: string
  readonly peerId: string
  readonly kind: PeerRelayLinkOptions['kind']
  readonly via: string
  readonly isOpener: boolean
  readonly since: number
  readonly #options: PeerRelayLinkOptions
  readonly #lanes: Readonly<Record<Lane, RelayLane>>
  heardAt: number
  #state: 'opening' | 'up' | 'down' = 'opening'
  #hasFailed = false
  #goodbyes = 0

  constructor(options: PeerRelayLinkOptions) {
    this.#options = options
    this.peerId = options.peerId
    this.via = options.via
    this.isOpener = options.isOpener
    this.since = options.now
    this.heardAt = options.now
    this.kind = options.kind
    this.id = nextLinkId(options.kind, options.peerId)
    this.#lanes = { control: new RelayLane(), bulk: new RelayLane() }
  }

  get isStopgap(): boolean {
    return this.#options.stopgaps?.has(this.peerId) ?? false
  }

  get tag(): Uint8Array {
    return this.#options.seal.tag
  }

  /**
   * The link cannot deliver all frames in order any more. Its network ends it later, and not during
   * the sender's call.
   */
  get hasFailed(): boolean {
    return this.#hasFailed
  }

  /** Whether the other end has shown that it has the keys. */
  get isProven(): boolean {
    return this.#lanes.control.received > 0
  }

  rise(): void {
    if (this.#state !== 'opening') return
    this.#state = 'up'
    this.#options.listener.up(this)
  }

  /** Proves to the other side that this one has the keys. */
  ready(): void {
    this.#transmit('control', { type: 'ready' })
  }

  send(lane: Lane, frame: Uint8Array): void {
    if (this.#state !== 'up' || this.#hasFailed) return
    // A copy, since the sender's bytes may be a view of a larger buffer.
    if (frame.byteLength <= frameBytesMax && this.#lanes[lane].outbox.add(frame.slice())) this.#pump(lane)
    else this.#hasFailed = true
  }

  buffered(lane: Lane): number {
    return this.#lanes[lane].outbox.bytes
  }

  close(_reason: string): void {
    this.end('local')
  }

  sealGoodbye(frame: Uint8Array): Uint8Array {
    const { seal } = this.#options
    const number = this.#goodbyes++
    return writeRelayMessage({ type: 'sealed', tag: seal.tag, number, sealed: seal.close('goodbye', number, frame) })
  }

  /** Accepts any bytes. */
  receiveGoodbye(number: number, sealed: Uint8Array): void {
    const frame = this.#options.seal.open('goodbye', number, sealed)
    if (frame) this.#options.listener.frame(this, 'control', frame)
  }

  end(reason: DownReason): void {
    if (this.#state === 'down') return
    const wasUp = this.#state === 'up'
    if (reason !== 'remote') this.#transmit('control', { type: reason === 'local' ? 'close' : 'abort' })
    this.#state = 'down'
    for (const lane of ['control', 'bulk'] as const) this.#lanes[lane].outbox.clear()
    this.#options.onEnded(this, reason)
    if (wasUp) this.#options.listener.down(this, reason)
  }

  /** Whether this message is the next one of its lane and was sealed by the other end. */
  isNext(lane: Lane, number: number, sealed: Uint8Array): boolean {
    return number === this.#lanes[lane].received && this.#options.seal.open(lane, number, sealed) !== null
  }

  /** Accepts any bytes. */
  receive(lane: Lane, number: number, sealed: Uint8Array, now: number): void {
    const state = this.#lanes[lane]
    // A repeated message is ignored and ends nothing (F4).
    if (this.#state === 'down' || number < state.received) return
    const plain = this.#options.seal.open(lane, number, sealed)
    if (!plain) return
    this.heardAt = now
    const message = number === state.received ? readSealed(plain) : null
    if (!message) {
      this.end('lost')
      return
    }
    state.received += 1
    this.#hear(lane, message)
  }

  #hear(lane: Lane, message: SealedMessage): void {
    switch (message.type) {
      case 'piece':
        this.#onPiece(lane, message.piece)
        break
      case 'ack':
        this.#lanes[message.lane].acknowledge(message.bytes)
        this.#pump(message.lane)
        break
      case 'ready':
        break
      case 'close':
        this.end('remote')
        break
      case 'abort':
        this.#onAbort()
        break
      default:
        message satisfies never
    }
  }

  #onPiece(lane: Lane, piece: Uint8Array): void {
    const state = this.#lanes[lane]
    state.takenBytes += piece.byteLength
    if (state.takenBytes - state.toldBytes >= this.#options.windowBytes / acksPerWindow) {
      state.toldBytes = state.takenBytes
      this.#transmit('control', { type: 'ack', lane, bytes: state.takenBytes })
    }
    const joined = state.joiner.push(piece)
    if (joined.type === 'frame') this.#options.listener.frame(this, lane, joined.frame)
    else if (joined.type === 'refused') this.end('lost')
  }

  /** The other end has given the link up, so it needs no message. */
  #onAbort(): void {
    if (this.#state === 'down') return
    this.#state = 'down'
    this.#options.onEnded(this, 'lost')
    this.#options.listener.down(this, 'lost')
  }

  #pump(lane: Lane): void {
    const state = this.#lanes[lane]
    while (this.#state === 'up' && state.sentBytes - state.acknowledged < this.#options.windowBytes) {
      const piece = state.outbox.next()
      if (!piece) return
      state.sentBytes += piece.byteLength
      this.#transmit(lane, { type: 'piece', piece })
    }
  }

  #transmit(lane: Lane, message: SealedMessage): void {
    const { seal, transmit } = this.#options
    const state = this.#lanes[lane]
    const number = state.sent
    state.sent += 1
    const sealed = seal.close(lane, number, writeSealed(message))
    transmit(lane, writeRelayMessage({ type: 'sealed', tag: seal.tag, number, sealed }))
  }
}

class RelayLane {
  readonly outbox = new Outbox(pieceBytesMax)
  readonly joiner = new Joiner()
  /** Counts of messages: sent by this side, and received from the other one. */
  sent = 0
  received = 0
  sentBytes = 0
  acknowledged = 0
  takenBytes = 0
  toldBytes = 0

  acknowledge(bytes: number): void {
    this.acknowledged = Math.min(this.sentBytes, Math.max(this.acknowledged, bytes))
  }
}
