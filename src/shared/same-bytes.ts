/** Whether both have the same bytes. It stops at the first difference, so it must not compare secrets. */
export function isSameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a === b) return true
  if (a.length !== b.length) return false
  // Each snapshot is compared whole, and `every` takes several times as long.
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}
