/**
 * An error as plain data. On the way through a worker boundary or a log, errors lose their class,
 * `code` and `cause`. So all layers below the client use failures, and only the client creates
 * errors from them.
 */
export interface Failure {
  readonly code: FailureCode
  /**
   * A sentence that says what was expected, what was found, and the ids concerned. Never parsed.
   */
  readonly message: string
  /** Plain data for the fields of the error. */
  readonly details?: Readonly<Record<string, unknown>>
}

/** The codes of the public API. They are never renamed. */
export const failureCodes = [
  'no-quorum',
  'room-left',
  'room-auth',
  'incompatible-peer',
  'signaling',
  'unsupported',
  'worker-blocked',
  'options-mismatch',
  'storage',
  'limit-exceeded',
  'outcome-unknown',
  'lock-timeout',
  'lock-lost',
  'lock-revoked',
  'deadlock',
  'stale-fence',
  'update-refused',
  'conflict',
  'barrier-broken',
  'barrier-deleted',
  'not-acknowledged',
  'ice-servers',
  'internal',
  'invalid-export',
  'connection',
  'channel',
] as const
export type FailureCode = (typeof failureCodes)[number]

/**
 * Why no connection to a peer comes up. The cause may lie at either page.
 *
 * - `no-ice-servers`: a page has no STUN or TURN server.
 * - `udp-blocked`: its STUN server does not answer.
 * - `turn-refused`, `turn-unreachable`: its TURN server refuses it, or does not answer.
 * - `nat`: both pages know their public addresses, and need a TURN server all the same.
 * - `blocked`: a firewall or a browser's settings block WebRTC.
 * - `no-answer`: the other page does not answer. Only `onWaiting` hears this one.
 */
export type ConnectionReason =
  'no-ice-servers' | 'udp-blocked' | 'turn-refused' | 'turn-unreachable' | 'nat' | 'blocked' | 'no-answer'

/** The failure for an exception that no code expected. The page rebuilds it as the `cause`. */
export function internalFailure(error: unknown): Failure {
  const { name, message, stack } = error instanceof Error ? error : new Error(String(error))
  return {
    code: 'internal',
    message: `this peer stopped itself: ${name}: ${message}`,
    details: { name, message, stack },
  }
}
