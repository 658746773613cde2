import type { Incarnation } from '../raft/entry.js'
import type { Failure } from '../shared/failure.js'
import type { SessionId } from './command.js'
import type { LockMode, LockScope } from './lock/command.js'
import type { DefinedOutcome } from './registry.js'
import type { Item } from './store/state.js'

/**
 * The answer to a numbered command. It is the same on every peer, and stays with the session until
 * the client has it (S2). So the text of a refusal is replicated state too: peers of different
 * releases in one room must produce the same text.
 */
export type Outcome =
  | { readonly type: 'failed'; readonly failure: Failure }
  | ({ readonly type: 'lock.granted' } & Grant)
  | { readonly type: 'lock.queued' }
  /** The request said `ifAvailable`, and could not be granted at once. */
  | { readonly type: 'lock.unavailable' }
  | { readonly type: 'lock.released' }
  /**
   * The lock is exclusive now. An upgrade that has to wait is answered with `lock.queued` first.
   */
  | { readonly type: 'lock.upgraded'; readonly token: number; readonly since: number }
  | { readonly type: 'lock.downgraded'; readonly token: number }
  /** The holders that were asked to give the lock back, in the order of their grants. */
  | { readonly type: 'lock.revoked'; readonly asked: readonly { readonly peerId: string; readonly token: number }[] }
  /**
   * When the hold ends, in cluster time (S7). Null if the lock is not held any more, or was not
   * asked back.
   */
  | { readonly type: 'lock.acknowledged'; readonly endsAt: number | null }
  | { readonly type: 'store.set'; readonly revision: number }
  | { readonly type: 'store.deleted'; readonly revision: number; readonly existed: boolean }
  /** `revision`: the index of the entry. It is the key's revision if the key was set. */
  | { readonly type: 'store.compared'; readonly revision: number; readonly swapped: boolean }
  /** Not applied: the room has changed since the sender compared, and nothing was written. */
  | { readonly type: 'store.carried'; readonly isApplied: boolean }
  | { readonly type: 'semaphore.granted'; readonly token: number; readonly since: number }
  | { readonly type: 'semaphore.queued' }
  /** The request said `ifAvailable`, and could not be granted at once. */
  | { readonly type: 'semaphore.unavailable' }
  | { readonly type: 'semaphore.released' }
  | { readonly type: 'semaphore.resized' }
  /** `results`: one for each operation of the list that was applied. */
  | {
      readonly type: 'store.transacted'
      readonly revision: number
      readonly succeeded: boolean
      readonly results: readonly TransactionResult[]
    }
  | DefinedOutcome

/** The result of one operation of a transaction. */
export type TransactionResult =
  | { readonly type: 'set' }
  | { readonly type: 'delete'; readonly existed: boolean }
  | { readonly type: 'get'; readonly record: { readonly value: Uint8Array; readonly revision: number } | null }

/**
 * What a request was granted. `tokens`: for a request with several names, one for each name, unless
 * they are all equal.
 */
export interface Grant {
  readonly token: number
  /** Cluster time of the grant, ms. */
  readonly since: number
  /** When the hold ends by its `maxHold`, in cluster time, ms. */
  readonly endsAt?: number
  readonly tokens?: readonly { readonly name: string; readonly token: number }[]
}

/** A lock that its holder is asked to give back (S7). */
export interface Recall {
  readonly name: string
  /**
   * Cluster time at which the hold ends, ms. While the holder has not acknowledged the request,
   * this is the earliest time possible.
   */
  readonly endsAt: number
  /** The grace that the holder still has to acknowledge, ms; null once it has. */
  readonly grace: number | null
}

/** Why a lock was taken from its holder. */
export type LossReason = 'expired' | 'stolen' | 'left' | 'revoked'

