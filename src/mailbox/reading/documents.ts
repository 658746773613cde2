/**
 * All Yjs documents of the room that this page has had from the box, its disk or its providers. What is here never
 * gets less, so a copy with these documents may replace each copy that they have come from (X1).
 */
import { chunk } from '../../bridge/chunk.js'
import type { Updates } from '../../client/documents/documents.js'
import type { MailboxGround, MailedDocument, MailedDocumentHandle } from '../../client/page/mailbox.js'
import { isSameBytes } from '../../shared/same-bytes.js'
import type { Content } from '../copies/seal.js'
import { MailboxError } from '../error.js'

const loadJoin = /* @__PURE__ */ chunk(
  'the script that joins documents',
  'joinUpdates',
  () => import('../../shared/join-updates.js'),
)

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
  /** The documents with `gc: false`, as far as a provider or a mark has told. */
  readonly #keepingDeleted = new Set<string>()
  /** The documents that came from several copies before `#join` was there. */
  readonly #unjoined = new Set<string>()
  /** A room without documents never loads it. */
  #join: MailedDocument['join'] | undefined
  readonly #outside: MailboxGround['outside']
  /** What the browser has last seen in the box, until this page has read that. */
  readonly #cached: () => Content['documents']
  #isReceiving = false

  /** `isOwn`: the change is this page's work, and has not come from a peer. */
  constructor(
    changed: (name: string, isOwn: boolean) => void,
    outside: MailboxGround['outside'],
    cached: () => Content['documents'],
  ) {
    this.#cached = cached
    this.#outside = outside
    this.#changed = changed
  }

  open(document: MailedDocument): Omit<MailedDocumentHandle, 'read'> {
    const { name } = document
    this.#keepingDeleted[document.keepsDeleted ? 'add' : 'delete'](name)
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

  /** Takes updates from the box. Content that one copy has dropped does not come back from another. */
  take(name: string, updates: Updates): void {
    const known = this.#known.get(name) ?? []
    const more = updates.filter((update) => !known.some((one) => isSameBytes(one, update)))
    if (more.length === 0) return
    if (known.length > 0 && !this.#join) this.#unjoined.add(name)
    const joined = known.length > 0 ? this.#join?.(known, more, true).updates : undefined
    this.#set(name, joined ?? [...known, ...more], more)
  }

  /** Takes updates from this browser's disk or an import, without their deleted content. Rejects with `MailboxError`. */
  async takeOwn(name: string, updates: Updates, keepsDeleted = this.#keepingDeleted.has(name)): Promise<void> {
    const join = this.#join ?? (await this.#load())
    const joined = join(this.#known.get(name) ?? [], updates, keepsDeleted)
    if (!joined.isMore) return
    this.#set(name, joined.updates, joined.updates)
    this.#note(name, true)
  }

  /** Joins what `take` had to leave apart. Rejects with `MailboxError`. */
  async tidy(): Promise<void> {
    if (this.#unjoined.size === 0) return
    const join = this.#join ?? (await this.#load())
    for (const name of this.#unjoined) this.#known.set(name, join([], this.#known.get(name) ?? [], true).updates)
    this.#unjoined.clear()
  }

  /** Counts it as this page's work if a document was opened with more than the box has. */
  check(documents: Iterable<MailedDocument> = this.#unchecked): void {
    for (const document of documents) {
      if (!this.#unchecked.delete(document) || !document.exceeds(this.#known.get(document.name) ?? [])) continue
      this.#ahead.add(document)
      const isSaved = this.#cached().some(([name, updates]) => name === document.name && !document.exceeds(updates))
      if (!isSaved) this.#note(document.name, true)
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
      this.#known.set(document.name, [...document.state(), ...(this.#open.get(document) ?? [])])
  }

  #set(name: string, all: Updates, more: Updates): void {
    this.#known.set(name, all)
    for (const document of this.named(name)) {
      this.#give(document, more)
      if (all.length > 1) this.#ahead.add(document)
    }
  }

  async #load(): Promise<MailedDocument['join']> {
    const { joinUpdates } = await this.#outside(loadJoin()).catch((cause) => {
      throw new MailboxError('unreachable', cause.message, { cause })
    })
    this.#join = joinUpdates
    return joinUpdates
  }
}
