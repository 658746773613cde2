/**
 * What pages declare about themselves while they are in the room. It needs no quorum, no leader, no
 * disk and no heartbeat of its own, since links show which pages are alive. A page tells its
 * neighbours, the peers to which it has direct links. For two pages without a link, one common
 * neighbour passes the declarations on, and says when it no longer hears the page. They are never
 * passed on a second time.
 */

import type { Declaration, HostEvent } from '../../contract/messages.js'
import type { PeerId } from '../../raft/entry.js'
import type { Clock, Timer } from '../../shared/instant.js'
import { carriesFrom, type KnownLinks } from '../members/known-links.js'
import { decodePresence, encodePresence, type PageLife, type PresenceMessage } from './message.js'

/** Direct links to peers that support presence. */
export interface PresenceLinks extends KnownLinks {
  /** The peer was heard over a direct link lately. */
  hears(peerId: PeerId): boolean
  /** Uses the bytes before it returns, so the caller may reuse the buffer. */
  send(to: PeerId, body: Uint8Array): void
  /** How many bytes wait on the link to that peer. */
  buffered(to: PeerId): number
}

export interface PresenceOptions {
  /** The counter of this peer's incarnation. */
  readonly life: number
  readonly links: PresenceLinks
  readonly clock: Clock
  readonly emit: (event: Extract<HostEvent, { type: 'declared' | 'acknowledged' }>) => void
}

/**
 * A page sends its declarations this often, ms: less than 20 messages a second, which still looks
 * like motion.
 */
const sendEvery = 51
/**
 * A declaration that is at most this early is sent at once, ms, and the next one waits longer. A
 * mouse moves once for each frame of the screen. If each position waited for the next due time, it
 * would be a frame old.
 */
const earlyMax = 17
/**
 * A link with more waiting bytes than this gets no declarations. Once it has caught up it gets the
 * newest ones.
 */
const waitingBytesMax = 16 * 1024
/**
 * A page stays visible this long after all neighbours have stopped hearing it, ms. Another
 * neighbour may be about to pass its declarations on.
 */
const unheardFor = 1_000
/**
 * Most pages, and most ended lives, that are remembered. A room has far fewer members, so only
 * invented ids are refused.
 */
const pagesMax = 1_024

/** A declaration with the time when it was made, by this peer's clock. */
type DatedDeclaration = Omit<Declaration, 'age'> & { readonly madeAt: number }

class Page implements PageLife {
  readonly peerId: PeerId
  readonly life: number
  readonly declarations = new Map<Declaration['topic'], DatedDeclaration>()
  /** For each neighbour, the number of the newest declaration that was sent to it. */
  readonly told = new Map<PeerId, number>()
  /** Neighbours that have passed on declarations of this page and still hear it. */
  readonly witnesses = new Set<PeerId>()
  /** This peer heard the page over a direct link at the last `tick`. */
  isHeard = false
  /** When the page was last known to be alive. */
  seenAt = 0
  isShown = false

  constructor({ peerId, life }: PageLife) {
    this.peerId = peerId
    this.life = life
  }

  /**
   * That neighbour may lack what it was sent. It stays in `told`: it may count this peer as a witness,
   * and would show the page for good unless it hears that the page is gone.
   */
  tellAgain(peerId: PeerId): void {
    if (this.told.has(peerId)) this.told.set(peerId, -1)
  }
}

export class Presence {
  readonly #options: PresenceOptions
  readonly #own: Page
  /** The pages of other peers. */
  readonly #pages = new Map<PeerId, Page>()
  /** For each peer the last life that has ended. Messages of that life may still arrive. */
  readonly #ended = new Map<PeerId, number>()
  /** When the next message of this peer's own page is due. */
  #dueAt = 0
  #sending: Timer | null = null
  /** The newest intents of this page, until all neighbours have acknowledged them. */
  #unacknowledged: { readonly number: number; readonly by: Set<PeerId> } | null = null
  /** A neighbour may not have all declarations, because its link was full or has changed. */
  #mustOffer = false

  constructor(options: PresenceOptions) {
    this.#options = options
    this.#own = new Page({ peerId: options.links.self, life: options.life })
  }

