/**
 * All Yjs documents of the room that this page has had from the box, its disk or its providers. What is here never
 * gets less, so a copy with these documents may replace each copy that they have come from (X1).
 */
import type { Updates } from '../client/documents/documents.js'
import type { MailedDocument, MailedDocumentHandle } from '../client/page/mailbox.js'
import { isSameBytes } from '../shared/same-bytes.js'
import type { Content } from './seal.js'

export class MailedDocuments {
  /** Counts the changes that have not come from the box. */
  version = 0
  readonly #known = new Map<string, Updates>()
  /** Each open document, with the known updates that Yjs has refused. Those stay in the copy as they are. */
  readonly #open = new Map<MailedDocument, Uint8Array[]>()
  /** The open documents that have more than `#known`. */
  readonly #ahead = new Set<MailedDocument>()
  /** The open documents that may have brought more than `#known`. Finding out takes long, so the app shows them first. */
  readonly #unchecked = new Set<MailedDocument>()
  readonly #changed: (name: string, isOwn: boolean) => void
  /** This entry loads no Yjs. Until a provider brings it, a document is the list of all its distinct updates. */
  #join: MailedDocument['join'] | undefined
  #isReceiving = false

  /** `isOwn`: the change is this page's work, and has not come from a peer. */
  constructor(changed: (name: string, isOwn: boolean) => void) {
    this.#changed = changed
  }

  open(document: MailedDocument): MailedDocumentHandle {
    const { name } = document
    this.#join = document.join
    this.#open.set(document, [])
    this.#give(document, this.#known.get(name) ?? [])
    this.#unchecked.add(document)
    return {
      changed: (isOwn) => {
        if (this.#isReceiving && !isOwn) return
        this.#ahead.add(document)
        this.#note(name, isOwn)
      },
      close: () => {
        this.#collect(document)
        this.#open.delete(document)
      },
    }
  }

  named(name: string): MailedDocument[] {
    return [...this.#open.keys()].filter((document) => document.name === name)
  }

  /** Takes updates from the box, or with `isOwn` from this browser's disk or an import. */
  take(name: string, updates: Updates, isOwn: boolean): void {
    const [known = [], open] = [this.#known.get(name), this.named(name)]
    const more = updates.filter((update) => !known.some((one) => isSameBytes(one, update)))
    if (more.length === 0) return
    // An open document joins the updates itself.
    const joined = open.length === 0 && (isOwn || known.length > 0) ? this.#joined(known, more) : [...known, ...more]
    if (!joined) return
    this.#known.set(name, joined)
    for (const document of open) {
      this.#give(document, more)
      if (joined.length > 1) this.#ahead.add(document)
    }
    if (isOwn) this.#note(name, true)
  }

  /** Counts it as this page's work if a document was opened with more than the box has. */
  check(documents: Iterable<MailedDocument> = this.#unchecked): void {
    for (const document of documents) {
      if (!this.#unchecked.delete(document) || !document.exceeds(this.#known.get(document.name) ?? [])) continue
      this.#ahead.add(document)
      this.#note(document.name, true)
    }
  }

  get isChecked(): boolean {
    return this.#unchecked.size === 0
  }

  all(): Content['documents'] {
    for (const document of this.#open.keys()) this.#collect(document)
    return [...this.#known]
  }

  #note(name: string, isOwn: boolean): void {
    this.version += 1
    this.#changed(name, isOwn)
  }

  #give(document: MailedDocument, updates: Updates): void {
    this.#isReceiving = true
    for (const update of updates) if (!document.receive(update)) this.#open.get(document)?.push(update)
    this.#isReceiving = false
  }

  /** An open document has all that is known of it, and providers of one name keep each other equal. */
  #collect(document: MailedDocument): void {
    this.check([document])
    if (this.#ahead.delete(document))
      this.#known.set(document.name, [document.state(), ...(this.#open.get(document) ?? [])])
  }

  /** Null if `more` is known to add nothing. */
  #joined(known: Updates, more: Updates): Updates | null {
    try {
      const joined = this.#join?.(known, more)
      if (joined !== undefined) return joined && [joined]
    } catch {
      // A damaged update stays beside the sound ones, and a provider that gets it reports it.
    }
    return [...known, ...more]
  }
}
