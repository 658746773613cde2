import { nameMax } from '../../replica/limits.js'
import { checkMembers, checkText } from '../arguments.js'
import type { Observable, Unsubscribe } from '../observable.js'
import type { Scope } from '../scope.js'
import { checkStrategy } from './conflict.js'
import type { PageVariables } from './page-variables.js'
import { RoomVariable, type Variable, type VariableOptions } from './variable.js'
import { WatchedValue } from './watched-value.js'

/**
 * All variables whose names begin with a prefix: a list to which every peer can add items, and
 * whose items change independently. `current` has the items with a value, in the order of their
 * names, without the prefix. It is a new map after each change and the same object until then.
 *
 * Subscribers are called for each change of any version, even if `current` has the same values as
 * before, since a conflict may have begun or ended. Values that were set together are reported as
 * one change.
 */
export interface VariableMap<T> extends Observable<ReadonlyMap<string, T>> {
  readonly prefix: string
  /**
   * Resolves when `current` has what this browser has saved. Rejects when the room has failed or
   * the page has left it.
   */
  readonly loaded: Promise<void>
  /**
   * Returns the variable `prefix + name`, to set it, delete it, or read its versions. It does not
   * need to have a value yet.
   */
  get(name: string): Variable<T>
}

export class RoomVariableMap<T> implements VariableMap<T> {
  readonly prefix: string
  readonly #scope: Scope
  readonly #page: PageVariables
  readonly #value: WatchedValue<ReadonlyMap<string, T>>
  readonly #options: Pick<VariableOptions<T>, 'conflict'>
  #names: readonly string[] | null = null
  /** The variables of `#names`, by name without the prefix. */
  #variables: ReadonlyMap<string, Variable<T>> = new Map()
  #current: ReadonlyMap<string, T> = new Map()

  constructor(scope: Scope, page: PageVariables, prefix: unknown, options: unknown) {
    this.#scope = scope
    this.#page = page
    this.prefix = checkText(prefix, 'prefix', 'variableName', nameMax)
    const { conflict } = checkMembers(options, 'options')
    checkStrategy(conflict)
    this.#options = { conflict } as Pick<VariableOptions<T>, 'conflict'>
    page.followAll(this.prefix)
    const read = () => this.current
    this.#value = new WatchedValue(scope, read, (changed) => page.watchAll(this.prefix, changed))
  }

  get loaded(): Promise<void> {
    const loaded = this.#page.loadedAll(this.prefix)
    // Most pages ignore this promise. A failure is also reported by the room's `status` and
    // `error`.
    loaded.catch(() => {})
    return loaded
  }

  get current(): ReadonlyMap<string, T> {
    const names = this.#page.names(this.prefix)
    if (names === this.#names) return this.#current
    this.#names = names
    const before = this.#variables
    const variables = new Map<string, Variable<T>>()
    const current = new Map<string, T>()
    for (const whole of names) {
      const name = whole.slice(this.prefix.length)
      const variable = before.get(name) ?? this.#open(name)
      variables.set(name, variable)
      current.set(name, variable.current as T)
    }
    this.#variables = variables
    this.#current = current
    return current
  }

  get(name: string): Variable<T> {
    return this.#variables.get(name) ?? this.#open(checkText(name, 'name', 'variableName', nameMax))
  }

  subscribe(listener: (current: ReadonlyMap<string, T>) => void, options?: { signal?: AbortSignal }): Unsubscribe {
    return this.#value.subscribe(listener, options)
  }

  [Symbol.asyncIterator](): AsyncIterator<ReadonlyMap<string, T>> {
    return this.#value[Symbol.asyncIterator]()
  }

  #open(name: string): Variable<T> {
    return new RoomVariable<T>(this.#scope, this.#page, this.prefix + name, this.#options)
  }
}