  /** Takes a declaration of this peer's own page. */
  declare({ age, ...declaration }: Declaration): void {
    this.#own.declarations.set(declaration.topic, { ...declaration, madeAt: this.#now - age })
    if (declaration.topic === 'intents') this.#unacknowledged = { number: declaration.number, by: new Set() }
    const wait = this.#dueAt - this.#now
    if (wait <= earlyMax) this.#sendOwn()
    else this.#sending ??= this.#options.clock.after(wait, () => this.#sendOwn())
    this.#tellAcknowledged(false)
  }

  /**
   * There is a link to that peer, or the peer has sent a new greeting. Its earlier lives are over.
   */
  met({ peerId, life }: PageLife): void {
    this.ended({ peerId, life: life - 1 }, false)
    for (const page of this.#all()) {
      page.tellAgain(peerId)
      this.#offer(page, peerId)
    }
  }

  /**
   * A link to that peer is down, and perhaps there is another one. Messages in both directions may
   * be lost.
   */
  parted(peerId: PeerId): void {
    const isLinked = this.#options.links.all().includes(peerId)
    for (const page of this.#all()) {
      if (isLinked) page.tellAgain(peerId)
      else page.told.delete(peerId)
      page.witnesses.delete(peerId)
    }
    this.#mustOffer = true
  }

  /** Links between other peers have changed, so this peer may have to pass declarations on. */
  linksChanged(): void {
    this.#mustOffer = true
  }

