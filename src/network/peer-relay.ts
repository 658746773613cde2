/**
 * Links between two peers that cannot connect, through a third peer that is linked with both (F4).
 * The third peer passes sealed bodies on and knows nothing of the link. When it goes, or says that
 * it is no longer linked with the other end, the link is `lost`, never `remote`, and another relay
 * is tried.
 *
 * To begin, one side sends `open` with a nonce and a key. The other answers with `accept`, which
 * has its own nonce and key and an echo of the first nonce. Then both know the keys of this one
 * link. The opening side sends `ready`, and only a message sealed with these keys brings the link
 * up on the other side. So a repeated `open` ends nothing. If both sides open at once, the one with
 * the smaller id wins.
 *
 * In a private room the other side answers with `ready` too, and the opening side waits for that.
 * So no link comes up, and none is replaced, for a carrier or a peer that lacks the link key (K8).
 */
import type { Incarnation } from '../raft/entry.js'
import { neighboursMax } from '../shared/room-size.js'
import { isSameBytes } from '../shared/same-bytes.js'
import { type CarriedNetwork, type Carrier, windowBytes } from './carried.js'
import type { DownReason, Lane, LinkListener, SealedLane } from './link.js'
import type { LateRelayCode, RelayCode } from './peer-relay-code.js'
import type { PeerRelayLink } from './peer-relay-link.js'
import type { Introduction, RelayMessage } from './peer-relay-message.js'
import type { Party, RelayIdentity } from './peer-relay-seal.js'

/** How long two peers may take to connect directly before they use a relay, ms. */
export const patienceMs = 2_000
/**
 * The same for a resident (L4), ms. It connects only to tabs of its own browser, which is quick,
 * and reaches all other peers by relays.
 */
export const residentPatienceMs = 50
/** An `open` without an answer within this time is sent through another relay, ms. */
export const openWithinMs = 1_500
/**
 * A relayed link ends after a direct link has been up for this long, or after the peer has not been
 * wanted for this long, ms.
 */
export const supersededAfterMs = 5_000
/** Peers send a ping each second. After this time without any message the route is dead, ms. */
export const unheardMs = 10_000
/** The other side may not know yet that its relay is linked with this peer, ms. */
const youngMs = 1_000
/**
 * The least time between two answers to `open` messages of one peer, ms. Each answer costs a key
 * agreement.
 */
const answerEveryMs = 200

/** What differs between the carriers of sealed links. */
export interface Medium {
  readonly kind: PeerRelayLink['kind']
  readonly windowBytes: number
  readonly openWithinMs: number
  /** True if a route loses nothing while `routesTo` lists it. Then silence does not end a link. */
  readonly isReliable: boolean
  /** The peers whose links are stopgaps at present (`Link.isStopgap`). */
  readonly stopgaps?: ReadonlySet<string>
}

const throughPeer: Medium = { kind: 'peer-relay', windowBytes, openWithinMs, isReliable: false }

export interface PeerRelayOptions {
  /** The network asks for it when it first has to open or answer a link. */
  readonly code: LateRelayCode
  /** Default: a third peer. */
  readonly medium?: Medium
  readonly peerId: string
  readonly incarnation: Incarnation
  /** 32 random bytes, new in each life. */
  readonly secret: Uint8Array
  /** The key that all members of a private room have. Null in an open room. */
  readonly linkKey: Uint8Array | null
  /** How long a wanted peer may be missing before a relay is tried, ms. @default `patienceMs` */
  readonly patience?: number
}

interface Remote {
  readonly peerId: string
  /** The `open` that was sent and not answered yet. */
  opening: { readonly via: string; readonly nonce: Uint8Array; readonly at: number } | null
  /** The new link whose keys the other side has not proven yet. */
  unproven: PeerRelayLink | null
  answeredAt: number
  current: PeerRelayLink | null
  /** Since when this peer has been wanted without a link, ms. */
  missingSince: number | null
  directSince: number | null
  unwantedSince: number | null
  lastVia: string | null
}

export class PeerRelayNetwork implements CarriedNetwork {
  readonly #options: PeerRelayOptions
  readonly #medium: Medium
  readonly #remotes = new Map<string, Remote>()
  /** The last body of each peer from the time before the code and the listener were there. Only an `open` can matter then. */
  readonly #early = new Map<string, { readonly via: string; readonly body: Uint8Array }>()
  #hasAskedForCode = false
  #ownIdentity: RelayIdentity | null = null
  #carrier: Carrier | null = null
  #listener: LinkListener | null = null
  #isClosed = false

  constructor(options: PeerRelayOptions) {
    this.#options = options
    this.#medium = options.medium ?? throughPeer
  }

