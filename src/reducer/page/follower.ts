/** Follows a reducer's keys and this browser's copies of them, and finds the game that the page has to show. */

import { statusListenersOf } from '../../client/status-listeners.js'
import type { Change } from '../../client/store/watch.js'
import type { Played } from '../game/action.js'
import { type Fault, isFault, ReducerError } from '../game/errors.js'
import { Game } from '../game/game.js'
import { formatOf } from '../game/seed.js'
import { Copies } from '../merging/copies.js'
import { type DeletedList, type Deletion, emptyList, listIn, newTo, readList, withList } from '../stored/deleted.js'
import { headKey, partsWithin, prefixOf, readHead } from '../stored/format.js'
import { Mirror } from '../stored/mirror.js'
import { outdatedError, readMirror, touchOf } from '../stored/transactions.js'
import type { Context } from './context.js'

/** The mirror keeps its points for one to two times this long, ms: more than a batch takes to arrive. */
const forgetEvery = 3_000
/** Most other games whose deletions one review adds to the room's list: a transaction has 128 comparisons. */
const othersMax = 100

export interface View<S> {
  /** It has this page's version. During a fault it is the last one before that. */
  readonly game: Game<S>
  /** True if `game` is the result of a merge or a migration that the store does not have yet. */
  readonly isPlan: boolean
  /** True if a copy adds nothing to the game, so that `review` can end it. */
  readonly hasSpentCopy: boolean
  /** Set while this page must write nothing. */
  readonly fault: Fault | null
  /** For a plan from copies: the room's list of deleted games that it rests on, and what it adds to that list. */
  readonly deleted?: { readonly list: DeletedList; readonly added: readonly Deletion[] }
}

export interface FollowerPort<S, A> extends Context<S, A> {
  statusChanged(): void
  /** Is awaited before the first call of `changed`. */
  loading?(): Promise<void>
  /** Awaited before the game of another history is shown, so that it comes with that history's clock. */
  resyncing?(): Promise<unknown>
  /** `latest` has the game's new actions, and maybe earlier ones. `isResync`: the watch has missed changes. */
  changed(view: View<S>, latest: readonly Played[], isResync: boolean): void
}

export class Follower<S, A> {
  readonly mirror: Mirror<S, A>
  readonly copies: Copies<S, A>
  view: View<S>
  readonly #port: FollowerPort<S, A>
  readonly #reported = new Set<string>()
  /** Called after each change. `isOver`: the watch has ended or begun again, so it may never bring a revision. */
  readonly #waiting = new Set<(isOver: boolean) => void>()
  /** False before the first whole state, and after the end. */
  isLoaded = false
  #isEnded = false
  /** How many changes the watch has given that `view` lacks. */
  #unapplied = 0
  #review: Promise<unknown> = Promise.resolve()
  #nextReview: Promise<Game<S> | null> | null = null
  /** When the mirror last forgot its old points, ms of monotonic time. */
  #forgotAt = 0
  /** The room's list of deleted games. It is at least as new as the beginning or the deletion of the mirror's game. */
  list: DeletedList = emptyList
  /** Settles when the last read of `list` has. */
  #listRead: Promise<void> = Promise.resolve()

  constructor(port: FollowerPort<S, A>) {
    const { peer, engine, prefix, name: writer } = port
    const diverged = `another page has other rules for ${prefix} under version ${engine.version}, or reduce is not pure. Past actions keep their results. Raise the option version with each change of initial or reduce`
    const foreign = (key: string): string =>
      `the key ${JSON.stringify(prefix + key)} is ignored: no reducer wrote it. Keep the app's keys outside ${prefix}`
    this.#port = port
    this.view = { game: new Game(engine), isPlan: false, hasSpentCopy: false, fault: null }
    this.copies = new Copies(peer, engine)
    this.mirror = new Mirror({
      ...{ engine, writer },
      diverged: () => this.#reportOnce(new ReducerError('diverged', diverged)),
      foreign: (key) => this.#reportOnce(new ReducerError('foreign-key', foreign(key))),
    })
  }

  /** A first visit writes nothing on the box's copy (R4). Its actions wait as those before the load do. */
  get mayWrite(): boolean {
    return this.isLoaded && !this.view.fault && !this.#port.stop.signal.aborted && !this.#port.peer.copy
  }

  /** The game in the store. Null before the load, during a fault, and while a merge or a migration is due. */
  get stored(): Game<S> | null {
    return this.mayWrite && !this.view.isPlan ? this.mirror.history.game : null
  }

