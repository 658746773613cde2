/** The cause of an SCTP abort that the other side has asked for (RFC 9260, 3.3.10.12). */
const userInitiatedAbort = 12

/**
 * Whether the error of a data channel says that it broke, so that its close is no goodbye (M1).
 * Chromium also reports an orderly close by the other side as an error. It uses the same cause
 * when that side has given up retransmitting, and only the text differs.
 */
export function isBreak(error: Partial<Pick<RTCError, 'sctpCauseCode' | 'message'>> | undefined): boolean {
  const { sctpCauseCode, message = '' } = error ?? {}
  const isAbort = sctpCauseCode === userInitiatedAbort || message.includes('User-Initiated Abort')
  return !isAbort || /too many/i.test(message)
}
