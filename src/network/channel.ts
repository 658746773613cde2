/**
 * The part of a channel that a data channel link uses. The link is the same whether the worker owns
 * the RTCDataChannel or the page relays it (`relay.ts`).
 */

import { isBreak } from './channel-error.js'

export interface ChannelListener {
  /** Called at most once, and before the first message. */
  opened(): void
  message(piece: Uint8Array): void
  /**
   * The channel can take more: it has opened, or its buffered bytes have fallen to `bufferedLow`.
   */
  drained(): void
  /**
   * Called at most once, and never for a close from this side. `lost`: the channel broke. `remote`:
   * the other side closed it.
   */
  closed(reason: 'remote' | 'lost'): void
}

export interface Channel {
  /** Whether the channel accepts messages. */
  readonly isOpen: boolean
  /** Bytes that were sent and are not yet on the network. */
  readonly buffered: number
  /**
   * Call it in the task in which the channel arrived, since the channel may have messages already.
   */
  attach(listener: ChannelListener): void
  /** Throws if the channel cannot take the piece. False if it is no longer open. */
  send(piece: Uint8Array<ArrayBuffer>): boolean
  close(): void
}

/**
 * Frames wait while this many bytes are buffered, and continue below the second number. Bytes in
 * flight do not count. With more, Chromium sends in bursts and discards their packets at its own
 * socket, and both lanes then stand still until SCTP's timer sends them again.
 */
export const bufferedHigh = 32 * 1024
export const bufferedLow = 16 * 1024

/** An RTCDataChannel of this thread, transferred or created here. */
export class RtcChannel implements Channel {
  readonly #channel: RTCDataChannel
  #listener: ChannelListener | undefined
  #wasOpened = false
  #wasClosed = false
  #isBroken = false

  constructor(channel: RTCDataChannel) {
    this.#channel = channel
    channel.binaryType = 'arraybuffer'
    channel.bufferedAmountLowThreshold = bufferedLow
  }

  get isOpen(): boolean {
    return !this.#wasClosed && this.#channel.readyState === 'open'
  }

  get buffered(): number {
    return this.#channel.bufferedAmount
  }

  attach(listener: ChannelListener): void {
    this.#listener = listener
    const channel = this.#channel
    channel.onopen = () => {
      this.#open()
      this.#listener?.drained()
    }
    channel.onmessage = (event: MessageEvent) => this.#onMessage(event.data)
    channel.onbufferedamountlow = () => this.#listener?.drained()
    channel.onclose = () => this.#onClose()
    channel.onerror = ({ error }) => {
      this.#isBroken ||= isBreak(error)
    }
    // In Firefox a transferred channel may be open already. A channel that is closed by now will
    // fire no `close`.
    if (channel.readyState === 'open') queueMicrotask(() => this.#open())
    else if (channel.readyState === 'closed') queueMicrotask(() => this.#onClose())
  }

  send(piece: Uint8Array<ArrayBuffer>): boolean {
    if (this.#channel.readyState === 'closing' || this.#channel.readyState === 'closed') return false
    this.#channel.send(piece)
    return true
  }

  close(): void {
    this.#wasClosed = true
    this.#listener = undefined
    this.#channel.close()
  }

  #open(): void {
    if (this.#wasOpened || this.#wasClosed) return
    this.#wasOpened = true
    this.#listener?.opened()
  }

  #onMessage(data: unknown): void {
    // The other side has the channel open, even if the `open` event of this side is still to come
    // (w3c/webrtc-pc#3058). Pieces to send wait for that event, since the channel would throw.
    this.#open()
    // Links never send text. It becomes an empty piece, which every joiner refuses.
    this.#listener?.message(data instanceof ArrayBuffer ? new Uint8Array(data) : new Uint8Array(0))
  }

  #onClose(): void {
    if (this.#wasClosed) return
    this.#wasClosed = true
    this.#listener?.closed(this.#isBroken ? 'lost' : 'remote')
  }
}
