import type { Entry } from '../entry.js'

/** Bytes counted for each entry in addition to its data, so that empty commands are not free. */
export const entryOverheadBytes = 32
/** An estimate. Configurations are rare and small, so they are not measured. */
const configurationBytes = 1024

/** Size of an entry, in bytes, for the limits on appends and in-flight windows. */
export function entryBytes(entry: Entry): number {
  if (entry.type === 'command') return entryOverheadBytes + entry.data.byteLength
  return entry.type === 'configuration' ? configurationBytes : entryOverheadBytes
}

/**
 * Size of an entry, in bytes, for the limit on uncommitted entries. Only commands count, because a
 * configuration or no-op must never be refused for lack of space.
 */
export function proposalBytes(entry: Entry): number {
  return entry.type === 'command' ? entryBytes(entry) : 0
}
