/**
 * Prepares the testament: the goodbyes that the page sends when it closes (M1). A leader of two
 * voters leaves its vote to the other one with them (M2). Only the page keeps that vote, so once
 * the page has destroyed it, it cannot be used any more.
 */

import type { Goodbye } from '../../contract/messages.js'
import type { Link } from '../../network/link.js'
import { votersOf } from '../../raft/configuration.js'
import type { PeerId } from '../../raft/entry.js'
import { assert } from '../../shared/assert.js'
import type { HostContext } from '../context.js'
import type { Item } from '../wire/frame.js'

type GoodbyeItem = Extract<Item, { type: 'goodbye' }>
type Vote = { readonly to: PeerId; readonly term: number }

export class Testament {
  readonly #context: HostContext
  readonly #session: () => Pick<GoodbyeItem, 'session' | 'lastNumber'>
  readonly #heir: () => PeerId | null
  #sentKey = ''
  #isDirty = true
  #number = 0
  /** The term of the vote in the newest testament. */
  #voteSent: number | null = null
  /** The term of the vote that the page may still have. Null when it certainly has none. */
  #voteAtPage: number | null = null
  /** The number of the testament that replaces the vote, until the page confirms it. */
  #withdrawal: number | null = null
  /** The vote that this peer has sent when it stepped down. That message may be lost. */
  #yielded: Vote | null = null

  /** `heir` names the peer that should lead next, for the goodbyes of a leader. */
  constructor(
    context: HostContext,
    session: () => Pick<GoodbyeItem, 'session' | 'lastNumber'>,
    heir: () => PeerId | null = () => null,
  ) {
    this.#context = context
    this.#session = session
    this.#heir = heir
  }

  goodbye(peerId: PeerId, heir: PeerId | null = this.#heir()): GoodbyeItem {
    const vote = this.#vote()
    const plain = { type: 'goodbye', ...this.#session(), vote: vote?.to === peerId ? vote.term : null } as const
    return heir === null ? plain : { ...plain, heir }
  }

  /**
   * Returns true once the page has no vote that it could send. Else the page is told to destroy its
   * copy: call this again after `confirmed`.
   */
  withdrawVote(): boolean {
    if (this.#withdrawal !== null) return false
    if (this.#voteAtPage === null) {
      invariant: assert(this.#voteSent === null, 'a promise ends only when the page has no vote to send (M2)')
      this.#context.raft.revokePromise()
      return true
    }
    this.#withdrawal = this.#number + 1
    this.#send()
    return false
  }

  /** The page has the testament of that number, and has destroyed all earlier ones. */
  confirmed(number: number): void {
    if (number !== this.#withdrawal) return
    invariant: assert(this.#voteSent === null, 'the testament that withdraws a vote has none (M2)')
    this.#withdrawal = null
    this.#voteAtPage = null
    this.#context.raft.revokePromise()
  }

  /** The goodbye carries this vote until its term has a leader. */
  yielded(vote: Vote): void {
    this.#yielded = vote
  }

  /** Peers have come or left, or commands were sent. */
  changed(): void {
    this.#isDirty = true
  }

  flush(): void {
    if (!this.#isDirty && (this.#vote()?.term ?? null) === this.#voteSent) return
    this.#isDirty = false
    const { peers } = this.#context
    const { session, lastNumber } = this.#session()
    const lives = peers
      .all()
      .map(({ peerId, incarnation }) => `${peerId}.${incarnation.counter}.${this.#waysTo(peerId).map(({ id }) => id)}`)
    const heir = this.#heir()
    const key = `${session} ${lastNumber} ${this.#vote()?.term} ${heir} ${lives.join()} ${this.#voters()}`
    if (key === this.#sentKey) return
    this.#sentKey = key
    this.#send(heir)
  }

  /** Null while a vote is being withdrawn, even if the core has promised another one since. */
  #vote(): Vote | null {
    const { raft } = this.#context
    if (raft.leader !== null) this.#yielded = null
    return this.#withdrawal === null ? (raft.promisedVote ?? this.#yielded) : null
  }

  /** The links beside which the page sends its goodbye to that peer. */
  #waysTo(peerId: PeerId): readonly Link[] {
    const { peers } = this.#context
    const links = peers.linksTo(peerId).map(({ link }) => link)
    // A link through the server and a direct one take over from each other at any time.
    const usesAll = links.some(({ kind }) => kind === 'server-relay')
    const best = peers.link(peerId)
    // The page has no channel of its own to a peer that is reached through another one.
    return (usesAll || !best ? links : [best]).filter(({ kind }) => kind !== 'peer-relay')
  }

  #voteToPassOn(via: PeerId): Item[] {
    const { peerId, incarnation } = this.#context.self
    const vote = this.#vote()
    return vote && vote.to !== via ? [{ type: 'lastVote', peerId, incarnation, ...vote }] : []
  }

  #voters(): readonly PeerId[] {
    return votersOf(this.#context.raft.configuration)
  }

  #send(heir: PeerId | null = this.#heir()): void {
    const { peers, self } = this.#context
    const voters = this.#voters()
    const goodbyes = peers.all().flatMap((peer): Goodbye[] => {
      const { peerId, incarnation } = peer
      const frame = peers.frameFor(peer, [this.goodbye(peerId, heir), ...this.#voteToPassOn(peerId)])
      const ways = this.#waysTo(peerId).map(
        (link): Goodbye => ({ peerId, incarnation, link: link.kind, frame: link.sealGoodbye?.(frame) ?? frame }),
      )
      // Only voters act on a goodbye, and a signal to each member of a crowd would exceed the server's rate.
      const isSignaled = voters.includes(peerId) && peer.browserId !== self.browserId
      return isSignaled ? [...ways, { peerId, incarnation, link: 'signaling', frame }] : ways
    })
    this.#number += 1
    this.#voteSent = this.#vote()?.term ?? null
    this.#voteAtPage = this.#voteSent ?? this.#voteAtPage
    this.#context.emit({
      type: 'testament',
      goodbyes,
      number: this.#number,
      confirm: this.#number === this.#withdrawal,
    })
  }
}
