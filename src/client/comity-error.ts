import type { FailureCode } from '../shared/failure.js'

/** The codes of failures, and those of `comity/reducer` and `comity/records`, whose errors never leave their page. */
type ErrorCode = FailureCode | 'action-refused' | 'reducer' | 'record'

/**
 * Base class of all errors of this library. Wrong arguments throw `TypeError` and `RangeError`
 * instead.
 */
export class ComityError extends Error {
  override readonly name: string = 'ComityError'
  /** A stable name in kebab-case. Compare this or the class, not the message. */
  readonly code: ErrorCode
  /**
   * Whether it is safe to make the call again. False if it may have had an effect, so that a second
   * call could repeat it.
   */
  readonly retryable: boolean
  /**
   * True if the call may have had its effect all the same. That holds for each `OutcomeUnknownError`,
   * and for any error that ends a write under way, such as a `RoomLeftError` or a `StorageError`.
   */
  readonly outcomeUnknown?: boolean
  /** Set on an `error` event that is about another peer, such as one that was refused. This page stays in the room. */
  declare readonly peerId?: string

  constructor(code: ErrorCode, message: string, options: { cause?: unknown; retryable?: boolean } = {}) {
    super(message, 'cause' in options ? { cause: options.cause } : undefined)
    this.code = code
    this.retryable = options.retryable ?? false
    this.outcomeUnknown = code === 'outcome-unknown'
  }
}
