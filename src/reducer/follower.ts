/** Follows a reducer's keys and this browser's copies of them, and finds the game that the page has to show. */
import type { Room } from '../client/room.js'
import type { SharedRoom } from '../client/room-handle.js'
import type { Played } from './action.js'
import { Copies } from './copies.js'
import { type Fault, isFault, ReducerError } from './errors.js'
import { prefixOf } from './format.js'
import { Game } from './game.js'
import { Mirror } from './mirror.js'
import type { Engine } from './rules.js'
import { outdatedError, touchOf } from './transactions.js'

/** The mirror keeps its points for one to two times this long, ms: more than a batch takes to arrive. */
const forgetEvery = 3_000
/** A checkpoint that has become unreadable is reported after this long, ms. An import writes its keys one by one. */
const partsWithin = 3_000

export interface View<S> {
  /** It has this page's version. During a fault it is the last one before that. */
  readonly game: Game<S>
  /** True if `game` is the result of a merge or a migration that the store does not have yet. */
  readonly isPlan: boolean
  /** True if a copy adds nothing to the game, so that `review` can end it. */
  readonly hasSpentCopy: boolean
  /** Set while this page must write nothing. */
  readonly fault: Fault | null
}

export interface FollowerPort<S, A> {
  readonly room: Pick<Room, 'store'>
  readonly peer: Pick<SharedRoom, 'unmerged' | 'connection'>
  readonly engine: Engine<S, A>
  readonly writer: string
  report(error: Fault): void
  /** Is awaited before the first call of `changed`. */
  loading(): Promise<void>
  /** `latest` has the game's new actions, and maybe earlier ones. `isResync`: the watch has missed changes. */
  changed(view: View<S>, latest: readonly Played[], isResync: boolean): void
}

export class Follower<S, A> {
  readonly mirror: Mirror<S, A>
  readonly copies: Copies<S, A>
  view: View<S>
  readonly #port: FollowerPort<S, A>
  readonly #prefix: string
  readonly #reported = new Set<string>()
  /** Called after each change. `isOver`: the watch has ended or begun again, so it may never bring a revision. */
  readonly #waiting = new Set<(isOver: boolean) => void>()
  /** False before the first whole state, and while the watch is within a transaction or a resync. */
  #isWhole = false
  #isEnded = false
  #review: Promise<unknown> = Promise.resolve()
  #nextReview: Promise<Game<S> | null> | null = null
  /** When the mirror last forgot its old points, ms of monotonic time. */
  #forgotAt = 0

  constructor(port: FollowerPort<S, A>) {
    const { peer, engine, writer } = port
    const prefix = prefixOf(engine.name)
    const diverged = `another page has other rules for ${prefix} under version ${engine.version}, or reduce is not pure. Past actions keep their results. Raise the option version with each change of initial or reduce`
    const foreign = (key: string): string =>
      `the key ${JSON.stringify(prefix + key)} is ignored: no reducer wrote it. Keep the app's keys outside ${prefix}`
    this.#port = port
    this.#prefix = prefix
    this.view = { game: new Game(engine), isPlan: false, hasSpentCopy: false, fault: null }
    this.copies = new Copies(peer, engine)
    this.mirror = new Mirror({
      ...{ engine, writer },
      diverged: () => this.#reportOnce(new ReducerError('diverged', diverged)),
      foreign: (key) => this.#reportOnce(new ReducerError('foreign-key', foreign(key))),
    })
  }

