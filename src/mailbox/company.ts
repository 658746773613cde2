/** Of the pages that are online together, one sends the copies. The others ask it to confirm their work (X4). */
import * as v from 'valibot'
import type { MailboxParts } from '../client/page/mailbox.js'
import type { MailMark } from '../contract/mail.js'
import { encodeValue } from '../shared/value.js'
import { changedSchema, type Difference } from './seal.js'

const channel = 'comity/mailbox/1'
/** Stands in `documents` for those that are passed. No document has this name, so a page of 0.11.0 refuses the ask. */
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

const texts = v.array(v.string())
const askSchema = v.object({
  page: v.number(),
  work: v.number(),
  mark: v.object({ history: v.string(), index: v.number(), tips: texts }),
  documents: texts,
  isUrgent: v.boolean(),
  passed: v.optional(v.object({ after: v.number(), names: texts, documents: changedSchema })),
})
const answerSchema = v.object({
  page: v.number(),
  work: v.number(),
  isSaved: v.boolean(),
  hasGap: v.optional(v.boolean()),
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
      if (v.is(askSchema, message)) events.asked(from, message)
      else if (v.is(answerSchema, message) && message.page === this.page) events.answered(message)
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
