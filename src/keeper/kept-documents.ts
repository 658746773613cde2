/**
 * The Yjs documents of a keeper in one room. The keeper opens a document when a page listens to its
 * channel, takes part in the exchange like a page, and closes it after the last page. A document that the
 * app's code has asked for stays open until the room closes.
 */
import type { PageChannels } from '../client/channels/page-channels.js'
import { channelsMax } from '../shared/channel.js'
import { type Fault, keeperChannel, type OpenRequest, type Refusal } from '../shared/documents.js'
import type { Clock } from '../shared/instant.js'
import { noUpdate } from '../yjs/content.js'
import { DocumentSync } from '../yjs/document-sync.js'
import { documentPrefix, nameMax } from '../yjs/message.js'
import { PeerChannel } from '../yjs/peer-channel.js'
import { answerBackup, checkRequest } from './kept-backup.js'
import {
  attempt,
  faultOf,
  type KeeperYjs,
  KeptDocument,
  type KeptDocumentOptions,
  limitRefusal,
  load,
  readStored,
} from './kept-document.js'
import { KeptGaps } from './kept-gaps.js'
import type { HeldDocument } from './kept-provider.js'
import { KeptReaders, pagesAmong } from './kept-readers.js'

export interface KeptDocumentsOptions extends Omit<KeptDocumentOptions, 'yjs' | 'gaps'> {
  readonly channels: PageChannels
  readonly clock: Clock
  /** True if pages may send their keystrokes together, until `endPace`. */
  readonly isPaced?: boolean
  /** Resolves with null if `yjs` is not installed. */
  loadYjs(): Promise<KeeperYjs | null>
  /** Called each time that the keeper begins to refuse a document. */
  onRefused(): void
}

/** A document that a page has open, or that an import uses. */
interface Entry {
  /** The steps of opening and closing, one after the other. */
  steps: Promise<void>
  open: { readonly document: KeptDocument; readonly end: AbortController } | null
  /** `at` is the monotonic time of the last try, and `pause` the time until the next one, ms. */
  refused: { readonly refusal: Refusal; readonly at: number; readonly pause: number } | null
  /** Set if the last try has met a limit: the fingerprint of the pages at its start, and the room's free bytes at its end. */
  overflow: { readonly fingerprint: string; readonly free: number } | null
  readonly readers: KeptReaders
  /** That of the open document. */
  sync?: DocumentSync | undefined
  /** What the app has last been given. */
  held?: HeldDocument
  /** Drops the copy that the app has of a refused document. */
  standIn?: AbortController
  /** How often Yjs has thrown on this document since its last flush. */
  breaks: number
  /** The steps that have not ended. */
  queued: number
}

/**
 * The pause before a refused document is tried again, ms. It doubles up to the maximum, since pages
 * send all that the keeper lacks for each try. An app's `flush()` never meets more than the first pause.
 */
const firstPause = 5_000
const pauseMax = 300_000
/** After so many updates on which Yjs throws, a document is refused instead of read again: one may be an accident. */
const breaksMax = 3
/** The most open documents of a room: each takes one of the keeper's channels, and one is `keeperChannel`. */
const openMax = channelsMax - 1

export class KeptDocuments {
  readonly #options: KeptDocumentsOptions
  readonly #entries = new Map<string, Entry>()
  /** The names that the app has asked for. */
  readonly #held = new Set<string>()
  readonly #end = new AbortController()
  readonly #gaps: KeptGaps
  /** Null until the first document opens. */
  #yjs: KeeperYjs | null = null
  #openCount = 0
  #isPaced: boolean

