/**
 * The ends that the store has not taken, for lack of a majority or of space (U6). Each is a variable with the name of
 * its key. So it is on this member's disk, and reaches the other members without a majority.
 */
import type { ComityError } from '../../client/errors.js'
import type { Room } from '../../client/room.js'
import type { VariableMap } from '../../client/variables/map.js'
import type { MemberContext } from './context.js'
import type { End } from './ends.js'

type Found = (ends: readonly (readonly [key: string, value: unknown])[]) => void

export class SavedEnds {
  /** True once `found` has had what this browser has saved. */
  isLoaded = false
  readonly #context: MemberContext
  readonly #variables: VariableMap<End>
  readonly #found: Found
  /** This page's latest write of each key, until it is on the disk. A variable shows its value before that. */
  readonly #writes = new Map<string, { readonly end: End; readonly done: Promise<void> }>()

  /** `found` gets the saved ends: when they are loaded, and after each change. Keys are without `prefix`. */
  constructor(context: MemberContext, prefix: string, found: Found) {
    this.#context = context
    this.#found = found
    this.#variables = (context.room as Room).variables<End>(prefix, { until: 'local' })
    this.#variables.subscribe(() => queueMicrotask(() => this.#show()), { signal: context.signal })
  }

  /** Never rejects: a failure goes to the app's `onError`, once for each end. */
  save(key: string, end: End): Promise<void> {
    const known = this.#writes.get(key)
    if (known?.end === end) return known.done
    const saved = (): void => {
      if (this.#writes.get(key)?.end === end) this.#writes.delete(key)
      this.#found([[key, end]])
      this.#show()
    }
    const done = this.#variables
      .get(key)
      .set(end)
      .then(saved, (error) => this.#fail(error))
    this.#writes.set(key, { end, done })
    return done
  }

  /** Deletes each saved end that `isNeeded` denies. */
  keepOnly(isNeeded: (key: string) => boolean): void {
    for (const key of this.#variables.current.keys())
      if (!isNeeded(key))
        this.#variables
          .get(key)
          .delete()
          .catch((error) => this.#fail(error))
  }

  #show(): void {
    if (this.#context.signal.aborted) return
    this.isLoaded = true
    const keys = [...this.#variables.current.keys()].filter((key) => !this.#writes.has(key))
    // Two members may have written one key at once. Both values count.
    this.#found(keys.flatMap((key) => this.#variables.get(key).versions.map(({ value }) => [key, value] as const)))
  }

  #fail(error: ComityError): void {
    if (this.#context.room.status !== 'left') this.#context.fail(error)
  }
}
