/** Decides whether a request may go out now. It carries the browser's present cookie, which may be another account's. */
import type { Drafts } from './drafts.js'
import type { Surroundings } from './surroundings.js'

/** `login`: the browser has not her login. `unchecked`: the page cannot know, so it asks her. */
export type Verdict = 'confirmed' | 'trusted' | 'login' | 'unchecked'

export class Clearance {
  readonly #drafts: Drafts
  /** The drafts that she has begun in this page. A stored one may be another person's. */
  readonly #begun = new Set<string>()
  /** Those that she has told the page to send, without leaving it since. */
  readonly #allowed = new Set<string>()
  /** Those whose Save another account's person may have pressed, until the server tells who has the browser. */
  readonly #pressed = new Set<string>()
  /** How often the page was left or has lost its login. A login elsewhere needs a person who leaves. */
  #absences = 0
  /** That number when she was last known to be at this page with her login. */
  #vouchedAt = 0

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
    this.#vouchedAt = this.#absences
  }

  /** Asks at once, so that a slow save is known to be hers. */
  notePressed(key: string): void {
    const absences = this.#absences
    this.#pressed.add(key)
    void this.verdict(key).then((verdict) => {
      if (verdict === 'confirmed') this.#vouchedAt = Math.max(this.#vouchedAt, absences)
    })
  }

  /** A login may follow. */
  readonly distrust = (): void => {
    this.#absences += 1
    this.#allowed.clear()
  }

  /** Without a server that answers, a form has to save as it did before it had Comity. Never rejects. */
  async verdict(key: string): Promise<Verdict> {
    const pressed = [...this.#pressed]
    const answer = (await this.#drafts.place?.confirm()) ?? 'yes'
    if (answer === 'yes' || this.#drafts.state === 'ended') for (const one of pressed) this.#pressed.delete(one)
    if (answer === 'yes' || answer === 'no') return answer === 'yes' ? 'confirmed' : 'login'
    const hasStayed = this.#vouchedAt === this.#absences && this.#begun.has(key)
    if (!this.#allowed.has(key) && !(answer === 'silent' && hasStayed)) return 'unchecked'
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
