/// <reference lib="esnext.disposable" preserve="true" />
import {
  barrierNameMax,
  barrierTimeMax,
  partiesMax,
  shareWhole,
  stageNameMax,
  stagesMax,
} from '../machine/barrier/limits.js'
import type { BarrierRecord } from '../machine/barrier/view.js'
import { checkDuration, checkInteger, checkMembers, checkText, typeOf } from './arguments.js'
import { PartyLostError, type PermitLossReason } from './errors.js'
import { Hold, type HoldEvents, type HoldSource, type HoldState, holdOf } from './holds/hold.js'
import { observePart } from './holds/observe.js'
import { answerOf, type Loss } from './holds/request.js'
import type { Loadable } from './observable.js'
import type { Scope } from './scope.js'

/**
 * Options that must be the same for all peers. While a barrier has a party, the options of its
 * first one apply.
 */
export interface BarrierOptions {
  /**
   * The smallest number of arrivals for a phase to pass, from 1 to 256. If more parties have
   * joined, the phase waits for all of them.
   */
  parties: number
  /**
   * The share of the parties that is enough for a phase to pass, above 0 and at most 1. Default: a
   * phase waits for all.
   */
  threshold?: number
  /**
   * How long a phase may take from its first arrival, ms. Default: `timing.barrier` of the room,
   * which is 30,000.
   */
  timeout?: number
}

export interface ArriveOptions {
  /** Withdraws the arrival while it waits. */
  signal?: AbortSignal
  /** What the call does while the room has no quorum. Default: the option given to `join`. */
  whenNoQuorum?: 'wait' | 'reject'
}

export interface PartyOptions extends ArriveOptions {
  /**
   * How long the party stays with a page that is silent or blocked, ms. At least three heartbeats.
   * Default: `timing.lease` of the room.
   */
  lease?: number
}

/** The end of a phase. All peers get the same result. */
export interface Passed<S = undefined> {
  /** The number of the phase, from 1. */
  readonly phase: number
  /** The name of the phase, in a pipeline. */
  readonly stage: S
  /** The peers that have arrived. A peer with two parties is listed twice. */
  readonly arrived: readonly string[]
  /** The peers that the phase did not wait for any longer. */
  readonly missing: readonly string[]
  /** True if the party's own phase passed without it. The other fields describe the last verdict. */
  readonly late: boolean
}

/** The place of a peer at a barrier. It takes part in each phase until it is released or lost. */
export interface Party<S = undefined> extends HoldEvents, AsyncDisposable {
  /** The name of the barrier. */
  readonly name: string
  /**
   * The phase that this party works on. Only `arrive()` changes it, even if the others are further.
   */
  readonly phase: number
  /** The name of that phase, in a pipeline. */
  readonly stage: S
  /**
   * The fencing token of that phase. A write with `fence: party` is refused once the phase has
   * passed.
   */
  readonly token: number
  /**
   * Whether this page still has its place: `held`, `unsure`, `lost` or `released`, as for a lock.
   * Computed at each read. Each change is a `statechange` event.
   */
  readonly state: HoldState
  /**
   * Aborts with a `PartyLostError` when the party is lost, up to one task later than `state`, and
   * when the page leaves the room. Does not abort after `release()`.
   */
  readonly signal: AbortSignal
  /**
   * The time at which `state` stops being `held` unless the lease is renewed, on the clock of
   * `performance.now()`.
   */
  readonly deadline: number
  /**
   * Says that this party has finished its phase. Resolves when the phase has passed; the party then
   * works on the next one. A second call before that is the same arrival.
   *
   * Rejects with `BarrierBrokenError` if too few parties have arrived at the time-out; the party
   * can then try the same phase again. Also rejects with `PartyLostError`, the reason of the
   * signal, `NoQuorumError` and `RoomLeftError`.
   */
  arrive(options?: ArriveOptions): Promise<Passed<S>>
  /**
   * Leaves the barrier, so that the others do not wait for this party any more. Does nothing if it
   * was already released or lost.
   */
  release(): Promise<void>
}

