import { ComityError } from './comity-error.js'

/** `forget` with `ifSaved` has deleted nothing, since no server has confirmed all of this browser's work. Its `code` is `conflict`. */
export class UnsentWorkError extends ComityError {
  override readonly name = 'UnsentWorkError'

  constructor() {
    super(
      'conflict',
      "this browser has work that no server has confirmed: join the room and wait for 'saved', or pass acceptDataLoss. Nothing was deleted",
      { retryable: true },
    )
  }
}
