/** `Replica`, the implementation of `Replicated`: it joins the room's game with this page's pending actions. */
import { endWithBlock } from '../../client/disposal.js'
import type { EntryPeer } from '../../client/entry-peer.js'
import { type ComityError, LimitExceededError, RoomLeftError } from '../../client/errors.js'
import { LoadableValue, report, type Unsubscribe } from '../../client/observable.js'
import type { TextStorage } from '../../client/page/platform.js'
import type { Room } from '../../client/room.js'
import type { Unmerged } from '../../client/unmerged.js'
import {
  type Action,
  type ActionKind,
  type Content,
  contentOf,
  doubtOf,
  encodeContent,
  observerMark,
  type Played,
} from '../game/action.js'
import { ActionRefusedError, isOutcomeUnknown, isStoreFull } from '../game/errors.js'
import { type Game, outdatedMessage } from '../game/game.js'
import { nameOf } from '../game/hash.js'
import { patchOf } from '../game/patch.js'
import { isSamePoint, type Point } from '../game/point.js'
import type { Engine, Result } from '../game/rules.js'
import { formatOf } from '../game/seed.js'
import type { ConfirmedAction, DroppedAction, Replicated } from '../replicated.js'
import { type DeletedList, hasAction, readList } from '../stored/deleted.js'
import { batchKey, encodeBatch, prefixOf } from '../stored/format.js'
import { batchOf, deleteGame } from '../stored/transactions.js'
import { Announcer } from './announcer.js'
import { GameClock } from './clock.js'
import { Dropped } from './dropped.js'
import { assignToDeleted, isFirst, lastDeletionOf } from './first-actions.js'
import { Follower, type View } from './follower.js'
import { type Audience, type GuestPort, guestPortKey } from './guest-port.js'
import { GuestUsers } from './guest-users.js'
import { OnlineWatch } from './online.js'
import { Outbox, type Pending } from './outbox.js'
import { Saved, type SavedAction } from './saved.js'
import { Writer } from './writer.js'

/** Most pending actions. Each action of another page makes this page predict all of them again. */
const pendingMax = 10_000

export type ReducerRoom = Pick<
  Room,
  'store' | 'user' | 'status' | 'members' | 'metrics' | 'addEventListener' | 'removeEventListener'
>

export interface Setup<S, A> {
  readonly room: ReducerRoom
  readonly peer: EntryPeer
  readonly engine: Engine<S, A>
  readonly online: ((users: string[]) => A) | undefined
  readonly onError: (error: ComityError) => void
  /** `isByCall`: the app has called `close()`, and the page may stay in the room. */
  readonly onClosed: (isByCall: boolean) => void
}

export class Replica<S, A> extends LoadableValue<S> implements Replicated<S, A> {
  readonly #setup: Setup<S, A>
  readonly #prefix: string
  /** This page's name as a writer, and its first one as an author. */
  readonly #name: string
  readonly #follower: Follower<S, A>
  readonly #writer: Writer<S, A>
  readonly #outbox: Outbox<S>
  readonly #saved: Saved
  readonly #dropped: Dropped<A>
  readonly #announcer: Announcer<S, A>
  readonly #online: OnlineWatch | null
  readonly #clock: GameClock
  readonly #stop = new AbortController()
  /** The confirmed point that the pending actions were predicted from. Null until the reducer has loaded. */
  #basis: Point<S> | null = null
  /** What subscribers have been told of, besides the state. */
  #shown: readonly unknown[] = []
  /** Settles when the last dispatch has. */
  #lastDispatch: Promise<void> = Promise.resolve()
  /** The calls that wait for a deletion, or null without one. Each gets the error of that deletion, if it has failed. */
  #held: ((error: unknown) => void)[] | null = null
  /** How many of them are dispatches. */
  #heldActions = 0
  /** When the adopted actions were dispatched whose pages had not loaded, ms of wall time. */
  readonly #unstamped = new WeakMap<Pending<S>, number>()
  readonly #audiences = new Set<Audience>()
  /** Null without the option `online`, and while the game can have no guests. */
  #guestUsers: GuestUsers | null = null
  /** The seed of the stored game. */
  #seed = ''
  #batches = 0
  /** The highest position in a key of this page. A merge can lower that of the game. */
  #position = 0
  #isFlushDue = false
  /** The read of the majority's list of deleted games, for `#mayBegin`. */
  #listRead: 'due' | 'running' | 'fresh' = 'due'
  /** What the app has done with this object. `glanced`: it has only read `current` before the load. */
  #use: 'none' | 'glanced' | 'used' = 'none'

