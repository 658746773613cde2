import { createElement, type ReactElement, type ReactNode, useEffect, useState } from 'react'
import { whenAborted } from '../client/aborted.js'
import { findPeer } from '../client/entry-peer.js'
import { join } from '../client/join.js'
import type { JoinOptions } from '../client/options.js'
import { contentOf } from './content.js'
import { type RegisteredRoom, type RegisteredState, RoomContext } from './context.js'
import { useLatest } from './latest.js'
import { shareWorker } from './shared-worker.js'

interface Content {
  children?: ReactNode
  /** Rendered while there is no room, and on a server. Default: nothing. */
  fallback?: ReactNode
}

interface ByName {
  name: string
  /** As for `join`, but `until` is `local` by default. */
  options?: JoinOptions<RegisteredState> | undefined
  room?: undefined
}

interface ByRoom {
  /** A room that the app has joined and will leave itself, or null while it has none. */
  room: RegisteredRoom | null
  name?: undefined
  options?: undefined
}

export type RoomProviderProps = Content & (ByName | ByRoom)

type Outcome = { readonly room: RegisteredRoom } | { readonly error: unknown }
type Options = Readonly<Record<string, unknown>>

/**
 * By a room's name, settles when the providers that have ended have left it. A join with other
 * options would be refused while an earlier handle is open.
 */
const leaving = new Map<string, Promise<unknown>>()

const keys = new WeakMap<object, number>()
let lastKey = 0

/**
 * Gives its children a room. With `name` it joins in an effect, and leaves when it is unmounted. It
 * joins again when `name` or the content of `options` changes; functions among the options, except
 * `worker`, are read at their latest. A failed join is thrown to the error boundary.
 *
 * The children are mounted anew for another room or user, so they never show the data of an earlier one. If the same
 * room is joined again they keep their state, and have the status `left` until that join has resolved.
 *
 * `secret: undefined` is a `TypeError`, so render the provider only once the app has the secret. It joins only once
 * under StrictMode, and a write outlasts its unmount as it does `leave()`. Providers share a worker if their `worker`
 * functions have the same source text. Views stay up to date under a hidden `Activity` if the provider is outside it.
 */
export function RoomProvider(props: RoomProviderProps): ReactElement {
  const { children, fallback } = props
  if (props.room === undefined) {
    if (typeof props.name !== 'string') throw new TypeError('RoomProvider: expected a string as name, or a room')
    const { secret, user } = props.options ?? {}
    return createElement(Joining, { ...props, key: JSON.stringify([props.name, secret, user]) })
  }
  if (props.name !== undefined) throw new TypeError('RoomProvider: expected a name or a room, got both')
  if (props.room !== null && typeof props.room.variable !== 'function')
    throw new TypeError('RoomProvider: expected a room or null as room. Await the result of join()')
  return provide(props.room, { children, fallback })
}

/** One instance has one name, secret and user. */
function Joining({ name, options = {}, children, fallback }: Content & ByName): ReactElement {
  const latest = useLatest(options as Options)
  const content = contentOf(options, 'state')
  const [outcome, setOutcome] = useState<Outcome | null>(null)
  // A hidden `Activity` keeps its state, and must not come back with a room that was left.
  useEffect(() => () => setOutcome(null), [])
  useEffect(() => {
    const ending = new AbortController()
    const joined = joinLate(name, latest, ending)
    let isOver = false
    joined.then(
      (room) => isOver || setOutcome({ room }),
      (error: unknown) => isOver || setOutcome({ error }),
    )
    return () => {
      isOver = true
      ending.abort()
      leaveLate(name, joined)
    }
  }, [name, content, latest])
  if (outcome && 'error' in outcome) throw outcome.error
  return provide(outcome?.room ?? null, { children, fallback })
}

function provide(room: RegisteredRoom | null, { children, fallback }: Content): ReactElement {
  // The fallback must not see the room of a provider further up.
  return createElement(RoomContext.Provider, { value: room, key: room ? keyOf(room) : 0 }, room ? children : fallback)
}

/** Equal for the handles of one user on one room. Each mock of a room has its own. */
function keyOf(room: RegisteredRoom): string | number | undefined {
  const localName = findPeer(room)?.localName
  if (localName !== undefined) return JSON.stringify([localName, room.user])
  if (!keys.has(room)) keys.set(room, ++lastKey)
  return keys.get(room)
}

/** Begins at least a microtask late, so that the effect that StrictMode runs twice joins once. */
async function joinLate(
  name: string,
  latest: { readonly current: Options },
  ending: AbortController,
): Promise<RegisteredRoom> {
  await leaving.get(name)
  ending.signal.throwIfAborted()
  // A copy has only the keys that the app gave: `secret: undefined` makes `join` reject.
  const options: Record<string, unknown> = { ...latest.current }
  for (const [key, value] of Object.entries(options)) {
    if (typeof value !== 'function') continue
    if (key === 'worker') options[key] = shareWorker(value as () => Worker, ending.signal)
    else options[key] = (...parts: unknown[]) => (latest.current[key] as (...parts: unknown[]) => unknown)(...parts)
  }
  const { signal, until = 'local' } = options as JoinOptions
  if (signal?.aborted) ending.abort(signal.reason)
  const stop = signal && whenAborted(signal, () => ending.abort(signal.reason))
  try {
    return (await join(name, { ...options, until, signal: ending.signal })) as RegisteredRoom
  } finally {
    stop?.()
  }
}

/** Leaves after the present task's code, since the clean-ups of the children may still use the room. */
function leaveLate(name: string, joined: Promise<RegisteredRoom>): void {
  const left = Promise.allSettled([leaving.get(name), joined.then((room) => room.leave())])
  leaving.set(name, left)
  void left.then(() => leaving.get(name) === left && leaving.delete(name))
}
