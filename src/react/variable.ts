import { useMemo, useReducer } from 'react'
import { findPeer } from '../client/entry-peer.js'
import type { ConflictStrategy } from '../client/variables/conflict.js'
import type { Variable, VariableOptions, VariableSaved } from '../client/variables/variable.js'
import { useRoomFor } from './context.js'
import { useLatest } from './latest.js'
import { useObservable } from './observable.js'

type Setter<T> = (next: T | ((now: T) => T)) => Promise<VariableSaved>
type Functions = Record<string, (...parts: unknown[]) => unknown>

/**
 * A variable of the provider's room, used like `useState`. The value is `initial` until `isLoaded`.
 * `set` resolves and rejects as that of a variable does. A function given to it runs once the
 * variable has loaded, so that it does not replace a saved value by one computed from `initial`. With
 * `until: 'synced'` a new browser loads the room's value first.
 *
 * Throws `MissingProviderError`, and as `room.variable` does.
 */
export function useVariable<T>(
  name: string,
  options: VariableOptions<T> & { initial: T },
): [value: T, set: Setter<T>, isLoaded: boolean] {
  const room = useRoomFor('useVariable')
  const conflict = useSteadyStrategy(name, options?.conflict)
  const variable = room.variable<T>(name, conflict === undefined ? options : { ...options, conflict })
  // Subscribers hear of a write in a microtask. By then React has put a controlled field back.
  const [, renderNow] = useReducer((renders: number) => renders + 1, 0)
  const set = useMemo(() => setterOf(room, variable, renderNow), [room, variable])
  return [useObservable(variable), set, variable.isLoaded]
}

/** An inline function is new at each render, and would make a new variable with a new value each time. */
function useSteadyStrategy<T>(name: string, given: ConflictStrategy<T> | undefined): ConflictStrategy<T> | undefined {
  const kinds = ['merge', 'resolve'].filter((kind) => typeof (given as Functions | undefined)?.[kind] === 'function')
  const kind = kinds.length === 1 ? kinds[0] : undefined
  const latest = useLatest({ name, kind, given })
  const steady = useMemo(() => {
    if (kind === undefined) return undefined
    let own = given as Functions
    const call = (...parts: unknown[]) => {
      // The variable of an earlier name keeps its own function.
      if (latest.current.name === name && latest.current.kind === kind) own = latest.current.given as Functions
      return own[kind]?.(...parts)
    }
    return { [kind]: call } as ConflictStrategy<T>
  }, [name, kind, latest])
  return steady ?? given
}

function setterOf<T>(room: unknown, variable: Variable<T, T>, onSet: () => void): Setter<T> {
  /** The calls that wait for the variable to load. Later ones must not overtake them. */
  let waiting = 0
  return async (next) => {
    if (waiting > 0 || (typeof next === 'function' && !variable.isLoaded)) {
      waiting += 1
      const settled = findPeer(room)?.connection.unsaved.add()
      try {
        await variable.loaded
      } finally {
        waiting -= 1
        if (settled) queueMicrotask(settled)
      }
    }
    const before = variable.current
    const saved = variable.set(typeof next === 'function' ? (next as (now: T) => T)(before) : next)
    if (!Object.is(variable.current, before)) onSet()
    return saved
  }
}
