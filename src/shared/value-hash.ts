/** Tells the few values of one key apart: FNV-1a with 32 bits of the encoded value. An absent key has 0. */
export function hashOf(value: Uint8Array | undefined): number {
  return value?.reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193), 0x811c9dc5) ?? 0
}
