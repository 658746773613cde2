/** The pages and keepers that a connected provider waits for, for `synced` and for `flush()`. */
import { uint53 } from 'lib0/random'
import type { EntryPeer } from '../client/entry-peer.js'
import type { ChannelError, ComityError } from '../client/errors.js'
import { type KeeperRequest, keeperChannel } from '../shared/documents.js'
import type { Timer } from '../shared/instant.js'
import { isKeeperId } from '../shared/keeper.js'
import type { Content } from './content.js'
import type { DocumentContext } from './context.js'
import { type DocumentStream, DocumentSync } from './document-sync.js'
import { documentPrefix, type Message } from './message.js'
import { PeerChannel } from './peer-channel.js'

/** What `flush()` has reached, by peer id. Both lists are empty if no other page or keeper has the document open. */
export interface Flushed {
  /** These pages have applied the edits. */
  readonly pages: readonly string[]
  /** These keepers have them on their disks. */
  readonly keepers: readonly string[]
}

/** A keeper that has not opened the document is asked again after this long, ms. As often as a failed room starts again. */
const askAgainAfter = 10_000

/** The pause between two looks for a page whose link was lost, ms: about the time in which a link comes up. */
const lookAgainAfter = 100

export class Audience {
  readonly #context: DocumentContext
  readonly #peer: EntryPeer
  readonly #keepers: PeerChannel<KeeperRequest>
  readonly #sync: DocumentSync
  readonly #show: () => void
  /** By the peer id of a keeper. Null if it stores no documents at all. */
  readonly #refusals = new Map<string, ComityError | null>()
  /** The keepers whose copies this page has got. */
  readonly #served = new Set<string>()
  /** The full keepers whose copies this page still needs, each with the question of its request, or 0 before that. */
  readonly #toRead = new Map<string, number>()
  /** What keepers have said that their copies lack. A keeper says it with each answer, and the app hears it once. */
  readonly #lacks = new Set<string>()
  /** When the link to a page with this document was lost, ms of monotonic time. */
  readonly #lostAt = new Map<string, number>()
  /** The last refusal that the app has heard of, so that asking again does not repeat it. */
  #told = ''
  /** Each is called at the next change of the streams or the refusals. */
  readonly #waits: (() => void)[] = []
  #survey: 'running' | 'done' = 'done'
  #askTimer: Timer | null = null
  #isClosing = false

