/** The messages that are on their way to this peer's page: joins their pieces, and bounds their memory. */
import { unsettledBytesMax, unsettledMax } from '../../shared/channel.js'
import type { Body } from '../wire/channel-packet.js'
import type { Association } from './association.js'

export interface Arrival {
  readonly from: Association
  readonly stream: number
  readonly size: number
}

interface Unfinished extends Arrival {
  readonly bytes: Uint8Array
  filled: number
}

/** What one association has here. */
interface Account {
  readonly unfinished: Map<number, Unfinished>
  bytes: number
  messages: number
}

export class Arrivals {
  readonly #accounts = new Map<Association, Account>()
  /** The oldest first. */
  readonly #unfinished = new Set<Unfinished>()
  /** Whole messages that the page has not answered, the oldest first, each with the time when it went to the page. */
  readonly #unread: (Arrival & { readonly at: number })[] = []
  #bytes = 0
  #readAt = Number.NEGATIVE_INFINITY

  /** Since when the page owes an answer and has given none, ms, or null. */
  get unreadSince(): number | null {
    const [oldest] = this.#unread
    return oldest ? Math.max(oldest.at, this.#readAt) : null
  }

  /**
   * True if that sender gets no acknowledgements for now, since all senders together have too much
   * here. The sender of the oldest unfinished message goes on, so half messages cannot block each other.
   */
  mustWait(from: Association): boolean {
    if (this.#bytes <= unsettledBytesMax) return false
    const [oldest] = this.#unfinished
    return oldest?.from !== from
  }

  /**
   * Returns the message that this piece completes, which the page has to be sent. `refused`: the
   * piece does not fit its message, or its sender is past the limits of a page.
   */
  add(from: Association, piece: Extract<Body, { type: 'piece' }>, now: number): Uint8Array | 'unfinished' | 'refused' {
    const { stream, size, data } = piece
    const account = this.#accounts.get(from) ?? { unfinished: new Map(), bytes: 0, messages: 0 }
    this.#accounts.set(from, account)
    let message = account.unfinished.get(stream)
    if (!message) {
      if (account.messages >= unsettledMax || account.bytes + size > unsettledBytesMax) return 'refused'
      this.#count({ from, stream, size }, 1)
      message = { from, stream, size, bytes: data.length === size ? data : new Uint8Array(size), filled: 0 }
      account.unfinished.set(stream, message)
      this.#unfinished.add(message)
    }
    if (message.size !== size || message.filled + data.length > size) return 'refused'
    if (message.bytes !== data) message.bytes.set(data, message.filled)
    message.filled += data.length
    if (message.filled < size) return 'unfinished'
    account.unfinished.delete(stream)
    this.#unfinished.delete(message)
    this.#unread.push({ from, stream, size, at: now })
    return message.bytes
  }

  /** The page has answered the oldest message, which is returned. */
  read(now: number): Arrival | null {
    this.#readAt = now
    const arrival = this.#unread.shift() ?? null
    if (arrival) this.#count(arrival, -1)
    return arrival
  }

  /** Drops the unfinished message of a stream, if there is one. */
  cancel(from: Association, stream: number): void {
    const unfinished = this.#accounts.get(from)?.unfinished
    const message = unfinished?.get(stream)
    if (!message) return
    unfinished?.delete(stream)
    this.#unfinished.delete(message)
    this.#count(message, -1)
  }

  /** That association has ended. Its whole messages still reach the page. */
  forget(from: Association): void {
    for (const stream of this.#accounts.get(from)?.unfinished.keys() ?? []) this.cancel(from, stream)
    this.#accounts.delete(from)
  }

  #count({ from, size }: Arrival, sign: 1 | -1): void {
    this.#bytes += sign * size
    const account = this.#accounts.get(from)
    if (!account) return
    account.bytes += sign * size
    account.messages += sign
  }
}
