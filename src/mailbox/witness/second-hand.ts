/** A page that cannot read its box asks the others whether their history has the box's work (X13). */
import type { MailboxParts } from '../../client/page/mailbox.js'
import type { Value } from '../../shared/value.js'
import { encodeValue } from '../../shared/value.js'
import type { Reader, VisitRecord } from '../reading/reader.js'
import { channel } from '../sending/company.js'

/** The pause between two questions, ms. The other page may still be reading. */
const askEvery = 1_000

export class SecondHand {
  readonly #peer: MailboxParts['peer']
  readonly #reader: Reader
  /** The visit and the history of which another page has said so. */
  #told: { readonly visit: VisitRecord; readonly history: string } | undefined
  /** The earliest time of the next question, ms of monotonic time. */
  #askAt = 0

  /** `isSure`: the page is in no draft or visit. `changed` is called when `hasRead` may have. */
  constructor(peer: MailboxParts['peer'], reader: Reader, isSure: () => boolean, changed: () => void) {
    this.#peer = peer
    this.#reader = reader
    peer.connection.channels.listen(channel, (message, from) => {
      const { asksRead, hasRead } = Object(message) as Record<string, unknown>
      const { history } = peer.connection.status ?? {}
      if (!history || !isSure()) return
      const isRead = this.hasRead || (reader.visit.stage === 'applied' && !reader.refusal)
      if (asksRead === history && isRead) this.#send([from], { hasRead: history })
      if (hasRead !== history) return
      this.#told = { visit: reader.visit, history }
      changed()
    })
  }

  /** True if another page of this history has read the box for it. */
  get hasRead(): boolean {
    return this.#told?.visit === this.#reader.visit && this.#told.history === this.#peer.connection.status?.history
  }

  /** Call it at each look while the page's decisions wait for that. */
  ask(): void {
    const { channels, clock, status } = this.#peer.connection
    const [now, peers] = [clock.now().monotonic, channels.peers(channel).map(({ peerId }) => peerId)]
    if (now < this.#askAt || peers.length === 0 || status?.phase !== 'ready' || !status.history) return
    this.#askAt = now + askEvery
    this.#send(peers, { asksRead: status.history })
  }

  #send(to: string[], message: Value): void {
    try {
      this.#peer.connection.channels.send(channel, to, encodeValue(message), () => {})
    } catch {
      // The app's own messages fill the page's limit. The question comes again.
    }
  }
}
