import type { ShownVersion } from '../../host/variables/messages.js'
import { nameMax } from '../../replica/limits.js'
import { checkMembers, checkText } from '../arguments.js'
import type { Observable, Unsubscribe } from '../observable.js'
import type { Scope } from '../scope.js'
import { checkValue } from '../store/arguments.js'
import { type Acks, checkAcks, whenAcknowledged } from './acknowledgements.js'
import { type ConflictStrategy, checkStrategy, Question, type Strategy } from './conflict.js'
import type { PageVariables } from './page-variables.js'
import { asAnswer, dotsOf, isAnswer, type VariableVersion, versionsOf } from './versions.js'
import { WatchedValue } from './watched-value.js'

/** How this page sees a variable. Other peers are not told. */
export interface VariableOptions<T> {
  /** The value of `current` while the variable has no version. It is never sent. */
  initial?: T
  /**
   * How `current` is chosen when pages have set the variable without knowing of each other.
   * Default: `'last-writer-wins'`, the newest version.
   */
  conflict?: ConflictStrategy<T>
}

export interface VariableEventMap<T> {
  /**
   * Pages have set the variable without knowing of each other. Fires when there is a second
   * version, and whenever the versions change after that. `versions` has at least two, the newest
   * first.
   */
  conflict: CustomEvent<{ readonly versions: readonly VariableVersion<T>[] }>
  /**
   * With `conflict: 'reject'`: a value set by a page of this browser does not count, because
   * `winner` is newer.
   */
  rejected: CustomEvent<{ readonly value: T; readonly winner: VariableVersion<T> }>
}

export interface VariableSetOptions<T> {
  /**
   * The versions that the new value replaces. Default: all `versions`. For a text that a person
   * edits, pass the versions from when the person began. Versions that arrived since then stay as a
   * conflict, instead of being lost unread.
   */
  replaces?: readonly VariableVersion<T>[]
  /**
   * How many other peers must have saved the value before `set` resolves: a number, `'majority'` of
   * the room's members (this peer counts), or `'all'`. Tabs of one browser save to the same disk.
   * Default: 0.
   */
  acks?: Acks
  /** Longest wait for `acks`, ms. Default: 10,000. */
  timeout?: number
}

export interface VariableSaved {
  /** The id of the new version, as in `versions`. */
  readonly version: string
  /** The other peers that are known to have saved the value. Empty without `acks`. */
  readonly acked: readonly string[]
}

/**
 * A value that every peer of the room can set at any time, even alone and offline. It is saved in
 * this browser. Peers exchange their versions when they are connected, and then show the same
 * value.
 */
export interface Variable<T> extends Observable<T | undefined>, EventTarget {
  readonly name: string
  /**
   * Resolves when `current` is what this browser has saved. A `set` before that does not replace
   * the saved value. Rejects when the room has failed or the page has left it.
   */
  readonly loaded: Promise<void>
  /**
   * The present versions, newest first. There are several if peers have set the variable without
   * knowing of each other. The next `set` replaces all that this page has seen.
   */
  readonly versions: readonly VariableVersion<T>[]
  /**
   * How many updates of each author this page has seen, over all variables of the room. The numbers
   * only grow. A `version` was seen if its number is included.
   */
  readonly clock: ReadonlyMap<string, number>
  /**
   * Sets the value. `current` has it at once, and the promise resolves when it is saved in this
   * browser, whether other peers are connected or not. All values that are set in one task reach
   * the other peers as one step.
   *
   * With `acks`, resolves when that many peers have saved it. Otherwise rejects with
   * `NotAcknowledgedError`; the value stays set and reaches the other peers later.
   *
   * Rejects with `TypeError` or `LimitExceededError` for a wrong value, which changes nothing. Also
   * rejects with `StorageError` if this browser cannot save, and with `RoomLeftError`.
   */
  set(value: T, options?: VariableSetOptions<T>): Promise<VariableSaved>
  /**
   * Deletes the value. `current` is `initial` again, unless there is a version that this page had
   * not seen. Resolves and rejects as `set` does.
   */
  delete(): Promise<void>
  addEventListener<K extends keyof VariableEventMap<T>>(
    type: K,
    listener: (event: VariableEventMap<T>[K]) => void,
    options?: boolean | AddEventListenerOptions,
  ): void
  addEventListener(
    type: string,
    listener: EventListenerOrEventListenerObject | null,
    options?: boolean | AddEventListenerOptions,
  ): void
}

export class RoomVariable<T> extends EventTarget implements Variable<T> {
  readonly name: string
  readonly #scope: Scope
  readonly #page: PageVariables
  readonly #initial: T | undefined
  readonly #strategy: Strategy<T>
  readonly #value: WatchedValue<T | undefined>
  #loaded: Promise<void> | null = null
  #shown: readonly ShownVersion[] | null = null
  #versions: readonly VariableVersion<T>[] = []
  #current: T | undefined
  /** The versions of the last events, as text. Null while there are no listeners. */
  #toldOf: string | null = null
  readonly #rejected = new Set<string>()

