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
  'conflict',
  'barrier-broken',
  'not-acknowledged',
  'ice-servers',
  'internal',
  'invalid-export',
] as const
export type FailureCode = (typeof failureCodes)[number]

/** The failure for an exception that no code expected. The page rebuilds it as the `cause`. */
export function internalFailure(error: unknown): Failure {
  const { name, message, stack } = error instanceof Error ? error : new Error(String(error))
  return {
    code: 'internal',
    message: `this peer stopped itself: ${name}: ${message}`,
    details: { name, message, stack },
  }
}
