/** The app's `recover()` lets decisions through in all tabs of its browser, since they share one draft (X10). */
import type { MailboxParts } from '../../client/page/mailbox.js'
import { renewEvery, TabNote } from './tab-note.js'

export class SharedRecovery {
  readonly #peer: MailboxParts['peer']
  readonly #note: TabNote
  /** When this page has last renewed the note, ms since 1970. Undefined while its decisions wait as usual. */
  #renewedAt: number | undefined

  constructor(peer: MailboxParts['peer']) {
    this.#peer = peer
    this.#note = new TabNote(peer, 'recovered')
  }

  /** `isLifted`: as in `DraftGate`. `isHeldUp`: decisions wait for the server. Returns true if another tab lets them through. */
  look(isLifted: boolean, isHeldUp: boolean): boolean {
    if (!isLifted) {
      if (this.#renewedAt !== undefined) this.#note.remove()
      this.#renewedAt = undefined
      return isHeldUp && this.#note.read() !== undefined
    }
    const at = this.#peer.connection.clock.now().wall
    if (this.#renewedAt === undefined || Math.abs(at - this.#renewedAt) >= renewEvery) {
      this.#renewedAt = at
      this.#note.write({ at })
    }
    return false
  }
}
