/**
 * One handle on a room. It has the defaults for calls, and ends everything that was asked for
 * through it when the page leaves.
 */
import type { AboutCommand, Answers, Call, CallType } from '../contract/messages.js'
import type { AnswerTo } from '../machine/answers.js'
import type { Command, Timing } from '../machine/command.js'
import { checkSignal, checkWhenNoQuorum } from './arguments.js'
import { RoomLeftError } from './errors.js'
import type { Loadable } from './observable.js'
import { type Feed, Observation } from './observation.js'
import { mayBeKept, type RoomConnection } from './page/connection/connection.js'
import { ask, boundWait, type WaitBounds, type WhenNoQuorum } from './wait.js'

export interface Defaults {
  readonly whenNoQuorum: WhenNoQuorum
  /** The room's timing, ms: the options of this page until the room has answered. */
  readonly timing: () => Timing
}

export class Scope {
  readonly connection: RoomConnection
  readonly defaults: Defaults
  readonly #open = new Set<() => void>()
  readonly #kept = new Map<string, unknown>()
  #isLeft = false
  /**
   * The scope in which this handle's writes take their steps. It outlasts `leave()` (S15). Its calls skip the page's
   * line, since that line waits for them (S16).
   */
  readonly writing: Scope
  /** True for the scope of the app's own calls, which `room.unsaved` counts. */
  readonly #isOfApp: boolean

  constructor(connection: RoomConnection, defaults: Defaults, writing?: Scope | 'itself') {
    this.writing = writing === 'itself' ? this : (writing ?? new Scope(connection, defaults, 'itself'))
    this.#isOfApp = !writing
    this.connection = connection
    this.defaults = defaults
  }

  /** A scope that ends with `writing`, and whose calls wait in the page's line. */
  get lasting(): Scope {
    return this.once('lasting', () => {
      const scope = new Scope(this.connection, this.defaults, this.writing)
      this.writing.whenLeft(() => scope.leave())
      return scope
    })
  }

  /** True once this handle was left. */
  get isLeft(): boolean {
    return this.#isLeft
  }

