import { compareStrings } from '../../shared/codec.js'
import { isKeyUnder } from '../../shared/library-keys.js'
import type { MachineState } from '../state.js'

/** The encoded value. Do not write to it. */
export function readStore(state: MachineState, key: string): { value: Uint8Array; revision: number } | undefined {
  const item = state.store.items.get(key)
  return item && { value: item.value, revision: item.revision }
}

/**
 * The keys that a read by this prefix gives, or all keys for null, in the order of code units, with their encoded
 * values. Do not write to these.
 */
export function listStore(
  state: MachineState,
  prefix: string | null,
): { key: string; value: Uint8Array; revision: number; ephemeral: boolean }[] {
  return [...state.store.items]
    .filter(([key]) => prefix === null || isKeyUnder(prefix, key))
    .sort(([a], [b]) => compareStrings(a, b))
    .map(([key, { value, revision, session }]) => ({ key, value, revision, ephemeral: session !== null }))
}