  /** Resolves when the handle's writes are given up, and rejects when `stop` aborts or the room fails. */
  async follow(): Promise<void> {
    const { room, peer, stop, loading, statusChanged } = this.#port
    statusListenersOf(room).add(statusChanged)
    const unfollow = peer.unmerged.follow((writes) => {
      if (this.copies.take(writes)) this.refresh()
    })
    // An app that reads `room.unmerged` once has to find the copies that cannot be merged.
    const release = peer.unmerged.hold(this.#port.prefix)
    let changes: Change[] = []
    let isFirst = true
    try {
      for await (const change of this.#watch()) {
        changes.push(change)
        if (!change.last) continue
        const count = changes.length
        // A first visit may have no worker to ask yet (R4).
        const copy = isFirst && change.position.revision === 0 ? peer.copy : undefined
        // The list has to be as new as the game that the mirror gets.
        if (copy) this.list = listIn(copy)
        else if (isFirst || change.resync || changes.some((one) => this.#isOtherHead(one))) this.#readList()
        if (change.resync && !isFirst) await this.#port.resyncing?.()
        await this.#listRead
        const latest = this.#commit(changes)
        changes = []
        if (isFirst) {
          // The clock goes on from the game's last action.
          this.view = this.#look()
          if (!copy) await loading?.()
          await this.#listRead
        }
        this.isLoaded = !stop.signal.aborted
        this.#unapplied -= count
        this.#update(latest, change.resync === true)
        if (isFirst && this.view.hasSpentCopy && room.status === 'ready') void this.review().then(release)
        else if (isFirst) release()
        isFirst = false
      }
    } finally {
      statusListenersOf(room).delete(statusChanged)
      unfollow()
      release()
      this.isLoaded = false
      this.#isEnded = true
      // The app may keep its closed games.
      this.list = emptyList
      this.mirror.forgetPoints()
      for (const look of this.#waiting) look(true)
    }
  }

  /** Takes one change ahead, so that `isBehind` also knows of one that arrives while `follow` waits for the worker. */
  async *#watch(): AsyncGenerator<Change> {
    const { store, prefix, stop } = this.#port
    const watch = store.watch(prefix, { from: 0, signal: stop.signal })
    const take = (): Promise<IteratorResult<Change>> => {
      const next = watch.next()
      // The loop below gets the error.
      next.then(
        () => this.#unapplied++,
        () => {},
      )
      return next
    }
    for (let next = take(), one = await next; !one.done; one = await next) {
      next = take()
      yield one.value
    }
  }

  /** True while the page has got changes that its game lacks, as for a moment after a fork or a merge. */
  get isBehind(): boolean {
    return this.isLoaded && this.#unapplied > 0
  }

  /** Resolves after the next change of `view`, or at the end. */
  nextView(): Promise<void> {
    return new Promise((resolve) => {
      const look = (): void => resolve(void this.#waiting.delete(look))
      this.#waiting.add(look)
    })
  }

  /** The format in which this page writes has risen. */
  lookAgain(): void {
    this.#update([], false)
  }

  /** Reads the room's list of deleted games, and then looks at the copies again. */
  refresh(): void {
    if (this.copies.isEmpty) return
    this.#readList()
    void this.#listRead.then(() => this.#update([], false))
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

  /** The game was deleted at this revision. Resolves when this page has seen that. */
  deleted(revision: number): Promise<void> {
    const { parts, batches } = this.mirror
    // A copy that `migrate` fails on would keep the new game from loading.
    if (this.view.fault) for (const id of this.copies.ids) this.copies.end(id, 'merged')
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

  #readList(): void {
    const keep = (list: DeletedList): void => {
      this.list = list
    }
    // The watch tells of a room that has ended.
    this.#listRead = readList(this.#port.store, { consistency: 'local' }).then(keep, () => {})
  }

  #isOtherHead(change: Change): boolean {
    if (change.type === 'resync' || change.key !== this.#port.prefix + headKey) return false
    return change.type === 'delete' || readHead(change.value)?.id !== this.mirror.head?.id
  }

  #commit(changes: readonly Change[]): readonly Played[] {
    const { mirror } = this
    for (const change of changes) {
      if (change.type === 'resync') mirror.clear()
      else if (change.type === 'delete') mirror.delete(change.key.slice(this.#port.prefix.length))
      else mirror.set(change.key.slice(this.#port.prefix.length), change.value, change.revision)
    }
    const latest = mirror.commit()
    const now = this.#port.clock.now().monotonic
    if (now >= this.#forgotAt + forgetEvery) {
      this.#forgotAt = now
      this.mirror.forgetOldPoints()
    }
    return latest
  }

  #update(latest: readonly Played[], isResync: boolean): void {
    if (!this.isLoaded) return
    const view = this.#look()
    const { fault } = view
    const isSteady = view.game === this.view.game
    const mayPass = fault?.reason === 'unreadable' && this.mirror.head !== null && !isResync
    this.view = view
    if (fault && !mayPass) this.#reportOnce(fault)
    else if (fault)
      this.#port.clock.after(partsWithin, () => this.isLoaded && this.view.fault === fault && this.#reportOnce(fault))
    this.#port.changed(view, fault ? [] : isSteady ? latest : view.game.recent, isResync)
    for (const look of this.#waiting) look(isResync)
  }

  #look(): View<S> {
    const { mirror, copies } = this
    const { version, format } = this.#port.engine
    const still = { game: this.view.game, isPlan: false, hasSpentCopy: false }
    const highest = Math.max(mirror.head?.version ?? 0, copies.version)
    if (highest > version) return { ...still, fault: outdatedError(highest, version) }
    if (mirror.fault) return { ...still, fault: mirror.fault }
    const { game } = mirror.history
    // A game of format 1 counts as version 0, and the mirror has migrated it.
    const isOld = game.ids.length > 0 && ((mirror.head?.version ?? 0) < version || formatOf(game.point.seed) < format)
    if (!isOld && copies.isEmpty) return { ...still, game, fault: null }
    try {
      const settled = mirror.settled()
      const { game: merged, spent, added } = copies.mergeInto(settled, mirror, this.list)
      const isPlan = isOld || merged !== settled
      const hasSpentCopy = spent.size > 0 || (merged === settled && copies.lists.size > 0)
      const deleted = isPlan && !copies.isEmpty && { deleted: { list: this.list, added } }
      return { game: isPlan ? merged : game, isPlan, hasSpentCopy, fault: null, ...deleted }
    } catch (fault) {
      if (!isFault(fault)) throw fault
      return { ...still, fault }
    }
  }

  async #readAndEnd(): Promise<Game<S> | null> {
    const { copies } = this
    const { store, engine, name } = this.#port
    const [asked, askedLists] = [copies.ids, [...copies.lists]]
    const [stored, list] = await Promise.all([
      readMirror(store, engine, name),
      copies.isEmpty ? emptyList : readList(store),
    ])
    if (stored.fault || Math.max(stored.head?.version ?? 0, copies.version) > engine.version) return null
    const game = stored.settled()
    const merged = copies.mergeInto(game, stored, list)
    const spent = [...merged.spent].filter(([id]) => asked.includes(id))
    const lists = merged.game === game ? askedLists : []
    const news = newTo(
      list,
      lists.flatMap(([, deletions]) => deletions),
    )
    const free = await this.#freeNames(news)
    const added = news.filter(({ name }) => name === engine.name || free.includes(name))
    // This tab may still be in the copy's own history. Without a later write, the copy that this history
    // leaves when it ends would count as the deleted one.
    let touch = spent.some(([, as]) => as === 'merged') ? touchOf(this.#port.prefix, stored) : null
    if (lists.length > 0 && (added.length > 0 || news.length === 0)) {
      const heads = free.map((name) => ({ key: prefixOf(name) + headKey, revision: 0 }))
      const own = { key: this.#port.prefix + headKey, revision: stored.parts.get(headKey)?.revision ?? 0 }
      touch = withList({ ...touch, compare: [own, ...heads, ...(touch?.compare ?? [])] }, list, added)
    }
    // The watch does not tell of a change of the list.
    if (touch && !(await store.transact(touch, { whenNoQuorum: 'wait' })).succeeded)
      return lists.length > 0 ? this.#readAndEnd() : null
    for (const [id, as] of spent) copies.end(id, as)
    for (const [id] of lists) copies.endList(id, added.length === news.length)
    if (lists.length > 0 && !copies.isEmpty) this.refresh()
    else if (spent.length + lists.length > 0) this.#update([], false)
    return copies.ids.length === 0 && merged.game === game ? game : null
  }

  /** The other games among these of which neither the room nor this browser has a state, so that no reducer has to end one. */
  async #freeNames(deletions: readonly Deletion[]): Promise<string[]> {
    const { store, engine } = this.#port
    const all = [...new Set(deletions.map(({ name }) => name))]
    const names = all.filter((name) => name !== engine.name && !this.copies.isWaiting(name)).slice(0, othersMax)
    const heads = await Promise.all(names.map((name) => store.get(prefixOf(name) + headKey, { whenNoQuorum: 'wait' })))
    return names.filter((_, i) => !heads[i])
  }

  #reportOnce(error: Fault): void {
    if (!this.#reported.has(error.message)) this.#port.report(error)
    this.#reported.add(error.message)
  }
}
