/** `useReplicated`: the state machine of `comity/reducer` as a hook. */
import { useEffect } from 'react'
import type { Replicated } from '../reducer/index.js'
import { useRoomFor } from './context.js'
import { useLatest } from './latest.js'
import { useSyncExternalStore } from './react-package.js'
import { checkRules, sharedReducer, type UseReplicatedOptions } from './shared-reducer.js'

/** What `useReplicated` returns. Each member means what it does in the result of `replicate`. */
export type ReplicatedView<S, A> = Pick<
  Replicated<S, A>,
  'current' | 'confirmed' | 'pending' | 'isLoaded' | 'outdated' | 'dropped' | 'dispatch' | 'dismiss' | 'delete' | 'now'
>

/**
 * The app's state machine of this name in the provider's room. The options are those of `replicate`,
 * and `onAction`. They may be inline: the functions of the latest render are called. All components
 * with this name share one state machine, and have to give the same rules.
 *
 * The result is the same object until the state machine changes, and its functions never change.
 * Until `isLoaded`, both states are `initial`, `now()` may be 0, and a `dispatch` waits.
 *
 * Throws `MissingProviderError` and `TypeError`. What `replicate` throws, and a failed download of
 * the reducer's code, go to the error boundary.
 *
 * A hot reload gives the new rules to later actions. A higher `version` migrates the game, and a new `initial` needs a
 * reload of the page. Components with different versions get a `TypeError`, but each may have its own `onError`,
 * `onAction` and `onDropped`. The state machine closes when no component uses it and no action is pending.
 *
 * The reducer's code is downloaded at the first mount. Without a bundler, the import map then needs `valibot`.
 */
export function useReplicated<S, A>(name: string, options: UseReplicatedOptions<S, A>): ReplicatedView<S, A> {
  const room = useRoomFor('useReplicated')
  if (typeof name !== 'string') throw new TypeError('useReplicated: expected a string as name')
  const shape = checkRules(options)
  const shared = sharedReducer(room, name, options)
  const latest = useLatest({ shared, options })
  useEffect(() => {
    let own = latest.current.options
    return shared.use(() => {
      // The state machine of an earlier name keeps its own rules while its last actions are pending.
      if (latest.current.shared === shared) own = latest.current.options
      return own
    }, shape)
  }, [shared, shape, latest])
  const outcome = useSyncExternalStore(shared.subscribe, shared.read, shared.read)
  if ('error' in outcome) throw outcome.error
  return outcome.view
}
