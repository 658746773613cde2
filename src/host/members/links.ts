/** Which other peers are linked with each other, as far as they have told. */
import { votersMax } from '../../machine/settings.js'
import { isVoter } from '../../raft/configuration.js'
import type { PeerId } from '../../raft/entry.js'
import { crowdAbove } from '../../shared/room-size.js'
import type { HostContext } from '../context.js'
import type { Item } from '../wire/frame.js'
import { linksMax } from '../wire/items.js'
import { pingEvery, turnsOf } from '../wire/pings.js'

/** A list of links, and a text that is equal for equal lists. */
interface List {
  readonly peerIds: readonly PeerId[]
  readonly text: string
}

interface Told {
  readonly list: List
  readonly at: number
  /** How many changes were told since the last whole list. */
  readonly changes: number
}

export class PeerLinks {
  readonly #context: Pick<HostContext, 'peers' | 'raft' | 'self' | 'now'>
  readonly #links = new Map<PeerId, Set<PeerId>>()
  /** What each neighbour was told last, and when. */
  readonly #told = new Map<PeerId, Told>()
  #last: List = { peerIds: [], text: '' }

  constructor(context: Pick<HostContext, 'peers' | 'raft' | 'self' | 'now'>) {
    this.#context = context
  }

  note(peerId: PeerId, peerIds: readonly PeerId[]): void {
    this.#links.set(peerId, new Set(peerIds))
  }

  /** That peer's list has changed. */
  change(peerId: PeerId, { added, removed }: Extract<Item, { type: 'linksChanged' }>): void {
    const links = this.#links.get(peerId)
    if (!links) return
    for (const other of removed) links.delete(other)
    for (const other of added) if (links.size < linksMax) links.add(other)
  }

  /** The link to that peer is gone. On a new link it is told everything again. */
  forget(peerId: PeerId): void {
    this.#links.delete(peerId)
    this.#told.delete(peerId)
  }

  /** That peer has introduced itself, perhaps in a new life that has been told nothing. */
  met(peerId: PeerId): void {
    this.#told.delete(peerId)
  }

  /** The peers that have a link to `target` and a direct one to this host, the nearest first. */
  routesTo(target: PeerId): readonly PeerId[] {
    const { peers } = this.#context
    const routes: PeerId[] = []
    for (const [peerId, links] of this.#links)
      if (peerId !== target && links.has(target) && peers.isDirect(peerId)) routes.push(peerId)
    const distance = (peerId: PeerId) => peers.rtt(peerId) ?? Number.MAX_SAFE_INTEGER
    return routes.sort((a, b) => distance(a) - distance(b) || (a < b ? -1 : 1))
  }

  /** Whether `peerId` has told of a link to `target`. */
  isLinked(peerId: PeerId, target: PeerId): boolean {
    return this.#links.get(peerId)?.has(target) === true
  }

  /** All peers that another peer is linked with. */
  get known(): readonly PeerId[] {
    return [...new Set([...this.#links.values()].flatMap((links) => [...links]))].sort()
  }

  /** Those of `known` that may lead. A long list begins with the voters, so the rest of it is left out. */
  get possibleLeaders(): readonly PeerId[] {
    const heads = [...this.#links.values()].map((links) =>
      [...links].slice(0, links.size > crowdAbove ? votersMax : links.size),
    )
    return [...new Set(heads.flat())].sort()
  }

  /**
   * Tells each neighbour whose knowledge is outdated. Peers that are reached only through a relay
   * have no use for it. A resident is linked only with the tabs of its browser. They pass on its
   * messages over one more hop, so they also tell it which peers that leads to (L4). In a crowd
   * each new or lost link changes what all have to know, so that several changes are told together.
   */
  tick(): void {
    const { peers, self, now } = this.#context
    const linked = peers
      .all()
      .filter(({ peerId }) => peers.isDirect(peerId))
      .sort((a, b) => (a.peerId < b.peerId ? -1 : 1))
    const direct = this.#listOf(linked.map(({ peerId }) => peerId))
    const pause = (turnsOf(linked.length) - 1) * pingEvery
    for (const { peerId, resident, browserId } of linked) {
      const isFurther = resident && !self.resident
      const known = isFurther ? this.known.filter((other) => other !== peerId && other !== self.peerId) : []
      // Direct links come first, since the list may be too long.
      const list = isFurther ? this.#listOf([...new Set([...direct.peerIds, ...known])]) : direct
      const told = this.#told.get(peerId)
      if (told?.list.text === list.text) continue
      const takesChanges = list.peerIds.length > crowdAbove
      // The tabs of a browser are all linked, so each has news for each. Other peers need it for routes.
      const isSoon = takesChanges && browserId !== self.browserId
      if (told && now.monotonic - told.at < (isSoon ? Math.min(pause, pingEvery) : pause)) continue
      this.#tell(peerId, list, takesChanges ? told : undefined)
    }
  }

  #listOf(all: readonly PeerId[]): List {
    const { raft } = this.#context
    const rank = (peerId: PeerId): number => (isVoter(raft.configuration, peerId) ? 0 : 1)
    const peerIds = (all.length > crowdAbove ? [...all].sort((a, b) => rank(a) - rank(b)) : all).slice(0, linksMax)
    const text = peerIds.join()
    // The same object, so that the comparison for each neighbour does not read the text.
    if (text !== this.#last.text) this.#last = { peerIds, text }
    return this.#last
  }

  /**
   * Sends what differs from `told`. Once the changes are as long as the list, it sends the whole list:
   * one of them may have been lost with a second link.
   */
  #tell(to: PeerId, list: List, told: Told | undefined): void {
    const { peers, now } = this.#context
    const [before, after] = [new Set(told?.list.peerIds), new Set(list.peerIds)]
    const added = list.peerIds.filter((peerId) => !before.has(peerId))
    const removed = [...before].filter((peerId) => !after.has(peerId))
    const changes = (told?.changes ?? 0) + added.length + removed.length
    const isWhole = changes >= after.size
    this.#told.set(to, { list, at: now.monotonic, changes: isWhole ? 0 : changes })
    if (isWhole) peers.send(to, { type: 'links', peerIds: list.peerIds })
    else if (added.length + removed.length > 0) peers.send(to, { type: 'linksChanged', added, removed })
  }
}
