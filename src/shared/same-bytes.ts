/** Whether both have the same bytes. It stops at the first difference, so it must not compare secrets. */
export function isSameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a === b || (a.length === b.length && a.every((byte, i) => byte === b[i]))
}
