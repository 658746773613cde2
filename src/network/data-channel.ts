/**
 * Links over pairs of data channels, in the worker. The page negotiates and hands the channels over
 * (`webrtc.ts`). From then on these links need the page only if it relays the bytes.
 */

import { bufferedHigh, type Channel, RtcChannel } from './channel.js'
import { abortPiece, Joiner } from './framing.js'
import type { DownReason, Lane, Link, LinkKind, LinkListener, Network } from './link.js'
import { frameBytesMax, pieceBytesMax } from './link.js'
import { nextLinkId } from './link-id.js'
import { Outbox } from './outbox.js'
import { PortChannel } from './relay.js'
import { systemTimers, type Timers } from './timers.js'

/**
 * How long a link continues after its bulk channel has closed, ms: until the control channel closes
 * too, and the frames sent on it before have arrived.
 */
const lastWordsMs = 1_000
/** A lane that this side closes in order still sends this many of its waiting bytes. */
const lastBytesMax = 1024 * 1024
/** The most events of all links that may wait for a listener. */
const earlyMax = 4_096

export interface DataChannelNetworkOptions {
  readonly timers?: Timers
  /**
   * A link has ended, on either side, so the page may close its connection
   * (`MeshManager.closeConnection`).
   */
  readonly onEnded?: (connectionId: string) => void
}

/** A transferred RTCDataChannel, or the port of a relay. */
export type HandedChannel = RTCDataChannel | MessagePort

export class DataChannelNetwork implements Network {
  readonly #onEnded: (connectionId: string) => void
  readonly #timers: Timers
  readonly #links = new Map<string, DataChannelLink>()
  #listener: LinkListener | undefined
  /** The events from before `listen`. */
  #early: ((listener: LinkListener) => void)[] = []
  #isClosed = false

  constructor(options: DataChannelNetworkOptions = {}) {
    this.#onEnded = options.onEnded ?? (() => {})
    this.#timers = options.timers ?? systemTimers
  }

