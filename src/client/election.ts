/// <reference lib="esnext.disposable" preserve="true" />

import { candidateIdMax, electionNameMax } from '../machine/election/limits.js'
import type { CandidateRecord, ElectionRecord } from '../machine/election/view.js'
import type { Timer } from '../shared/instant.js'
import { decodeValue, type Storable, type Value } from '../shared/value.js'
import { unlessAborted, whenAborted } from './aborted.js'
import { checkDuration, checkFinite, checkMembers, checkText, encodeAttributes } from './arguments.js'
import { LeadershipLostError } from './errors.js'
import { Hold, type HoldEvents, type HoldState, holdOf, usualLease } from './holds/hold.js'
import { checkFunction, checkOnError, repeat } from './holds/loop.js'
import { observePart } from './holds/observe.js'
import type { Loss } from './holds/request.js'
import { optionsOf, waitOptions } from './ignored-options.js'
import type { Liveness } from './liveness.js'
import type { Loadable } from './observable.js'
import type { Scope } from './scope.js'

/**
 * How long `lead` waits before it stands again after a failure or a release, ms. Another candidate
 * leads meanwhile, and a callback that always fails does not flood the log.
 */
const standAgainAfter = 1_000
/** That time doubles with each failure up to this, ms. A leadership that lasts longer resets it. */
const standAgainAfterMax = 30_000

export interface ElectionOptions {
  /**
   * How much higher than the leader's score another one must be to replace it, from 0 on. With
   * `Infinity` scores only decide who follows a leader that has gone. Should be the same for all
   * peers: while an election has a candidate, the value of its first one applies. Default: 0.
   */
  stability?: number
}

export interface StandOptions<A = Value> {
  /** The candidate with the highest score leads. Any finite number. Default: 0. */
  score?: number
  /** What observers of the election see of this candidate: at most 64 KiB encoded. */
  attributes?: A | undefined
  /**
   * How long this page leads while it is silent or blocked, ms. From three heartbeats to
   * `timing.reelection` of the room, which is 15,000. Default: as for a lock.
   */
  lease?: number
  /** Withdraws the candidate while it waits. */
  signal?: AbortSignal
  /** What the call does while the room has no quorum. Default: the option given to `join`. */
  whenNoQuorum?: 'wait' | 'reject'
}

/** Options whose `attributes` can be stored. */
type Storing<A> = { attributes?: Value | NoInfer<Storable<A>> | undefined }

export interface LeadOptions<A = Value> extends Pick<StandOptions<A>, 'score' | 'attributes' | 'lease'> {
  /** Withdraws the candidate, and ends its leadership. */
  signal?: AbortSignal
  /** Gets what the callback throws while it leads. Default: reports an uncaught error. */
  onError?: (error: unknown, leadership: Leadership) => void
}

/**
 * What the leader of an election holds. No other peer leads until it has ended.
 *
 * The `reason` of its loss is `revoked` if another candidate leads, `left` if the page has left or entered the
 * back/forward cache, `expired` after its lease, and `reset` after a merge. If a silent page was also `room.leader`,
 * its lease may count from the moment that the room has a new one.
 */
export interface Leadership extends HoldEvents, AsyncDisposable {
  /** The name of the election. */
  readonly name: string
  /**
   * The fencing token, which grows with each leader. A write with `fence: leadership` is refused once
   * the leadership has ended.
   */
  readonly token: number
  /**
   * Whether this page still leads: `held`, `unsure`, `lost` or `released`, as for a lock. Computed at
   * each read. Each change is a `statechange` event.
   */
  readonly state: HoldState
  /**
   * Aborts with a `LeadershipLostError` when this page must not lead any more, up to one task later
   * than `state`. If another candidate is to lead (reason `revoked`), that one leads only after the
   * `abort` listeners have run. What they write with this fence, before they await anything, is
   * accepted. Also aborts when the page leaves the room, but not after `release()`.
   */
  readonly signal: AbortSignal
  /**
   * The time at which `state` stops being `held` unless the lease is renewed, on the clock of
   * `performance.now()`.
   */
  readonly deadline: number
  /**
   * Stops leading, and the best candidate leads. Resolves when the room has agreed. Does nothing if
   * the leadership was already released or lost.
   */
  release(): Promise<void>
}

