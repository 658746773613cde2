/** `Replica`, the object that the app holds. It passes calls on to the game's parts, and tells subscribers of changes. */

import { endWithBlock } from '../../client/disposal.js'
import { RoomLeftError } from '../../client/errors.js'
import { checkNoOptions } from '../../client/ignored-options.js'
import { LoadableValue, report, type Unsubscribe } from '../../client/observable.js'
import type { Unmerged } from '../../client/unmerged.js'
import type { ConfirmedAction, DroppedAction, Replicated } from '../replicated.js'
import { hasAction, readList } from '../stored/deleted.js'
import type { Context } from './context.js'
import { type GuestPort, guestPortKey } from './guest-port.js'
import { Player } from './player.js'

export class Replica<S, A> extends LoadableValue<S> implements Replicated<S, A> {
  readonly #player: Player<S, A>
  /** `isByCall`: the app has called `close()`, and the page may stay in the room. */
  readonly #onClosed: (isByCall: boolean) => void
  /** What subscribers have been told of, besides the state. */
  #shown: readonly unknown[] = []
  /** What the app has done with this object. `glanced`: it has only read `current` before the load. */
  #use: 'none' | 'glanced' | 'used' = 'none'
  readonly #onDropped: ((dropped: DroppedAction<A>) => void) | undefined
  /** The ids of the entries that `onDropped` has got. */
  readonly #told = new Set<string>()

  constructor(
    context: Context<S, A>,
    onClosed: (isByCall: boolean) => void,
    onDropped?: (dropped: DroppedAction<A>) => void,
  ) {
    super(context.engine.initial.state)
    this.#onDropped = onDropped
    this.#player = new Player(context, () => this.#show())
    this.#player.dropped.dismiss = (ids) => this.dismiss(ids)
    this.#onClosed = onClosed
    this.dispatch = this.dispatch.bind(this)
    endWithBlock(this, 'dispose', () => this.close())
    const end = (error: unknown = new RoomLeftError()): void => this.#end(error)
    this.#player.follower.follow().then(end, end)
    const { scope, stop } = context
    const leave = (): void => {
      this.end()
      this.#player.announcer.end()
      scope.afterWrites(end)
    }
    // A game that is opened after `leave()` ends once `replicate` has returned it, and earlier writes have settled.
    if (scope.isLeft) queueMicrotask(leave)
    else
      for (const forget of [scope.whenLeft(leave), scope.writing.whenLeft(end)])
        stop.signal.addEventListener('abort', forget)
  }

  declare [Symbol.dispose]: () => void

  override get current(): S {
    this.#use = this.#player.predictor.basis || this.#use === 'used' ? 'used' : 'glanced'
    return super.current
  }

  /** True if the app has read `initial` from this object and nothing else, as a render that React discards does. */
  get seemsDiscarded(): boolean {
    return this.#use === 'glanced' && this.#player.predictor.basis !== null
  }

