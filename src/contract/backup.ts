/** What a page and its host tell each other about exports and imports. */
import type { Command } from '../machine/command.js'

/** Names with encoded values. */
export type NamedValues = readonly (readonly [name: string, value: Uint8Array])[]

/** What an import has to write. The page sends it like its own writes. */
export interface ImportPlan {
  readonly commands: readonly ImportCommand[]
  readonly variables: NamedValues
  readonly documents: NamedValues
  /** The names that exist, and stay as they are. */
  readonly skipped: readonly string[]
}

export type ImportCommand = Extract<Command, { type: 'store.transact' | 'counter.compareAndSet' }>
