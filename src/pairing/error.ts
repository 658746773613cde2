import { ComityError } from '../client/errors.js'

/**
 * - `damaged`: the text is no code, or it is cut or altered.
 * - `version`: another release of Comity has made the code.
 * - `direction`: an answer was given for an invitation, or the reverse, or a page got its own invitation.
 * - `mismatch`: the answer belongs to another invitation.
 * - `used`: the invitation has served a device already.
 * - `expired`: the invitation is older than ten minutes, or 16 later invitations and answers are waiting. Only
 *   `accept` reports this, because the clocks of two devices may differ.
 * - `no-network`: the browser has no network address to put into a code.
 * - `unreachable`: the codes are right, and no connection came up within 20 s of `accept`.
 * - `closed`: `close()` was called.
 */
export type PairingReason =
  'damaged' | 'version' | 'direction' | 'mismatch' | 'used' | 'expired' | 'no-network' | 'unreachable' | 'closed'

/** Two devices were not paired. Its `code` is `signaling`, and its message has the remedy. */
export class PairingError extends ComityError {
  override readonly name = 'PairingError'
  readonly reason: PairingReason

  constructor(reason: PairingReason, message: string, options: { cause?: unknown } = {}) {
    super('signaling', message, options)
    this.reason = reason
  }
}
