/**
 * The code has found itself in a state that it holds to be impossible. The peer stops and reports
 * it instead of guessing.
 */
export class InvariantError extends Error {
  override readonly name = 'InvariantError'
}

/**
 * Checks an invariant. Also active in production: a peer with a wrong state must not go on.
 * The build drops a call that has the label `invariant:`, so that only tests and the simulator run it.
 */
export function assert(condition: unknown, sentence: string): asserts condition {
  if (!condition) throw new InvariantError(sentence)
}

/** For the end of an exhaustive switch. Does not compile if a case is missing. */
export function unreachable(value: never): never {
  throw new InvariantError(`unexpected ${JSON.stringify(value)}`)
}