  constructor(options: KeptDocumentsOptions) {
    this.#options = options
    this.#isPaced = options.isPaced === true
    this.#gaps = new KeptGaps(options.storage, options.clock)
    const { channels } = options
    const watch = (channel: string): void => {
      if (channel.startsWith(documentPrefix)) this.#review(channel.slice(documentPrefix.length))
    }
    channels.watchers.add(watch)
    this.#end.signal.addEventListener('abort', () => channels.watchers.delete(watch))
    new PeerChannel(channels, keeperChannel, this.#end.signal).listen((value, from) => this.#request(value, from))
  }

  /** The documents in memory. */
  get openCount(): number {
    return this.#openCount
  }

  /** From now on pages send each key at once: a guest reads along, or the keeper is about to stop. */
  endPace(): void {
    this.#isPaced = false
    for (const { sync } of this.#entries.values()) sync?.setPaced(false)
  }

  /** The document for the app's code (W1). Resolves with null without `yjs`, and after `close`. */
  hold(name: string): Promise<HeldDocument | null> {
    this.#held.add(name)
    return this.#step(name, async (entry) => {
      if (this.#end.signal.aborted) return null
      if (!entry.refused) await this.#open(name, entry)
      if (entry.held?.signal.aborted === false) return entry.held
      const [yjs, refusal] = [this.#yjs, entry.refused?.refusal]
      if (!yjs) return null
      entry.held = entry.open ? lend(yjs, entry, entry.open) : this.#standIn(yjs, name, entry, refusal as Fault)
      return entry.held
    })
  }

  /** The stored state of a refused document, so that guests can still read it. No page may be there to ask for a retry. */
  #standIn(yjs: KeeperYjs, name: string, entry: Entry, fault: Fault): HeldDocument {
    const { storage, clock, channels } = this.#options
    const { doc } = load(yjs, attempt(() => storage.read(name).updates) ?? [])
    entry.standIn = new AbortController()
    const { signal } = entry.standIn
    const retry = (): void => {
      timer = clock.after(firstPause, retry)
      if (channels.peers(documentPrefix + name).length === 0) entry.overflow = null
      this.#review(name)
    }
    let timer = clock.after(firstPause, retry)
    // What the app or a guest has now may fit.
    doc.on('update', () => {
      entry.overflow = null
    })
    signal.addEventListener('abort', () => {
      timer.cancel()
      queueMicrotask(() => attempt(() => doc.destroy()))
    })
    return { yjs, doc, signal, stored: async () => fault }
  }

  /** Resolves when all documents are written. Never rejects. */
  async close(): Promise<void> {
    this.#end.abort()
    for (const { readers } of this.#entries.values()) readers.close()
    await Promise.all([...this.#entries.keys()].map((name) => this.#step(name, (entry) => this.#close(entry))))
    await this.#gaps.close()
  }

  #request(value: unknown, from: string): void {
    const request = checkRequest(value)
    if (!request) this.#options.log(`got a damaged request for its Yjs documents from ${from}`)
    else if (request.type === 'open') this.#review(request.name, { request, from })
    else {
      const { storage, channels } = this.#options
      void answerBackup(request, {
        storage,
        gaps: this.#gaps,
        send: (answer, settled) =>
          new PeerChannel(channels, request.answerTo, this.#end.signal).send(answer, [from], settled),
        stored: (name) => this.#step(name, (entry) => entry.open?.document.stored()),
        merge: (name, updates) => this.#import(name, updates),
        clock: this.#options.clock,
        log: this.#options.log,
      })
    }
  }

  /** Opens or closes the document as the pages need it. `asker` hears of a refusal that stands. */
  #review(name: string, asker?: { readonly request: OpenRequest; readonly from: string }): void {
    if (name.length > nameMax || (!this.#entries.has(name) && !this.#isWanted(name))) return
    void this.#step(name, async (entry) => {
      if (!this.#isWanted(name)) return this.#close(entry)
      if (asker) entry.readers.hear(asker.request, asker.from)
      if (entry.open) return
      const shouldTry = this.#shouldTry(entry, asker?.request.forFlush === true)
      if (shouldTry) await this.#open(name, entry)
      if (entry.open || !entry.refused) return
      const { refusal } = entry.refused
      await this.#widenGap(name, refusal, asker?.request.stateVector)
      if (shouldTry) return
      if (asker) entry.readers.refuse(refusal, asker.from)
      else entry.readers.refuseNewcomers(refusal)
    })
  }

  /** Whether to open the document, which may have been refused before. */
  #shouldTry({ refused, overflow, readers }: Entry, forFlush: boolean): boolean {
    if (!refused) return true
    // A page that is loading the stored copy would ask the open document for it again.
    if (readers.isSending || this.#now < refused.at + (forFlush ? firstPause : refused.pause)) return false
    return !overflow || overflow.fingerprint !== readers.fingerprint || this.#free > overflow.free
  }

  /** A refused document gets no updates, so only the requests of its pages show what it misses. */
  async #widenGap(name: string, cause: Refusal, stateVector: Uint8Array | undefined): Promise<void> {
    const clocks = stateVector && attempt(() => this.#yjs?.decodeStateVector(stateVector))
    if (clocks && (cause.code === 'limit-exceeded' || cause.code === 'storage'))
      await this.#gaps.widen(name, { cause, clocks, deleted: null })
  }

  /** Other keepers do not count, or two of them would keep a document open for each other. */
  #isWanted(name: string): boolean {
    const { channels } = this.#options
    if (this.#held.has(name)) return !this.#end.signal.aborted
    return !this.#end.signal.aborted && pagesAmong(channels.peers(documentPrefix + name), channels).length > 0
  }

  #step<T>(name: string, run: (entry: Entry) => T | Promise<T>): Promise<T> {
    const entry = this.#entries.get(name) ?? {
      steps: Promise.resolve(),
      open: null,
      refused: null,
      overflow: null,
      readers: new KeptReaders(name, {
        ...this.#options,
        signal: this.#end.signal,
        read: (stateVector) => (this.#yjs ? readStored(this.#yjs, this.#options.storage, name, stateVector) : noUpdate),
      }),
      breaks: 0,
      queued: 0,
    }
    this.#entries.set(name, entry)
    entry.queued += 1
    const result = entry.steps.then(() => run(entry))
    const next = (): void => {
      if (--entry.queued === 0 && !entry.open && !this.#isWanted(name)) this.#entries.delete(name)
    }
    entry.steps = result.then(next, next)
    return result
  }

  async #open(name: string, entry: Entry): Promise<void> {
    if (entry.open) return
    const { channels, clock, limits, log } = this.#options
    const yjs = await this.#options.loadYjs()
    if (!yjs) return this.#refuse(entry, { code: 'unkept' })
    this.#yjs = yjs
    entry.overflow = null
    const { readers } = entry
    const { fingerprint } = readers
    const openLimit = Math.min(limits.documents, openMax)
    if (this.#openCount >= openLimit) return this.#refuse(entry, limitRefusal(name, 'documents', openLimit))
    // The app's channels and the cursors of its documents count too.
    if (channels.usage.listening.length >= channelsMax)
      return this.#refuse(entry, limitRefusal(name, 'channels', channelsMax))
    const end = new AbortController()
    let sync: DocumentSync | undefined
    let document: KeptDocument
    try {
      document = new KeptDocument(
        name,
        { ...this.#options, yjs, gaps: this.#gaps },
        {
          changed: (own) => sync?.changed(own),
          stopped: (fault) => {
            if (fault) sync?.freeze(document.content)
            this.#stopped(name, end, fault, fingerprint === readers.fingerprint ? fingerprint : null)
          },
        },
      )
    } catch (error) {
      return this.#refuse(entry, faultOf(name, error, log))
    }
    entry.standIn?.abort()
    entry.open = { document, end }
    this.#openCount += 1
    if (document.wasDamaged) {
      const message = `the keeper's copy of the Yjs document ${JSON.stringify(name)} was damaged: what it has lost comes back from the pages that have it`
      log(`reports: ${message}`)
      readers.warn({ code: 'storage', message, reason: 'failed' })
    }
    const { signal } = end
    const fail = ({ message }: Error): void => log(`reports: ${message}`)
    const context = { name, clock, signal, yjs, content: document.content, fail }
    /** True from a page's end until the others have given its last keys. */
    let isCollecting = false
    sync = new DocumentSync(context, new PeerChannel(channels, documentPrefix + name, signal), {
      changed: () => {
        // That page cannot send its edits again after a crash.
        if (isCollecting) document.hurry()
        isCollecting &&= sync?.isAsking === true
      },
      ended: () => {
        isCollecting = true
      },
      asked: (peerId, stateVector) => {
        const notice = document.noticeFor(stateVector)
        if (notice) readers.warn(notice, peerId)
        const settle = readers.beginDownload(peerId)
        return (outcome) => settle(outcome === true)
      },
      tooLarge: ({ flush }) => void flush.stateVector().then((theirs) => theirs && document.refuseTooLarge(theirs)),
      whenStored: (then) =>
        void document.stored().then((fault) => {
          if (fault || signal.aborted || !document.isSound) return
          entry.refused = null
          entry.breaks = 0
          then()
        }),
    })
    entry.sync = sync
    sync.setPaced(this.#isPaced)
  }

  /** `fingerprint` is that of the pages, or null if it has changed since the document was opened. */
  #stopped(name: string, end: AbortController, fault: Fault | null, fingerprint: string | null): void {
    // The document calls this from within the exchange, which ends before the next message.
    if (!fault) queueMicrotask(() => end.abort())
    void this.#step(name, async (entry) => {
      if (entry.open?.end !== end) return
      // A page drops an answer that comes after the end of the keeper's stream, and would download it again.
      if (fault) await entry.readers.sent()
      await this.#close(entry)
      if (fault?.code === 'limit-exceeded' && fingerprint !== null) entry.overflow = { fingerprint, free: this.#free }
      if (fault) this.#refuse(entry, fault)
      else if (++entry.breaks < breaksMax) this.#review(name)
      else {
        const message = `the keeper cannot store the Yjs document ${JSON.stringify(name)}: a page sends updates that Yjs cannot apply`
        this.#refuse(entry, { code: 'storage', message, reason: 'failed' })
      }
    })
  }

  async #close(entry: Entry): Promise<void> {
    entry.standIn?.abort()
    const { open } = entry
    if (!open) return
    open.end.abort()
    await open.document.close()
    entry.open = null
    entry.sync = undefined
    this.#openCount -= 1
  }

  #refuse(entry: Entry, refusal: Refusal): void {
    const pause = Math.min(entry.refused ? 2 * entry.refused.pause : firstPause, pauseMax)
    if (refusal.code !== 'unkept' && !entry.refused) {
      this.#options.log(`reports: ${refusal.message}`)
      this.#options.onRefused()
    }
    entry.refused = { refusal, pause, at: this.#now }
    entry.readers.refuse(refusal)
  }

  /** Resolves when the updates are on the disk, or with the reason why they are not. */
  async #import(name: string, updates: readonly Uint8Array[]): Promise<Refusal | null> {
    const refusal = await this.#step(name, async (entry): Promise<Refusal | null> => {
      const yjs = await this.#options.loadYjs()
      if (!yjs || this.#end.signal.aborted) return { code: 'unkept' }
      let damage: Refusal | null = null
      const damaged = (): void => {
        damage = { code: 'invalid-export', message: `the export has a damaged Yjs document ${JSON.stringify(name)}` }
      }
      try {
        for (const update of updates) yjs.decodeUpdate(update)
      } catch {
        damaged()
        return damage
      }
      await this.#open(name, entry)
      const document = entry.open?.document
      if (!document) return entry.refused?.refusal ?? null
      // The caller hears if the import is refused, so that leaves no gap unless pages edit the document too.
      const wasWhole = !this.#gaps.get(name) && !this.#isWanted(name)
      for (const update of updates) document.content.apply(update, damaged)
      const fault = damage ?? (await document.stored())
      // The pages with the refused edits may never return, so an import declares the copy whole.
      if (!fault || (wasWhole && !this.#isWanted(name))) await this.#gaps.end(name)
      return fault
    })
    // The content of the pages may fit, although the import did not.
    void this.#step(name, (entry) => {
      entry.overflow = null
    })
    this.#review(name)
    return refusal
  }

  /** The bytes that the room's documents may still grow by. */
  get #free(): number {
    return this.#options.limits.documentBytes - this.#options.storage.bytes
  }

  get #now(): number {
    return this.#options.clock.now().monotonic
  }
}

function lend(yjs: KeeperYjs, entry: Entry, { document, end: { signal } }: NonNullable<Entry['open']>): HeldDocument {
  const stored: HeldDocument['stored'] = async () => {
    const wasDropped = signal.aborted
    const fault = await document.stored()
    if (fault || wasDropped || !document.isSound) return fault ?? 'dropped'
    if (!signal.aborted) entry.refused = null
    return null
  }
  return { yjs, doc: document.lend(signal), signal, stored }
}
