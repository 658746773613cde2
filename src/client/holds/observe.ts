import { withLiveness } from '../liveness.js'
import type { Loadable } from '../observable.js'
import type { Scope } from '../scope.js'
import { memoize } from '../unchanged.js'

/**
 * Observes one named item of a primitive, for a user interface. `show` makes the value from the
 * record of the machine, which is null while the item does not exist. The value gets `isLive`.
 * `follow` gets each record before the subscribers do, and undefined when the watch ends.
 * While the page may be cut off, the view keeps its record in place of one for which `isDecision` holds (X10).
 */
export function observePart<R, T extends object>(
  scope: Scope,
  primitive: string,
  name: string,
  show: (record: R | null) => T,
  follow?: (record?: R | null) => void,
  isDecision?: (record: R | null) => boolean,
): Loadable<T> {
  const shown = memoize(show)
  const marked = memoize(({ view, isLive }: { readonly view: unknown; readonly isLive?: boolean }) =>
    withLiveness({ ...shown(view as R | null) }, scope, isLive),
  )
  return scope.observe<T>(`${primitive} ${name}`, marked({ view: null }), (value) => {
    let view: R | null = null
    const stop = scope.connection.watch({ type: 'part', primitive, name, live: true }, (told) => {
      if (told.type !== 'part') return
      // The host tells the record again when the view is live.
      const isWithheld = !told.isLive && scope.connection.calls.gate?.isClosed && isDecision?.(told.view as R | null)
      if (!isWithheld) view = told.view as R | null
      follow?.(view)
      value.set(marked({ ...told, view }))
    })
    return () => {
      stop()
      follow?.()
    }
  })
}
