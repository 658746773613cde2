/** Most keys of a room: with 256 bytes each they fill `storeBytesMax`. */
export const largeStoreKeysMax = 65_536
/** Most keys of a room below machine version `largeStoreSince`. The entries of stored logs keep their refusals. */
export const storeKeysMax = 4096
/** The first machine version whose store takes `largeStoreKeysMax` keys. */
export const largeStoreSince = 7
/** Most bytes of all keys and values. A code unit of a key counts as two bytes. */
export const storeBytesMax = 16 * 1024 * 1024
/**
 * Most comparisons of a transaction, and most operations in each of its two lists. The default of
 * etcd (`--max-txn-ops`).
 */
export const transactionOpsMax = 128
/**
 * Most bytes of a transaction's keys and values, and most bytes of the values that it reads. A
 * transaction is one log entry: on a slow link later entries wait until it is sent.
 */
export const transactionBytesMax = 256 * 1024

/** Most keys of a room with this machine version. */
export function storeKeysMaxAt(version: number): number {
  return version < largeStoreSince ? storeKeysMax : largeStoreKeysMax
}

/** The bytes that a key and its value count towards the limits of a room and of a transaction. */
export function itemSize(key: string, value: Uint8Array): number {
  return key.length * 2 + value.length
}
