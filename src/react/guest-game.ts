/** `useGuestGame`: a guest's game of `comity/guests` as a hook. */
import { useMemo } from 'react'
import type { GuestGame, GuestGameOptions, Visit } from '../guests/guest/types.js'
import { useSyncExternalStore } from './react-package.js'

/** What `useGuestGame` returns. Each member means what it does in the result of the visit's `game`. */
export interface GuestGameView<V, A>
  extends Pick<GuestGame<V, A>, 'pending' | 'outdated' | 'dropped' | 'dispatch' | 'dismiss' | 'now'> {
  /** What this guest sees of the confirmed state. Undefined until it has loaded. */
  readonly view: V | undefined
}

/**
 * The game that members share under this name, for the result of `visit`. The component renders when the view,
 * `pending`, `outdated` or `dropped` changes, and the functions never change. Never suspends, and needs no provider.
 * Throws `TypeError` for a wrong argument.
 */
export function useGuestGame<V, A>(visit: Visit, name: string, options?: GuestGameOptions): GuestGameView<V, A> {
  if (typeof visit?.game !== 'function') throw new TypeError('useGuestGame: expected what visit() has resolved with')
  const game = visit.game<V, A>(name, options)
  const { subscribe, read } = useMemo(() => storeOf(game), [game])
  return useSyncExternalStore(subscribe, read, read)
}

function storeOf<V, A>(
  game: GuestGame<V, A>,
): { subscribe(tell: () => void): () => void; read(): GuestGameView<V, A> } {
  let shown = viewOf(game)
  const subscribe = (tell: () => void): (() => void) => {
    const renew = (): void => {
      shown = viewOf(game)
      tell()
    }
    // A page that is outdated from the start never gets a view, so its subscribers are not called.
    game.loaded.catch(renew)
    return game.subscribe(renew)
  }
  return { subscribe, read: () => shown }
}

function viewOf<V, A>(game: GuestGame<V, A>): GuestGameView<V, A> {
  const { current, pending, outdated, dispatch, dismiss, now } = game
  return {
    ...{ view: current, pending, outdated, dispatch, dismiss, now },
    // The game tells `onError` of dropped actions unless the app has read the list.
    get dropped() {
      return game.dropped
    },
  }
}