  /** Read only after `#needCode` has returned true. */
  get #code(): RelayCode {
    const { value } = this.#options.code
    if (!value) throw new Error('the code of relays has not been loaded')
    return value
  }

  get #identity(): RelayIdentity {
    this.#ownIdentity ??= new this.#code.RelayIdentity(this.#options.secret, this.#options.linkKey)
    return this.#ownIdentity
  }

  get #patience(): number {
    return this.#options.patience ?? patienceMs
  }

  /** Whether a link of this network to that peer is up. */
  has(peerId: string): boolean {
    return Boolean(this.#remotes.get(peerId)?.current)
  }

  carry(carrier: Carrier): void {
    this.#carrier ??= carrier
  }

  listen(listener: LinkListener): void {
    this.#listener ??= listener
  }

  close(): void {
    if (this.#isClosed) return
    for (const { current } of [...this.#remotes.values()]) current?.close('the network closes')
    this.#remotes.clear()
    this.#isClosed = true
  }

  tick(): void {
    const carrier = this.#carrier
    if (!carrier || this.#isClosed) return
    if (this.#options.code.value) {
      for (const [from, { via, body }] of this.#early) this.receive(via, from, 'control', body)
      this.#early.clear()
    }
    const wanted = new Set(carrier.wanted())
    for (const peerId of wanted) {
      if (!carrier.isLinked(peerId)) this.#openIfMissing(carrier, this.#remote(peerId))
    }
    for (const remote of [...this.#remotes.values()]) this.#endIfOver(carrier, remote, wanted.has(remote.peerId))
    this.routesChanged()
  }

  routesChanged(): void {
    const carrier = this.#carrier
    if (!carrier) return
    const { isReliable } = this.#medium
    for (const remote of [...this.#remotes.values()]) {
      const { peerId, current, opening, unproven } = remote
      if (isReliable && opening && !carrier.routesTo(peerId).includes(opening.via)) remote.opening = null
      if (isReliable && unproven && !carrier.routesTo(peerId).includes(unproven.via)) remote.unproven = null
      if (!current) continue
      const isYoung = !isReliable && carrier.now - current.since < youngMs
      if (isYoung ? !carrier.isDirect(current.via) : !carrier.routesTo(peerId).includes(current.via))
        current.end('lost')
    }
  }

  receive(via: string, from: string, lane: SealedLane, body: Uint8Array): void {
    if (!this.#needCode() || !this.#listener) {
      const hasRoom = this.#early.has(from) || this.#early.size < neighboursMax
      if (lane === 'control' && hasRoom) this.#early.set(from, { via, body: body.slice() })
      return
    }
    const message = this.#code.readRelayMessage(body)
    if (!message || this.#isClosed || !this.#carrier || from === this.#options.peerId || from === via) return
    if (message.type === 'open') this.#onOpen(this.#carrier, via, from, message)
    else if (message.type === 'accept') this.#onAccept(this.#carrier, via, from, message)
    else if (lane === 'goodbye') this.#remotes.get(from)?.current?.receiveGoodbye(message.number, message.sealed)
    else this.#onSealed(this.#carrier, via, from, lane, message)
  }

  /** True if the code is there. Otherwise asks for it, once. */
  #needCode(): boolean {
    const { code } = this.#options
    if (!code.value && !this.#hasAskedForCode) {
      this.#hasAskedForCode = true
      code.need(() => {})
    }
    return code.value !== null
  }

  #openIfMissing(carrier: Carrier, remote: Remote | null): void {
    if (!remote) return
    const { now } = carrier
    remote.missingSince ??= now
    if (remote.opening && now - remote.opening.at >= this.#medium.openWithinMs) remote.opening = null
    if (remote.opening || remote.unproven || now - remote.missingSince < this.#patience) return
    // The peer counts as linked only after its greeting, which follows a round trip after the link has come up.
    if (remote.current && now - remote.current.since < this.#medium.openWithinMs) return
    const via = nextRoute(carrier.routesTo(remote.peerId), remote.lastVia)
    if (via === null || !this.#needCode()) return
    const nonce = this.#identity.newNonce()
    remote.opening = { via, nonce, at: now }
    remote.lastVia = via
    carrier.send(
      via,
      remote.peerId,
      'control',
      this.#code.writeRelayMessage({ type: 'open', ...this.#introduction(nonce) }),
    )
  }

  #endIfOver(carrier: Carrier, remote: Remote, isWanted: boolean): void {
    const { now } = carrier
    const { peerId, current, unproven } = remote
    if (!isWanted || carrier.isLinked(peerId)) remote.missingSince = null
    remote.directSince = carrier.isDirect(peerId) ? (remote.directSince ?? now) : null
    remote.unwantedSince = isWanted ? null : (remote.unwantedSince ?? now)
    if (unproven && now - unproven.since >= this.#medium.openWithinMs) {
      remote.unproven = null
      // The other side may have brought it up already.
      if (unproven.isOpener) unproven.end('lost')
    }
    if (!isWanted) remote.opening = null
    if (current && this.#isOver(current, remote, now)) current.end('lost')
    else if (!current && !remote.unproven && !remote.opening && !isWanted) this.#remotes.delete(peerId)
  }

  #isOver(link: PeerRelayLink, { directSince, unwantedSince }: Remote, now: number): boolean {
    const maySleep = this.#medium.isReliable && link.isProven
    if (link.hasFailed || (!maySleep && now - link.heardAt >= unheardMs)) return true
    // The side that did not open the link may not know why it is needed.
    const since = link.isOpener ? (unwantedSince ?? directSince) : directSince
    return since !== null && now - since >= supersededAfterMs
  }

  #onOpen(carrier: Carrier, via: string, from: string, message: RelayMessage & { readonly type: 'open' }): void {
    const { now } = carrier
    const remote = this.#remote(from)
    if (!remote || now - remote.answeredAt < answerEveryMs) return
    if ((remote.opening || remote.unproven?.isOpener) && this.#options.peerId < from) return
    const nonce = this.#identity.newNonce()
    const link = this.#link(carrier, via, from, nonce, message, false)
    if (!link) return
    remote.opening = null
    remote.answeredAt = now
    remote.unproven = link
    const accept = this.#code.writeRelayMessage({ type: 'accept', ...this.#introduction(nonce), echo: message.nonce })
    carrier.send(via, from, 'control', accept)
  }

  #onAccept(carrier: Carrier, via: string, from: string, message: RelayMessage & { readonly type: 'accept' }): void {
    const remote = this.#remotes.get(from)
    const opening = remote?.opening
    if (!remote || opening?.via !== via || !isSameBytes(opening.nonce, message.echo)) return
    const link = this.#link(carrier, via, from, opening.nonce, message, true)
    if (!link) return
    remote.opening = null
    link.ready()
    if (this.#options.linkKey) remote.unproven = link
    else this.#replaceLink(remote, link)
  }

  #onSealed(
    carrier: Carrier,
    via: string,
    from: string,
    lane: Lane,
    { tag, number, sealed }: RelayMessage & { readonly type: 'sealed' },
  ): void {
    const remote = this.#remotes.get(from)
    if (!remote) return
    const { current, unproven } = remote
    if (current?.via === via && isSameBytes(current.tag, tag)) current.receive(lane, number, sealed, carrier.now)
    else if (unproven?.via === via && isSameBytes(unproven.tag, tag)) {
      // Only a side that has the keys brings the new link up and ends the old one.
      if (!unproven.isNext(lane, number, sealed)) return
      if (this.#options.linkKey && !unproven.isOpener) unproven.ready()
      this.#replaceLink(remote, unproven)
      unproven.receive(lane, number, sealed, carrier.now)
    }
  }

  /**
   * Makes this the link of the peer. The old one ends after the new one is up, so that the peer
   * stays reachable.
   */
  #replaceLink(remote: Remote, link: PeerRelayLink): void {
    const before = remote.current
    remote.unproven = null
    remote.current = link
    link.rise()
    before?.end('lost')
  }

  #link(
    carrier: Carrier,
    via: string,
    peerId: string,
    nonce: Uint8Array,
    theirs: Introduction,
    isOpener: boolean,
  ): PeerRelayLink | null {
    const listener = this.#listener
    const mine: Party = { peerId: this.#options.peerId, ...this.#introduction(nonce) }
    const seal = this.#identity.seal(mine, { peerId, ...theirs })
    if (!seal || !listener) return null
    const transmit = (lane: Lane, body: Uint8Array) => carrier.send(via, peerId, lane, body)
    const onEnded = (link: PeerRelayLink, reason: DownReason) => this.#ended(link, reason)
    return new this.#code.PeerRelayLink({
      ...this.#medium,
      peerId,
      via,
      isOpener,
      seal,
      now: carrier.now,
      listener,
      transmit,
      onEnded,
    })
  }

  #ended(link: PeerRelayLink, reason: DownReason): void {
    const remote = this.#remotes.get(link.peerId)
    if (remote?.current !== link) return
    remote.current = null
    // A peer that needed a relay before needs a new one at once.
    if (reason === 'lost' && this.#carrier) remote.missingSince = this.#carrier.now - patienceMs
  }

  #introduction(nonce: Uint8Array): Introduction {
    return { incarnation: this.#options.incarnation, publicKey: this.#identity.publicKey, nonce }
  }

  /** Null if there are too many. */
  #remote(peerId: string): Remote | null {
    const known = this.#remotes.get(peerId)
    if (known) return known
    if (this.#remotes.size >= neighboursMax) return null
    const remote: Remote = {
      peerId,
      opening: null,
      unproven: null,
      answeredAt: Number.NEGATIVE_INFINITY,
      current: null,
      missingSince: null,
      directSince: null,
      unwantedSince: null,
      lastVia: null,
    }
    this.#remotes.set(peerId, remote)
    return remote
  }
}

/** The best route, or the one after the route that failed last. */
function nextRoute(routes: readonly string[], last: string | null): string | null {
  if (last === null) return routes[0] ?? null
  const at = routes.indexOf(last)
  return routes[(at + 1) % Math.max(1, routes.length)] ?? null
}