  constructor(scope: Scope, page: PageVariables, name: unknown, options: unknown) {
    super()
    this.#scope = scope
    this.#page = page
    this.name = checkName(name)
    const { initial, conflict } = checkMembers(options, 'options')
    if (initial !== undefined) checkValue(initial, 'options.initial')
    this.#initial = initial as T | undefined
    this.#strategy = checkStrategy<T>(conflict)
    page.follow(this.name)
    const read = () => this.current
    this.#value = new WatchedValue(scope, read, (changed) => page.watch(this.name, changed))
    const { resolve } = this.#strategy
    if (resolve) scope.once(`question ${this.name}`, () => this.#beginToAsk(resolve)).resolve = resolve
  }

  get loaded(): Promise<void> {
    if (!this.#loaded) {
      this.#loaded = this.#page.loaded(this.name)
      // Most pages ignore this promise. A failure is also reported by the room's `status` and
      // `error`.
      this.#loaded.catch(() => {})
    }
    return this.#loaded
  }

  get current(): T | undefined {
    this.#look()
    return this.#current
  }

  get versions(): readonly VariableVersion<T>[] {
    this.#look()
    return this.#versions
  }

  get clock(): ReadonlyMap<string, number> {
    return this.#page.clock
  }

  async set(value: T, options?: unknown): Promise<VariableSaved> {
    const { replaces, acks, timeout, ...others } = checkMembers(options, 'options')
    const wanted = checkAcks(acks, timeout)
    refuseOptions(others)
    const replaced = replaces === undefined ? undefined : dotsOf(replaces, 'options.replaces')
    const { dot, saved } = this.#set(checkValue(value, 'value'), replaced)
    await saved
    return { version: dot, acked: await whenAcknowledged(this.#scope, this.#page.savedByPeers, dot, wanted) }
  }

  async delete(...[options]: unknown[]): Promise<void> {
    refuseOptions(options)
    await this.#set(null).saved
  }

  subscribe(listener: (value: T | undefined) => void, options?: { signal?: AbortSignal }): Unsubscribe {
    return this.#value.subscribe(listener, options)
  }

  [Symbol.asyncIterator](): AsyncIterator<T | undefined> {
    return this.#value[Symbol.asyncIterator]()
  }

  override addEventListener(
    type: string,
    listener: EventListenerOrEventListenerObject | null | ((event: never) => void),
    options?: boolean | AddEventListenerOptions,
  ): void {
    super.addEventListener(type, listener as EventListener, options)
    if (this.#toldOf !== null) return
    this.#toldOf = ''
    this.#scope.whenLeft(this.#page.watch(this.name, () => this.#tellConflict()))
  }

  #tellConflict(): void {
    const { versions } = this
    const key = versions.length > 1 ? versions.map(({ version }) => version).join() : ''
    if (key === this.#toldOf) return
    this.#toldOf = key
    const [winner, ...others] = versions
    if (!winner || others.length === 0) return
    this.dispatchEvent(new CustomEvent('conflict', { detail: { versions } }))
    if (!this.#strategy.isRejecting) return
    for (const { value, version, mine } of others) {
      if (!mine || this.#rejected.has(version)) continue
      this.#rejected.add(version)
      this.dispatchEvent(new CustomEvent('rejected', { detail: { value, winner } }))
    }
  }

  #beginToAsk(resolve: NonNullable<Strategy<T>['resolve']>): Question<T> {
    const question = new Question(resolve, (value) => {
      this.#set(asAnswer(checkValue(value, 'options.conflict.resolve')))
    })
    const look = () => question.put(this.#isAsked() ? this.versions : null)
    const unwatch = this.#page.watch(this.name, look)
    this.#scope.whenLeft(() => {
      unwatch()
      question.put(null)
    })
    // In a later microtask, since the caller does not have the variable yet.
    queueMicrotask(look)
    return question
  }

  #isAsked(): boolean {
    const isConflict = this.versions.length > 1 && this.versions.some(({ mine }) => mine)
    return isConflict && !this.#page.versions(this.name).every(isAnswer)
  }

  #set(bytes: Uint8Array | null, replaced?: readonly string[]) {
    this.#scope.check()
    return this.#page.set(this.name, bytes, replaced)
  }

  #look(): void {
    const shown = this.#page.versions(this.name)
    if (shown === this.#shown) return
    this.#shown = shown
    this.#versions = versionsOf<T>(shown, (version) => this.#page.isMine(version))
    const [newest, ...others] = this.#versions
    this.#current = newest ? this.#strategy.read([newest, ...others]) : this.#initial
  }
}

/** The name is sent as UTF-8, which cannot express a lone surrogate. */
function checkName(value: unknown): string {
  const name = checkText(value, 'name', 'variableName', nameMax)
  if (/\p{Surrogate}/u.test(name)) throw new TypeError('name: expected well-formed Unicode, got a lone surrogate')
  return name
}

/**
 * Options of later versions are refused, so that a caller cannot believe that they had an effect.
 */
function refuseOptions(options: unknown): void {
  const [key] = Object.keys(checkMembers(options, 'options'))
  if (key !== undefined) throw new TypeError(`options.${key} is not supported by this version`)
}
