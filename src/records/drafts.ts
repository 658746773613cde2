/** A person's drafts of one kind of record. All her tabs in this browser share them. */
import type { DraftPlace } from '../app/drafts.js'
import { combined, type Draft, mapParts, touchedIn } from './draft.js'
import { Listeners } from './listeners.js'
import { folded } from './paths.js'
import { savesSecret, storedOf, withOwnSecrets } from './secrets.js'
import type { Surroundings } from './surroundings.js'
import { decode, encode, isGroup, only, type Values } from './values.js'

export class Drafts {
  /** With true if another tab has made the change. */
  readonly changed: Listeners<[isOfOtherTab: boolean]> = new Listeners()
  readonly #kind: string
  readonly #texts: Surroundings['texts']
  /** The drafts while there is no place for them. */
  readonly #held = new Map<string, Draft>()
  /** Each draft with the secrets of this page, and the text that the browser had of it then. */
  readonly #known = new Map<string, { readonly text: string | null; readonly draft: Draft }>()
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
    // Release 0.17.0 has stored secrets.
    for (const key of this.keys()) {
      const draft = this.get(key)
      if (draft && storedOf(draft) !== draft) this.#write(key, draft)
    }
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
    const stored = this.#texts.keys().flatMap((key) => (key.startsWith(prefix) ? key.slice(prefix.length) : []))
    return [...new Set([...stored, ...this.#known.keys()])]
  }

  get(key: string): Draft | undefined {
    if (!this.#prefix) {
      this.#known.clear()
      return this.#held.get(key)
    }
    const [text, known] = [this.#texts.read(this.#prefix + key), this.#known.get(key)]
    if (known?.text === text) return known.draft
    const stored = draftIn(text)
    const draft = stored && known ? withOwnSecrets(stored, known.draft) : stored
    this.#remember(key, text, draft)
    return draft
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

  /** False if a reload would lose her changes or her save. */
  isStored(key: string): boolean {
    if (!this.#prefix) return !this.#held.has(key)
    const draft = this.get(key)
    return this.#texts.isStored(this.#prefix + key) && !(draft && savesSecret(draft))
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
    const stored = draft && storedOf(draft)
    const text = stored && (stored === draft || touchedIn(stored).length > 0) ? encode(stored) : null
    this.#remember(key, text, draft)
    if (text !== before) this.#texts.write(this.#prefix + key, text)
    if (!text !== !before) this.#place?.changed()
  }

  #remember(key: string, text: string | null, draft: Draft | undefined): void {
    if (draft) this.#known.set(key, { text, draft })
    else this.#known.delete(key)
  }
}

/** Undefined for a damaged text. */
function draftIn(text: string | null): Draft | undefined {
  const found = decode(text)
  if (!found || !isGroup(found['base']) || !isGroup(found['values']) || !Array.isArray(found['prose'])) return undefined
  const draft = found as unknown as Draft
  if ([draft.base, draft.values].every((part) => folded(part) === part)) return draft
  // Release 0.17.0 has stored each control of a numbered row as a field of its own.
  const withLists = (part: Values): Values => {
    const lists = folded({ ...draft.base, ...part })
    const rest = folded(Object.fromEntries(Object.entries(draft.base).filter(([name]) => !(name in part))))
    return only(
      lists,
      Object.keys(lists).filter((field) => encode(lists[field]) !== encode(rest[field])),
    )
  }
  return mapParts(draft, withLists)
}
