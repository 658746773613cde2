/** Locks and waits as a page sees them, made of the records that the host sends. */
import type { LockRecord, WaitGraphRecord, WaitRecord } from '../../contract/messages.js'
import { decodeValue, type Value } from '../../shared/value.js'
import type { LockMode } from './lock.js'

export interface LockInfo {
  readonly name: string
  readonly mode: LockMode
  /** The peer that holds the lock or waits for it. */
  readonly clientId: string
  /** The `room.user` of that peer. */
  readonly user: string
  /** The fencing token; 0 while the request waits. */
  readonly token: number
  /** Time of the grant, or of the request while it waits: the room's clock, ms. */
  readonly since: number
  /** Place in the queue, from 1. Absent when the lock is held. */
  readonly position?: number
  readonly attributes: Value
  /** The `owner` given with the request. This field and the next ones are absent if not set. */
  readonly owner?: string
  readonly scope?: 'tree'
  /** Of a waiting request. */
  readonly priority?: number
  /** When the lock ends at the latest, because of `maxHold` or `revoke`: the room's clock, ms. */
  readonly endsAt?: number
  /** Set when another page asked for the lock back with `revoke`. */
  readonly revoked?: true
  /** Set while a shared lock waits for its upgrade to exclusive. */
  readonly upgrading?: true
  /** Only in an intent's `conflicts`, where it means what it does in `locks.observe()`. Not enumerable. */
  readonly isLive?: boolean
}

export interface LockManagerSnapshot {
  held: LockInfo[]
  pending: LockInfo[]
}

/** Which requests wait for which others: the graph in which the room searches for deadlocks. */
export interface WaitGraph {
  readonly waits: readonly Wait[]
}

export interface Wait {
  /** The peer whose request waits. */
  readonly clientId: string
  /** The `owner` given with the request, or null. */
  readonly owner: string | null
  /** True if this page made the request. */
  readonly mine: boolean
  readonly kind: 'lock' | 'upgrade' | 'semaphore'
  /** The names of the locks, or of the semaphore, that the request waits for. */
  readonly names: readonly string[]
  /** Null for the permits of a semaphore. */
  readonly mode: LockMode | null
  /** Place in the queue, from 1. 0 for an upgrade, which goes before the queue. */
  readonly position: number
  /** The holders and the earlier requests that the request waits for. */
  readonly behind: readonly {
    readonly clientId: string
    readonly owner: string | null
    readonly name: string
    readonly state: 'held' | 'waiting'
  }[]
}

export function infoOf(record: LockRecord): LockInfo {
  const { name, mode, peerId, token, since, position, owner, scope, priority, endsAt, revoked, upgrading } = record
  return {
    name,
    mode,
    clientId: peerId,
    user: record.user,
    token,
    since,
    ...(position > 0 && { position }),
    attributes: attributesOf(record),
    ...(owner !== null && { owner }),
    ...(scope === 'tree' && { scope }),
    ...(priority !== 0 && { priority }),
    ...(endsAt !== null && { endsAt }),
    ...(revoked && { revoked }),
    ...(upgrading && { upgrading }),
  }
}

export function attributesOf(record: LockRecord | undefined): Value {
  return record?.attributes ? decodeValue(record.attributes) : undefined
}

export function waitGraphOf({ waits }: WaitGraphRecord): WaitGraph {
  // Many waits may share one blocker object in the record. They share it here too.
  const known = new Map<WaitRecord['behind'][number], Wait['behind'][number]>()
  const blockerOf = (record: WaitRecord['behind'][number]) => {
    const { peerId, owner, name, state } = record
    const blocker = known.get(record) ?? { clientId: peerId, owner, name, state }
    known.set(record, blocker)
    return blocker
  }
  return {
    waits: waits.map(({ peerId, owner, handle, kind, names, mode, position, behind }) => ({
      clientId: peerId,
      owner,
      mine: handle !== null,
      kind,
      names,
      mode,
      position,
      behind: behind.map(blockerOf),
    })),
  }
}
