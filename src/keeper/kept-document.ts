/** One document in a keeper's memory, and its way to the disk. Its content comes from pages, so every call of Yjs may throw. */
import type * as Y from 'yjs'
import { messageBytesMax } from '../shared/channel.js'
import { encodeEdit, encodeState } from '../shared/deleted-content.js'
import type { Fault } from '../shared/documents.js'
import type { Clock, Timer } from '../shared/instant.js'
import { StorageFault } from '../shared/storage-fault.js'
import type { DocumentGap, DocumentStorage } from '../storage/documents.js'
import { type Content, contentOf, emptyVector, noUpdate, type Yjs } from '../yjs/content.js'
import { type KeptGaps, noticeOf } from './kept-gaps.js'
import { atNextTick } from './kept-tick.js'

export type KeeperYjs = Yjs & Pick<typeof Y, 'Doc' | 'getState' | 'getItem'>

export interface DocumentLimits {
  /** Documents of one room, stored or open. */
  readonly documents: number
  /** Bytes of all documents of one room. */
  readonly documentBytes: number
}

export interface KeptDocumentOptions {
  readonly yjs: KeeperYjs
  readonly storage: DocumentStorage
  readonly gaps: KeptGaps
  readonly clock: Clock
  readonly limits: DocumentLimits
  /** Gets a sentence about this room, without its subject. */
  log(text: string): void
  /** The limit of the whole keeper that admits no new document, or null. */
  reachedLimit(): { readonly limit: string; readonly value: number } | null
}

/** The largest document, bytes. One message has to hold it, together with what a page adds before the keeper refuses. */
export const documentBytesMax: number = messageBytesMax - 2 * 1024 * 1024

/**
 * The log is merged into the state when it has this share of the state's bytes. During that write the
 * disk has both states and the log, which stays below three times the document.
 */
const logShare = 0.25
/** The most bytes that wait for the tick. A commit writes about as many, so waiting would save little beyond that. */
const waitingBytesMax = 32 * 1024

export interface KeptDocumentListener {
  /** `own` is the update if the app or a guest has made it, so that the pages lack it. */
  changed(own: Uint8Array | null): void
  /** The document has to be closed. With a fault the keeper cannot store it, and without one it has to be read again. */
  stopped(fault: Fault | null): void
}

export class KeptDocument {
  readonly content: Content
  /** True if a part of the stored document could not be read. */
  readonly wasDamaged: boolean
  readonly #name: string
  readonly #options: KeptDocumentOptions
  readonly #doc: Y.Doc
  readonly #listener: KeptDocumentListener
  #unwritten: Uint8Array[] = []
  /** The readable updates of a damaged document, until its next write. */
  #aside: readonly Uint8Array[] | undefined
  /** Resolves after the writes so far: with the fault that has ended the storing, if any. */
  #written: Promise<Fault | null> = Promise.resolve(null)
  #isWriteDue = false
  /** Set while updates of pages wait for the tick. */
  #tick: Timer | null = null
  /** False after Yjs has thrown: the document in memory may be half changed, and is not written. */
  #isSound = true
  /** True after a fault: the document takes no further update, so that the limits also bound the memory. */
  #isRefused = false
  /** True once the app may have observers on the document. */
  #isLent = false
  /** True while the disk lacked refused edits at the last look. */
  #hasGap = false
  /** An item that the last deletion has removed. */
  #deleted: DocumentGap['deleted'] = null

