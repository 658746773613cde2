import { ComityError } from './comity-error.js'

/** `forget` with `ifSaved` has deleted nothing, since no server has confirmed all of this browser's work. Its `code` is `conflict`. */
export class UnsentWorkError extends ComityError {
  override readonly name = 'UnsentWorkError'

  /** `why` names the remedy. */
  constructor(why = "join the room and wait for 'saved'") {
    super(
      'conflict',
      `this browser has work that no server has confirmed: ${why}, or pass acceptDataLoss. Nothing was deleted`,
      { retryable: true },
    )
  }
}
