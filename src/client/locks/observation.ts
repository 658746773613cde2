/** The state of one lock for a user interface. It is read from this peer's copy of the log. */
import type { LockRecord } from '../../contract/messages.js'
import type { Value } from '../../shared/value.js'
import { type Certainty, watchState } from '../holds/hold.js'
import { type Liveness, withLiveness } from '../liveness.js'
import type { Loadable } from '../observable.js'
import type { RoomConnection } from '../page/connection/connection.js'
import type { Scope } from '../scope.js'
import { memoize } from '../unchanged.js'
import { attributesOf } from './info.js'
import type { LockMode } from './lock.js'

/** The state of one lock, for a user interface. */
export interface LockObservation extends Liveness {
  /** The peer that holds the lock, or null. Of a shared lock, the first of its holders. */
  readonly holder: string | null
  /** The `room.user` of the holder, or null. */
  readonly user: string | null
  readonly mode: LockMode | null
  /** The waiting peers, in the order of the queue. */
  readonly waiters: readonly string[]
  /**
   * What this page has of the lock. `held` and `unsure` are computed at each read, as `lock.state`
   * is. Subscribers hear of each change.
   */
  readonly mine: 'none' | 'waiting' | 'held' | 'unsure'
  /** The `attributes` of the holder. */
  readonly attributes: Value
}

type Mine = Certainty<LockObservation['mine']>

const none: Mine = { state: 'none', deadline: null }

interface Records extends Liveness {
  readonly holders: readonly LockRecord[]
  readonly waiters: readonly LockRecord[]
}

/** Observes one lock for a user interface. */
export function observeLock(scope: Scope, name: string): Loadable<LockObservation> {
  const { connection } = scope
  const free: Records = { holders: [], waiters: [] }
  const placeholder = observationOf(free, () => mineOf(connection, free))
  return scope.observe(`lock ${name}`, withLiveness(placeholder, scope), (value) => {
    let records = free
    const mine = () => mineOf(connection, records)
    const shown = memoize((now: { records: Records; state: string }) =>
      withLiveness(observationOf(now.records, mine), scope, now.records.isLive),
    )
    const show = () => value.set(shown({ records, state: mine().state }))
    // This runs at each message of the worker, and a form observes thousands of free locks.
    const look = () =>
      records.holders.length + records.waiters.length === 0
        ? none
        : { ...mine(), ...(!value.isWatched && { deadline: null }) }
    const state = watchState(connection, look, show)
    const stopWatch = connection.watch({ type: 'lock', name, live: true }, (watched) => {
      if (watched.type !== 'lock') return
      records = watched
      if (!state.check()) show()
    })
    return () => {
      stopWatch()
      state.stop()
    }
  })
}

function observationOf({ holders, waiters }: Records, mine: () => Mine): LockObservation {
  const first = holders[0]
  // An owner that holds the lock exclusively can also hold it as shared.
  const isExclusive = holders.some(({ mode }) => mode === 'exclusive')
  return {
    holder: first?.peerId ?? null,
    user: first?.user ?? null,
    mode: isExclusive ? 'exclusive' : (first?.mode ?? null),
    waiters: waiters.map(({ peerId }) => peerId),
    get mine() {
      return mine().state
    },
    attributes: attributesOf(first),
  }
}

/** The page may hold the lock several times. The latest deadline counts. */
function mineOf(connection: RoomConnection, { holders, waiters }: Records): Mine {
  const own = holders.flatMap(({ name, handle }) => {
    const lock = handle === null ? undefined : connection.lockOf(handle, name)
    return lock === undefined ? [] : [lock]
  })
  const deadlines = own.flatMap((lock) => (lock?.state === 'held' ? [lock.deadline ?? 0] : []))
  if (deadlines.length > 0) return { state: 'held', deadline: Math.max(...deadlines) }
  if (holders.some(({ handle }) => handle !== null && connection.isUnanswered(handle)))
    return { state: 'waiting', deadline: null }
  const isWaiting = waiters.some(({ handle }) => handle !== null)
  return { state: own.length > 0 ? 'unsure' : isWaiting ? 'waiting' : 'none', deadline: null }
}
