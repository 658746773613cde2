/// <reference lib="esnext.disposable" preserve="true" />

import { ballotTimeMax, respondersMax } from '../../machine/ballot/limits.js'
import type { Storable, Value } from '../../shared/value.js'
import { checkCount, checkEnd, checkInteger, typeOf } from '../arguments.js'
import { answerOf } from '../holds/request.js'
import { optionsOf, waitOptions } from '../ignored-options.js'
import type { Scope } from '../scope.js'
import { checkFence, checkKey, checkValue } from '../store/arguments.js'
import type { Fence } from '../store/store.js'
import { PageVotes, Responding } from './page-votes.js'
import { type Identity, type Proposal, type Verdict, type Vote, verdictOf } from './verdict.js'

export interface ProposeOptions {
  /**
   * The share of the votes that accepts the value, above 0.5 and at most 1. Default: 0.6. With 1
   * every voter has to accept, and the first other vote rejects: a two-phase commit.
   */
  accept?: number
  /** The smallest number of voters, from 1 to 256. Default: 2 if the ballot counts users, else 1. */
  parties?: number
  /**
   * `users`: each `room.user` is one voter, and the first vote of any of its pages counts. `peers`: each
   * peer is a voter, so a second tab has a second vote. Default: `users` in a room of `openRoom`, else `peers`.
   */
  count?: 'users' | 'peers'
  /** How long the ballot is open at most: 1 ms to a day, or `Infinity`. Default: no time-out, unless the app has set `timing.ballot`. */
  timeout?: number
  /** The value is written only if this lock or other hold still exists then. */
  fence?: Fence
  /** Withdraws the ballot if it is still open when the room hears of that. If it is not, the key may have been set. */
  signal?: AbortSignal
  /** What the call does while the room has no quorum. Default: the option given to `join`. */
  whenNoQuorum?: 'wait' | 'reject'
}

/** The votes of a page on the keys with one prefix. */
export interface Responder extends AsyncDisposable {
  readonly prefix: string
  /** From now on new ballots do not count this page. It still votes in those that it was asked. */
  release(): Promise<void>
}

/**
 * Lets peers agree on the value of a key. Its voters are the peers that respond to the key when the
 * ballot opens. A room can have 128 open ballots, and 256 responders.
 *
 * - A ballot does not wait for a voter that has called `leave()`, or whose last page has been out of the room for
 *   `timing.lease`. A page that falls silent is out of the room after a first lease. Such a voter is `silent`, and
 *   still counts among the voters. It can vote if it returns while the ballot is open.
 * - New ballots do not count a page that reloads, or that has been silent for its lease, until it is back.
 * - A ballot goes on if its proposer's page closes, reloads or falls silent, unless it has a `fence`. The proposer's
 *   `leave()` withdraws it.
 */
export interface Ballots {
  /**
   * Asks the voters, and sets the key if they accept. Resolves with the verdict, as soon as no
   * awaited vote can change it.
   *
   * Rejects with the code `conflict` if there are fewer voters than `parties`, with
   * `StaleFenceError`, `LimitExceededError`, `NoQuorumError`, `RoomLeftError`, the reason of the signal, and with
   * `OutcomeUnknownError` if this peer has missed the verdict, or cannot tell whether the ballot has opened. Otherwise
   * the call outlives an outage.
   */
  propose(key: string, value: Value, options?: ProposeOptions): Promise<Verdict>
  /** The same for values of your own types, interfaces included. */
  propose<T>(key: string, value: T & Storable<T>, options?: ProposeOptions): Promise<Verdict>
  /**
   * This page votes on the keys that begin with `prefix`, until it releases the responder or leaves
   * the room. Resolves when new ballots count it as a voter, which needs a quorum. Rejects with
   * `LimitExceededError`, `NoQuorumError` and `RoomLeftError`.
   *
   * `evaluate` is called once for each ballot, and again after a reload of the page; the first vote
   * counts. If several responders of a page fit a key, the one with the longest prefix is called. A
   * page whose `evaluate` throws abstains, and the error is reported as an uncaught one.
   */
  respond<T = Value>(prefix: string, evaluate: (proposal: Proposal<T>) => Vote | PromiseLike<Vote>): Promise<Responder>
}

export class RoomBallots implements Ballots {
  readonly #scope: Scope
  readonly #identity: Identity

  constructor(scope: Scope, identity: Identity) {
    this.#scope = scope
    this.#identity = identity
  }

  get [Symbol.toStringTag](): string {
    return 'Ballots'
  }

  async propose(key: string, value: unknown, options?: ProposeOptions): Promise<Verdict> {
    const given = optionsOf(options, 'ballots.propose()', `accept, parties, count, timeout, fence, ${waitOptions}`)
    const counted = checkCount(given['count'], this.#scope.connection.countsUsers)
    const { parties = counted.count ? 2 : 1, timeout = this.#scope.timeoutOf('ballot') } = given
    const command = {
      type: 'ballot.propose',
      key: checkKey(key),
      value: checkValue(value, 'value'),
      accept: checkAccept(given['accept']),
      parties: checkInteger(parties, 'options.parties', 1, respondersMax),
      timeout: checkEnd(timeout, ballotTimeMax),
      ...counted,
      fence: checkFence(given['fence'], 'options.fence'),
    } as const
    return verdictOf(await answerOf(this.#scope, { command, bounds: this.#scope.boundsOf(given) }), this.#identity)
  }

  async respond<T>(prefix: string, evaluate: (proposal: Proposal<T>) => Vote | PromiseLike<Vote>): Promise<Responder> {
    checkKey(prefix, 'prefix')
    if (typeof evaluate !== 'function') throw new TypeError(`evaluate: expected a function, got ${typeOf(evaluate)}`)
    this.#scope.check()
    const votes = PageVotes.of(this.#scope.connection, this.#identity)
    const responding = new Responding(this.#scope, votes, prefix, evaluate as (proposal: Proposal<unknown>) => unknown)
    await responding.ready
    return responding
  }
}

/** With half of the votes or less, both sides could win. */
function checkAccept(value: unknown = 0.6): number {
  if (typeof value !== 'number') throw new TypeError(`options.accept: expected a number, got ${typeOf(value)}`)
  if (value > 0.5 && value <= 1) return value
  throw new RangeError(`options.accept: expected a share above 0.5 and at most 1, got ${value}`)
}
