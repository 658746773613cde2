/** Of the pages that are online together, one sends the copies. The others ask it to confirm their work (X4). */
import type { MailboxParts } from '../../client/page/mailbox.js'
import type { MailMark } from '../../contract/mail.js'
import { boolean, fitting, list, number, object, optional, text } from '../../shared/shape.js'
import { encodeValue } from '../../shared/value.js'
import { changedShape, type Difference } from '../copies/seal.js'

/** The channel of all pages with a mailbox. */
export const channel = 'comity/mailbox/1'
/** Stands in `documents` for those that are passed. A sender that cannot unpack them lacks it, and refuses the ask. */
export const passedName = '\0passed'

/** `work` numbers the asker's writes. `documents`: those that it has edited, and has sent to the sender. */
export interface Ask {
  /** Tells the asker from the page before a reload, which had the same peer id and the same numbers. */
  readonly page: number
  readonly work: number
  readonly mark: MailMark
  readonly documents: readonly string[]
  readonly isUrgent: boolean
  readonly passed?: Passed | undefined
}

/** The edited documents that the sender has not open. `after`: the number of the asker's messages that it rests on. */
export interface Passed extends Pick<Difference, 'documents'> {
  readonly after: number
  /** Also of those that are as in the last message. */
  readonly names: readonly string[]
}

/** Without `isSaved` the asker has to send a copy itself. */
export interface Answer {
  readonly page: number
  readonly work: number
  readonly isSaved: boolean
  /** The sender lacks what `passed` rests on. */
  readonly hasGap?: boolean | undefined
}

const texts = list(text())
const askShape = object({
  page: number(),
  work: number(),
  mark: object({ history: text(), index: number(), tips: texts }),
  documents: texts,
  isUrgent: boolean,
  passed: optional(object({ after: number(), names: texts, documents: changedShape })),
})
const answerShape = object({
  page: number(),
  work: number(),
  isSaved: boolean,
  hasGap: optional(boolean),
})

export interface CompanyEvents {
  asked(from: string, ask: Ask): void
  answered(answer: Answer): void
  /** A page with a mailbox has come or gone. */
  changed(): void
}

export class Company {
  /** As in `Ask`: when this page joined, ms of the wall clock. */
  readonly page: number
  readonly #peer: MailboxParts['peer']

  constructor(peer: MailboxParts['peer'], events: CompanyEvents) {
    const { channels } = peer.connection
    this.page = peer.connection.clock.now().wall
    this.#peer = peer
    channels.use()
    channels.watchers.add((name) => name === channel && events.changed())
    channels.listen(channel, (message, from) => {
      const answer = fitting(answerShape, message)
      // The message itself, since its mark has fields that the shape does not name.
      if (fitting(askShape, message)) events.asked(from, message as unknown as Ask)
      else if (answer?.page === this.page) events.answered(answer)
    })
  }

  /** The leader if it has a mailbox, and else the page with the lowest id. Null for this page, also without a majority. */
  get sender(): string | null {
    const { peerId, connection } = this.#peer
    const { phase, raftLeader } = connection.status ?? {}
    const all = [peerId, ...this.peers].sort()
    const chosen = all.find((one) => one === raftLeader) ?? all[0]
    return phase === 'ready' && chosen && chosen !== peerId ? chosen : null
  }

  get peers(): string[] {
    return this.#peer.connection.channels.peers(channel).map(({ peerId }) => peerId)
  }

  tell(to: string, message: Ask | Answer): void {
    try {
      this.#peer.connection.channels.send(channel, [to], encodeValue(message), () => {})
    } catch {
      // The app's own messages fill the page's limit. An asker without an answer sends its copy itself.
    }
  }
}
