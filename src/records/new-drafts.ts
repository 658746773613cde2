/** The drafts of new records. A form claims one, so that two tabs make two records. */
import { stateOf } from './draft.js'
import type { Drafts } from './drafts.js'
import { isNewKey } from './ids.js'
import type { Surroundings } from './surroundings.js'

export class NewDrafts {
  readonly #drafts: Drafts
  readonly #surroundings: Surroundings
  /** The keys that this page's forms have. */
  readonly #own = new Set<string>()

  constructor(drafts: Drafts, surroundings: Surroundings) {
    this.#drafts = drafts
    this.#surroundings = surroundings
  }

  /** True if the save of a new record will go out by itself. */
  get areWaiting(): boolean {
    return !this.#drafts.areClosed && this.#keysIn(/waiting|login/).length > 0
  }

  /** Resolves with false if another form has that draft. */
  async claim(key: string, signal: AbortSignal): Promise<boolean> {
    const has = await this.#surroundings.claim(`comity:records/${key}`, signal)
    if (!has || signal.aborted) return has
    this.#own.add(key)
    signal.addEventListener('abort', () => this.#own.delete(key))
    return true
  }

  /** Claims a draft that no form has, first one that needs her. One that waits stays apart from what she types next. */
  async resume(signal: AbortSignal): Promise<string | undefined> {
    for (const key of [...this.#keysIn(/conflict|unconfirmed|refused/), ...this.#keysIn(/unsaved/)])
      if (await this.claim(key, signal)) return key
    return undefined
  }

  /** False if a form in another tab has that draft. That tab sends it, so that its form learns the record's id. */
  async maySend(key: string): Promise<boolean> {
    return this.#own.has(key) || this.#surroundings.claim(`comity:records/${key}`, AbortSignal.abort())
  }

  #keysIn(states: RegExp): string[] {
    return this.#drafts.keys().filter((key) => {
      const draft = isNewKey(key) && this.#drafts.get(key)
      return draft && states.test(stateOf(draft))
    })
  }
}
