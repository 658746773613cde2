import { useMemo, useReducer } from 'react'
import { type EntryPeer, findPeer } from '../client/entry-peer.js'
import type { ConflictStrategy } from '../client/variables/conflict.js'
import { hasSynced } from '../client/variables/first-sync.js'
import { unseenOf } from '../client/variables/unseen.js'
import type { RoomVariable, Variable, VariableOptions, VariableSaved } from '../client/variables/variable.js'
import type { AnyKey, Given, PrefixOf, Under, Unnamed } from '../shared/register.js'
import { useRoomFor } from './context.js'
import { useLatest } from './latest.js'
import { useObservable } from './observable.js'
import { useInsertionEffect } from './react-package.js'
import { checkSetterOptions } from './setter-options.js'

type Setter<T> = (next: T | ((now: T) => T)) => Promise<VariableSaved>
type ListOptions<T> = Pick<VariableOptions<T>, 'conflict' | 'until'>
type Functions = Record<string, (...parts: unknown[]) => unknown>

/** The room has an object for each `initial` of a variable. These are of a component's first and latest render. */
interface Objects<T> {
  readonly first: Variable<T, T>
  latest: Variable<T, T>
}

/**
 * A variable of the provider's room, used like `useState`. The value is `initial` until `isLoaded`.
 * `set` resolves and rejects as that of a variable does. A function given to it runs once the
 * variable has loaded, so that it does not replace a saved value by one computed from `initial`.
 * A value that is given before then, or on a copy that may be old, replaces no saved work that the page had not shown:
 * it moves into `room.unmerged`. With the option `conflict`, that rule decides instead.
 * A new browser loads the room's value first. `set` stays the same function when `initial` changes.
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
  const objects = useMemo(() => ({ first: variable, latest: variable }), [room, name, conflict, options?.until])
  useInsertionEffect(() => {
    objects.latest = variable
  })
  const set = useMemo(() => setterOf(objects, renderNow, findPeer(room)), [room, objects])
  const { first } = objects
  const [ofFirst, ofLatest] = [useObservable(first), useObservable(variable)]
  return [sourceOf({ first, latest: variable }) === first ? ofFirst : ofLatest, set, first.isLoaded]
}

/**
 * The values of all variables with this prefix, as `room.variables` has them: by their names without the prefix, and
 * in the order of those. Undefined until they have loaded. An unchanged value stays the same object.
 *
 * Throws `MissingProviderError`, and as `room.variables` does.
 */
export function useVariables<T = Unnamed<'variables'>>(
  prefix: AnyKey<T>,
  options?: ListOptions<Given<'variables', T>>,
): ReadonlyMap<string, Given<'variables', T>> | undefined
/** The same for names that `Register` declares. */
export function useVariables<P extends string>(
  prefix: PrefixOf<'variables', P>,
  options?: ListOptions<Under<'variables', P>>,
): ReadonlyMap<string, Under<'variables', P>> | undefined
export function useVariables<T>(prefix: string, options?: ListOptions<T>): ReadonlyMap<string, T> | undefined {
  const room = useRoomFor('useVariables')
  const conflict = useSteadyStrategy(prefix, options?.conflict)
  const list = room.variables<T>(prefix, conflict === undefined ? options : { ...options, conflict })
  const items = useObservable(list)
  return list.isLoaded ? items : undefined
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

/** The object that gives the value: a saved one keeps its identity, and a default follows the latest `initial`. */
function sourceOf<T>({ first, latest }: Objects<T>): Variable<T, T> {
  return first === latest || latest.versions?.length ? first : latest
}

/** An app's mock of a room has no `peer`. */
function setterOf<T>(objects: Objects<T>, onSet: () => void, peer: EntryPeer | undefined): Setter<T> {
  const { first } = objects
  // It also lists what an earlier page has left.
  const unseen = peer && unseenOf(peer)
  const now = (): T => sourceOf(objects).current
  /** The calls that wait for the variable to load. Later ones must not overtake them. */
  let waiting = 0
  return async (next, more?: unknown) => {
    checkSetterOptions(more, 'useVariable')
    const compute = (): T => (typeof next === 'function' ? (next as (now: T) => T)(now()) : next)
    if (waiting > 0 || (typeof next === 'function' && !first.isLoaded)) {
      waiting += 1
      return setWhenLoaded(first, () => {
        waiting -= 1
        return compute()
      })
    }
    const before = now()
    const value = compute()
    const set = (): Promise<VariableSaved> => first.set(value)
    const saved = unseen && (!first.isLoaded || mayBeOld(peer)) ? unseen.onOutdatedView(set) : set()
    if (!Object.is(now(), before)) onSet()
    return saved
  }
}

function mayBeOld({ connection, variables }: EntryPeer): boolean {
  return connection.calls.isKeeping || !hasSynced(connection, variables)
}

/** The variable of an app's mock has only the public members. */
function setWhenLoaded<T>(variable: Variable<T, T>, compute: () => T): Promise<VariableSaved> {
  const saved = (variable as Partial<RoomVariable<T>>).setWhenLoaded?.(compute)
  return saved ?? variable.loaded.then(() => variable.set(compute()))
}
