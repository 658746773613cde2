import { useEffect, useRef, useState } from 'react'
import { typeOf } from '../client/arguments.js'
import { contentOf } from './content.js'
import { useLatest } from './latest.js'

/** What `useOpenRoom` returns. Both fields are null while the room opens, and without an invite. */
export interface OpenedRoom<R> {
  readonly room: R | null
  /** Why the room has not opened, such as a `RoomAuthError` for a link that was cut off. The bar shows it too. */
  readonly error: Error | null
}

/** The part of `Rooms` of `comity/app` that the hook needs. This entry does not load that one. */
interface Opener<R, O> {
  open(invite: string, options?: O): Promise<R>
}

const opening: OpenedRoom<never> = { room: null, error: null }

/**
 * Opens the room of that invite while the component is mounted. `rooms` is a result of `roomsOf` of `comity/app`, and
 * `options` are those of its `open`, without `signal`. Pass `room` to a `RoomProvider`.
 *
 * An unmount, another invite or another content of `options` leaves the room, and ends its bar and its question for a
 * name. The result never has the room of an earlier invite. With null or undefined as the invite, and on a server, it
 * opens nothing. A `TypeError` for wrong arguments goes to the error boundary.
 */
export function useOpenRoom<R extends { leave(): Promise<void> }, O extends { signal?: AbortSignal | undefined }>(
  rooms: Opener<R, O>,
  invite: string | null | undefined,
  options?: NoInfer<Omit<O, 'signal'>>,
): OpenedRoom<R> {
  if (typeof rooms?.open !== 'function')
    throw new TypeError(`useOpenRoom: expected the result of roomsOf(), got ${typeOf(rooms)}`)
  if (options && 'signal' in options)
    throw new TypeError('options.signal: expected none, since an unmount ends the call')
  // An element has no content to compare, and React keeps a cycle in it.
  const { bar, ...comparable } = (options ?? {}) as { bar?: unknown }
  const content = contentOf(comparable, 'state')
  const latest = useLatest(options)
  const [last, setLast] = useState<{ readonly of: readonly unknown[]; readonly outcome: OpenedRoom<R> } | null>(null)
  const ended = useRef<Promise<unknown>>(undefined)

  useEffect(() => {
    if (invite === null || invite === undefined) return
    const ending = new AbortController()
    const { signal } = ending
    // At least a microtask late, so that the effect that StrictMode runs twice opens once.
    const opened = Promise.resolve(ended.current).then(() => {
      signal.throwIfAborted()
      return rooms.open(invite, { ...latest.current, signal } as O)
    })
    const show = (outcome: OpenedRoom<R>): unknown =>
      signal.aborted || setLast({ of: [rooms, invite, content, bar], outcome })
    opened.then(
      (room) => show({ room, error: null }),
      (error: unknown) => show({ room: null, error: error instanceof Error ? error : new Error(String(error)) }),
    )
    return () => {
      ending.abort()
      // A hidden `Activity` keeps its state, and must not come back with a room that was left.
      setLast(null)
      // After the present task's code, since the clean-ups of the children may still use the room.
      ended.current = opened.then(
        (room) => void room.leave(),
        () => {},
      )
    }
  }, [rooms, invite, content, bar, latest])

  const isPresent = last && [rooms, invite, content, bar].every((part, i) => part === last.of[i])
  const outcome = isPresent ? last.outcome : opening
  if (outcome.error instanceof TypeError) throw outcome.error
  return outcome
}
