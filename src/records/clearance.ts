/** Decides whether a request may go out now. It carries the browser's present cookie, which may be another account's. */
import type { Drafts } from './drafts.js'
import type { Surroundings } from './surroundings.js'

/** `login`: the browser has not her login. `unchecked`: the page cannot know, so it asks her. */
export type Verdict = 'confirmed' | 'trusted' | 'login' | 'unchecked'

export class Clearance {
  readonly #drafts: Drafts
  /** The drafts that she has begun in this page without leaving it since. A login elsewhere needs a person who leaves. */
  readonly #begun = new Set<string>()
  /** Those that she has told the page to send, likewise. */
  readonly #allowed = new Set<string>()
  /** Those whose Save another account's person may have pressed, until the server tells who has the browser. */
  readonly #pressed = new Set<string>()

  constructor(drafts: Drafts, { events }: Surroundings, signal: AbortSignal) {
    this.#drafts = drafts
    for (const type of ['blur', 'visibilitychange']) events?.addEventListener(type, this.distrust, { signal })
    drafts.changed.add(() => this.#followLogin(), signal)
  }

  noteBegun(key: string): void {
    this.#begun.add(key)
  }

  allow(key: string): void {
    this.#allowed.add(key)
  }

  /** Asks at once, so that a slow save is known to be hers. */
  notePressed(key: string): void {
    this.#pressed.add(key)
    void this.verdict(key)
  }

  /** A login may follow. */
  readonly distrust = (): void => {
    this.#begun.clear()
    this.#allowed.clear()
  }

  /** Without a server that answers, a form has to save as it did before it had Comity. Never rejects. */
  async verdict(key: string): Promise<Verdict> {
    const pressed = [...this.#pressed]
    const answer = (await this.#drafts.place?.confirm()) ?? 'yes'
    if (answer === 'yes' || this.#drafts.state === 'ended') for (const one of pressed) this.#pressed.delete(one)
    if (answer === 'yes' || answer === 'no') return answer === 'yes' ? 'confirmed' : 'login'
    if (!this.#allowed.has(key) && !(answer === 'silent' && this.#begun.has(key))) return 'unchecked'
    this.#pressed.delete(key)
    return 'trusted'
  }

  #followLogin(): void {
    const drafts = this.#drafts
    if (drafts.state !== 'present') this.distrust()
    for (const key of drafts.state === 'other' ? this.#pressed : []) {
      this.#pressed.delete(key)
      drafts.update(key, (draft) => (draft.due ? { ...draft, unconfirmed: 'otherAccount' } : draft))
    }
  }
}
