/** A channel of a peer. Unlike `room.channel()` it outlives the room's handle, so a document can flush during `leave()`. */
import type { ChannelPeer } from '../client/channels/channel.js'
import type { PageChannels } from '../client/channels/page-channels.js'
import { encodeValue } from '../shared/value.js'

export class PeerChannel<T> {
  readonly #channels: PageChannels
  readonly #name: string
  readonly #signal: AbortSignal

  /** Listening and following end with `signal`. */
  constructor(channels: PageChannels, name: string, signal: AbortSignal) {
    this.#channels = channels
    this.#name = name
    this.#signal = signal
  }

  get peers(): readonly ChannelPeer[] {
    return this.#channels.peers(this.#name)
  }

  get hasListener(): boolean {
    return this.#channels.usage.listening.includes(this.#name)
  }

  /** Throws `LimitExceededError` if the page listens to too many channels. */
  listen(listener: (value: unknown, from: string) => void): void {
    this.#signal.addEventListener('abort', this.#channels.listen(this.#name, listener))
  }

  /** Calls `began` for each present stream at once, and for each later one. `ended` follows for each. */
  follow(began: (peer: ChannelPeer) => void, ended: (peer: ChannelPeer) => void): void {
    let known: readonly ChannelPeer[] = []
    const compare = (name: string): void => {
      if (name !== this.#name) return
      const before = known
      const present = this.peers
      known = present
      for (const peer of before) if (!present.includes(peer)) ended(peer)
      for (const peer of present) if (!before.includes(peer) && !this.#signal.aborted) began(peer)
    }
    this.#channels.watchers.add(compare)
    this.#signal.addEventListener('abort', () => this.#channels.watchers.delete(compare))
    compare(this.#name)
  }

  /** Calls `settled` once, with true if all targets have the message. Throws `LimitExceededError`, and then sends nothing. */
  send(value: T, to: readonly string[], settled: (isDelivered: boolean) => void = () => {}): void {
    this.#channels.send(this.#name, to, encodeValue(value), (delivered) => settled(delivered.length === to.length))
  }

  /** Sends to the present streams, or to those in `to`. The message is dropped if the page has too much under way. */
  offer(value: T, to: readonly string[] = this.peers.map(({ peerId }) => peerId)): void {
    try {
      this.send(value, to)
    } catch (error) {
      if ((error as { code?: string }).code !== 'limit-exceeded') throw error
    }
  }
}
