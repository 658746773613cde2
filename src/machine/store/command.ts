import type { Dot, Dots } from '../../shared/dots.js'

/** Longest key, in UTF-16 code units. */
export const storeKeyMax = 1024
/** The write is applied only if this lock is held under exactly this token at that entry (T2). */
export interface FenceCheck {
  readonly name: string
  readonly token: number
}

export type StoreCommand =
  | {
      readonly type: 'store.set'
      readonly key: string
      readonly value: Uint8Array
      readonly fence: FenceCheck | null
      readonly ephemeral: boolean
    }
  | { readonly type: 'store.delete'; readonly key: string; readonly fence: FenceCheck | null }
  /** Sets the key if it is as expected, in one step. The new value is not ephemeral. */
  | {
      readonly type: 'store.compareAndSet'
      readonly key: string
      readonly expected: Expected
      readonly next: Uint8Array
    }
  /**
   * Since version 2. Applies the operations in `success` if every comparison holds, else those in
   * `failure`: all of them or none.
   */
  | {
      readonly type: 'store.transact'
      readonly compare: readonly Comparison[]
      readonly success: readonly TransactionOperation[]
      readonly failure: readonly TransactionOperation[]
      /** For the whole transaction. An operation may have a fence of its own besides. */
      readonly fence: FenceCheck | null
      /** Since version 7: the write relies only on the keys that it writes (N4). */
      readonly merge?: 'keys'
    }
  /** Since version 4. `basis`: the index of the state with which the sender has compared the changes. */
  | { readonly type: 'store.carry'; readonly basis: number; readonly changes: readonly CarriedChange[] }
  /** Since version 7. It changes nothing, but the leader raises the version for it, and with that the limit of keys. */
  | { readonly type: 'store.enlarge' }

/**
 * What a write relied on: nothing, the lock of its fence, or a `condition` that cannot be checked
 * again, as in a transaction or under the fence of another hold.
 */
export type Guard = 'none' | 'condition' | { readonly lock: string }

/**
 * Narrow writes of one key by one session, with no other write between them. `author` names the session,
 * `number` is its last such command, and `after` is the dot that the first one replaced, as text.
 */
export type Run = readonly [author: string, number: number, after: string]

/** What a merge has to know of a key whose last write had `merge: 'keys'` (N4). */
export interface Narrow {
  /** The wide rule applies in a room that lacks this write of the key. It may be the last write itself. */
  readonly wide: Dot | null
  /** The last run of each session, the latest first. */
  readonly runs: readonly Run[]
}

/** The last write of a key in a history that has ended (N4). */
export interface CarriedChange {
  readonly key: string
  /** Null for a deletion. */
  readonly value: Uint8Array | null
  readonly dots: Dots
  readonly guard: Guard
  /** Since version 7. With it, `guard` is only what this carry has to check. */
  readonly narrow?: Narrow
}

/**
 * Compares one key, like `Expected`. If the key does not exist, neither `=` nor `!=` a value holds,
 * as in etcd.
 */
export type Comparison =
  | { readonly key: string; readonly is: '=' | '!=' | '<' | '>'; readonly revision: number }
  | { readonly key: string; readonly is: '=' | '!='; readonly value: Uint8Array }

/** Applied in their order. A `get` sees the operations before it in the same list. */
export type TransactionOperation =
  | {
      readonly type: 'set'
      readonly key: string
      readonly value: Uint8Array
      readonly fence: FenceCheck | null
      readonly ephemeral: boolean
    }
  | { readonly type: 'delete'; readonly key: string; readonly fence: FenceCheck | null }
  | { readonly type: 'get'; readonly key: string }

/**
 * The expected state of a key, as in etcd's Txn (api/etcdserverpb/rpc.proto, Compare). A key that
 * does not exist has revision 0, which no other key has, and equals no value, not even an empty
 * one.
 */
export type Expected = { readonly revision: number } | { readonly value: Uint8Array }
