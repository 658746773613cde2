/**
 * The Yjs documents of a keeper in one room. The keeper opens a document when a page listens to its
 * channel, takes part in the exchange like a page, and closes it after the last page.
 */
import type { PageChannels } from '../client/channels/page-channels.js'
import { channelsMax } from '../shared/channel.js'
import { keeperChannel, type Refusal } from '../shared/documents.js'
import type { Clock } from '../shared/instant.js'
import { noUpdate } from './content.js'
import { DocumentSync } from './document-sync.js'
import { answerBackup, checkRequest } from './kept-backup.js'
import {
  type Fault,
  faultOf,
  type KeeperYjs,
  KeptDocument,
  type KeptDocumentOptions,
  limitRefusal,
} from './kept-document.js'
import { documentPrefix, type Message, nameMax } from './message.js'
import { PeerChannel } from './peer-channel.js'

export interface KeptDocumentsOptions extends Omit<KeptDocumentOptions, 'yjs'> {
  readonly channels: PageChannels
  readonly clock: Clock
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
  /** How often Yjs has thrown on this document since its last flush. */
  breaks: number
  /** The steps that have not ended. */
  queued: number
}

/**
 * The pause before a refused document is tried again, ms. It doubles up to the maximum, since pages
 * send the whole document for each try. An app's `flush()` never meets more than the first pause.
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
  readonly #end = new AbortController()
  #openCount = 0

  constructor(options: KeptDocumentsOptions) {
    this.#options = options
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

  /** Resolves when all documents are written. Never rejects. */
  async close(): Promise<void> {
    this.#end.abort()
    await Promise.all([...this.#entries.keys()].map((name) => this.#step(name, (entry) => this.#close(entry))))
  }

  #request(value: unknown, from: string): void {
    const request = checkRequest(value)
    if (!request) this.#options.log(`got a damaged request for its Yjs documents from ${from}`)
    else if (request.type === 'open') this.#review(request.name, from, request.forFlush)
    else {
      const { storage, channels } = this.#options
      void answerBackup(request, {
        storage,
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
  #review(name: string, asker?: string, forFlush = false): void {
    if (name.length > nameMax || (!this.#entries.has(name) && !this.#isWanted(name))) return
    void this.#step(name, async (entry) => {
      if (!this.#isWanted(name)) return this.#close(entry)
      const { refused } = entry
      if (refused && this.#now < refused.at + (forFlush ? firstPause : refused.pause))
        return this.#tell(name, 'refused', refused.refusal, asker === undefined ? undefined : [asker])
      await this.#open(name, entry)
    })
  }

  /** Other keepers do not count, or two of them would keep a document open for each other. */
  #isWanted(name: string): boolean {
    const { channels } = this.#options
    const keepers = channels.peers(keeperChannel).map(({ peerId }) => peerId)
    return (
      !this.#end.signal.aborted && channels.peers(documentPrefix + name).some(({ peerId }) => !keepers.includes(peerId))
    )
  }

  #step<T>(name: string, run: (entry: Entry) => T | Promise<T>): Promise<T> {
    const entry = this.#entries.get(name) ?? {
      steps: Promise.resolve(),
      open: null,
      refused: null,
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
    if (!yjs) return this.#refuse(name, entry, { code: 'unkept' })
    const openLimit = Math.min(limits.documents, openMax)
    if (this.#openCount >= openLimit) return this.#refuse(name, entry, limitRefusal(name, 'documents', openLimit))
    const end = new AbortController()
    let sync: DocumentSync | undefined
    let document: KeptDocument
    try {
      document = new KeptDocument(
        name,
        { ...this.#options, yjs },
        {
          changed: () => sync?.changed(null),
          stopped: (fault) => this.#stopped(name, end, fault),
        },
      )
    } catch (error) {
      return this.#refuse(name, entry, faultOf(name, error, log))
    }
    entry.open = { document, end }
    this.#openCount += 1
    if (document.wasDamaged) {
      const message = `the keeper's copy of the Yjs document ${JSON.stringify(name)} was damaged: what it has lost comes back from the pages that have it`
      log(`reports: ${message}`)
      this.#tell(name, 'damaged', { code: 'storage', message, reason: 'failed' })
    }
    const { signal } = end
    const fail = ({ message }: Error): void => log(`reports: ${message}`)
    const context = { name, clock, signal, yjs, content: document.content, fail }
    sync = new DocumentSync(context, new PeerChannel(channels, documentPrefix + name, signal), {
      changed: () => {},
      whenStored: (then) =>
        void document.stored().then((fault) => {
          if (fault || signal.aborted) return
          entry.refused = null
          entry.breaks = 0
          then()
        }),
    })
  }

  #stopped(name: string, end: AbortController, fault: Fault | null): void {
    // The document calls this from within the exchange, which ends before the next message.
    queueMicrotask(() => end.abort())
    void this.#step(name, async (entry) => {
      if (entry.open?.end !== end) return
      await this.#close(entry)
      if (fault) this.#refuse(name, entry, fault)
      else if (++entry.breaks < breaksMax) this.#review(name)
      else {
        const message = `the keeper cannot store the Yjs document ${JSON.stringify(name)}: a page sends updates that Yjs cannot apply`
        this.#refuse(name, entry, { code: 'storage', message, reason: 'failed' })
      }
    })
  }

  async #close(entry: Entry): Promise<void> {
    const { open } = entry
    if (!open) return
    open.end.abort()
    await open.document.close()
    entry.open = null
    this.#openCount -= 1
  }

  #refuse(name: string, entry: Entry, refusal: Refusal): void {
    const pause = Math.min(entry.refused ? 2 * entry.refused.pause : firstPause, pauseMax)
    if (refusal.code !== 'unkept' && !entry.refused) {
      this.#options.log(`reports: ${refusal.message}`)
      this.#options.onRefused()
    }
    entry.refused = { refusal, pause, at: this.#now }
    this.#tell(name, 'refused', refusal)
  }

  #tell(name: string, type: 'refused' | 'damaged', refusal: Refusal, to?: readonly string[]): void {
    const channel = new PeerChannel<Message>(this.#options.channels, documentPrefix + name, this.#end.signal)
    channel.offer({ type, data: noUpdate, question: 0, refusal }, to)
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
      for (const update of updates) document.content.apply(update, damaged)
      return damage ?? document.stored()
    })
    this.#review(name)
    return refusal
  }

  get #now(): number {
    return this.#options.clock.now().monotonic
  }
}