/** For pages that observe locks: every hold that began, ended or changed, in that order. */
export type LockEvent = {
  readonly name: string
  readonly session: SessionId
  readonly peerId: string
  readonly request: number
  readonly mode: LockMode
  readonly token: number
} & (
  | { readonly type: 'lock.taken'; readonly how: 'granted' | 'upgraded' | 'downgraded' | 'reentered' }
  | { readonly type: 'lock.freed'; readonly how: 'released' | LossReason }
)

/** What an entry changed, in the order in which it happened. */
export type MachineEvent =
  | { readonly type: 'session.opened'; readonly session: SessionId; readonly peerId: string }
  | {
      readonly type: 'session.ended'
      readonly session: SessionId
      readonly peerId: string
      readonly reason: 'closed' | 'expired' | 'replaced'
    }
  /** The holder is asked to give this lock back. */
  | ({ readonly type: 'lock.revoked'; readonly session: SessionId; readonly request: number } & Recall)
  /**
   * The holders, waiters or attributes of this name have changed. At most once for each name and
   * entry.
   */
  | { readonly type: 'lock.changed'; readonly name: string }
  /**
   * A command that waited has its answer. A command that is answered by its own entry has no such
   * event: its answer is in `Applied.answer`.
   */
  | {
      readonly type: 'answered'
      readonly session: SessionId
      /** The number of the command. */
      readonly request: number
      /**
       * Set if the answer is to an upgrade of this name. `request` is then the command that holds
       * the lock, since the machine does not keep the number of the upgrade.
       */
      readonly upgrade?: string
      readonly outcome: Outcome
    }
  /** What this command held, or waited for, was taken from it. */
  | {
      readonly type: 'lost'
      readonly session: SessionId
      readonly request: number
      /** Set if only this one of several names was lost. */
      readonly name?: string
      readonly reason: LossReason
    }
  /**
   * The thing with this name in that primitive has changed. At most once for each name and entry.
   */
  | { readonly type: 'changed'; readonly primitive: string; readonly name: string }
  /** At most once for each key and entry. `item`: the present one; null if the key was deleted. */
  | {
      readonly type: 'store.changed'
      readonly key: string
      readonly item: Item | null
      readonly previous: Item | null
    }

/** The result of applying one entry. */
export interface Applied {
  /**
   * The answer to a numbered command. `outcome` is null if the machine cannot answer: the session
   * has ended (`session-ended`), or an earlier number is missing (`gap`: send the missing commands
   * first, then this one again).
   */
  readonly answer?:
    | { readonly session: SessionId; readonly number: number; readonly outcome: Outcome }
    | {
        readonly session: SessionId
        readonly number: number
        readonly outcome: null
        readonly reason: 'session-ended' | 'gap'
      }
  /** For `open`: the session, or null if the peer has opened a session with a newer attempt. */
  readonly opened?: {
    readonly peerId: string
    readonly incarnation: Incarnation
    readonly attempt: number
    readonly session: SessionId | null
  }
  readonly events: readonly MachineEvent[]
  /** Absent if the entry changed no lock. */
  readonly lockEvents?: readonly LockEvent[]
}

/** A lock or a request as queries show it. */
export interface LockView {
  readonly name: string
  readonly mode: LockMode
  readonly session: SessionId
  /** The peer that holds the lock or waits for it. */
  readonly peerId: string
  readonly user: string
  /** The number of the request's command. */
  readonly request: number
  /** 0 for a waiter. */
  readonly token: number
  /** Cluster time of the grant; for a waiter, of its request. In ms. */
  readonly since: number
  /** Place in the queue from 1; 0 for a holder. */
  readonly position: number
  readonly attributes: Uint8Array | null
  readonly owner: string | null
  readonly scope: LockScope
  /** Of waiters: a higher priority goes first. */
  readonly priority: number
  /** The latest time at which the hold ends, as far as it is known, in cluster time, ms. */
  readonly endsAt: number | null
  /** The holder was asked to give the lock back. */
  readonly revoked: boolean
  /** The holder shares the lock, and waits to hold it exclusively. */
  readonly upgrading: boolean
}