  /** `show` is called when `isAnswered` may have changed. Throws `LimitExceededError` if the page listens to too many channels. */
  constructor(context: DocumentContext, peer: EntryPeer, show: () => void) {
    const { name, signal } = context
    const { channels } = peer.connection
    this.#context = context
    this.#peer = peer
    this.#show = show
    this.#keepers = new PeerChannel(channels, keeperChannel, signal)
    channels.use()
    this.#sync = new DocumentSync(context, new PeerChannel(channels, documentPrefix + name, signal), {
      // The first calls come from within that constructor.
      changed: () => this.#sync && this.#changed(),
      ended: ({ peerId, signal }) => {
        if ((signal.reason as ChannelError).reason === 'lost') this.#lostAt.set(peerId, context.clock.now().monotonic)
      },
      isOtherBrowser: (peerId) => {
        const browserOf = (id: string) => peer.members.find((member) => member.peerId === id)?.browserId
        const [theirs, own] = [browserOf(peerId), browserOf(peer.peerId)]
        return Boolean(theirs && own) && theirs !== own && !isKeeperId(theirs)
      },
      answered: (peerId) => this.#gotCopy(peerId),
      notice: (message, from) => this.#notice(message, from),
    })
    this.#keepers.follow(
      ({ peerId }) => this.#askKeeper(peerId),
      ({ peerId }) => {
        for (const keepers of [this.#refusals, this.#served, this.#toRead]) keepers.delete(peerId)
        this.#changed()
      },
    )
    signal.addEventListener('abort', () => {
      this.#askTimer?.cancel()
      this.#wake()
    })
    this.survey()
  }

  /** True if each page in reach that has the document open has answered, and each keeper has given what it has. */
  get isAnswered(): boolean {
    return this.#survey === 'done' && this.#sync.isAnswered && !this.#awaitsKeeper && this.#toRead.size === 0
  }

  /** The document has changed. `own`: the update, if this page has to send it. */
  changed(own: Uint8Array | null): void {
    this.#sync.changed(own)
  }

  /** Looks for the pages and keepers in reach. Until they are known, `isAnswered` is false. */
  survey(): void {
    if (this.#survey === 'running') return
    this.#survey = 'running'
    const done = (): void => {
      this.#survey = 'done'
      this.#changed()
    }
    // It rejects only if the provider or the room has ended.
    this.#peer.documents.keepers.survey(() => false, this.#context.signal).then(done, () => {})
  }

  /** The provider is destroyed. Flushes go on with this content, and wait for no keeper while the room has no quorum. */
  freeze(content: Content): void {
    this.#isClosing = true
    this.#sync.freeze(content)
  }

  /** Rejects with a keeper's refusal once the pages have the edits, with the reason of `signal`, and when the room ends. */
  async flush(signal: AbortSignal): Promise<Flushed> {
    const flushes = new Map<DocumentStream, Promise<boolean>>()
    const flushStreams = (): void => {
      for (const stream of this.#sync.streams.values()) {
        if (flushes.has(stream)) continue
        const flush = stream.flush.run()
        // It is awaited below.
        flush.catch(() => {})
        flushes.set(stream, flush)
      }
    }
    this.#askRefusers()
    const reached = { pages: new Set<string>(), keepers: new Set<string>() }
    for (let isSettled = false; !isSettled;) {
      flushStreams()
      await this.#surveyAll(signal)
      const keepers = this.#keepers.peers
      while (this.#awaitsKeeper && !signal.aborted) await new Promise<void>((resolve) => this.#waits.push(resolve))
      flushStreams()
      isSettled = true
      for (const [stream, flush] of flushes) {
        const isKeeper = keepers.some(({ peerId }) => peerId === stream.peerId)
        if (await flush) reached[isKeeper ? 'keepers' : 'pages'].add(stream.peerId)
        else {
          flushes.delete(stream)
          // A new stream may follow one that was lost.
          if (isKeeper || (stream.signal.reason as ChannelError | undefined)?.reason !== 'stopped') isSettled = false
        }
      }
      isSettled &&= keepers.every(({ peerId }) => reached.keepers.has(peerId) || this.#refusals.has(peerId))
      signal.throwIfAborted()
    }
    for (const [peerId, error] of this.#refusals) if (error && !reached.keepers.has(peerId)) throw error
    this.#told = ''
    return { pages: [...reached.pages], keepers: [...reached.keepers] }
  }

  /** A page whose link is down for a moment may be a lock's next holder. So a flush waits for it as long as its session lasts. */
  async #surveyAll(signal: AbortSignal): Promise<void> {
    const { clock } = this.#context
    const peer = this.#peer
    for (;;) {
      const reached = await peer.documents.keepers.survey(() => !this.#isClosing, signal)
      for (const [peerId, at] of this.#lostAt) {
        const isMember = peer.members.some((member) => member.peerId === peerId)
        const isOver = clock.now().monotonic - at > peer.settings.timing.lease
        if (reached.includes(peerId) || !isMember || isOver) this.#lostAt.delete(peerId)
      }
      if (this.#lostAt.size === 0) return
      await new Promise<void>((resolve) => clock.after(lookAgainAfter, resolve))
    }
  }

  /** The keepers that store documents, and do not have this one open. */
  get #unserved(): string[] {
    const keepers = this.#keepers.peers.map(({ peerId }) => peerId)
    return keepers.filter((peerId) => !this.#sync.streams.has(peerId) && this.#refusals.get(peerId) !== null)
  }

  get #awaitsKeeper(): boolean {
    return this.#unserved.some((peerId) => !this.#refusals.has(peerId))
  }

  #askKeeper(peerId: string, forFlush = false): void {
    this.#refusals.delete(peerId)
    this.#request(peerId, forFlush)
    this.#changed()
  }

  #request(peerId: string, forFlush = false): void {
    const { name, content } = this.#context
    const own = { stateVector: content.stateVector(), hash: this.#sync.hash }
    this.#keepers.offer({ type: 'open', name, forFlush, ...own, question: this.#toRead.get(peerId) ?? 0 }, [peerId])
  }

  /** Asks one full keeper at a time for its copy, and only after the pages, so that a large document comes once. */
  #readNext(): void {
    const [peerId, question] = [...this.#toRead][0] ?? []
    if (peerId === undefined || question || this.#survey === 'running' || this.#sync.isAsking || this.#isClosing) return
    this.#toRead.set(peerId, uint53())
    this.#request(peerId)
  }

  #gotCopy(peerId: string): void {
    if (this.#isKeeper(peerId)) this.#served.add(peerId)
    this.#toRead.delete(peerId)
  }

  #isKeeper(peerId: string): boolean {
    return this.#keepers.peers.some((keeper) => keeper.peerId === peerId)
  }

  #askRefusers(): void {
    for (const [peerId, error] of [...this.#refusals]) if (error) this.#askKeeper(peerId, true)
  }

  #notice({ type, refusal, question }: Message, from: string): void {
    if (type === 'served' && question === this.#toRead.get(from)) {
      this.#gotCopy(from)
      this.#sync.askUnanswered()
    }
    // A keeper's first answer may come before its stream of `keeperChannel`.
    if (!refusal || !(this.#isKeeper(from) || (type === 'damaged' && this.#sync.streams.has(from)))) return
    const error = this.#peer.documents.keepers.errorOf(refusal)
    if (type !== 'damaged') this.#refusals.set(from, error)
    if (type === 'full' && !this.#served.has(from) && !this.#toRead.has(from)) this.#toRead.set(from, 0)
    if (error && error.message !== this.#told && !this.#lacks.has(error.message)) {
      if (type === 'damaged') this.#lacks.add(error.message)
      else this.#told = error.message
      this.#context.fail(error)
    }
    this.#changed()
  }

  #changed(): void {
    // A refusal stands meanwhile, so that `synced` stays true.
    if (this.#unserved.length > 0 && !this.#context.signal.aborted) {
      this.#readNext()
      this.#askTimer ??= this.#context.clock.after(askAgainAfter, () => {
        this.#askTimer = null
        for (const peerId of this.#unserved) this.#request(peerId)
        this.#changed()
      })
    }
    this.#wake()
    this.#show()
  }

  #wake(): void {
    for (const resolve of this.#waits.splice(0)) resolve()
  }
}