  /** Throws if the room has ended or this handle was left. */
  check(): void {
    if (this.connection.ended) throw this.connection.ended
    if (this.#isLeft) throw new RoomLeftError()
  }

  /** Sends a command of the kind `write`. Resolves with its answer once a quorum has it. */
  async write<K extends Command['type']>(
    command: Extract<Command, { readonly type: K }>,
    whenNoQuorum?: WhenNoQuorum,
  ): Promise<AnswerTo<K>> {
    const answer = this.ask({ type: 'write', command: command as Command }, whenNoQuorum)
    const settled = this.#isOfApp ? this.connection.unsaved.add({ scope: this }) : null
    try {
      return (await answer) as AnswerTo<K>
    } finally {
      settled?.()
    }
  }

  /** Runs a write of several commands, which `steps` sends through `writing`. `fence`: the name of its fence. */
  async writeInSteps<T>(steps: () => Promise<T>, fence?: string): Promise<T> {
    this.check()
    // Counted first, since `steps` can call a subscriber that leaves the room.
    const settled = this.connection.unsaved.add({ scope: this, hasSteps: true, fence })
    try {
      return await steps()
    } finally {
      settled()
    }
  }

  /** As `writeInSteps`, for a write of one key. It begins in the order of the calls, and later calls on the key follow it. */
  writeKey<T>(key: string, bounds: WaitBounds, steps: () => Promise<T>, fence?: string): Promise<T> {
    const begin = (): Promise<T> => this.connection.order.occupy(key, steps())
    return this.writeInSteps(() => this.#inOrder(bounds, (go) => this.follow(go), begin), fence)
  }

  /** Calls `run` when it is next in the page's line. See `CallOrder.follow`. */
  follow(run: () => void, command?: Command | AboutCommand): (() => void) | undefined {
    return this.writing === this ? void run() : this.connection.order.follow(run, command)
  }

  /** Calls `run` within the call of `go`, unless `bounds` end the wait first. `wait` returns what withdraws it. */
  #inOrder<T>(
    bounds: WaitBounds,
    wait: (go: () => void) => (() => void) | undefined,
    run: () => Promise<T>,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      bounds.signal?.throwIfAborted()
      let isOver = false
      let stop: (() => void) | undefined
      const withdraw = wait(() => {
        stop?.()
        if (!isOver) resolve(run())
        isOver = true
      })
      const giveUp = (error: unknown): void => {
        isOver = true
        stop?.()
        // Later, since the same cause may end the calls behind this one.
        if (withdraw) queueMicrotask(withdraw)
        reject(error)
      }
      // These calls have no `timeout`, so the error of one is never made.
      if (!isOver) stop = boundWait(this.connection, bounds, () => new Error(), giveUp)
    })
  }

  /** Calls `run` when this handle's writes have settled, or `leave()` may wait no longer for them. */
  afterWrites(run: () => void): void {
    this.connection.unsaved.after(({ scope }) => scope === this, run, true)
  }

  /**
   * Calls `release` after the calls in the page's line, and the updates that these names fence.
   * Once the handle is left, it follows all of its writes, and those that have not ended send nothing more.
   */
  beforeRelease(names: readonly string[], release: () => void, owner?: unknown): void {
    const { unsaved } = this.connection
    const isLeft = this.#isLeft
    const delayed = { names, owner, followers: [] as (() => void)[] }
    let waits = 2
    const endWait = (): void => {
      if (--waits > 0) return
      unsaved.releases.delete(delayed)
      release()
      for (const follow of delayed.followers) follow()
    }
    this.follow(() => {
      unsaved.releases.add(delayed)
      endWait()
    })
    unsaved.after(
      ({ scope, hasSteps, fence }) => (isLeft && hasSteps && scope === this) || names.includes(fence as string),
      () => {
        if (isLeft && !this.writing.isLeft) this.writing.leave()
        endWait()
      },
      isLeft,
    )
  }

  /** Reads one named item of a primitive. `R` is the type that the primitive's `view` returns. */
  async view<R>(
    primitive: string,
    name: string,
    consistency: 'linearizable' | 'local' = 'linearizable',
    whenNoQuorum?: WhenNoQuorum,
  ): Promise<R> {
    return (await this.ask({ type: 'view', primitive, name, consistency }, whenNoQuorum)) as R
  }

  /** Makes a call that needs a quorum. */
  async ask<T extends CallType>(
    call: Extract<Call, { type: T }>,
    whenNoQuorum: WhenNoQuorum = this.defaults.whenNoQuorum,
  ): Promise<Answers[T]> {
    this.check()
    const { connection } = this
    const { order } = connection
    const given: Call = call
    const send = (more?: object): Promise<Answers[T]> => ask<T>(connection, whenNoQuorum, { ...call, ...more })
    if (order.isFree || this.writing === this || !mayBeKept(given)) return send()
    if (given.type === 'write') {
      const losses = connection.lossesFromNow()
      return this.#inOrder(
        { whenNoQuorum },
        (go) => order.follow(go, given.command),
        () => send({ losses: losses() }),
      )
    }
    const afterUpdates = (go: () => void): void => {
      const earlier = order.begun((key) => readsKey(given, key))
      if (earlier.length > 0) void Promise.allSettled(earlier).then(go)
      else go()
    }
    return this.#inOrder({ whenNoQuorum }, (go) => order.follow(() => afterUpdates(go)), send)
  }

  /** Checks `signal` and `whenNoQuorum` among the options of a call that may have to wait. */
  boundsOf(options: Readonly<Record<string, unknown>>): WaitBounds {
    const signal = checkSignal(options['signal'], 'options.signal')
    const whenNoQuorum = checkWhenNoQuorum(options['whenNoQuorum']) ?? this.defaults.whenNoQuorum
    return { whenNoQuorum, ...(signal && { signal }) }
  }

  /**
   * Calls `end` when this handle is left, or at once if it was left already. Returns a function
   * that cancels this.
   */
  whenLeft(end: () => void): () => void {
    if (this.#isLeft) end()
    else this.#open.add(end)
    return () => this.#open.delete(end)
  }

  /**
   * The observable of a key, the same object while its watch lasts, so that a render function can
   * ask again and again. `feed` is called for each watch. It must not read `current`, which would
   * count as a use.
   */
  observe<T>(key: string, placeholder: T, feed: Feed<T>): Loadable<T> {
    const begin: Feed<T> = (value) => {
      this.once(key, () => value)
      const stop = feed(value)
      return () => {
        stop()
        // The next caller gets a new object, whose `loaded` waits for a fresh value.
        if (!this.#isLeft && !this.connection.ended && this.#kept.get(key) === value) this.#kept.delete(key)
      }
    }
    return this.once(key, () => new Observation(this, placeholder, begin))
  }

  /** The value of a key, made by `make` at the first call. */
  once<T>(key: string, make: () => T): T {
    if (!this.#kept.has(key)) this.#kept.set(key, make())
    return this.#kept.get(key) as T
  }

  /** Withdraws waiting requests and releases everything that is held. */
  leave(): void {
    this.#isLeft = true
    for (const end of [...this.#open]) end()
    this.#open.clear()
  }
}

function readsKey(call: Call, key: string): boolean {
  if (call.type === 'store.entries') return key.startsWith(call.prefix)
  return call.type === 'view' ? call.primitive === 'store' && call.name === key : call.type === 'export'
}
