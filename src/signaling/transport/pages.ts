/** The other pages on a topic, by their lives. A message may be a replay, so nothing here shows a peer or names a room. */
import type { Hello, Message } from './messages.js'

export interface Page {
  /** Its newest message. */
  last: Message
  /** When its first and its newest message came, ms of the platform's clock. */
  readonly firstAt: number
  heardAt: number
  /** Its newest hello, until a member has answered it. */
  asks: { readonly hello: Hello; readonly at: number } | null
}

/** The most pages that are remembered: four times the members of a room. */
const pagesMax = 512
/** An answer may overtake its hello by this much, ms, on a service that reorders messages. */
const overtakesBy = 200

export class Pages {
  /** The longest silent page first. */
  readonly #pages = new Map<string, Page>()
  /** When the lives were answered, for a moment. */
  readonly #answeredAt = new Map<string, number>()

  get all(): Page[] {
    return [...this.#pages.values()]
  }

  get present(): Page[] {
    return this.all.filter(({ last }) => last.body.type !== 'bye')
  }

  /** True if the last life of that peer has said goodbye. */
  hasLeft(peerId: string): boolean {
    return this.all.filter(({ last }) => last.from === peerId).at(-1)?.last.body.type === 'bye'
  }

  get(life: string): Page | undefined {
    return this.#pages.get(life)
  }

  asked(page: Page, hello: Hello, now: number): void {
    const isAnswered = now - (this.#answeredAt.get(page.last.life) ?? Number.NEGATIVE_INFINITY) < overtakesBy
    if (!isAnswered) page.asks = { hello, at: page.asks?.at ?? now }
  }

  /** Another member has answered that life. */
  answered(life: string, now: number): void {
    const page = this.#pages.get(life)
    if (page) page.asks = null
    for (const [other, at] of this.#answeredAt) if (now - at >= overtakesBy) this.#answeredAt.delete(other)
    this.#answeredAt.set(life, now)
  }

  /** Returns the sender. Its `last` is this message unless a copy or a newer one came before. */
  note(message: Message, now: number): Page {
    const page = this.#pages.get(message.life) ?? { last: message, firstAt: now, heardAt: now, asks: null }
    if (message.number > page.last.number) Object.assign(page, { last: message, heardAt: now })
    this.#pages.delete(message.life)
    this.#pages.set(message.life, page)
    const [oldest = ''] = this.#pages.keys()
    if (this.#pages.size > pagesMax) this.#pages.delete(oldest)
    return page
  }
}
