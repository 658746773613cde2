/** One object for a variable or list with equal options, so that a render function can ask again. */
import { optionsOf } from '../ignored-options.js'
import type { Scope } from '../scope.js'
import { checkValue } from '../store/arguments.js'
import { checkStrategy } from './conflict.js'

/** One registry for all rooms. In Node 20, a registry that is collected while it has work stops all others. */
const registry = new FinalizationRegistry<WeakRef<() => void>>((cleanup) => cleanup.deref()?.())
const cleanupsOf = new WeakMap<object, Set<() => void>>()

/**
 * Runs a function when `target` has been garbage-collected, unless `owner` has been too. Only the owner keeps
 * the function, since it may reach the target through the owner.
 */
export function whenCollected(owner: object, target: object, run: () => void): void {
  const cleanups = cleanupsOf.get(owner) ?? new Set()
  const cleanup = (): void => {
    cleanups.delete(cleanup)
    run()
  }
  cleanupsOf.set(owner, cleanups.add(cleanup))
  registry.register(target, new WeakRef(cleanup))
}

const ids = new WeakMap<object, number>()
let lastId = 0

/**
 * The object for `name` and these options, made by `make` if there is none. It is held weakly, since
 * options with an inline function are new at each render. Throws for wrong options.
 */
export function handleOf<H extends object>(scope: Scope, name: string, options: unknown, make: () => H): H {
  const {
    initial,
    conflict,
    until = 'synced',
  } = optionsOf(options, 'a variable', name.startsWith('*') ? 'conflict, until' : 'initial, conflict, until')
  if (until !== 'local' && until !== 'synced')
    throw new TypeError(`options.until: expected 'local' or 'synced', got ${String(until)}`)
  const { identity, resolve, isRejecting } = checkStrategy(conflict)
  if (identity && !ids.has(identity)) ids.set(identity, ++lastId)
  const bytes = initial === undefined ? '' : checkValue(initial, 'options.initial')
  const key = `${bytes} ${identity && ids.get(identity)} ${!resolve} ${isRejecting} ${until} ${name}`
  const handles = scope.once('variable handles', () => new Map<string, WeakRef<H>>())
  const known = handles.get(key)?.deref()
  if (known) return known
  const handle = make()
  handles.set(key, new WeakRef(handle))
  whenCollected(handles, handle, () => handles.get(key)?.deref() ?? handles.delete(key))
  return handle
}
