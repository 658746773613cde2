/// <reference lib="esnext.disposable" preserve="true" />

import type { Recall } from '../../machine/outcome.js'
import { ComityError, type LockLossReason, LockLostError, LockRevokedError, LockTimeoutError } from '../errors.js'
import { guard } from '../guard.js'
import type { HandOver } from '../holds/handover.js'
import { Hold, type HoldEvents, type HoldSource, type HoldState, type HoldTerms } from '../holds/hold.js'
import type { LockCount } from '../holds/metrics.js'
import type { Loss, Request } from '../holds/request.js'
import { checkWait, type WaitOptions } from './options.js'

export type LockMode = 'exclusive' | 'shared'

/**
 * A lock that this page was granted: the `Lock` of Web Locks, with what a lock over a network
 * needs.
 *
 * If the lock guards something outside the room, such as a database, send `token` with each write,
 * and let the database refuse tokens that are smaller than the newest one. Only that stops a holder
 * that is late.
 */
export interface Lock extends HoldEvents, AsyncDisposable {
  readonly name: string
  /** Is `exclusive` once an `upgrade` has finished, and `shared` from the call of `downgrade` on. */
  readonly mode: LockMode
  /**
   * The fencing token. Grows with each exclusive grant of the name, upgrades included. Tokens of
   * different rooms cannot be compared, nor those of groups that work apart (see the option `partition`).
   *
   * While a lock stays shared without a break, a `fence` accepts the token of any of its holders.
   *
   * Browsers that never meet have each founded a copy of the room. Between such copies, tokens are
   * ordered as exactly as the leaders' clocks agree, plus 0.1 s, plus 1 s for each million log
   * entries. A copy's tokens run ahead of its clock by 68 minutes after `recover()`, or by as much
   * as a leader's clock was fast. They then stay above those of other copies until the clocks catch
   * up or the copies merge.
   */
  readonly token: number
  /**
   * Whether this page still has the lock. Computed at each read, so it is right even in the first
   * line after a freeze. Each change is a `statechange` event.
   *
   * - `held`: no other page can have the lock, except in a group that works apart (see the option `partition`).
   * - `unsure`: the page is cut off or has stood still, and waits for the room's word.
   * - `lost`: the room has taken the lock away, or its lease has ended without that word.
   * - `released`: this page gave it back.
   */
  readonly state: HoldState
  /**
   * Aborts with a `LockLostError` when the lock is lost, up to one task later than `state`. Also
   * aborts at `room.leave()`, with the reason `left`, but not after its own release.
   *
   * A holder that is cut off loses the lock with its lease, before the room gives it to another page. A page that has
   * stood still, as in a sleep, first gets 5 s to reach the room, and its `state` is `unsure` meanwhile. If `steal`
   * or `maxHold` ends the lock earlier, a holder that is cut off also hears of that only when its lease is over.
   */
  readonly signal: AbortSignal
  /**
   * Aborts with a `LockRevokedError` when another page asked for the lock back with `revoke`. The
   * error has the grace period. Finish the work and release the lock before `deadline`, or it is
   * lost then. Does not abort after a release or a loss.
   *
   * It can be aborted before the callback of `request` begins, so read `aborted` too.
   */
  readonly revoking: AbortSignal
  /**
   * The time at which `state` stops being `held` unless the lease is renewed, on the clock of
   * `performance.now()`. Each heartbeat renews the lease. `maxHold` and the grace period of a
   * `revoke` set a last deadline that is not renewed.
   */
  readonly deadline: number
  /** Throws unless `state` is `held`: `InvalidStateError` after a release, else `LockLostError`. */
  assertHeld(): void
  /**
   * Asks a quorum whether this page has the lock. Resolves if it had the lock at some moment during
   * the call. Otherwise rejects with `LockLostError`, or with `InvalidStateError` after a release.
   */
  verify(): Promise<void>
  /**
   * Makes a shared lock exclusive, with a new token, as soon as all other holders have released
   * theirs. An upgrade goes before all waiting requests. The lock stays shared until then. Does
   * nothing to an exclusive lock.
   *
   * Rejects with `signal.reason` or `LockTimeoutError`, and the lock stays shared. Rejects with
   * `DeadlockError` if another holder already waits for its upgrade, since each would wait for the
   * other. Rejects with `LockLostError` if the lock is lost, and with `RoomLeftError` if the page
   * leaves the room, which releases the lock.
   */
  upgrade(options?: WaitOptions): Promise<void>
  /**
   * Makes an exclusive lock shared, so that other shared requests are granted. The token stays. A
   * waiting `upgrade` rejects with `AbortError`.
   */
  downgrade(): Promise<void>
  /**
   * Gives the lock back, after the store's writes that this page has called meanwhile, also those that it has not
   * awaited. If the page has set a variable or edited a Yjs document meanwhile, the other pages get that first. That
   * takes a round trip or two, up to 10 s if one of them has just fallen silent, and at most a minute.
   *
   * Resolves when the room has agreed. After a loss it only lets the page write the key of the lock's name again.
   */
  release(): Promise<void>
}