/** The state of a barrier for a user interface, read from this peer's copy of the log. */
export interface BarrierView<S = undefined> {
  /** The open phase; 1 while the barrier has no party. */
  readonly phase: number
  readonly stage: S
  /**
   * The parties, in the order in which they joined.
   *
   * - `due`: the phase waits for it.
   * - `arrived`: it waits for the others.
   * - `next`: it joins with the next phase.
   * - `absent`: it missed the end of a phase, and no phase waits for it until it arrives again.
   */
  readonly parties: readonly { readonly peerId: string; readonly state: 'next' | 'due' | 'arrived' | 'absent' }[]
  /**
   * When the phase ends at the latest, on the clock of `performance.now()`, approximately. Null
   * while no party has arrived.
   */
  readonly endsAt: number | null
}

/**
 * A point that peers pass together, again and again. It exists as soon as a peer uses it, and is
 * forgotten with its last party. A room can have 64 barriers (`LimitExceededError`).
 */
export interface Barrier<S = undefined> {
  readonly name: string
  /**
   * Takes part in every phase, beginning with the open one. If that one is complete and has an
   * arrival, begins with the next one. Resolves when the others wait for this party.
   *
   * Rejects with `LimitExceededError`, `IncompatiblePeerError` while an older member of the room
   * does not know barriers, `NoQuorumError`, `RoomLeftError`, the reason of the signal, and with
   * the code `conflict` if the barrier has other stages.
   */
  join(options?: PartyOptions): Promise<Party<S>>
  /**
   * Arrives once, without joining. Resolves when the phase has passed. Rejects as `join` and
   * `arrive` do, and with `OutcomeUnknownError` if this peer's session ended before the result
   * arrived. A peer that comes within `timeout` after a threshold has passed without it gets that
   * verdict at once, with `late: true`.
   */
  wait(options?: ArriveOptions): Promise<Passed<S>>
  observe(): Loadable<BarrierView<S>>
}

interface PhaseOptions {
  readonly parties: number
  readonly share: number | null
  readonly timeout: number | undefined
}

export class RoomBarrier<S> implements Barrier<S> {
  readonly name: string
  readonly #scope: Scope
  readonly #options: PhaseOptions
  readonly #stages: readonly string[]

  /**
   * `stages` has the names of the phases of a pipeline. It is empty for a barrier without names.
   */
  constructor(scope: Scope, name: unknown, options: unknown, stages: readonly string[] = []) {
    this.#scope = scope
    this.name = checkText(name, 'name', 'barrierName', barrierNameMax)
    const { parties, threshold, timeout } = checkMembers(options, 'options')
    this.#options = {
      parties: checkInteger(parties, 'options.parties', 1, partiesMax),
      share: checkThreshold(threshold),
      timeout: checkDuration(timeout, 'options.timeout', 1, barrierTimeMax),
    }
    this.#stages = stages
  }

  get [Symbol.toStringTag](): string {
    return 'Barrier'
  }

  async join(options?: PartyOptions): Promise<Party<S>> {
    const { name } = this
    const given = checkMembers(options, 'options')
    const { heartbeat, lease: usual } = this.#scope.defaults.timing()
    const lease = Math.floor(checkDuration(given['lease'], 'options.lease', 3 * heartbeat, barrierTimeMax) ?? usual)
    const command = { type: 'barrier.join', ...this.#asked(), lease } as const
    return holdOf(this.#scope, { command, bounds: this.#scope.boundsOf(given) }, ({ phase, token }, source) => {
      return new HeldParty(source, { name, lease, token }, phase, (phase) => this.#stage(phase))
    })
  }

  async wait(options?: ArriveOptions): Promise<Passed<S>> {
    const bounds = this.#scope.boundsOf(checkMembers(options, 'options'))
    const { phase, arrived, missing, late } = await answerOf(this.#scope, {
      command: { type: 'barrier.wait', ...this.#asked() },
      bounds,
    })
    return { phase, stage: this.#stage(phase), arrived, missing, late }
  }

  observe(): Loadable<BarrierView<S>> {
    const { connection } = this.#scope
    return observePart(this.#scope, 'barrier', this.name, (record: BarrierRecord | null) => ({
      phase: record?.phase ?? 1,
      stage: this.#stage(record?.phase ?? 1),
      parties: record?.parties ?? [],
      endsAt:
        record && record.endsAt !== null ? connection.leaseClock.localTimeOf(record.endsAt, record.clusterTime) : null,
    }))
  }

  #asked() {
    const { parties, share, timeout = this.#scope.defaults.timing().barrier } = this.#options
    return { name: this.name, parties, share, timeout: Math.floor(timeout), stages: this.#stages }
  }

  #stage(phase: number): S {
    return this.#stages[(phase - 1) % Math.max(1, this.#stages.length)] as S
  }
}

