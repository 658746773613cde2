/** The one state machine that all components with the same room and name use. */

import { chunk } from '../bridge/chunk.js'
import { findPeer, writesOf } from '../client/entry-peer.js'
import { checkNoOptions } from '../client/ignored-options.js'
import { report } from '../client/observable.js'
import type { ConfirmedAction, DroppedAction, Replicated, ReplicateOptions, replicate } from '../reducer/index.js'
import type { ReplicatedView } from './replicated.js'

export interface UseReplicatedOptions<S, A> extends ReplicateOptions<S, A> {
  /** Called for each action that is confirmed while the component is mounted, in the room's order. */
  readonly onAction?: ((confirmed: ConfirmedAction<S, A>) => void) | undefined
}

type ReducerRoom = Parameters<typeof replicate>[0]
type Outcome<S, A> = { readonly view: ReplicatedView<S, A> } | { readonly error: unknown }
/** Gives the options of a component's latest render. */
type User<S, A> = () => UseReplicatedOptions<S, A>
type Writes<S, A> = Pick<Replicated<S, A>, 'dispatch' | 'delete'>
type Functions = Readonly<Record<string, ((...parts: unknown[]) => unknown) | undefined>>

/** The options that are functions of the rules. */
const ruleNames = ['reduce', 'migrate', 'migrateAction', 'online'] as const

// Without a bundler, a static import would make every app with `comity/react` download the reducer.
const loadReducer = chunk('The code of comity/reducer', 'replicate', () => import('../reducer/index.js'))

const byRoom = new WeakMap<object, Map<string, unknown>>()

/**
 * Returns the shape of the rules: their version and the names of their functions. A state machine
 * has one shape while it is open. Throws `TypeError` for options that a render cannot use.
 */
export function checkRules<S, A>(options: UseReplicatedOptions<S, A>): string {
  if (options?.initial === undefined)
    throw new TypeError('useReplicated: expected the state before the first action as options.initial')
  const given = options as unknown as Functions
  for (const key of [...ruleNames, 'onAction', 'onDropped', 'onError'])
    if (typeof given[key] !== 'function' && (key === 'reduce' || given[key] !== undefined))
      throw new TypeError(`useReplicated: expected a function as options.${key}`)
  return `version ${String(options.version ?? 0)} with ${ruleNames.filter((key) => given[key]).join(', ')}`
}

/** Opens nothing, so a render that React discards may call it. */
export function sharedReducer<S, A>(
  room: ReducerRoom,
  name: string,
  options: UseReplicatedOptions<S, A>,
): SharedReducer<S, A> {
  const named = byRoom.get(room) ?? new Map<string, unknown>()
  byRoom.set(room, named)
  if (!named.has(name)) named.set(name, new SharedReducer(room, name, options))
  return named.get(name) as SharedReducer<S, A>
}

/** It is open while a component is mounted, or a call or an action has not ended. */
export class SharedReducer<S, A> {
  readonly #room: ReducerRoom
  readonly #name: string
  readonly #users = new Set<User<S, A>>()
  readonly #subscribers = new Set<() => void>()
  /** Gives the rules: the component that was mounted last, also after it is gone. */
  #ruler: User<S, A>
  #shape: string
  #game: Replicated<S, A> | null = null
  #outcome: Outcome<S, A>
  #calls = 0
  #readsDropped = false

