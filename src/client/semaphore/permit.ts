/// <reference lib="esnext.disposable" preserve="true" />
import { PermitLostError } from '../errors.js'
import { Hold, type HoldEvents, type HoldSource, type HoldState, type HoldTerms } from '../holds/hold.js'
import type { LockMeter, MeasuredPermit } from '../holds/metrics.js'
import type { Loss } from '../holds/request.js'

/**
 * The permits that one `acquire` got. They are released together.
 *
 * When a short `lease` runs out, only that permit is lost. When the room gives up on the page, all its permits are
 * lost, and its waiting requests move to the end of the line. `locks.waitGraph()` includes permits, and their waits
 * and holds are measured like those of locks.
 */
export interface Permit extends HoldEvents, AsyncDisposable {
  /** The name of the semaphore. */
  readonly name: string
  /** The number of permits. */
  readonly count: number
  /**
   * A number that no other grant of the room has. Later grants have higher ones. Numbers of
   * different rooms cannot be compared.
   */
  readonly id: number
  /**
   * Whether this page still has the permits: `held`, `unsure`, `lost` or `released`, as for a lock.
   * Computed at each read. Each change is a `statechange` event.
   */
  readonly state: HoldState
  /**
   * Aborts with a `PermitLostError` when the permits are lost, up to one task later than `state`.
   * Also aborts at `room.leave()`, with the reason `left`, but not after their own release.
   */
  readonly signal: AbortSignal
  /**
   * The time at which `state` stops being `held` unless the lease is renewed, on the clock of
   * `performance.now()`.
   */
  readonly deadline: number
  /**
   * Gives the permits back. Resolves when the room has agreed. Does nothing if they were already
   * released or lost.
   */
  release(): Promise<void>
}

export class HeldPermit extends Hold<PermitLostError> implements Permit {
  readonly count: number
  readonly #meter: LockMeter<MeasuredPermit>
  readonly #since: number

  /** `askedAt` is the time of the request on the clock of the meter. */
  constructor(source: HoldSource, terms: HoldTerms & { readonly count: number }, askedAt: number) {
    super(source, terms)
    this.count = terms.count
    this.#meter = source.scope.connection.permitMeter
    this.#since = this.#meter.now()
    this.#meter.granted(this, askedAt)
  }

  get id(): number {
    return this.token
  }

  protected errorOfLoss(reason: Loss): PermitLostError {
    return new PermitLostError(this.name, reason === 'left' || reason === 'reset' ? reason : 'expired')
  }

  protected override ended(loss: PermitLostError | null): void {
    this.#meter.ended(this, this.#since, loss?.reason ?? null)
  }
}
