import type { Loadable } from '../observable.js'
import type { Scope } from '../scope.js'
import { memoize } from '../unchanged.js'

/**
 * Observes one named item of a primitive, for a user interface. `show` makes the value from the
 * record of the machine, which is null while the item does not exist.
 */
export function observePart<R, T>(
  scope: Scope,
  primitive: string,
  name: string,
  show: (record: R | null) => T,
): Loadable<T> {
  const shown = memoize(show)
  return scope.observe(`${primitive} ${name}`, show(null), (value) =>
    scope.connection.watch({ type: 'part', primitive, name }, (told) => {
      if (told.type === 'part') value.set(shown(told.view as R | null))
    }),
  )
}