  /** Reads the document. Throws a `StorageFault`. */
  constructor(name: string, options: KeptDocumentOptions, listener: KeptDocumentListener) {
    const { yjs, storage } = options
    this.#name = name
    this.#options = options
    this.#listener = listener
    const { updates, isDamaged } = storage.read(name)
    const { doc, isWhole } = load(yjs, updates)
    this.#doc = doc
    this.wasDamaged = isDamaged || !isWhole
    this.#aside = this.wasDamaged ? updates : undefined
    const content = contentOf(yjs, doc, this)
    this.content = {
      stateVector: () => this.#guarded(content.stateVector, emptyVector),
      diff: (theirs) => this.#guarded(() => content.diff(theirs), noUpdate),
      hash: () => this.#guarded(content.hash, noUpdate),
      apply: (update, damaged) => this.#apply(content, update, damaged),
    }
    if (this.wasDamaged) this.#write()
    else if (this.#fillsGap()) this.#written = options.gaps.end(name).then(() => null)
  }

  /** False after Yjs has thrown, or the app has destroyed the document. */
  get isSound(): boolean {
    return this.#isSound
  }

  /** The document for the app and its guests. Until `signal` aborts, their edits are stored as those of pages are. */
  lend(signal: AbortSignal): Y.Doc {
    this.#isLent = true
    this.#doc.on('destroy', () => signal.aborted || this.#break())
    this.#doc.on('update', (written: Uint8Array, origin: unknown, _doc: Y.Doc, transaction: Y.Transaction) => {
      const { deleteSet, local } = transaction
      // An observer may give the origin of a page's update to an edit of its own.
      if ((origin === this && !local) || signal.aborted || this.#isRefused) return
      this.#noteDeletion(deleteSet)
      const update = encodeEdit(this.#options.yjs, written, transaction)
      this.#unwritten.push(update)
      this.#write()
      this.#listener.changed(update)
    })
    return this.#doc
  }

  /** The error for a page with this state vector, if the page and the keeper together lack refused edits. Else null. */
  noticeFor(stateVector: Uint8Array): Fault | null {
    const gap = this.#options.gaps.get(this.#name)
    if (!gap || this.#fillsGap()) return null
    const theirs = this.#options.yjs.decodeStateVector(stateVector)
    const lacking = this.#lackingClocks(gap)
    const hasAll = lacking.length > 0 && lacking.every(([client, clock]) => (theirs.get(client) ?? 0) >= clock)
    return hasAll ? null : noticeOf(this.#name, gap)
  }

  /** Refuses the document, since a page with this state vector has more of it than one message holds. */
  refuseTooLarge(stateVector: Uint8Array): void {
    this.hurry()
    this.#written = this.#written.then((earlier) => earlier ?? this.#refuse(this.#tooLarge, stateVector))
  }

  /** Writes the updates that wait for the tick. */
  hurry(): void {
    if (this.#tick) this.#write()
  }

  /** Resolves when all that was applied is on the disk, with null. Else with the fault. */
  async stored(): Promise<Fault | null> {
    // The app may call this within a transaction, whose update is still to come.
    await Promise.resolve()
    this.#breakIfStuck()
    this.hurry()
    return this.#written
  }

  /** Writes the document as one state, and frees its memory. Never rejects. */
  async close(): Promise<void> {
    const { storage } = this.#options
    this.hurry()
    const fault = await this.#written
    // A full disk leaves the log as it is.
    if (!fault && this.#isSound && storage.sizeOf(this.#name)?.log) await this.#compact().catch(() => {})
    attempt(() => this.#doc.destroy())
  }

  #guarded<T>(read: () => T, otherwise: T): T {
    try {
      if (this.#isSound) return read()
    } catch {
      this.#break()
    }
    return otherwise
  }

  #break(): void {
    if (!this.#isSound) return
    this.#isSound = false
    this.#listener.stopped(null)
  }

  /** Call this outside of transactions. Yjs reports no further update after one that it could not end. */
  #breakIfStuck(): void {
    if (!this.#isSound || this.#doc._transactionCleanups.length === 0) return
    const name = JSON.stringify(this.#name)
    this.#options.log(
      `reports: Yjs could not finish an edit of the document ${name}, so the keeper reads it from the disk again`,
    )
    this.#break()
  }

  #apply(content: Content, update: Uint8Array, damaged: (cause: unknown) => void): void {
    this.#breakIfStuck()
    if (!this.#isSound || this.#isRefused) return
    const doc = this.#doc
    let hasChanged = false
    let isDamaged = false
    const changed = (_update: Uint8Array, _origin: unknown, _doc: Y.Doc, { deleteSet }: Y.Transaction): void => {
      hasChanged = true
      this.#noteDeletion(deleteSet)
    }
    doc.on('update', changed)
    try {
      content.apply(update, (cause) => {
        isDamaged = true
        throw cause
      })
    } catch (cause) {
      // Yjs ends a transaction whose observer throws, and tells of its update.
      if (isDamaged || !this.#isLent || !hasChanged) {
        damaged(cause)
        this.#break()
        return
      }
      this.#options.log(
        `reports: an observer of the Yjs document ${JSON.stringify(this.#name)} has thrown: ${(cause as Error)?.message}`,
      )
    } finally {
      doc.off('update', changed)
    }
    // Yjs holds back what builds on an update that has not come yet.
    if (!hasChanged && !doc.store.pendingStructs && !doc.store.pendingDs) return
    this.#unwritten.push(update)
    if (this.#mayWait) this.#tick ??= atNextTick(this.#options.clock, () => this.#write())
    else this.#write()
    if (hasChanged) this.#listener.changed(null)
  }

  /** A page sends its updates again after a crash, so they may wait. A write that may begin or end a refusal does not. */
  get #mayWait(): boolean {
    const { storage } = this.#options
    if (this.#isWriteDue || this.#hasGap) return false
    const size = storage.sizeOf(this.#name)
    const bytes = storage.costOf(this.#unwritten)
    return size !== null && bytes <= waitingBytesMax && !this.#limitFor(size.state + size.log + waitingBytesMax)
  }

  #noteDeletion({ clients }: Y.Transaction['deleteSet']): void {
    for (const [client, [range]] of clients) if (range) this.#deleted = { client, clock: range.clock }
  }

  /** Updates that come during a write share the next one. */
  #write(): void {
    this.#tick?.cancel()
    this.#tick = null
    if (this.#isWriteDue) return
    this.#isWriteDue = true
    this.#written = this.#written.then(async (earlier) => {
      this.#isWriteDue = false
      const updates = this.#unwritten.splice(0)
      if (earlier) return earlier
      const fillsGap = this.#fillsGap()
      const fault = await this.#store(updates).catch((error: unknown) => faultOf(this.#name, error, this.#options.log))
      if (fault) return this.#refuse(fault, this.content.stateVector())
      if (fillsGap && this.#isSound) await this.#options.gaps.end(this.#name)
      return null
    })
  }

  /** Records the gap before a page hears of the fault, so that a crash cannot come between the two. */
  async #refuse(cause: Fault, stateVector: Uint8Array): Promise<Fault> {
    const { yjs, gaps } = this.#options
    this.#isRefused = true
    await gaps.widen(this.#name, { cause, clocks: yjs.decodeStateVector(stateVector), deleted: this.#deleted })
    this.#listener.stopped(cause)
    return cause
  }

  /** True if the document has a gap, and the memory has all its edits. */
  #fillsGap(): boolean {
    const { yjs, gaps } = this.#options
    const gap = gaps.get(this.#name)
    this.#hasGap = gap !== null
    if (!gap || this.#lackingClocks(gap).length > 0) return false
    const { deleted } = gap
    return !deleted || attempt(() => yjs.getItem(this.#doc.store, deleted).deleted) === true
  }

  #lackingClocks({ clocks }: DocumentGap): [client: number, clock: number][] {
    return [...clocks].filter(([client, clock]) => this.#options.yjs.getState(this.#doc.store, client) < clock)
  }

  get #tooLarge(): Fault {
    return limitRefusal(this.#name, 'documentBytes', Math.min(documentBytesMax, this.#options.limits.documentBytes))
  }

  async #store(updates: readonly Uint8Array[]): Promise<Fault | null> {
    const { storage } = this.#options
    const size = storage.sizeOf(this.#name)
    const log = (size?.log ?? 0) + storage.costOf(updates)
    const fits = size !== null && !this.#aside && !this.#limitFor(size.state + log)
    if (this.#isSound && !(fits && log <= size.state * logShare)) return this.#compact()
    // Pages send again what an unsound document drops.
    if (fits) await storage.append(this.#name, updates)
    return null
  }

  async #compact(): Promise<Fault | null> {
    const { yjs, storage } = this.#options
    const state = this.#guarded(() => encodeState(yjs, this.#doc), null)
    const fault = state && this.#limitFor(state.length)
    if (!state || fault) return fault
    await storage.replace(this.#name, state, this.#aside)
    this.#aside = undefined
    return null
  }

  /** The limit that keeps this document from having so many bytes. It may always shrink. */
  #limitFor(bytes: number): Fault | null {
    const { storage, limits, reachedLimit } = this.#options
    const size = storage.sizeOf(this.#name)
    const growth = bytes - (size ? size.state + size.log : 0)
    const refusal = (limit: string, value: number): Fault => limitRefusal(this.#name, limit, value)
    if (growth <= 0) return null
    if (bytes > documentBytesMax) return this.#tooLarge
    if (storage.bytes + growth > limits.documentBytes) return refusal('documentBytes', limits.documentBytes)
    if (size) return null
    if (storage.count >= limits.documents) return refusal('documents', limits.documents)
    const reached = reachedLimit()
    return reached && refusal(reached.limit, reached.value)
  }
}

export function limitRefusal(name: string, limit: string, value: number): Fault {
  const message = `the keeper does not store the Yjs document ${JSON.stringify(name)}: it has reached its limit ${limit}=${value}`
  return { code: 'limit-exceeded', message, limit, value }
}

/** Only the log gets the error's own text, since pages must not learn the paths of the server. */
export function faultOf(name: string, error: unknown, log: (text: string) => void): Fault {
  const reason = error instanceof StorageFault ? error.reason : 'failed'
  if (reason !== 'quota') log(`reports: ${(error as Error).message}`)
  const message = `the keeper cannot store the Yjs document ${JSON.stringify(name)}: its disk ${reason === 'quota' ? 'is full' : 'fails'}`
  return { code: 'storage', message, reason }
}

/** The part of the stored copy that this state vector lacks. It is empty if the copy cannot be read. */
export function readStored(
  yjs: KeeperYjs,
  storage: DocumentStorage,
  name: string,
  stateVector: Uint8Array,
): Uint8Array {
  const update = attempt(() => {
    const { updates } = storage.read(name)
    // A state alone needs no `Doc`, which takes many times its bytes.
    if (updates.length <= 1) return yjs.diffUpdate(updates[0] ?? noUpdate, stateVector)
    return yjs.encodeStateAsUpdate(load(yjs, updates).doc, stateVector)
  })
  return update ?? noUpdate
}

/** Leaves out each update on which Yjs throws, or else all but the state, or all. */
export function load(yjs: KeeperYjs, updates: readonly Uint8Array[]): { doc: Y.Doc; isWhole: boolean } {
  const isReadable = (update: Uint8Array): boolean => attempt(() => yjs.decodeUpdate(update)) !== null
  const from = (chosen: readonly Uint8Array[]): Y.Doc | null =>
    attempt(() => {
      const doc = new yjs.Doc()
      yjs.transact(doc, () => {
        for (const update of chosen) yjs.applyUpdate(doc, update)
      })
      // A state was written by Yjs, and a log has what pages sent.
      if (chosen.length > 1) yjs.encodeStateAsUpdate(doc)
      return doc
    })
  const whole = from(updates)
  if (whole) return { doc: whole, isWhole: true }
  return { doc: from(updates.filter(isReadable)) ?? from(updates.slice(0, 1)) ?? new yjs.Doc(), isWhole: false }
}

/** Null if `run` throws. */
export function attempt<T>(run: () => T): T | null {
  try {
    return run()
  } catch {
    return null
  }
}