export interface CandidateView {
  readonly peerId: string
  /** The `room.user` of that peer. */
  readonly user: string
  readonly score: number
  /** Undefined if the candidate gave none. */
  readonly attributes: Value | undefined
  /** Chosen by `anoint`. */
  readonly anointed: boolean
}

/** The state of an election for a user interface, read from this peer's copy of the log. */
export interface ElectionView extends Liveness {
  /**
   * Null while no peer stands. `leaving`: its page was asked to stop, and the first candidate leads
   * after it.
   */
  readonly leader: (CandidateView & { readonly token: number; readonly leaving: boolean }) | null
  /** The peers that wait to lead, the next one first. */
  readonly candidates: readonly CandidateView[]
}

/**
 * Chooses one peer to lead the others. A room can have 256 elections of 256 candidates
 * (`LimitExceededError`).
 *
 * A candidate that is silent for the room's lease is withdrawn, and stands again with its latest score when it is
 * back. It loses its waiting time and its anointment. A handover that has begun is finished even if the old leader's
 * score recovers.
 */
export interface Election {
  readonly name: string
  /**
   * Stands as a candidate, and resolves when this page leads. Without a leader the candidate with the
   * highest score leads at once, of equal ones the first that stood. A page that has stopped leading
   * has to stand again.
   *
   * Rejects with `LimitExceededError`, `NoQuorumError`, `RoomLeftError` and the reason of the signal.
   */
  stand<A = Value>(options?: StandOptions<A> & Storing<A>): Promise<Leadership>
  /**
   * Stands, calls `callback` each time this page begins to lead, and stands again when that ends.
   * The page goes on leading after the callback has returned. Its work must stop when
   * `leadership.signal` aborts, which it also does as soon as the lease is `unsure`. If the callback
   * throws, the page steps down for 1 to 30 s. Waits while the room has no quorum.
   *
   * Resolves when `signal` has aborted or the page has left the room. Rejects with the other errors
   * of `stand`, and with that of a room that has failed.
   */
  lead<A = Value>(callback: (leadership: Leadership) => unknown, options?: LeadOptions<A> & Storing<A>): Promise<void>
  /**
   * Changes the score of this page, whether it leads or waits. Rejects with the code `conflict` if it
   * does not stand, and with `OutcomeUnknownError` as `store.set` does.
   */
  rescore(score: number): Promise<void>
  /**
   * Makes the candidate with this peer id the next leader, whatever the scores, and asks the present
   * leader to stop. No score replaces an anointed leader, only another `anoint`. Resolves when the
   * room has agreed, which is before the candidate leads. Rejects with the code `conflict` if that
   * peer does not stand.
   *
   * Rejects with `OutcomeUnknownError` as `store.set` does.
   */
  anoint(peerId: string): Promise<void>
  /** Shows leader and candidates, for a user interface. */
  observe(): Loadable<ElectionView>
}

export class RoomElection implements Election {
  readonly name: string
  readonly #scope: Scope
  readonly #stability: number

  constructor(scope: Scope, name: unknown, options: unknown) {
    this.#scope = scope
    this.name = checkText(name, 'name', 'electionName', electionNameMax)
    const { stability = 0 } = optionsOf(options, 'an election', 'stability')
    // The log has no infinite numbers.
    const finite = stability === Number.POSITIVE_INFINITY ? Number.MAX_VALUE : stability
    this.#stability = checkFinite(finite, 'options.stability', 0)
  }

  get [Symbol.toStringTag](): string {
    return 'Election'
  }

