import { useEffect, useMemo } from 'react'
import type { LockObservation } from '../client/locks/observation.js'
import { ObservableValue } from '../client/observable.js'
import { type Edit, type EditState, editKey } from '../client/store/edit.js'
import type { AnyKey, Declared, Given, KeyOf, Unnamed } from '../shared/register.js'
import { type RegisteredRoom, useRoomFor } from './context.js'
import { useObservable } from './observable.js'
import { type Next, useKey } from './store.js'

/** What a component has of a key that it edits under its lock. */
export interface EditView<T> {
  /** The key's value with this page's waiting changes. `initial` until `isLoaded`, and while the key does not exist. */
  readonly value: T
  readonly isLoaded: boolean
  /**
   * Changes the value, and begins an edit if none is open. After a refusal or a loss it does nothing while another
   * page has the lock, so that the rest of a drag moves nothing.
   */
  readonly set: (next: Next<T>) => void
  /** Saves the rest, and releases the lock. Resolves with false if the last edit is refused or lost. Never rejects. */
  readonly finish: () => Promise<boolean>
  /** The state of the last edit, or `idle` before the first. */
  readonly state: 'idle' | EditState
  /** What a refused or lost edit had made of the value. It stays until a later edit has finished. */
  readonly draft: T | undefined
  /** The `error` of the last edit, or null. */
  readonly error: unknown
  /** The `room.user` of another page that has the lock, or null. */
  readonly holder: string | null
}

/**
 * Edits a key of the provider's store under the lock of that name, through `editKey`. The first `set` begins an edit.
 * `finish`, another key and an unmount finish it. Throws as `useStore` does.
 */
export function useEdit<T = Unnamed<'store'>>(
  key: AnyKey<T>,
  options: { initial: Given<'store', T> },
): EditView<Given<'store', T>>
/** The same for a key that `Register` declares. */
export function useEdit<K extends KeyOf<'store'>>(
  key: K,
  options: { initial: Declared<'store'>[K] },
): EditView<Declared<'store'>[K]>
export function useEdit(key: string, options: { initial: unknown }): EditView<unknown> {
  const room = useRoomFor('useEdit')
  const { value, isLoaded, changeOf } = useKey(key, options)
  const { edits, set, finish } = useMemo(() => {
    const edits = new Edits(room, key)
    return { edits, set: (next: unknown) => edits.update(changeOf(next)), finish: () => edits.finish() }
  }, [room, key, changeOf])
  useEffect(() => edits.mount(), [edits])
  const holder = useObservable(room.locks.observe(key), (lock) => otherHolder(room, lock))
  const last = useObservable(edits)
  return { ...last, value, isLoaded, set, finish, holder }
}

function otherHolder({ peerId }: RegisteredRoom, { holder, user }: LockObservation): string | null {
  return holder === peerId ? null : user
}

function hasFailed(state: EditState | undefined): boolean {
  return state === 'refused' || state === 'lost'
}

/** A component's edits of one key, one after the other. */
class Edits extends ObservableValue<Pick<EditView<unknown>, 'state' | 'draft' | 'error'>> {
  readonly #room: RegisteredRoom
  readonly #key: string
  #last: Edit<unknown> | undefined
  #isOpen = false
  #isUnmounted = false

  constructor(room: RegisteredRoom, key: string) {
    super({ state: 'idle', draft: undefined, error: null })
    this.#room = room
    this.#key = key
  }

  /** Returns the clean-up of the effect. */
  mount(): () => void {
    this.#isUnmounted = false
    return () => {
      this.#isUnmounted = true
      void this.finish()
    }
  }

  update(change: (stored: unknown) => unknown): void {
    const isFailed = hasFailed(this.#last?.state)
    if (isFailed && otherHolder(this.#room, this.#room.locks.observe(this.#key).current) !== null) return
    if (isFailed || !this.#isOpen) this.#begin()
    this.#last?.update(change)
    // A later clean-up or a timer has called `set`, and nothing else would release the lock.
    if (this.#isUnmounted) void this.finish()
  }

  async finish(): Promise<boolean> {
    this.#isOpen = false
    return this.#last?.finish() ?? true
  }

  #begin(): void {
    const edit = editKey<unknown>(this.#room.store, this.#key)
    this.#last = edit
    this.#isOpen = true
    edit.subscribe((state) => {
      const kept = state === 'finished' ? undefined : this.current.draft
      const draft = hasFailed(state) ? edit.draft : kept
      this.set(edit === this.#last ? { state, draft, error: edit.error } : { ...this.current, draft })
    })
  }
}
