/**
 * One message of the page on its way to its receivers. A page that has just joined lacks the streams of
 * some listeners. So during a search the message stays open, and also goes to the streams that are found.
 */
import type { Sought } from '../../contract/channels.js'
import type { PeerId } from '../../raft/entry.js'
import type { Outgoing, Stream } from './association.js'

type Finish = (delivered: readonly PeerId[], found: readonly PeerId[]) => void

export class Delivery implements Outgoing {
  readonly body: Uint8Array
  readonly #sought: Sought | null
  readonly #finish: Finish
  readonly #streams: Stream[] = []
  readonly #delivered: PeerId[] = []
  #unsettled = 0
  #isOpen = true

  /** `finish` is called once, when the delivery is closed and each stream has settled it. */
  constructor(body: Uint8Array, sought: Sought | null, finish: Finish) {
    this.body = body
    this.#sought = sought
    this.#finish = finish
  }

  add(stream: Stream): void {
    this.#streams.push(stream)
    this.#unsettled += 1
    stream.association.add(stream, this)
  }

  /** Adds the stream if it is sought. A second stream of one peer is not, since that peer may have the message. */
  offer(stream: Stream): void {
    if (!this.#isOpen || stream.name !== this.#sought?.name) return
    const { to } = this.#sought
    const { peerId } = stream.association
    if (this.#found.includes(peerId) || (to && !to.includes(peerId))) return
    this.add(stream)
    if (this.#streams.length === to?.length) this.close()
  }

  /** No further stream gets the message. */
  close(): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    this.#check()
  }

  /** Drops what has not left yet. */
  abort(): void {
    for (const stream of this.#streams) stream.association.abort(stream, this)
    this.close()
  }

  settle(peerId: PeerId, isDelivered: boolean): void {
    if (isDelivered) this.#delivered.push(peerId)
    this.#unsettled -= 1
    this.#check()
  }

  get #found(): PeerId[] {
    return this.#streams.map(({ association }) => association.peerId)
  }

  #check(): void {
    if (!this.#isOpen && this.#unsettled === 0) this.#finish(this.#delivered, this.#found)
  }
}
