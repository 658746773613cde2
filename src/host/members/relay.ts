/**
 * Passes on messages between two peers that have no link: signals, so that the two can connect
 * without a server, and the sealed bodies of a relayed link between them (F4). There is one hop: a
 * message is not passed on if it arrived over a relayed link or if its sender is not the one that
 * it names. Residents are an exception (L4). They reach only the tabs of their own browser, so
 * between two residents in two browsers there are two tabs. No message is passed on a third time.
 */
import type { CarriedNetwork, Carrier } from '../../network/carried.js'
import { windowBytes } from '../../network/carried.js'
import { signalTextMax } from '../../network/limits.js'
import type { Lane } from '../../network/link.js'
import { membersOf, votersOf } from '../../raft/configuration.js'
import type { PeerId } from '../../raft/entry.js'
import type { HostContext } from '../context.js'
import type { Item } from '../wire/frame.js'
import type { Peer } from '../wire/peers.js'
import { PeerLinks } from './links.js'

/**
 * The limit for signals that one peer sends to or through this one: bytes at once, and bytes per ms
 * after that. Connecting again takes 10 to 20 KB.
 */
const signalBytesBurst = 1024 * 1024
const signalBytesPerMs = 128
/**
 * The most bytes that wait here for one pair, direction and lane. The two ends never have as much
 * under way.
 */
export const relayHoldMax = 2 * windowBytes

type Signal = Extract<Item, { type: 'signal' }>
type RelayItem = Extract<Item, { type: 'relay' }>

export class Relay implements Carrier {
  readonly #context: HostContext
  readonly #network: CarriedNetwork | null
  readonly #links: PeerLinks
  readonly #allowances = new Map<PeerId, { bytes: number; at: number }>()
  /** Bytes passed on for each pair, direction and lane since the link last had nothing waiting. */
  readonly #held = new Map<string, number>()

  constructor(context: HostContext, network: CarriedNetwork | null) {
    this.#context = context
    this.#network = network
    this.#links = new PeerLinks(context)
    network?.carry(this)
  }

  get now(): number {
    return this.#context.now.monotonic
  }

  /** Sends a signal of this host's page to the page of another peer. */
  signal(to: PeerId, text: string): void {
    const { peers, self } = this.#context
    if (text.length > signalTextMax || to === self.peerId) return
    const via = peers.isDirect(to) ? to : this.routesTo(to)[0]
    if (via !== undefined) peers.send(via, { type: 'signal', from: self.peerId, to, text })
  }

  /** `carried`: the item arrived over a relayed link. */
  receive(peer: Peer, item: Item, lane: Lane, carried: boolean): void {
    if (carried) return
    switch (item.type) {
      case 'links':
        this.#links.note(peer.peerId, item.peerIds)
        this.#network?.routesChanged()
        break
      case 'linksChanged':
        this.#links.change(peer.peerId, item)
        this.#network?.routesChanged()
        break
      case 'signal':
        this.#onSignal(peer, item)
        break
      case 'relay':
        this.#onRelay(peer, item, lane)
        break
      default:
    }
  }

  met(peerId: PeerId): void {
    this.#links.met(peerId)
  }

  unreachable(peerId: PeerId): void {
    this.#links.forget(peerId)
    this.#allowances.delete(peerId)
    for (const key of [...this.#held.keys()]) if (key.split('>').includes(peerId)) this.#held.delete(key)
    this.#network?.routesChanged()
    // At once, since neighbours pass this peer's variables on only to peers that it has no link to.
    this.#links.tick()
  }

  tick(): void {
    this.#links.tick()
    this.#network?.tick()
  }

  send(via: PeerId, to: PeerId, lane: Lane, body: Uint8Array): void {
    const { peers, self } = this.#context
    if (peers.isDirect(via)) peers.send(via, { type: 'relay', from: self.peerId, to, body }, lane)
  }

  routesTo(peerId: PeerId): readonly PeerId[] {
    return this.#links.routesTo(peerId)
  }

  isLinked(peerId: PeerId): boolean {
    return this.#context.peers.isReachable(peerId)
  }

  isDirect(peerId: PeerId): boolean {
    return this.#context.peers.isDirect(peerId)
  }

  /** The peers to which a neighbour has told of a link. */
  get linkedWithNeighbours(): readonly PeerId[] {
    return this.#links.known
  }

  /** Whether `peerId` has told of a link to `other`. */
  isLinkedTo(peerId: PeerId, other: PeerId): boolean {
    return this.#links.isLinked(peerId, other)
  }

  /**
   * The peers that this host needs a link to. A voter needs all members, a learner the voters. A
   * peer that is not a member, or hears no leader, needs every peer that may lead: a member may have
   * been removed by a leader that it does not know.
   */
  wanted(): readonly PeerId[] {
    const { raft, self } = this.#context
    const members = membersOf(raft.configuration)
    const voters = votersOf(raft.configuration)
    const isLed = raft.leader !== null && members.includes(self.peerId)
    const own = voters.includes(self.peerId) ? members : voters
    const wanted = isLed ? own : [...own, ...this.#links.possibleLeaders]
    return [...new Set(wanted)].filter((peerId) => peerId !== self.peerId)
  }

  #onSignal(peer: Peer, { from, to, text }: Signal): void {
    const { peers, self } = this.#context
    if (!this.#allows(peer.peerId, text.length)) return
    if (to === self.peerId) this.#context.emit({ type: 'signal', from, text })
    else if (from === peer.peerId && peers.isDirect(to)) peers.send(to, { type: 'signal', from, to, text })
  }

  #allows(peerId: PeerId, bytes: number): boolean {
    const before = this.#allowances.get(peerId) ?? { bytes: signalBytesBurst, at: this.now }
    const left = Math.min(signalBytesBurst, before.bytes + (this.now - before.at) * signalBytesPerMs) - bytes
    if (left < 0) return false
    this.#allowances.set(peerId, { bytes: left, at: this.now })
    return true
  }

  #onRelay(peer: Peer, item: RelayItem, lane: Lane): void {
    const { peers, self } = this.#context
    const { from, to, body } = item
    if (to === self.peerId) {
      this.#network?.receive(peer.peerId, from, lane, body)
      return
    }
    const next = this.#nextHop(peer, from, to)
    if (next !== null && this.#holds(from, to, next, lane, body.byteLength)) peers.send(next, item, lane)
  }

  /**
   * L4: the first of two hops starts at a resident itself, and the second one leads directly to the
   * target.
   */
  #nextHop(sender: Peer, from: PeerId, to: PeerId): PeerId | null {
    const isOwn = from === sender.peerId
    if (this.#context.peers.isDirect(to)) return isOwn || this.#links.isLinked(sender.peerId, from) ? to : null
    return isOwn && sender.resident ? (this.routesTo(to)[0] ?? null) : null
  }

  /**
   * Returns false if too much of that pair waits here already. Leaving out a message ends their
   * link, and they connect again.
   */
  #holds(from: PeerId, to: PeerId, next: PeerId, lane: Lane, bytes: number): boolean {
    const key = `${from}>${to}>${lane}`
    const waiting = this.#context.peers.buffered(next, lane)
    const held = waiting === 0 ? 0 : (this.#held.get(key) ?? 0)
    if (Math.min(held, waiting) + bytes > relayHoldMax) return false
    this.#held.set(key, held + bytes)
    return true
  }
}