export interface LockTerms extends HoldTerms {
  readonly mode: LockMode
  /** When `maxHold` ends the lock, or null: the room's clock, ms. */
  readonly endsAt: number | null
}

/** The request that the lock was granted to. */
export interface LockSource extends HoldSource {
  /** Called once, before anything is sent: with null for a release, with the error for a loss. */
  ended(loss: LockLostError | null): void
  readonly handOver: HandOver
}

export class HeldLock extends Hold<LockLostError> implements Lock {
  readonly #source: LockSource
  readonly #terms: LockTerms
  readonly #revoking = new AbortController()
  readonly #since: number
  #mode: LockMode
  /**
   * When the grace period of a `revoke` ends, as far as the room has agreed on it: the room's
   * clock, ms.
   */
  #graceEndsAt: number | null = null
  #upgrade: Request<'lock.upgrade'> | null = null
  /** Set while a downgrade waits for the holder's variables and Yjs edits (S21). */
  #handingOver: Promise<void> | undefined

  constructor(source: LockSource, terms: LockTerms) {
    super(source, terms)
    this.#source = source
    this.#terms = terms
    this.#since = this.#meter.now()
    this.#mode = terms.mode
    this.endsAt = terms.endsAt
    guard?.listeners(this.revoking)
  }

  get #meter() {
    return this.scope.connection.meter
  }

  /** The same name as that of a lock of `navigator.locks`. */
  get [Symbol.toStringTag](): string {
    return 'Lock'
  }

  get mode(): LockMode {
    return this.#mode
  }

  get revoking(): AbortSignal {
    return this.#revoking.signal
  }

  override release(): Promise<void> {
    this.scope.connection.keyFences.delete(this)
    return super.release()
  }

  assertHeld(): void {
    if (this.state === 'held') return
    this.#assertNotEnded()
    throw new LockLostError(this.name, this.#lossReason)
  }

  async verify(): Promise<void> {
    this.#assertNotEnded()
    const before = this.token
    const holders = await this.scope.connection.call({ type: 'lock.holders', name: this.name })
    const record = holders.find(({ handle }) => handle === this.#source.handle)
    // An upgrade or a downgrade may have changed the token during the call.
    const isMine = record?.token === before || record?.token === this.token
    if (record && isMine && (record.mode === 'exclusive' || this.#mode === 'shared')) return
    // The page may have released the lock during the call.
    this.#assertNotEnded()
    throw new LockLostError(this.name, this.#lossReason)
  }

  async upgrade(options?: WaitOptions): Promise<void> {
    const bounds = checkWait(options)
    if (this.#handingOver) await this.#handingOver
    this.#assertNotEnded()
    bounds.signal?.throwIfAborted()
    if (this.#upgrade)
      throw new DOMException(`the lock ${JSON.stringify(this.name)} is being upgraded already`, 'InvalidStateError')
    if (this.#mode === 'exclusive') return
    await new Promise<void>((resolve, reject) => this.#askForUpgrade(bounds, resolve, reject))
  }

  #askForUpgrade(bounds: WaitOptions, resolve: () => void, reject: (error: unknown) => void): void {
    const { name } = this
    const meter = this.#meter
    const askedAt = meter.now()
    const command = { type: 'lock.upgrade', name } as const
    const late = (timeout: number) => new LockTimeoutError(name, timeout)
    const undo = () => {
      this.#mode = 'shared'
      this.#askForShared().catch(() => {})
    }
    this.#upgrade = this.begin<'lock.upgrade'>(
      { command, bounds, late, undo, lease: this.#terms.lease },
      {
        granted: ({ token }) => {
          this.token = token
          this.#mode = 'exclusive'
        },
        answered: () => {
          this.#upgrade = null
          meter.granted(this, askedAt)
          resolve()
        },
        failed: (error) => {
          this.#upgrade = null
          reject(this.#convertError(error))
        },
        count: (what: LockCount) => meter.count(name, what),
      },
    )
  }

  async downgrade(): Promise<void> {
    this.#assertNotEnded()
    const before = this.#mode
    if (before === 'shared' && !this.#upgrade) return
    this.#upgrade?.fail(new DOMException('the upgrade was withdrawn by downgrade()', 'AbortError'))
    // Shared from the call on: the room may grant other requests before its answer arrives.
    this.#mode = 'shared'
    try {
      this.#handingOver = this.#source.handOver()
      if (this.#handingOver) await this.#handingOver
      this.#handingOver = undefined
      await this.#askForShared()
    } catch (error) {
      this.#mode = before
      throw this.#convertError(error)
    }
  }

  /**
   * The room may have granted an upgrade that this page withdrew. Then the answer has the new
   * token, which stays (T2).
   */
  async #askForShared(): Promise<void> {
    const { token } = await this.ask({ command: { type: 'lock.downgrade', name: this.name }, bounds: {} })
    this.token = token
  }

  /** Another page asked for the lock back. */
  revoke({ endsAt, grace }: Recall): void {
    const isFirst = this.#graceEndsAt === null
    if (isFirst) this.#meter.count(this.name, 'revocations')
    // The first message has the earliest end. When the room knows that this page has heard, a
    // second message has the final one (S7).
    this.#graceEndsAt = endsAt
    this.endsAt = Math.min(this.#terms.endsAt ?? endsAt, endsAt)
    this.changed()
    const left = this.scope.connection.leaseClock.remaining(this.endsAt)
    // If the earliest end has passed already, the page was blocked. Its grace period begins only
    // now, with the second message.
    if (!this.#revoking.signal.aborted && !(isFirst && left === 0)) {
      const message = `another page asked for the lock ${JSON.stringify(this.name)}: it is lost in ${left} ms`
      this.#revoking.abort(new LockRevokedError(message, left))
    }
    if (grace === null) return
    const command = { type: 'lock.acknowledge', name: this.name, grace } as const
    this.ask({ command, bounds: {} }).catch(() => {})
  }

  protected errorOfLoss(reason: Loss): LockLostError {
    return new LockLostError(this.name, reason === 'expired' ? this.#lossReason : reason)
  }

  protected override ended(loss: LockLostError | null): void {
    this.#meter.ended(this, this.#since, loss?.reason ?? null)
    this.#source.ended(loss)
  }

  /** Why `state` is not `held`, as far as this page can tell. */
  get #lossReason(): LockLossReason {
    const { connection } = this.scope
    if (this.endsAt === null || !connection.leaseClock.isCertain(this.#terms.lease))
      return connection.leaseClock.lossReason
    // After a `revoke`, `maxHold` may still end the lock first.
    return this.#graceEndsAt === this.endsAt ? 'revoked' : 'expired'
  }

  #assertNotEnded(): void {
    if (this.state === 'released')
      throw new DOMException(`the lock ${JSON.stringify(this.name)} was released`, 'InvalidStateError')
    if (this.state === 'lost') throw this.signal.reason
  }

  /**
   * If the room refuses because the lock is gone, the message about the loss is still on its way.
   */
  #convertError(error: unknown): unknown {
    const isTaken = error instanceof ComityError && !(error instanceof LockLostError) && error.code === 'lock-lost'
    return isTaken ? new LockLostError(this.name, this.#lossReason) : error
  }
}