  get confirmed(): S {
    if (this.#player.predictor.basis) this.#use = 'used'
    return (this.#player.predictor.basis ?? this.#player.context.engine.initial).state
  }

  get pending(): number {
    return this.#player.outbox.dispatched + this.#player.dispatcher.heldActions
  }

  get outdated(): boolean {
    return this.#player.follower.view.fault?.reason === 'outdated'
  }

  get dropped(): readonly DroppedAction<A>[] {
    this.#player.dropped.isRead = true
    return this.#player.dropped.list
  }

  dispatch(value: A, options?: unknown): Promise<void> {
    try {
      checkNoOptions(options, 'dispatch()')
    } catch (error) {
      return Promise.reject(error)
    }
    this.#use = 'used'
    return this.#write(() => this.#player.dispatcher.dispatch(value))
  }

  async dismiss(ids: readonly string[]): Promise<void> {
    if (!Array.isArray(ids) || ids.some((id) => typeof id !== 'string'))
      throw new TypeError('ids: expected an array with ids of dropped')
    const { saved, stored } = this.#player.dropped.hide(ids)
    for (const action of saved) this.#player.saved.remove(action)
    this.#show()
    try {
      if (stored.length > 0) await this.#write(() => this.#player.dispatcher.submit('dismiss', { value: stored }))
    } finally {
      this.#player.dropped.unhide(stored)
      this.#show()
    }
  }

  /**
   * Passes each new entry of `dropped` to `onDropped`, and dismisses it. If `onDropped` throws, the page reports that as
   * an uncaught error, and the entry stays for the user's next page. React's hook calls this too.
   */
  tellDropped(onDropped: (dropped: DroppedAction<A>) => void): void {
    const { context, predictor } = this.#player
    if (!predictor.basis || context.stop.signal.aborted || context.scope.isLeft) return
    const shown: string[] = []
    for (const entry of this.dropped) {
      if (this.#told.has(entry.id)) continue
      this.#told.add(entry.id)
      try {
        onDropped(entry)
        shown.push(entry.id)
      } catch (error) {
        report(error)
      }
    }
    // A dismissal fails in a page that is outdated or has left. The entries then stay, and the next page shows them.
    if (shown.length > 0) this.dismiss(shown).catch(() => {})
  }

  delete(): Promise<void> {
    return this.#write(() => this.#player.dispatcher.delete())
  }

  now(): number {
    return this.#player.clock.now()
  }

  onAction(listener: (confirmed: ConfirmedAction<S, A>) => void, options?: { signal?: AbortSignal }): Unsubscribe {
    this.#use = 'used'
    return this.#player.announcer.listen(listener, options)
  }

  unmergedStates(writes: readonly Unmerged[]): S[] {
    return this.#player.follower.copies.statesIn(writes)
  }

  close(): void {
    if (this.#player.context.scope.isLeft) return
    this.#player.writer.close()
    this.#end(new RoomLeftError('this reducer is closed: call replicate() again to use it'), true)
  }

  /** For `useReplicated`: takes the calls that count as unsaved already, also after `leave()`. */
  get countedWrites(): Pick<Replicated<S, A>, 'dispatch' | 'delete'> {
    return this.#player.dispatcher
  }

  /** For `shareGame` of `comity/guests`. */
  get [guestPortKey](): GuestPort<S, A> {
    const { context, follower, dispatcher, predictor, audiences } = this.#player
    const { store, peer, engine, stop } = context
    return {
      ...{ peer, engine, signal: stop.signal },
      stored: () => follower.stored,
      hasFault: () => follower.view.fault !== null,
      review: () => follower.review(),
      wasDeleted: async (id) => hasAction(await readList(store, { consistency: 'local' }), id),
      now: () => this.now(),
      write: (action) => dispatcher.writeForGuest(action),
      usersChanged: () => this.#player.guestUsers?.ownChanged(),
      attach: (audience) => {
        engine.hasGuests = true
        predictor.predictAll()
        follower.lookAgain()
        audiences.add(audience)
        return () => {
          audiences.delete(audience)
          this.#player.guestUsers?.ownChanged()
        }
      },
    }
  }

  #write(steps: () => Promise<void>): Promise<void> {
    return this.#player.context.scope.writeInSteps(steps)
  }

  #show(): void {
    const { context, predictor, outbox, dropped } = this.#player
    if (!predictor.basis || context.scope.isLeft) return
    const shown = [this.pending, this.outdated, dropped.list]
    // Without a value `set` calls the subscribers even if the state is the same object.
    if (shown.some((one, i) => one !== this.#shown[i]) && !context.stop.signal.aborted) this.hasValue = false
    this.#shown = shown
    this.set((outbox.predicted ?? predictor.basis).state)
    const onDropped = this.#onDropped
    // The app's function may dispatch, so it runs after the step that has changed the list.
    if (onDropped && dropped.list.length > 0) queueMicrotask(() => this.tellDropped(onDropped))
  }

  #end(error: unknown, isByCall = false): void {
    if (this.#player.context.stop.signal.aborted) return
    this.#player.context.stop.abort(error)
    // The actions stay saved, and the next visit sends them.
    if (this.#player.context.scope.isLeft) for (const one of this.#player.outbox.pending) one.isInDoubt = true
    this.#player.outbox.end(error)
    this.#player.writer.serve()
    this.#show()
    this.end(error)
    this.#onClosed(isByCall)
  }
}