  readonly #functions: Pick<ReplicatedView<S, A>, 'dispatch' | 'dismiss' | 'delete' | 'now'> = {
    dispatch: (action, options?: unknown) =>
      this.#write((game) => {
        checkNoOptions(options, 'dispatch()')
        return game.dispatch(action)
      }),
    dismiss: (ids) => this.#call(async () => (this.#game ?? (await this.#open())).dismiss(ids)),
    delete: () => this.#write((game) => game.delete()),
    now: () => this.#game?.now() ?? 0,
  }

  constructor(room: ReducerRoom, name: string, options: UseReplicatedOptions<S, A>) {
    this.#room = room
    this.#name = name
    this.#ruler = () => options
    this.#shape = checkRules(options)
    this.#outcome = { view: this.#view() }
  }

  readonly read = (): Outcome<S, A> => this.#outcome

  readonly subscribe = (tell: () => void): (() => void) => {
    this.#subscribers.add(tell)
    return () => void this.#subscribers.delete(tell)
  }

  /** Counts a component as a user until the result is called. Throws `TypeError` if another has other rules. */
  use(user: User<S, A>, shape: string): () => void {
    if (shape !== this.#shape && this.#users.size > 0)
      throw new TypeError(
        `useReplicated: one component gives "${this.#name}" ${this.#shape}, and another ${shape}. Give both the same rules`,
      )
    this.#ruler = user
    if (shape !== this.#shape) this.#close()
    this.#shape = shape
    this.#users.add(user)
    this.#open()
      .then(() => this.#tellDropped())
      .catch((error: unknown) => this.#publish({ error }))
      .finally(() => this.#closeIfUnused())
    return () => {
      this.#users.delete(user)
      this.#ruler = [...this.#users].at(-1) ?? user
      this.#closeIfUnused()
    }
  }

  /** A write counts as unsaved while the reducer's code loads, and so outlasts `leave()` (S15). */
  #write(write: (game: Writes<S, A>) => Promise<void>): Promise<void> {
    return this.#call(async () => {
      // An open state machine is called at once, so that the action shows in this very event.
      if (this.#game || !findPeer(this.#room)) return write(this.#game ?? (await this.#open()))
      return writesOf(this.#room).scope.writeInSteps(async () => {
        // No `await` may follow this one: after `leave()`, a game without a majority ends in a microtask.
        const game = this.#openWith(await loadReducer())
        return write((game as Replicated<S, A> & { readonly countedWrites: Writes<S, A> }).countedWrites)
      })
    })
  }

  async #call(call: () => Promise<void>): Promise<void> {
    this.#calls += 1
    try {
      await call()
    } finally {
      this.#calls -= 1
      this.#closeIfUnused()
    }
  }

  async #open(): Promise<Replicated<S, A>> {
    return this.#openWith(await loadReducer())
  }

  #openWith(code: { readonly replicate: typeof replicate }): Replicated<S, A> {
    return this.#game ?? this.#follow(code.replicate(this.#room, this.#name, this.#steadyOptions()))
  }

  /** Each function calls that of the latest render. So an inline one opens nothing anew, and a hot reload takes effect. */
  #steadyOptions(): ReplicateOptions<S, A> {
    const { onAction: _, onDropped: __, ...options } = this.#ruler()
    const latest = (): Functions => this.#ruler() as unknown as Functions
    const rules = ruleNames.filter((key) => options[key])
    return {
      ...options,
      ...Object.fromEntries(rules.map((key) => [key, (...parts: unknown[]) => latest()[key]?.(...parts)])),
      onError: (error) => {
        const listeners = [...this.#users].flatMap((user) => user().onError ?? [])
        if (listeners.length === 0) console.error(error)
        tellAll(listeners, error)
      },
    }
  }

  #follow(game: Replicated<S, A>): Replicated<S, A> {
    this.#game = game
    // The reducer tells `onError` of dropped actions unless the app has read the list.
    if (this.#readsDropped) void game.dropped
    game.subscribe(() => {
      this.#publish({ view: this.#view() })
      this.#closeIfUnused()
      queueMicrotask(() => this.#tellDropped())
    })
    game.onAction((confirmed) => {
      // A pending action can hide the change from `current`, and so from subscribers.
      if ('view' in this.#outcome && this.#outcome.view.confirmed !== game.confirmed)
        this.#publish({ view: this.#view() })
      tellAll(
        [...this.#users].flatMap((user) => user().onAction ?? []),
        confirmed,
      )
    })
    return game
  }

  /** An entry stays in the list until a mounted component has `onDropped`. */
  #tellDropped(): void {
    const listeners = [...this.#users].flatMap((user) => user().onDropped ?? [])
    if (listeners.length === 0) return
    const game = this.#game as { tellDropped(onDropped: (dropped: DroppedAction<A>) => void): void } | null
    game?.tellDropped((entry) => {
      for (const listener of listeners) listener(entry)
    })
  }

  #view(): ReplicatedView<S, A> {
    const game = this.#game
    const { initial } = this.#ruler()
    const dropped = (): ReplicatedView<S, A>['dropped'] => {
      this.#readsDropped = true
      return game?.dropped ?? noneDropped
    }
    return {
      ...this.#functions,
      current: game ? game.current : initial,
      confirmed: game ? game.confirmed : initial,
      pending: game?.pending ?? 0,
      isLoaded: game?.isLoaded ?? false,
      outdated: game?.outdated ?? false,
      get dropped() {
        return dropped()
      },
    }
  }

  #publish(outcome: Outcome<S, A>): void {
    this.#outcome = outcome
    for (const tell of [...this.#subscribers]) tell()
  }

  /** Looks a microtask later, since StrictMode and a hot reload end each effect and run it again. */
  #closeIfUnused(): void {
    if (this.#users.size > 0) return
    queueMicrotask(() => {
      if (this.#users.size === 0 && this.#calls === 0 && !this.#game?.pending) this.#close()
    })
  }

  #close(): void {
    const game = this.#game
    this.#game = null
    game?.close()
    this.#publish({ view: this.#view() })
  }
}

const noneDropped: readonly never[] = Object.freeze([])

/** An error of one listener is reported as an uncaught one, and the others are called. */
function tellAll<T>(listeners: readonly ((value: T) => void)[], value: T): void {
  for (const listener of listeners) {
    try {
      listener(value)
    } catch (error) {
      report(error)
    }
  }
}
