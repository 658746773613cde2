/** A person's drafts of one kind of record. All her tabs in this browser share them. */
import type { DraftPlace } from '../app/drafts.js'
import { combined, type Draft, touchedIn } from './draft.js'
import { Listeners } from './listeners.js'
import type { Surroundings } from './surroundings.js'
import { decode, encode, isGroup } from './values.js'

export class Drafts {
  /** With true if another tab has made the change. */
  readonly changed: Listeners<[isOfOtherTab: boolean]> = new Listeners()
  readonly #kind: string
  readonly #texts: Surroundings['texts']
  /** The drafts while there is no place for them. */
  readonly #held = new Map<string, Draft>()
  #place: DraftPlace | undefined

  constructor(kind: string, { texts, events }: Surroundings, signal: AbortSignal) {
    this.#kind = kind
    this.#texts = texts
    const hear = (event: Event): void => {
      const { key } = event as StorageEvent
      if (this.#prefix && (key === null || key.startsWith(this.#prefix))) this.changed.tell(true)
    }
    const warn = (event: Event): void => {
      if (this.#prefix !== null && this.keys().some((key) => !this.isStored(key))) event.preventDefault()
    }
    events?.addEventListener('storage', hear, { signal })
    events?.addEventListener('beforeunload', warn, { signal })
  }

  /** Undefined until the person is known. */
  get place(): DraftPlace | undefined {
    return this.#place
  }

  /** Stores the drafts that she has made so far, beside those of her earlier pages. */
  moveTo(place: DraftPlace, signal: AbortSignal): void {
    const early = [...this.#held]
    this.#held.clear()
    this.#place = place
    for (const [key, draft] of early) {
      const stored = this.get(key)
      this.#write(key, stored ? combined(stored, draft) : draft)
    }
    place.state.subscribe(() => this.changed.tell(false), { signal })
    this.changed.tell(false)
  }

  /** The ids of the records that may have a draft, as texts. */
  keys(): string[] {
    const prefix = this.#prefix
    if (!prefix) return [...this.#held.keys()]
    return this.#texts.keys().flatMap((key) => (key.startsWith(prefix) ? key.slice(prefix.length) : []))
  }

  get(key: string): Draft | undefined {
    if (!this.#prefix) return this.#held.get(key)
    const found = decode(this.#texts.read(this.#prefix + key))
    const isWhole = found && isGroup(found['base']) && isGroup(found['values']) && Array.isArray(found['prose'])
    return isWhole ? (found as unknown as Draft) : undefined
  }

  /** A draft without changes is deleted. */
  set(key: string, draft: Draft | undefined): void {
    this.#write(key, draft && touchedIn(draft).length > 0 ? draft : undefined)
    this.changed.tell(false)
  }

  /** Does nothing if the record has no draft. */
  update(key: string, change: (draft: Draft) => Draft): void {
    const draft = this.get(key)
    if (draft) this.set(key, change(draft))
  }

  isStored(key: string): boolean {
    return this.#prefix ? this.#texts.isStored(this.#prefix + key) : !this.#held.has(key)
  }

  /** Undefined until the person is known, and null after her logout. */
  get #prefix(): string | null | undefined {
    const place = this.#place
    return place && (place.state.current === 'forgotten' ? null : `${place.prefix}${this.#kind}/`)
  }

  #write(key: string, draft: Draft | undefined): void {
    if (!this.#prefix) {
      if (draft) this.#held.set(key, draft)
      else this.#held.delete(key)
      return
    }
    const before = this.#texts.read(this.#prefix + key)
    const text = draft ? encode(draft) : null
    if (text !== before) this.#texts.write(this.#prefix + key, text)
    if (!text !== !before) this.#place?.changed()
  }
}
