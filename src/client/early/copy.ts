import type { StoreRecord } from '../../contract/messages.js'
import type { ShownVersion } from '../../contract/variables.js'

/** The leading copy of a box, as the page has opened it for a first visit (R4). */
export interface FirstCopy {
  /** Set on a return. The browser's disk has an earlier state of the room then. */
  readonly isOwn?: true
  /** Sorted by their keys. `session` is null unless the key is ephemeral. */
  readonly store: ReadonlyMap<string, StoreRecord & { readonly session: number | null }>
  /** The versions of all variables, the oldest first. */
  readonly variables: readonly ShownVersion[]
  /** How many updates of each author those versions include. */
  readonly clock: ReadonlyMap<string, number>
  readonly documents: readonly (readonly [name: string, updates: readonly Uint8Array[]])[]
}
