import { useCallback } from 'react'
import { keepMap } from '../client/unchanged.js'
import { type RegisteredPresence, useRoomFor } from './context.js'
import { useObservable } from './observable.js'

export interface PresenceView<S> {
  /** The states of the other pages, by peer id. */
  readonly others: ReadonlyMap<string, S>
  /** Merges `part` into this page's state, and throws, as `room.presence.update` does. After the room's end it does nothing. */
  readonly update: (part: Partial<S>) => void
}

/**
 * The presence of the provider's room. The page's own updates cause no render, and its state outlasts the component.
 * Throws `MissingProviderError`.
 */
export function usePresence<S = RegisteredPresence>(): PresenceView<NoInfer<S>> {
  const room = useRoomFor('usePresence')
  const others = useObservable(
    room.presence,
    (all) => new Map<string, unknown>([...all].filter(([peerId]) => peerId !== room.peerId)) as ReadonlyMap<string, S>,
    (before, next) => keepMap(before, next) === before,
  )
  const update = useCallback(
    (part: Partial<S>): void => {
      // `useStatus` shows that the room has ended. A pointer goes on moving.
      if (room.status !== 'left' && room.status !== 'failed') room.presence.update(part as never)
    },
    [room],
  )
  return { others, update }
}
