/** The first byte of a message of presence. A host needs it before the code of presence is loaded. */

/**
 * The codes in released messages, never used again for another type. A receiver ignores unknown
 * ones.
 */
export const codeOf = { here: 16, gone: 17, got: 18 } as const

export function isOfPresence(body: Uint8Array): boolean {
  return (body[0] ?? 0) >= codeOf.here
}