  constructor(setup: Setup<S, A>) {
    super(setup.engine.initial.state)
    const { room, peer, engine, onError } = setup
    const { clock } = peer.connection
    const tell = (error: ComityError): void => queueMicrotask(() => onError(error))
    const draw = (): string => nameOf(peer.platform.randomAuthor())
    this.#setup = setup
    this.#prefix = prefixOf(engine.name)
    this.#name = draw()
    this.#saved = new Saved(() => storageOf(peer), peer.localName, engine.name, tell)
    this.#dropped = new Dropped(clock, tell)
    this.#announcer = new Announcer(engine)
    this.#follower = new Follower({
      ...{ room, peer, engine, writer: this.#name, report: tell },
      loading: () => this.#clock.read(),
      changed: (view, latest, isResync) => this.#confirm(view, latest, isResync),
    })
    const { mirror } = this.#follower
    this.#clock = new GameClock(clock, room, () => {
      const { point, shift } = this.#follower.view.game
      return { time: point.time, shift }
    })
    this.#writer = new Writer({
      ...{ room, clock, engine, mirror, draw, prefix: this.#prefix, name: this.#name },
      mayWrite: () => this.#mayWrite,
      view: () => this.#follower.view,
      hasPending: () => this.#outbox.pending.length > 0,
      seed: () => this.#saved.seed(engine, peer.platform.randomAuthor),
      wrote: (error) => {
        if (error) this.#refused(error)
        this.#serve()
      },
      overtaken: () => this.#follower.refresh(),
    })
    this.#outbox = new Outbox(this.#name, {
      stored: () => this.#stored,
      history: () => peer.connection.status?.history,
      isReady: () => room.status === 'ready',
      open: () => (mirror.head !== null || this.#mayBegin()) && this.#writer.openHead() !== null,
      write: (actions) => this.#write(actions),
      review: () => this.#review(),
      renamed: (before, one) => {
        this.#saved.remove(before)
        this.#save(one)
      },
      // Without that entry the refusal counts as a verdict, which is safe.
      doubted: (action) => queueMicrotask(() => this.#submit('dismiss', { value: [doubtOf(action)] }).catch(() => {})),
      dropped: () => this.#predictAll(),
    })
    this.#online = setup.online ? this.#watchOnline(setup.online) : null
    for (const saved of this.#saved.actionsOf(room.user)) this.#adopt(saved)
    this.dispatch = this.dispatch.bind(this)
    endWithBlock(this, 'dispose', () => this.close())
    void this.#follow()
  }

  declare [Symbol.dispose]: () => void

  override get current(): S {
    this.#use = this.#basis || this.#use === 'used' ? 'used' : 'glanced'
    return super.current
  }

  /** True if the app has read `initial` from this object and nothing else, as a render that React discards does. */
  get seemsDiscarded(): boolean {
    return this.#use === 'glanced' && this.#basis !== null
  }

  get confirmed(): S {
    if (this.#basis) this.#use = 'used'
    return (this.#basis ?? this.#setup.engine.initial).state
  }

  get pending(): number {
    return this.#outbox.dispatched + this.#heldActions
  }

  get outdated(): boolean {
    return this.#follower.view.fault?.reason === 'outdated'
  }

  get dropped(): readonly DroppedAction<A>[] {
    this.#dropped.isRead = true
    return this.#dropped.list
  }

  dispatch(value: A): Promise<void> {
    this.#use = 'used'
    const held = this.#held
    if (!held) return this.#submit('app', { value })
    return new Promise((resolve, reject) => {
      this.#checkSpace()
      const copy = contentOf<A>({ bytes: encodeContent({ value }) }).value
      this.#heldActions += 1
      held.push((cause) => {
        this.#heldActions -= 1
        if (!cause) resolve(this.dispatch(copy))
        else if (!isOutcomeUnknown(cause)) reject(cause)
        else reject(new ActionRefusedError('the action was for a new game, and delete() has failed', { cause }))
      })
      this.#show()
    })
  }

  async dismiss(ids: readonly string[]): Promise<void> {
    if (!Array.isArray(ids) || ids.some((id) => typeof id !== 'string'))
      throw new TypeError('ids: expected an array with ids of dropped')
    const { saved, stored } = this.#dropped.hide(ids)
    for (const action of saved) this.#saved.remove(action)
    this.#show()
    try {
      if (stored.length > 0) await this.#submit('dismiss', { value: stored })
    } finally {
      this.#dropped.unhide(stored)
      this.#show()
    }
  }

  async delete(): Promise<void> {
    const { room, peer, engine } = this.#setup
    if (this.#held) return new Promise((resolve) => this.#held?.push(() => resolve(this.delete())))
    const held: ((error: unknown) => void)[] = []
    let failure: unknown
    this.#held = held
    try {
      await this.#lastDispatch
      this.#stop.signal.throwIfAborted()
      const { game, fault } = this.#follower.view
      if (this.outdated) throw fault
      const id = nameOf(peer.platform.randomAuthor())
      await this.#follower.deleted(await deleteGame(room.store, engine, game, id))
    } catch (error) {
      failure = error
      throw error
    } finally {
      this.#held = null
      for (const call of held) call(failure)
      this.#show()
    }
  }

  now(): number {
    return this.#clock.now()
  }

  onAction(listener: (confirmed: ConfirmedAction<S, A>) => void, options?: { signal?: AbortSignal }): Unsubscribe {
    this.#use = 'used'
    return this.#announcer.listen(listener, options)
  }

  unmergedStates(writes: readonly Unmerged[]): S[] {
    return this.#follower.copies.statesIn(writes)
  }

  close(): void {
    this.#writer.close()
    this.#end(new RoomLeftError('this reducer is closed: call replicate() again to use it'), true)
  }

  /** For `shareGame` of `comity/guests`. */
  get [guestPortKey](): GuestPort<S, A> {
    const { room, peer, engine, online } = this.#setup
    return {
      ...{ peer, engine, online, signal: this.#stop.signal },
      stored: () => this.#stored,
      hasFault: () => this.#follower.view.fault !== null,
      review: () => this.#follower.review(),
      wasDeleted: async (id) => hasAction(await readList(room.store, { consistency: 'local' }), id),
      now: () => this.now(),
      write: (action) => this.#writeForGuest(action),
      usersChanged: () => this.#guestUsers?.ownChanged(),
      attach: (audience) => {
        engine.hasGuests = true
        this.#predictAll()
        this.#follower.lookAgain()
        this.#audiences.add(audience)
        return () => {
          this.#audiences.delete(audience)
          this.#guestUsers?.ownChanged()
        }
      },
    }
  }

  get #stored(): Game<S> | null {
    return this.#mayWrite && !this.#follower.view.isPlan ? this.#follower.mirror.history.game : null
  }

  get #mayWrite(): boolean {
    return this.#basis !== null && !this.#follower.view.fault && !this.#stop.signal.aborted
  }

  async #follow(): Promise<void> {
    const { room } = this.#setup
    const onStatus = (): void => {
      void this.#clock.read()
      this.#serve()
    }
    room.addEventListener('statuschange', onStatus)
    try {
      await this.#follower.follow(this.#stop.signal)
      this.#end(new RoomLeftError())
    } catch (error) {
      this.#end(error)
    }
    room.removeEventListener('statuschange', onStatus)
  }

  #submit(kind: ActionKind, content: Content<unknown>, id = this.#outbox.next): Promise<void> {
    return new Promise((resolve, reject) => {
      const { room, engine } = this.#setup
      const { game, fault } = this.#follower.view
      this.#stop.signal.throwIfAborted()
      if (fault) throw fault
      this.#checkSpace()
      const action = { ...id, kind, user: room.user, version: engine.version, time: 0, bytes: encodeContent(content) }
      let ended = (): void => {}
      const end = (isKept: boolean): void => {
        if (!isKept) this.#saved.remove(one.action)
        ended()
      }
      const one: Pending<S> = {
        ...unsent(action, game),
        resolve: () => resolve(end(false)),
        reject: (error) => {
          // The next page sends an action that was on its way when this one ended.
          end(this.#stop.signal.aborted && isOutcomeUnknown(error))
          // The outbox is in the middle of a change.
          if (kind === 'app') queueMicrotask(() => this.#spendDice(error))
          reject(error)
        },
      }
      const before = this.#outbox.pending.at(-1)?.predicted?.point ?? this.#basis
      const refusal = before && this.#predict(before, one).refusal
      if (refusal && kind === 'app') this.#spendDice(refusal)
      if (refusal) throw refusal
      const last = new Promise<void>((resolve) => {
        ended = resolve
      })
      if (kind !== 'online') this.#lastDispatch = last
      this.#outbox.add(one)
      this.#save(one)
      this.#flushSoon()
      this.#show()
    })
  }

  /** The guest saves the action, and sends it again if this page ends. */
  #writeForGuest(action: Action): Promise<void> {
    return new Promise((resolve, reject) => {
      const { game } = this.#follower.view
      const one: Pending<S> = { ...unsent(action, game), resolve, reject }
      this.#predict(this.#outbox.pending.at(-1)?.predicted?.point ?? game.point, one)
      this.#outbox.add(one)
      this.#flushSoon()
      // The app's subscribers may end the guest's visit, whose member is in the middle of a change.
      queueMicrotask(() => this.#show())
    })
  }

  #checkSpace(): void {
    if (this.#outbox.pending.length + this.#heldActions >= pendingMax)
      throw new LimitExceededError(`this page has ${pendingMax} pending actions`, 'pendingActions', pendingMax)
  }

  /** If `reduce` has drawn and then refused, the user's next try gets other dice. The refused action stays out. */
  #spendDice(refusal: unknown): void {
    // Without it the next try has the same dice, and spends them.
    if (this.#setup.engine.refusedDraws.has(refusal as object)) this.#submit('dismiss', { value: null }).catch(() => {})
  }

  #save(one: Pending<S>): void {
    if (one.action.kind === 'online') return
    const { clock, status } = this.#setup.peer.connection
    const history = one.history ?? (status?.phase === 'ready' ? status.history : undefined)
    const { view, list } = this.#follower
    const game = one.game ?? view.game.ids[0] ?? null
    const known = game === null && this.#basis ? lastDeletionOf(list, this.#setup.engine.name) : undefined
    const lastDeletion = one.lastDeletion ?? known
    this.#saved.put({ ...one, game, history, lastDeletion }, view.game.position, clock.now().wall)
  }

  #noteDeleted(list: DeletedList): void {
    assignToDeleted(this.#outbox.pending, list, this.#setup.engine.name)
    if (!this.#follower.mirror.head) this.#saved.forgetSeedOf(list)
  }

  /**
   * Whether the pending actions may begin a game. The watch may be behind the whole life of one. So a first action
   * that may have been written before waits for the majority's list of deleted games.
   */
  #mayBegin(): boolean {
    if (this.#listRead === 'fresh' || !this.#outbox.pending.some((one) => one.isInDoubt && isFirst(one))) return true
    if (this.#listRead === 'due') void this.#readList()
    return false
  }

  async #readList(): Promise<void> {
    this.#listRead = 'running'
    // The watch tells of a room that has ended, and of another history.
    const list = await readList(this.#setup.room.store).catch(() => null)
    if (list && this.#mayWrite) {
      this.#listRead = 'fresh'
      this.#noteDeleted(list)
      this.#predictAll()
      this.#serve()
    }
    this.#listRead = 'due'
  }

  /** Takes over an action of an earlier page. No dispatch waits for it, so `dropped` tells if it fails. */
  #adopt(saved: SavedAction): void {
    const { engine } = this.#setup
    if (saved.action.version > engine.version) return
    const one: Pending<S> = {
      ...{ ...saved, predicted: null, stage: 'unsent', isInDoubt: true },
      action: engine.convert(saved.action) ?? saved.action,
      resolve: () => this.#saved.remove(one.action),
      reject: (error) => {
        const { action } = one
        const { message } = error as Error
        // It stays saved for a page that can write it.
        if (this.#stop.signal.aborted || this.#follower.view.fault) return
        if (action.kind !== 'app') return this.#saved.remove(action)
        const isOld = action.version < engine.version
        const isUnknown = isOutcomeUnknown(error) || (isOld && this.#outbox.mayBeElsewhere(one))
        this.#dropped.add({
          action,
          message,
          reason: isUnknown ? 'unknown' : isOld ? 'outdated' : 'refused',
        })
      },
    }
    if (one.action.time === 0) this.#unstamped.set(one, saved.savedAt)
    this.#outbox.add(one)
  }

  #watchOnline(online: (users: string[]) => A): OnlineWatch {
    const { room, peer } = this.#setup
    let next = { author: observerMark + this.#name.slice(1), count: 0 }
    /** The users of the last report that has failed, and the point that it met. It is offered again at another one. */
    let failed = ''
    const watch = new OnlineWatch({
      room,
      peer,
      known: () => {
        const isFree = this.#mayWrite && !this.#outbox.pending.some(({ action }) => action.kind === 'online')
        return isFree ? this.#follower.view.game.point.online[0] : null
      },
      guests: () => this.#guestUsers?.all ?? [],
      report: (users) => {
        const { authors, point } = this.#follower.view.game
        const { hash, time } = this.#outbox.pending.at(-1)?.predicted?.point ?? point
        const key = JSON.stringify([users, point.online[0], hash, time])
        if (key === failed) return
        // A merge or a deletion has taken this author's reports away, and `onAction` tells no id twice.
        if (authors.next(next.author) !== next.count)
          next = { author: observerMark + nameOf(peer.platform.randomAuthor()).slice(1), count: 0 }
        try {
          const content = { value: online([...users]), online: [users, point.online[1]] } as const
          encodeContent(content)
          const { length } = this.#outbox.pending
          // Another page may report the change first, and `reduce` may refuse it. Both are no fault.
          this.#submit('online', content, next).catch((error) => {
            if (isStoreFull(error)) failed = key
          })
          if (this.#outbox.pending.length > length) next = { ...next, count: next.count + 1 }
          else failed = key
        } catch (error) {
          failed = key
          report(error)
        }
      },
    })
    room.members.subscribe(() => watch.look(), { signal: this.#stop.signal })
    return watch
  }

  #watchGuests(online: OnlineWatch): GuestUsers {
    const { room, peer, engine } = this.#setup
    return new GuestUsers({
      channel: (room as Room).channel<readonly string[]>(`comity:players/${nameOf(engine.name)}`),
      clock: peer.connection.clock,
      signal: this.#stop.signal,
      own: () => [...new Set([...this.#audiences].flatMap((audience) => audience.users()))],
      changed: () => online.look(),
    })
  }

  #confirm(view: View<S>, latest: readonly Played[], isResync: boolean): void {
    const { room, engine } = this.#setup
    const { mirror, copies } = this.#follower
    const { game, fault } = view
    const before = this.#basis
    const { seed } = mirror.history.game.point
    if (mirror.head && seed !== this.#seed) this.#saved.forgetSeed()
    this.#seed = seed
    if (this.#online && (engine.hasGuests || formatOf(game.point.seed) > 2))
      this.#guestUsers ??= this.#watchGuests(this.#online)
    const expected = this.#outbox.settle(mirror.history.game).at(-1)?.predicted?.point ?? before
    this.#noteDeleted(this.#follower.list)
    if (isResync) this.#outbox.repeat()
    // The page may be in another group now.
    if (isResync) for (const { resolve } of this.#outbox.take(({ action }) => action.kind === 'online')) resolve()
    if (isResync && before) void this.#clock.read()
    const isRead = fault?.reason === 'outdated' && copies.ids.length === 0
    if (fault) this.#outbox.end(fault, isRead)
    const isOld = ({ action }: Pending<S>): boolean => action.version < engine.version && !game.authors.has(action)
    // Until the migration is stored, an earlier write of such an action can still arrive.
    const old = view.isPlan ? [] : this.#outbox.take(isOld)
    for (const { action, reject } of old) reject(new Error(outdatedMessage(action.version, engine.version)))
    const isSame = (other: Point<S> | null): boolean => other !== null && isSamePoint(other, game.point)
    // A checkpoint makes this page compute some states again, and the app should not see those as new.
    this.#basis = before && isSame(before) ? { ...game.point, state: before.state } : game.point
    // The next plan may drop other actions, so only the stored notices are final.
    if (!view.isPlan || !before) this.#dropped.show((view.isPlan ? mirror.history.game : game).notices, room.user)
    if (isSame(expected) && !view.isPlan && !isResync) this.#show()
    else this.#predictAll()
    if (before) this.#announcer.tell(latest, before, game.point)
    else this.#announcer.begin(game)
    // The next page has to know which game the dispatches from before the load were for.
    if (!before) for (const one of this.#outbox.pending) if (isFirst(one) && !one.isInDoubt) this.#save(one)
    if (view.hasSpentCopy) void this.#review()
    this.#serve()
  }

  #serve(): void {
    this.#outbox.send()
    this.#writer.serve()
    this.#online?.look()
    for (const audience of this.#audiences) audience.changed()
  }

  #predict(before: Point<S>, one: Pending<S>): Result<S> {
    const { engine, peer } = this.#setup
    if (!one.predicted && one.action.time === 0) {
      const { wall } = peer.connection.clock.now()
      // The room's clock is never faster than the wall's, so the action is at least that old.
      const age = Math.max(0, wall - (this.#unstamped.get(one) ?? wall))
      one.action = { ...one.action, time: Math.max(0, Math.floor(this.now() - age)) }
    }
    const point = engine.takesSeed(before.seed)
      ? before
      : { ...before, seed: this.#saved.seed(engine, peer.platform.randomAuthor) }
    // A merge that is not stored yet may have the action already.
    one.predicted =
      this.#follower.view.game.authors.has(one.action) || one.action.version < engine.version
        ? { ...one.action, outcome: 'same', dice: null, point, refusal: null }
        : engine.step(point, one.action)
    return one.predicted
  }

  #predictAll(): void {
    let point = this.#basis
    if (!point) return
    for (const one of this.#outbox.pending) point = this.#predict(point, one).point
    this.#show()
  }

  #show(): void {
    if (!this.#basis) return
    const shown = [this.pending, this.outdated, this.#dropped.list]
    // Without a value `set` calls the subscribers even if the state is the same object.
    if (shown.some((one, i) => one !== this.#shown[i]) && !this.#stop.signal.aborted) this.hasValue = false
    this.#shown = shown
    this.set((this.#outbox.pending.at(-1)?.predicted?.point ?? this.#basis).state)
  }

  /** The dispatches of one task share one write. */
  #flushSoon(): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    queueMicrotask(() => {
      this.#isFlushDue = false
      this.#serve()
    })
  }

  async #write(actions: readonly Result<S>[]): Promise<boolean> {
    const { room } = this.#setup
    const { mirror } = this.#follower
    const { position, chain, point, authors } = mirror.history.game
    const head = this.#writer.openHead()
    if (!head) return false
    const { state, hash } = actions.at(-1)?.point ?? point
    const value = encodeBatch({
      ...{ game: head.id, version: head.version, writer: this.#name, shift: this.#clock.shift, actions },
      saw: [chain, point.hash],
      after: authors.last,
      result: [hash, patchOf(point.state, state)],
    })
    this.#position = Math.max(this.#position, position)
    const set = this.#prefix + batchKey(this.#position, this.#name, this.#batches++)
    try {
      const transaction = batchOf(this.#prefix, head, { set, value }, actions)
      return (await room.store.transact(transaction, { whenNoQuorum: 'wait' })).succeeded
    } catch (error) {
      if (!isStoreFull(error)) throw error
      return this.#writer.squeeze(actions.map(stampOf))
    }
  }

  /** The store has refused a write without which no action can go in. */
  #refused(error: unknown): void {
    const hasPending = this.#outbox.pending.length > 0
    if (hasPending) this.#outbox.fail(error)
    else if (isStoreFull(error)) queueMicrotask(() => this.#setup.onError(error))
  }

  async #review(): Promise<void> {
    const asked = [...this.#outbox.pending]
    const game = await this.#follower.review()
    if (!game || !this.#outbox.rejoin(asked, game)) return
    this.#predictAll()
    this.#serve()
  }

  #end(error: unknown, isByCall = false): void {
    if (this.#stop.signal.aborted) return
    this.#stop.abort(error)
    this.#outbox.end(error)
    this.#writer.serve()
    this.#online?.stop()
    this.#dropped.stop()
    this.#announcer.end()
    this.#show()
    this.end(error)
    this.#setup.onClosed(isByCall)
  }
}

function unsent<S>(action: Action, { ids }: Game<S>): Omit<Pending<S>, 'resolve' | 'reject'> {
  return {
    action,
    game: ids[0] ?? null,
    sentAt: null,
    predicted: null,
    stage: 'unsent',
    isInDoubt: false,
    history: undefined,
  }
}

function stampOf({ author, count, user, time, version, kind, bytes }: Action): Action {
  return { author, count, user, time, version, kind, bytes }
}

/** Null for a room in memory, and in Node. Throws if the browser does not allow `localStorage`. */
function storageOf({ storage, platform }: EntryPeer): TextStorage | null {
  if (storage === 'memory') return null
  if (platform.textStorage) return platform.textStorage()
  if (typeof document === 'undefined') return null
  if (localStorage === null) throw new TypeError('it is null, as in a WebView without DOM storage')
  return localStorage
}