  /**
   * That life of the page has ended for good. `isProven`: this peer has found out itself, so it
   * tells its neighbours.
   */
  ended({ peerId, life }: PageLife, isProven: boolean): void {
    if (peerId === this.#own.peerId || this.#hasEnded({ peerId, life })) return
    this.#ended.set(peerId, life)
    dropOldest(this.#ended)
    const page = this.#pages.get(peerId)
    if (!page || page.life > life) return
    const uninformed = isProven ? this.#options.links.all() : [...page.told.keys()]
    for (const to of uninformed) if (to !== peerId) this.#send(to, { type: 'gone', peerId, life, isOver: true })
    this.#hide(page)
    this.#pages.delete(peerId)
  }

  /** Returns false for bytes that no peer would send. */
  receive(from: PeerId, body: Uint8Array): boolean {
    let message: PresenceMessage | null
    try {
      message = decodePresence(body)
    } catch {
      return false
    }
    if (message?.type === 'here') this.#receiveDeclarations(from, message)
    else if (message?.type === 'got') this.#receiveAcknowledgement(from, message.number)
    else if (message?.isOver) this.ended(message, false)
    else if (message) this.#pageOf(message)?.witnesses.delete(from)
    return true
  }

  /** Call this regularly. It checks which pages are still heard. */
  tick(): void {
    const { links } = this.#options
    for (const page of this.#pages.values()) {
      const isHeard = links.hears(page.peerId)
      if (isHeard !== page.isHeard) {
        page.isHeard = isHeard
        if (isHeard) this.#mustOffer = true
        else this.#stopPassingOn(page)
      }
      if (isHeard || [...page.witnesses].some((peerId) => links.hears(peerId))) this.#markAlive(page)
      else if (this.#now - page.seenAt >= unheardFor) this.#markSilent(page)
    }
    this.#tellAcknowledged(false)
    if (!this.#mustOffer) return
    this.#mustOffer = false
    for (const page of this.#all()) this.#offerToAll(page)
  }

  stop(): void {
    this.#sending?.cancel()
  }

  get #now(): number {
    return this.#options.clock.now().monotonic
  }

  #all(): readonly Page[] {
    return [this.#own, ...this.#pages.values()]
  }

  #hasEnded({ peerId, life }: PageLife): boolean {
    return life <= (this.#ended.get(peerId) ?? -1)
  }

  #pageOf({ peerId, life }: PageLife): Page | null {
    const page = this.#pages.get(peerId)
    return page?.life === life ? page : null
  }

  #sendOwn(): void {
    this.#sending?.cancel()
    this.#sending = null
    this.#dueAt = Math.max(this.#now, this.#dueAt) + sendEvery
    this.#offerToAll(this.#own)
  }

  #receiveDeclarations(from: PeerId, message: Extract<PresenceMessage, { type: 'here' }>): void {
    const page = this.#findOrCreate(message)
    if (!page) return
    if (from !== page.peerId) page.witnesses.add(from)
    else if (!page.isHeard) {
      page.isHeard = true
      this.#mustOffer = true
    }
    const newer = message.declarations.filter(
      ({ topic, number }) => number > (page.declarations.get(topic)?.number ?? -1),
    )
    for (const { age, ...declaration } of newer)
      page.declarations.set(declaration.topic, { ...declaration, madeAt: this.#now - age })
    page.seenAt = this.#now
    if (!page.isShown) this.#markAlive(page)
    else if (newer.length > 0) this.#tellPage(page, newer)
    if (newer.length > 0) this.#offerToAll(page)
    const intents = message.declarations.find(({ topic }) => topic === 'intents')
    if (intents && from === page.peerId)
      this.#send(from, { type: 'got', peerId: page.peerId, life: page.life, number: intents.number })
  }

  #receiveAcknowledgement(from: PeerId, number: number): void {
    if (!this.#unacknowledged || number < this.#unacknowledged.number) return
    this.#unacknowledged.by.add(from)
    this.#tellAcknowledged(true)
  }

  /** Does not wait for neighbours that have left or are silent. */
  #tellAcknowledged(isNew: boolean): void {
    if (!this.#unacknowledged) return
    const { number, by } = this.#unacknowledged
    const { links } = this.#options
    const isAll = links.all().every((peerId) => by.has(peerId) || !links.hears(peerId))
    if (isAll) this.#unacknowledged = null
    if (isAll || isNew) this.#options.emit({ type: 'acknowledged', number, by: [...by], isAll })
  }

  /**
   * Finds or creates the record of that life. Null if it is this peer's own page, if the life is
   * over, or if too many pages are known.
   */
  #findOrCreate(life: PageLife): Page | null {
    const { peerId } = life
    const known = this.#pages.get(peerId)
    if (known && known.life >= life.life) return this.#pageOf(life)
    if (peerId === this.#own.peerId || this.#hasEnded(life)) return null
    if (!known && this.#pages.size >= pagesMax) return null
    if (known) this.#hide(known)
    const page = new Page(life)
    this.#pages.set(peerId, page)
    return page
  }

  #markAlive(page: Page): void {
    page.seenAt = this.#now
    if (page.isShown) return
    page.isShown = true
    this.#tellPage(page, this.#declarationsOf(page))
  }

  #hide(page: Page): void {
    if (!page.isShown) return
    page.isShown = false
    this.#options.emit({ type: 'declared', peerId: page.peerId, declarations: null })
  }

  /**
   * Keeps the declarations while there is a link. The page may only be frozen, and would not send
   * them again.
   */
  #markSilent(page: Page): void {
    this.#hide(page)
    if (!this.#options.links.all().includes(page.peerId)) this.#pages.delete(page.peerId)
  }

  /**
   * Tells the neighbours that have the page's declarations from this peer that it no longer hears
   * the page.
   */
  #stopPassingOn({ peerId, life, told }: Page): void {
    for (const to of told.keys()) this.#send(to, { type: 'gone', peerId, life, isOver: false })
    told.clear()
  }

  #offerToAll(page: Page): void {
    if (page !== this.#own && !page.isHeard) return
    const carries = carriesFrom(this.#options.links, page.peerId)
    for (const to of this.#options.links.all()) this.#offer(page, to, carries)
  }

  #offer(page: Page, to: PeerId, carries = carriesFrom(this.#options.links, page.peerId)): void {
    if (page !== this.#own && !(page.isHeard && carries(to))) return
    const told = page.told.get(to) ?? -1
    const newer = this.#declarationsOf(page).filter(({ number }) => number > told)
    if (newer.length === 0) return
    if (this.#options.links.buffered(to) > waitingBytesMax) {
      this.#mustOffer = true
      return
    }
    page.told.set(to, Math.max(...newer.map(({ number }) => number)))
    this.#send(to, { type: 'here', peerId: page.peerId, life: page.life, declarations: newer })
  }

  #declarationsOf({ declarations }: Page): Declaration[] {
    return [...declarations.values()].map(({ madeAt, ...declaration }) => ({ ...declaration, age: this.#now - madeAt }))
  }

  #tellPage({ peerId }: Page, declarations: readonly Declaration[]): void {
    this.#options.emit({ type: 'declared', peerId, declarations })
  }

  #send(to: PeerId, message: PresenceMessage): void {
    this.#options.links.send(to, encodePresence(message))
  }
}

/** Call this after each new entry. */
function dropOldest(map: Map<PeerId, number>): void {
  const [oldest] = map.keys()
  if (map.size > pagesMax && oldest !== undefined) map.delete(oldest)
}
