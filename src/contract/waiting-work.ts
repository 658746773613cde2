/** What a page stores of the writes and lasting votes that wait in its memory (X10, S19). It is part of a mark. */
import type { Command } from '../machine/command.js'
import type { Guard } from '../machine/store/command.js'

/** The result of a page's waiting writes of one key. */
export interface WaitingWrite {
  readonly key: string
  /** Null for a deletion. */
  readonly value: Uint8Array | null
  readonly guard: Guard
  /**
   * `hashOf` the value under the first write, and then of each result. The room may have one that the page has not heard of.
   * Empty for a write that was refused, and may only be listed.
   */
  readonly values: readonly number[]
  /** Equal for writes that are copied together or not at all. */
  readonly revision: number
  /** Set if the first write was sent. The room had not applied it up to this index, and may have since. */
  readonly after?: number
}

export interface WaitingWork {
  /** Random. It names the writes in their dots, so a room takes them once. */
  readonly id: string
  /** The nonce of the page's life, by which a room names its narrow writes. */
  readonly nonce: string
  readonly writes: readonly WaitingWrite[]
  /** `barrier.carry` and `barrier.withdraw`. Neither counts twice, or in a later round. */
  readonly votes: readonly Command[]
}
