/** A person's drafts of one kind of record. All her tabs in this browser share them. */
import { type DraftPlace, type DraftState, followDrafts, shownDrafts } from '../app/drafts.js'
import type { Clock } from '../shared/instant.js'
import { combined, type Draft, mapParts, touchedIn } from './draft.js'
import { listedOf } from './listed.js'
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
  readonly #clock: Clock
  /** The keys whose last copy has not reached the disk. */
  readonly #unflushed = new Set<string>()
  /** The drafts while there is no place for them. */
  readonly #held = new Map<string, Draft>()
  /** Each draft with the secrets of this page, and the text that the browser had of it then. */
  readonly #known = new Map<string, { readonly text: string | null; readonly draft: Draft }>()
  #place: DraftPlace | undefined

  constructor(kind: string, { texts, events, clock }: Surroundings, signal: AbortSignal) {
    this.#kind = kind
    this.#texts = texts
    this.#clock = clock
    const hear = (event: Event): void => {
      const { key } = event as StorageEvent
      if (this.#prefix && (key === null || key.startsWith(this.#prefix))) this.changed.tell(true)
    }
    const warn = (event: Event): void => {
      const isPosted = (key: string): unknown => this.get(key)?.sent?.some(({ postedAt }) => postedAt)
      if (this.keys().some((key) => !this.isStored(key) && !isPosted(key))) event.preventDefault()
    }
    events?.addEventListener('storage', hear, { signal })
    events?.addEventListener('beforeunload', warn, { signal })
  }

  /** Undefined until the person is known. */
  get place(): DraftPlace | undefined {
    return this.#place
  }

  get state(): DraftState {
    return this.#place?.state.current ?? 'present'
  }

  /** True while the page may show no draft, and take no typing. */
  get areClosed(): boolean {
    return this.state === 'other' || this.state === 'forgotten'
  }

  /** Stores the drafts that she has made so far, beside those of her earlier pages. */
  moveTo(place: DraftPlace, signal: AbortSignal): void {
    const early = [...this.#held]
    this.#held.clear()
    this.#place = place
    // Release 0.17.0 has stored secrets, and neither the time of a save nor what the bar lists.
    for (const key of this.keys()) {
      const draft = this.get(key)
      if (draft && !draft.seenAt) this.#write(key, { ...draft, dueAt: this.#clock.now().wall, seenAt: 1 })
    }
    for (const [key, draft] of early) {
      const stored = this.get(key)
      this.#write(key, stored ? combined(stored, draft) : draft)
    }
    place.state.subscribe(() => this.changed.tell(false), { signal })
    followDrafts((deleted) => deleted && this.changed.tell(true), signal)
  }

  /** The bar leaves out that draft until `signal` aborts, since a form shows it. */
  noteShown(key: string, signal: AbortSignal): void {
    const place = this.#place
    if (!place) return
    const whole = `${place.prefix}${this.#kind}/${key}`
    shownDrafts.push(whole)
    place.changed()
    signal.addEventListener('abort', () => {
      shownDrafts.splice(shownDrafts.indexOf(whole), 1)
      place.changed()
    })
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

  /** Resolves with true if the draft, as it is now, outlasts a browser that is killed. */
  async flush(key: string): Promise<boolean> {
    const prefix = this.#prefix
    const isFlushed = Boolean(prefix) && (await this.#texts.flush(prefix + key))
    const hasFailed = !isFlushed && Boolean(prefix && this.get(key)?.due)
    if (hasFailed !== this.#unflushed.has(key)) {
      this.#unflushed[hasFailed ? 'add' : 'delete'](key)
      this.changed.tell(false)
    }
    return isFlushed && this.isStored(key)
  }

  /** False if a reload would lose her changes or her save. */
  isStored(key: string): boolean {
    if (!this.#prefix) return !this.#held.has(key)
    const draft = this.get(key)
    return this.#texts.isStored(this.#prefix + key) && !(draft?.due && (savesSecret(draft) || this.#unflushed.has(key)))
  }

  /** Undefined until the person is known, and null after her logout. */
  get #prefix(): string | null | undefined {
    const place = this.#place
    return place && (place.state.current === 'forgotten' ? null : `${place.prefix}${this.#kind}/`)
  }

  #write(key: string, draft: Draft | undefined): void {
    if (!this.#prefix) {
      if (draft && this.#prefix !== null) this.#held.set(key, draft)
      else this.#held.delete(key)
      return
    }
    const [before, old] = [this.#texts.read(this.#prefix + key), this.get(key)]
    const stored = draft && storedOf(draft)
    const listed = stored && listedOf(stored, this.#kind)
    const text = stored && (stored === draft || touchedIn(stored).length > 0) ? encode({ ...stored, listed }) : null
    this.#remember(key, text, draft)
    if (text === before) return
    this.#texts.write(this.#prefix + key, text)
    if (!text !== !before || encode(listed) !== encode(old && listedOf(old, this.#kind))) this.#place?.changed()
    // A save that has ended must not return with a browser that is killed.
    if (old?.dueAt && (!draft || (old.due && !draft.due))) void this.flush(key)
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