  listen(listener: LinkListener): void {
    if (this.#isClosed || this.#listener) return
    this.#listener = listener
    // Later, so that the listener hears nothing during its own call.
    queueMicrotask(() => {
      for (const tell of this.#early.splice(0)) tell(listener)
    })
  }

  /**
   * Takes over the channels of a connection. Call it in the task in which they arrived, since a
   * message may be waiting in them. The link comes up when its control channel is open and the
   * network has a listener: a peer may connect while this one still finds out whether it founds the
   * room (N1).
   */
  add(peerId: string, connectionId: string, control: HandedChannel, bulk: HandedChannel, kind: LinkKind): void {
    const channels = { control: channelOf(control), bulk: channelOf(bulk) }
    if (this.#isClosed || this.#links.has(connectionId)) {
      channels.control.close()
      channels.bulk.close()
      return
    }
    const onEnded = () => {
      this.#links.delete(connectionId)
      this.#onEnded(connectionId)
    }
    const listener: LinkListener = {
      up: (link) => this.#tell(connectionId, (to) => to.up(link)),
      frame: (link, lane, frame) => {
        if (this.#listener && this.#early.length === 0) this.#listener.frame(link, lane, frame)
        else this.#tell(connectionId, (to) => to.frame(link, lane, frame))
      },
      down: (link, reason) => this.#tell(null, (to) => to.down(link, reason)),
    }
    const options = { peerId, kind, channels, listener, timers: this.#timers, onEnded }
    this.#links.set(connectionId, new DataChannelLink(options))
  }

  /** `connectionId` is null for the last event of a link. */
  #tell(connectionId: string | null, event: (listener: LinkListener) => void): void {
    if (this.#listener && this.#early.length === 0) event(this.#listener)
    else if (connectionId === null || this.#early.length < earlyMax) this.#early.push(event)
    // A missing event would break the order of its lane. So the link is given up, and the page
    // dials the peer again.
    else queueMicrotask(() => this.closeConnection(connectionId, 'lost'))
  }

  /**
   * Ends a link whose connection the page has given up or seen closing. Idempotent. An unknown
   * connection has already ended here.
   */
  closeConnection(connectionId: string, reason: DownReason): void {
    this.#links.get(connectionId)?.end(reason)
  }

  close(): void {
    this.#isClosed = true
    for (const link of [...this.#links.values()]) link.close('the network closes')
  }
}

function channelOf(channel: HandedChannel): Channel {
  return 'readyState' in channel ? new RtcChannel(channel) : new PortChannel(channel)
}

interface DataChannelLinkOptions {
  readonly peerId: string
  readonly kind: LinkKind
  readonly channels: Readonly<Record<Lane, Channel>>
  readonly listener: LinkListener
  readonly timers: Timers
  /** Called before the listener hears `down`. */
  readonly onEnded: () => void
}

export class DataChannelLink implements Link {
  readonly id: string
  readonly peerId: string
  readonly kind: LinkKind
  readonly #options: DataChannelLinkOptions
  readonly #lanes: Readonly<Record<Lane, ChannelLane>>
  #state: 'opening' | 'up' | 'down' = 'opening'
  #lastWords: { cancel(): void } | undefined

  /** Attaches to the channels before it returns. */
  constructor(options: DataChannelLinkOptions) {
    this.#options = options
    this.peerId = options.peerId
    this.kind = options.kind
    this.id = nextLinkId(options.kind, options.peerId)
    const lane = (name: Lane) =>
      new ChannelLane(options.channels[name], {
        opened: () => this.#onOpened(),
        frame: (frame) => this.#onFrame(name, frame),
        closed: (reason) => this.#onClosed(name, reason),
      })
    this.#lanes = { control: lane('control'), bulk: lane('bulk') }
  }

  send(lane: Lane, frame: Uint8Array): void {
    if (this.#state !== 'up') return
    const isTaken = frame.byteLength <= frameBytesMax && this.#lanes[lane].send(frame)
    // A missing frame would break the order of its lane, so the link ends, but never during the
    // sender's call.
    if (!isTaken) queueMicrotask(() => this.end('lost'))
  }

  buffered(lane: Lane): number {
    return this.#lanes[lane].buffered
  }

  close(_reason: string): void {
    this.end('local')
  }

  end(reason: DownReason): void {
    if (this.#state === 'down') return
    const wasUp = this.#state === 'up'
    this.#state = 'down'
    for (const lane of [this.#lanes.control, this.#lanes.bulk]) {
      // The other side sees a close in either case. The abort before it says that the link was
      // given up, so that the close does not count as a goodbye (M1). It is sent on both lanes,
      // since there is no order between them.
      if (reason === 'lost') lane.abort()
      else if (reason === 'local') lane.flush()
      lane.close()
    }
    this.#lastWords?.cancel()
    this.#options.onEnded()
    if (wasUp) this.#options.listener.down(this, reason)
  }

  /** Called when either channel has opened. Frames for the other one wait in its lane. */
  #onOpened(): void {
    if (this.#state !== 'opening') return
    this.#state = 'up'
    this.#options.listener.up(this)
  }

  #onClosed(lane: Lane, reason: 'remote' | 'lost'): void {
    if (lane === 'control' || reason === 'lost') this.end(reason)
    // There is no order between the channels: frames that were sent on control before the close may
    // still arrive.
    else this.#lastWords ??= this.#options.timers.after(lastWordsMs, () => this.end(reason))
  }

  #onFrame(lane: Lane, frame: Uint8Array): void {
    if (this.#state === 'up') this.#options.listener.frame(this, lane, frame)
  }
}

interface LaneListener {
  opened(): void
  frame(frame: Uint8Array): void
  closed(reason: 'remote' | 'lost'): void
}

/** One lane: its channel, the frames that wait for it, and the frame that has arrived in part. */
class ChannelLane {
  readonly #channel: Channel
  readonly #listener: LaneListener
  readonly #outbox = new Outbox(pieceBytesMax)
  readonly #joiner = new Joiner()
  #isClosed = false

  constructor(channel: Channel, listener: LaneListener) {
    this.#channel = channel
    this.#listener = listener
    channel.attach({
      opened: () => this.#onOpened(),
      message: (piece) => this.#onPiece(piece),
      drained: () => this.#onDrained(),
      closed: (reason) => this.#listener.closed(reason),
    })
  }

  get buffered(): number {
    return this.#isClosed ? 0 : this.#outbox.bytes + this.#channel.buffered
  }

  /** False: this lane can no longer deliver all frames in order. */
  send(frame: Uint8Array): boolean {
    return this.#outbox.add(frame) && this.#pump()
  }

  abort(): void {
    try {
      if (this.#channel.isOpen) this.#channel.send(abortPiece())
    } catch {
      // The channel cannot take even this. The other side sees only the close.
    }
  }

  flush(): void {
    this.#pump(lastBytesMax)
  }

  close(): void {
    this.#isClosed = true
    this.#outbox.clear()
    this.#channel.close()
  }

  #onOpened(): void {
    this.#listener.opened()
    this.#onDrained()
  }

  #onDrained(): void {
    if (!this.#pump()) this.#listener.closed('lost')
  }

  #pump(bufferedMax = bufferedHigh): boolean {
    try {
      while (!this.#isClosed && this.#channel.isOpen && this.#channel.buffered < bufferedMax) {
        const piece = this.#outbox.next()
        if (!piece) return true
        // The channel is closing. Its `close` event follows, with the reason.
        if (!this.#channel.send(piece)) return true
      }
      return true
    } catch {
      return false
    }
  }

  #onPiece(piece: Uint8Array): void {
    if (this.#isClosed) return
    const joined = this.#joiner.push(piece)
    if (joined.type === 'frame') this.#listener.frame(joined.frame)
    else if (joined.type === 'refused') this.#listener.closed('lost')
  }
}