  async stand(options?: unknown): Promise<HeldLeadership> {
    const { name } = this
    const given = optionsOf(options, 'a candidate', `score, attributes, lease, ${waitOptions}`)
    const { score = 0 } = given
    const { heartbeat, reelection } = this.#scope.defaults.timing()
    const lease = checkDuration(given['lease'], 'options.lease', 3 * heartbeat, reelection)
    const command = {
      type: 'election.stand',
      ...{
        name,
        stability: this.#stability,
        lease: Math.floor(lease ?? Math.min(usualLease(this.#scope), reelection)),
      },
      score: checkFinite(score, 'options.score'),
      attributes: encodeAttributes(given['attributes']),
    } as const
    const bounds = this.#scope.boundsOf(given)
    for (;;) {
      const leadership = await holdOf(this.#scope, { command, bounds }, ({ token }, source) => {
        return new HeldLeadership(source, { name, lease: command.lease, token })
      })
      // A page that was asked to stop before it knew that it leads has never led. It stands again.
      if (!leadership.signal.aborted) return leadership
    }
  }

  async lead<A>(callback: (leadership: Leadership) => unknown, options?: LeadOptions<A>): Promise<void> {
    checkFunction(callback, 'callback')
    const { onError: _, ...given } = checkMembers(options, 'options')
    const onError = checkOnError(options?.onError)
    const { signal } = this.#scope.boundsOf(given)
    const { clock } = this.#scope.connection
    let pause = standAgainAfter
    this.#leading.add(given)
    await repeat(this.#scope, signal, 1, async (stop) => {
      const leadership = await this.stand({ ...given, signal: stop, whenNoQuorum: 'wait' })
      const since = clock.now().monotonic
      if (!(await leadership.run(callback, onError, signal))) return
      if (clock.now().monotonic - since > standAgainAfterMax) pause = standAgainAfter
      let timer: Timer | undefined
      const paused = new Promise<void>((resolve) => {
        timer = clock.after(pause, resolve)
      })
      pause = Math.min(2 * pause, standAgainAfterMax)
      await unlessAborted(paused, stop).finally(() => timer?.cancel())
    }).finally(() => this.#leading.delete(given))
  }

  /** The options of this page's running `lead` calls, which stand again with the latest score. */
  get #leading(): Set<object> {
    return this.#scope.once(`lead ${this.name}`, () => new Set())
  }

  async rescore(score: number): Promise<void> {
    const { name } = this
    const changes = { score: checkFinite(score, 'score') }
    this.#scope.connection.amend('election.stand', name, changes)
    for (const options of this.#leading) Object.assign(options, changes)
    await this.#scope.write({ type: 'election.rescore', name, ...changes }).catch((error) => {
      // Between two leaderships a page in `lead` does not stand, and its score is kept all the same.
      if (error.code !== 'conflict' || this.#leading.size === 0) throw error
    })
  }

  async anoint(peerId: string): Promise<void> {
    checkText(peerId, 'peerId', 'peerId', candidateIdMax)
    await this.#scope.write({ type: 'election.anoint', name: this.name, peerId })
  }

  observe(): Loadable<ElectionView> {
    return observePart(this.#scope, 'election', this.name, (record: ElectionRecord | null) => {
      if (!record) return { leader: null, candidates: [] }
      const { leader, candidates } = record
      const { token, isAskedBack: leaving } = leader
      return { leader: { ...viewOf(leader), token, leaving }, candidates: candidates.map(viewOf) }
    })
  }
}

function viewOf({ peerId, user, score, attributes, isAnointed: anointed }: CandidateRecord): CandidateView {
  return { peerId, user, score, attributes: attributes ? decodeValue(attributes) : undefined, anointed }
}

class HeldLeadership extends Hold<LeadershipLostError> implements Leadership {
  /** Calls the callback of `lead`. Resolves at the end of the leadership: true if the page stepped down. */
  run(
    callback: (leadership: Leadership) => unknown,
    onError: (error: unknown, leadership: Leadership) => void,
    signal: AbortSignal | undefined,
  ): Promise<boolean> {
    const stopListening = signal && whenAborted(signal, () => this.recall())
    return new Promise<boolean>((resolve) => {
      const check = () => {
        if (signal?.aborted) this.recall()
        const { state } = this
        // The callback watches only `signal`, so it gets no time in which another page may lead.
        if (state === 'unsure') this.recall('expired')
        if (state !== 'held') resolve(state === 'released')
      }
      this.addEventListener('statechange', check)
      check()
      if (this.signal.aborted) return
      new Promise((settle) => settle(callback(this))).catch((error) => {
        if (this.signal.aborted) return
        resolve(true)
        onError(error, this)
        this.recall()
      })
    }).finally(stopListening)
  }

  protected errorOfLoss(reason: Loss): LeadershipLostError {
    return new LeadershipLostError(this.name, reason === 'stolen' ? 'expired' : reason)
  }
}
