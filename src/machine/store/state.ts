import type { Dot, Dots } from '../../shared/dots.js'
import type { SessionId } from '../command.js'
import type { FenceCheck, Guard, Narrow } from './command.js'

export interface StoreState {
  readonly items: Map<string, Item>
  /** Sum of `itemSize` over all items. Follows from them. */
  size: number
  origins: Origins
}

export interface Item {
  readonly value: Uint8Array
  /** The index of the entry that wrote it. */
  readonly revision: number
  /** The newest token that has written this key since it exists (T2), or null. */
  readonly fence: FenceCheck | null
  /** An ephemeral item is deleted with this session. Null: it is not ephemeral. */
  readonly session: SessionId | null
}

/** Where the content of the store comes from (`origins.ts`). Empty before version 4. */
export interface Origins {
  /** The changes of this history's own log, the latest last. */
  readonly clock: Map<string, number>
  /** Of each lasting key. */
  readonly keys: Map<string, Origin>
  /** Of the keys that were deleted last, the latest last. */
  readonly deleted: Map<string, Origin>
  /** The writes of other histories that older deletions have replaced. */
  readonly forgotten: Map<string, number>
  /** The last change of each counter, the latest last. */
  readonly counters: Map<string, Dot>
}

export interface Origin {
  readonly dots: Dots
  readonly guard: Guard
  /** Set by the entry of a narrow write, whose `guard` is `condition`. */
  narrow?: Narrow
  /** The index of the entry in this history. */
  readonly revision: number
}
