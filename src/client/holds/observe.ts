import { withLiveness } from '../liveness.js'
import type { Loadable } from '../observable.js'
import type { Scope } from '../scope.js'
import { memoize } from '../unchanged.js'

/**
 * Observes one named item of a primitive, for a user interface. `show` makes the value from the
 * record of the machine, which is null while the item does not exist. The value gets `isLive`.
 */
export function observePart<R, T extends object>(
  scope: Scope,
  primitive: string,
  name: string,
  show: (record: R | null) => T,
): Loadable<T> {
  const shown = memoize(show)
  const marked = memoize(({ view, isLive }: { readonly view: unknown; readonly isLive?: boolean }) =>
    withLiveness({ ...shown(view as R | null) }, scope, isLive),
  )
  return scope.observe<T>(`${primitive} ${name}`, marked({ view: null }), (value) =>
    scope.connection.watch({ type: 'part', primitive, name, live: true }, (told) => {
      if (told.type === 'part') value.set(marked(told))
    }),
  )
}