class HeldParty<S> extends Hold implements Party<S> {
  readonly #stageOf: (phase: number) => S
  #phase: number
  #arrival: Promise<Passed<S>> | null = null

  constructor(
    source: HoldSource,
    terms: { readonly name: string; readonly lease: number; readonly token: number },
    phase: number,
    stageOf: (phase: number) => S,
  ) {
    super(source, terms)
    this.#phase = phase
    this.#stageOf = stageOf
  }

  get phase(): number {
    return this.#phase
  }

  get stage(): S {
    return this.#stageOf(this.#phase)
  }

  arrive(options?: ArriveOptions): Promise<Passed<S>> {
    this.#arrival ??= this.#arrive(options).finally(() => {
      this.#arrival = null
    })
    return this.#arrival
  }

  async #arrive(options?: ArriveOptions): Promise<Passed<S>> {
    const bounds = this.scope.boundsOf(checkMembers(options, 'options'))
    const command = { type: 'barrier.arrive', phase: this.#phase } as const
    const { phase, arrived, missing, late, next } = await this.ask({ command, bounds })
    this.#phase = next.phase
    this.token = next.token
    // Below machine version 4 the room keeps only the last verdict, which did not count this party.
    return { phase, stage: this.#stageOf(phase), arrived, missing, late: late || phase !== command.phase }
  }

  protected errorOfLoss(reason: Loss): Error {
    const why: PermitLossReason = reason === 'left' || reason === 'reset' ? reason : 'expired'
    return new PartyLostError(this.name, why)
  }
}

/**
 * The log has the share as an integer, so that all peers compute the same number. Null: wait for
 * all parties.
 */
function checkThreshold(value: unknown): number | null {
  if (value === undefined) return null
  if (typeof value !== 'number') throw new TypeError(`options.threshold: expected a number, got ${typeOf(value)}`)
  const nearest = Math.round(value * shareWhole)
  // Rounded down, since 6,667 of 10,000 is more than two of three. The addition covers 0.57 x 10,000,
  // which is 5,699.999999999999.
  if (nearest >= 1 && nearest <= shareWhole) return Math.max(1, Math.floor(value * shareWhole + 1e-6))
  throw new RangeError(`options.threshold: expected a share above 0 and at most 1, got ${value}`)
}

/** Checks the names of the phases of a pipeline. */
export function checkStages(value: unknown): readonly string[] {
  if (!Array.isArray(value)) throw new TypeError(`stages: expected a list of names, got ${typeOf(value)}`)
  if (value.length < 1 || value.length > stagesMax)
    throw new RangeError(`stages: expected 1 to ${stagesMax} names, got ${value.length}`)
  const names = value.map((name, i) => checkText(name, `stages[${i}]`, 'stageName', stageNameMax))
  const twice = names.find((name, i) => names.indexOf(name) < i)
  if (twice !== undefined) throw new TypeError(`stages: ${JSON.stringify(twice)} occurs twice`)
  return names
}
