/**
 * Where a data channel cannot be transferred, the page carries its bytes. `relay` connects channel
 * and port in the page, and `PortChannel` is the worker's end. A blocked page delays such a link
 * (`webrtc-relayed`), and a frozen page stops it.
 *
 * The side that ends the channel sends a message, and the other side closes the port when it
 * receives that message. If the sender closed the port, earlier messages might be dropped.
 *
 * An ArrayBuffer on the port is one message of the channel. The page also sends `open`, `close`,
 * `lost`, and the number of all bytes that the channel has taken. The worker also sends `close`.
 */

import { bufferedHigh, bufferedLow, type Channel, type ChannelListener } from './channel.js'
import { isBreak } from './channel-error.js'

type ToWorker = ArrayBuffer | 'open' | 'close' | 'lost' | { readonly taken: number }

function isToWorker(data: unknown): data is ToWorker {
  if (data instanceof ArrayBuffer || data === 'open' || data === 'close' || data === 'lost') return true
  const taken = (data as { taken?: unknown } | null | undefined)?.taken
  return Number.isSafeInteger(taken) && (taken as number) >= 0
}

/**
 * For the page. The channel belongs to the relay from now on. Call it in the task that created the
 * channel.
 */
export function relay(channel: RTCDataChannel, port: MessagePort): void {
  new Pump(channel, port)
}

class Pump {
  readonly #channel: RTCDataChannel
  readonly #port: MessagePort
  /** Bytes that the worker has sent and the channel has accepted. */
  #accepted = 0
  /** The worker may answer a message that came before `open`, while the channel would still throw. */
  readonly #unsent: ArrayBuffer[] = []
  #wasOpened = false
  #isClosed = false

  constructor(channel: RTCDataChannel, port: MessagePort) {
    this.#channel = channel
    this.#port = port
    channel.binaryType = 'arraybuffer'
    channel.bufferedAmountLowThreshold = bufferedLow
    channel.onopen = () => {
      this.#open()
      this.#sendUnsent()
    }
    channel.onmessage = (event: MessageEvent) => this.#fromChannel(event.data)
    channel.onbufferedamountlow = () => this.#tellTaken()
    channel.onerror = ({ error }) => {
      if (isBreak(error)) this.#close('lost')
    }
    channel.onclose = () => this.#close('close')
    port.onmessage = (event: MessageEvent) => this.#fromWorker(event.data)
    if (channel.readyState === 'open') this.#open()
  }

  #open(): void {
    if (this.#wasOpened) return
    this.#wasOpened = true
    this.#tell('open')
  }

  #fromChannel(data: unknown): void {
    this.#open()
    const bytes = data instanceof ArrayBuffer ? data : new ArrayBuffer(0)
    this.#tell(bytes, [bytes])
  }

  #fromWorker(data: unknown): void {
    if (data === 'close') {
      this.#end()
      this.#port.close()
    } else if (data instanceof ArrayBuffer && !this.#isClosed) {
      this.#unsent.push(data)
      if (this.#channel.readyState !== 'connecting') this.#sendUnsent()
    }
  }

  #sendUnsent(): void {
    for (const bytes of this.#unsent.splice(0)) this.#send(bytes)
  }

  #send(bytes: ArrayBuffer): void {
    if (this.#channel.readyState === 'closing' || this.#channel.readyState === 'closed') return
    try {
      this.#channel.send(bytes)
    } catch {
      this.#close('lost')
      return
    }
    this.#accepted += bytes.byteLength
    // At or below the threshold there will be no `bufferedamountlow` event, so the bytes count as
    // taken. Above it, the event will report them.
    if (this.#channel.bufferedAmount <= bufferedLow) this.#tellTaken()
  }

  #tellTaken(): void {
    this.#tell({ taken: this.#accepted })
  }

  #tell(message: ToWorker, transfer: Transferable[] = []): void {
    if (!this.#isClosed) this.#port.postMessage(message, transfer)
  }

  #close(reason: 'close' | 'lost'): void {
    if (this.#isClosed) return
    this.#tell(reason)
    this.#end()
  }

  #end(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#channel.close()
  }
}

/** For the worker: the channel at the other end of a port. */
export class PortChannel implements Channel {
  readonly #port: MessagePort
  #listener: ChannelListener | undefined
  #state: 'opening' | 'open' | 'closed' = 'opening'
  #sent = 0
  #taken = 0

  constructor(port: MessagePort) {
    this.#port = port
  }

  get isOpen(): boolean {
    return this.#state === 'open'
  }

  get buffered(): number {
    return this.#sent - this.#taken
  }

  attach(listener: ChannelListener): void {
    this.#listener = listener
    this.#port.onmessage = (event: MessageEvent) => this.#onMessage(event.data)
    // Some browsers report the end of a port: then the page has ended without a message.
    this.#port.addEventListener('close', () => this.#onClose('lost'))
  }

  send(piece: Uint8Array<ArrayBuffer>): boolean {
    if (this.#state === 'closed') return false
    this.#sent += piece.byteLength
    this.#port.postMessage(piece.buffer, [piece.buffer])
    return true
  }

  close(): void {
    if (this.#state === 'closed') return
    this.#state = 'closed'
    this.#listener = undefined
    this.#port.postMessage('close')
  }

  #onMessage(message: unknown): void {
    if (!isToWorker(message)) return
    if (message === 'close' || message === 'lost') {
      this.#onClose(message === 'lost' ? 'lost' : 'remote')
      this.#port.close()
    } else if (this.#state === 'closed') return
    else if (message === 'open') this.#open()
    else if (message instanceof ArrayBuffer) this.#listener?.message(new Uint8Array(message))
    else this.#onTaken(message.taken)
  }

  #open(): void {
    if (this.#state !== 'opening') return
    this.#state = 'open'
    this.#listener?.opened()
  }

  #onTaken(taken: number): void {
    const before = this.buffered
    this.#taken = Math.min(this.#sent, Math.max(this.#taken, taken))
    if (before > bufferedLow && this.buffered <= bufferedLow) this.#listener?.drained()
    else if (before >= bufferedHigh && this.buffered < bufferedHigh) this.#listener?.drained()
  }

  #onClose(reason: 'remote' | 'lost'): void {
    if (this.#state === 'closed') return
    this.#state = 'closed'
    this.#listener?.closed(reason)
  }
}