  /** Resolves when the room is left, and rejects when the signal aborts or the room fails. */
  async follow(signal: AbortSignal): Promise<void> {
    const { room, peer, loading } = this.#port
    const { mirror } = this
    const unfollow = peer.unmerged.follow((writes) => {
      if (this.copies.take(writes)) this.#update([], false)
    })
    let isFirst = true
    try {
      for await (const change of room.store.watch(this.#prefix, { from: 0, signal })) {
        this.#isWhole = false
        if (change.type === 'resync') mirror.clear()
        else if (change.type === 'delete') mirror.delete(change.key.slice(this.#prefix.length))
        else mirror.set(change.key.slice(this.#prefix.length), change.value, change.revision)
        if (!change.last) continue
        const latest = this.#commit()
        if (isFirst) {
          // The clock goes on from the game's last action.
          this.view = this.#look()
          await loading()
        }
        isFirst = false
        this.#isWhole = !signal.aborted
        this.#update(latest, change.resync === true)
      }
    } finally {
      unfollow()
      this.#isWhole = false
      this.#isEnded = true
      for (const look of this.#waiting) look(true)
    }
  }

  /**
   * Reads the game from the majority, since the watch may be behind or in an ended history, and ends the copies
   * that add nothing to it. Resolves with that game, or with null if a copy is left or it cannot be read.
   */
  review(): Promise<Game<S> | null> {
    this.#nextReview ??= this.#review.then(() => {
      this.#nextReview = null
      // A room that has ended tells its calls. A fault of `migrate` is in the view.
      return this.#readAndEnd().catch(() => null)
    })
    this.#review = this.#nextReview
    return this.#nextReview
  }

  /** The game was deleted at this revision. Resolves when this page has seen that. This browser's copies go too. */
  deleted(revision: number): Promise<void> {
    const { parts, batches } = this.mirror
    for (const id of this.copies.ids) this.copies.end(id, 'merged')
    return new Promise((resolve) => {
      const look = (isOver: boolean): void => {
        if (!isOver && [...parts.values(), ...batches.values()].some((key) => key.revision <= revision)) return
        this.#waiting.delete(look)
        resolve()
      }
      this.#waiting.add(look)
      if (this.#isEnded) look(true)
      else this.#update([], false)
    })
  }

  #commit(): readonly Played[] {
    const latest = this.mirror.commit()
    const now = this.#port.peer.connection.clock.now().monotonic
    if (now >= this.#forgotAt + forgetEvery) {
      this.#forgotAt = now
      this.mirror.forgetOldPoints()
    }
    return latest
  }

  #update(latest: readonly Played[], isResync: boolean): void {
    if (!this.#isWhole) return
    const view = this.#look()
    const { fault } = view
    const isSteady = view.game === this.view.game
    const mayPass = fault?.reason === 'unreadable' && this.mirror.head !== null && !isResync
    this.view = view
    if (fault && !mayPass) this.#reportOnce(fault)
    else if (fault) {
      const { clock } = this.#port.peer.connection
      clock.after(partsWithin, () => this.#isWhole && this.view.fault === fault && this.#reportOnce(fault))
    }
    this.#port.changed(view, fault ? [] : isSteady ? latest : view.game.recent, isResync)
    for (const look of this.#waiting) look(isResync)
  }

  #look(): View<S> {
    const { mirror, copies } = this
    const { version } = this.#port.engine
    const still = { game: this.view.game, isPlan: false, hasSpentCopy: false }
    const highest = Math.max(mirror.head?.version ?? 0, copies.version)
    if (highest > version) return { ...still, fault: outdatedError(highest, version) }
    if (mirror.fault) return { ...still, fault: mirror.fault }
    const { game } = mirror.history
    // A game of format 1 counts as version 0, and the mirror has migrated it.
    const isOld = game.ids.length > 0 && (mirror.head?.version ?? 0) < version
    if (!isOld && copies.ids.length === 0) return { ...still, game, fault: null }
    try {
      const settled = mirror.settled()
      const merged = copies.mergeInto(settled, mirror)
      const isPlan = isOld || merged.game !== settled
      return { game: isPlan ? merged.game : game, isPlan, hasSpentCopy: merged.spent.size > 0, fault: null }
    } catch (fault) {
      if (!isFault(fault)) throw fault
      return { ...still, fault }
    }
  }

  async #read(): Promise<Mirror<S, A>> {
    const { room, engine, writer } = this.#port
    const mirror = new Mirror({ engine, writer, diverged: () => {} })
    for (const { key, value, revision } of await room.store.entries(this.#prefix, { whenNoQuorum: 'wait' }))
      mirror.set(key.slice(this.#prefix.length), value, revision)
    mirror.commit()
    return mirror
  }

  async #readAndEnd(): Promise<Game<S> | null> {
    const { copies } = this
    const { room } = this.#port
    const asked = copies.ids
    const stored = await this.#read()
    if (stored.fault || Math.max(stored.head?.version ?? 0, copies.version) > this.#port.engine.version) return null
    const game = stored.settled()
    const spent = [...copies.mergeInto(game, stored).spent].filter(([id]) => asked.includes(id))
    // This tab may still be in the copy's own history. Without a later write, the copy that this history
    // leaves when it ends would count as the deleted one.
    const touch = spent.some(([, as]) => as === 'merged') && touchOf(this.#prefix, stored)
    if (touch && !(await room.store.transact(touch, { whenNoQuorum: 'wait' })).succeeded) return null
    for (const [id, as] of spent) copies.end(id, as)
    if (spent.length > 0) this.#update([], false)
    return copies.ids.length === 0 ? game : null
  }

  #reportOnce(error: Fault): void {
    if (!this.#reported.has(error.message)) this.#port.report(error)
    this.#reported.add(error.message)
  }
}
