/** The option `live`: sends the holder's changes to the pages that show the record. Nothing stores them. */
import type { Channel } from '../client/channels/channel.js'
import { decode, encode, type Values } from './values.js'

export class Typing {
  readonly #channel: Channel<string>
  #heard: { readonly from: string; readonly values: Values | undefined } | undefined
  #own: string | undefined
  #isDue = false
  #isSending = false

  constructor(channel: Channel<string>, changed: () => void, signal: AbortSignal) {
    this.#channel = channel
    const hear = (text: string, from: string): void => {
      this.#heard = { from, values: decode(text) }
      changed()
    }
    channel.listen(hear, { signal })
    channel.peers.subscribe(() => void this.#send(), { signal })
  }

  /** The changes of that page. */
  of(holder: string | undefined): Values | undefined {
    return this.#heard?.from === holder ? this.#heard?.values : undefined
  }

  /** Forgets the changes of any other page than this one. */
  keep(holder: string | undefined): void {
    if (this.#heard?.from !== holder) this.#heard = undefined
  }

  /** Undefined while this page lacks the lock. */
  share(changes: Values | undefined): void {
    const text = changes && encode(changes)
    if (text === this.#own) return
    this.#own = text
    void this.#send()
  }

  /** One message is under way at a time, and the next one has the newest text. */
  async #send(): Promise<void> {
    this.#isDue = true
    if (this.#isSending) return
    this.#isSending = true
    while (this.#isDue && this.#own) {
      this.#isDue = false
      await this.#channel.send(this.#own).catch(() => {})
    }
    this.#isSending = false
  }
}
