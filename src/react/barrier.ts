import { useCallback, useEffect, useMemo, useState } from 'react'
import type { BarrierOptions, BarrierView, Revealed } from '../client/barrier.js'
import { BarrierDeletedError } from '../client/errors.js'
import type { Value } from '../shared/value.js'
import { contentOf } from './content.js'
import { useRoomFor } from './context.js'
import { useHold } from './hold.js'
import { useObservable } from './observable.js'

/** The view of a barrier, and this user's part in it. */
export interface Turn<V> extends BarrierView<undefined, V> {
  /** True while this user has a place in the open phase, and has not arrived. */
  readonly isDue: boolean
  /** Arrives, with a value or without. Resolves and rejects as `barrier.wait` does. An app may read `error` instead. */
  readonly ready: (value?: V) => Promise<Revealed<undefined, V>>
  /** Why the page has no place, or why the last `ready` has failed. Else null. */
  readonly error: unknown
}

/**
 * Has a place at a barrier of the provider's room while the component is mounted, and takes it again after a sleep, a
 * merge or the barrier's deletion. The barrier counts users, and has no time-out unless `options` give one. In a room of `openRoom`, a value
 * that `ready` has given outlasts the page.
 *
 * Throws `MissingProviderError`, and as `room.barrier` does.
 */
export function useBarrier<V = Value>(name: string, options: Omit<BarrierOptions, 'count'>): Turn<V> {
  const room = useRoomFor('useBarrier')
  const barrier = useMemo(
    () => room.barrier<V>(name, { ...options, timeout: options?.timeout ?? Infinity, count: 'users' }),
    [room, name, contentOf(options, '')],
  )
  const { state, error, retry } = useHold((signal) => barrier.join({ signal, whenNoQuorum: 'wait' }), [barrier])
  useEffect(() => {
    if (state === 'lost' || error instanceof BarrierDeletedError) retry()
  }, [state, error, retry])

  const [failure, setFailure] = useState<{ readonly barrier: unknown; readonly error: unknown } | null>(null)
  const ready = useCallback(
    (value?: V) => {
      setFailure(null)
      const passed = barrier.wait({ value })
      passed.catch((error: unknown) => setFailure({ barrier, error }))
      return passed
    },
    [barrier],
  )
  const view = useObservable(barrier.observe())
  // A user who has missed a phase is waited for again once she arrives.
  const isDue = view.parties.some((party) => party.user === room.user && ['due', 'absent'].includes(party.state))
  const failed = failure?.barrier === barrier ? failure.error : null
  return { ...view, isLive: Boolean(view.isLive), isDue, ready, error: state === 'idle' ? error : failed }
}
