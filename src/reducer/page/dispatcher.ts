/** Makes pending actions of the app's calls, of guests' actions and of saved ones, and tells each caller the result. */
import { LimitExceededError } from '../../client/errors.js'
import { type Action, type ActionKind, type Content, contentOf, encodeContent } from '../game/action.js'
import { ActionRefusedError, isOutcomeUnknown } from '../game/errors.js'
import { deleteGame } from '../stored/transactions.js'
import type { Pending } from './outbox.js'
import type { Player } from './player.js'
import type { SavedAction } from './saved.js'

/** Most pending actions. Each action of another page makes this page predict all of them again. */
const pendingMax = 10_000

const unsent = { sentAt: null, predicted: null, stage: 'unsent', isInDoubt: false, history: undefined } as const

export class Dispatcher<S, A> {
  readonly #player: Player<S, A>
  /** Settles when the last dispatch has. */
  #lastDispatch: Promise<void> = Promise.resolve()
  /** The calls that wait for a deletion or for the next view, or null. Each gets the error of a deletion that has failed. */
  #held: ((error: unknown) => void)[] | null = null
  /** How many of them are dispatches. */
  heldActions = 0
  #isFlushDue = false

  constructor(player: Player<S, A>) {
    this.#player = player
  }

  dispatch(value: A): Promise<void> {
    const held = this.#held
    if (!held) return this.submit('app', { value })
    return new Promise((resolve, reject) => {
      this.#checkSpace()
      const copy = contentOf<A>({ bytes: encodeContent({ value }) }).value
      this.heldActions += 1
      held.push((cause) => {
        this.heldActions -= 1
        if (!cause) resolve(this.dispatch(copy))
        else if (!isOutcomeUnknown(cause)) reject(cause)
        else reject(new ActionRefusedError('the action was for a new game, and delete() has failed', { cause }))
      })
      this.#player.show()
    })
  }

  async delete(): Promise<void> {
    const { context, follower } = this.#player
    if (this.#held) return new Promise((resolve) => this.#held?.push(() => resolve(this.delete())))
    const held: ((error: unknown) => void)[] = []
    let failure: unknown
    this.#held = held
    try {
      await this.#lastDispatch
      context.stop.signal.throwIfAborted()
      const { game, fault } = follower.view
      if (fault?.reason === 'outdated') throw fault
      await follower.deleted(await deleteGame(context.store, context.engine, game, context.draw()))
    } catch (error) {
      failure = error
      throw error
    } finally {
      this.#release(held, failure)
    }
  }

  /** Predicts, saves and sends an action of this page's user. An action that the prediction refuses is not sent. */
  submit(kind: ActionKind, content: Content<unknown>, id?: Pick<Action, 'author' | 'count'>): Promise<void> {
    return new Promise((resolve, reject) => {
      const { context, follower, outbox, predictor, saved } = this.#player
      const { room, engine, stop } = context
      const { game, fault } = follower.view
      stop.signal.throwIfAborted()
      if (fault) throw fault
      this.#checkSpace()
      const stamp = { kind, user: room.user, version: engine.version, time: 0, bytes: encodeContent(content) }
      let ended = (): void => {}
      const end = (isKept: boolean): void => {
        if (!isKept) saved.remove(one.action)
        ended()
      }
      const one: Pending<S> = {
        ...unsent,
        action: { ...(id ?? outbox.next), ...stamp },
        game: game.ids[0] ?? null,
        resolve: () => resolve(end(false)),
        reject: (error) => {
          // The next page sends an action that was on its way when this one ended.
          end(stop.signal.aborted && isOutcomeUnknown(error))
          // The outbox is in the middle of a change.
          if (kind === 'app') queueMicrotask(() => this.#spendDice(error))
          reject(error)
        },
      }
      const before = outbox.predicted ?? predictor.basis
      const refusal = before && predictor.predict(before, one).refusal
      if (refusal && kind === 'app' && follower.isBehind) return resolve(this.#dispatchLater(content.value as A))
      if (refusal && kind === 'app') this.#spendDice(refusal)
      if (refusal) throw refusal
      const last = new Promise<void>((resolve) => {
        ended = resolve
      })
      if (kind !== 'online') this.#lastDispatch = last
      outbox.add(one)
      saved.put(one)
      this.#flushSoon()
      this.#player.show()
    })
  }

  /** The guest saves the action, and sends it again if this page ends. */
  writeForGuest(action: Action): Promise<void> {
    return new Promise((resolve, reject) => {
      const { follower, outbox, predictor } = this.#player
      const { ids, point } = follower.view.game
      const one: Pending<S> = { ...unsent, action, game: ids[0] ?? null, resolve, reject }
      predictor.predict(outbox.predicted ?? point, one)
      outbox.add(one)
      this.#flushSoon()
      // The app's subscribers may end the guest's visit, whose member is in the middle of a change.
      queueMicrotask(this.#player.show)
    })
  }

  /** Takes over an action of an earlier page. No dispatch waits for it, so `dropped` tells if it fails. */
  adopt(earlier: SavedAction): void {
    const { context, follower, outbox, saved, dropped } = this.#player
    const { engine, stop } = context
    if (earlier.action.version > engine.version) return
    saved.take(earlier.action)
    // In a microtask, since a render may call `replicate`, and `room.unsaved` calls its subscribers at once.
    const counted =
      earlier.action.kind === 'app' ? Promise.resolve().then(() => context.peer.connection.unsaved.add()) : null
    const uncount = (): void => void counted?.then((settled) => settled())
    const one: Pending<S> = {
      ...{ ...earlier, predicted: null, stage: 'unsent', isInDoubt: true },
      action: engine.convert(earlier.action) ?? earlier.action,
      resolve: () => {
        uncount()
        saved.remove(one.action)
      },
      reject: (error) => {
        uncount()
        const { action } = one
        const { message, cause } = error as Error
        // It stays saved for a page that can write it.
        if (stop.signal.aborted || follower.view.fault) return
        if (action.kind !== 'app') return saved.remove(action)
        const isOld = action.version < engine.version
        const isUnknown = isOutcomeUnknown(error) || (isOld && outbox.mayBeElsewhere(one))
        // After a refusal of the store, such as for its size, the next visit may still get the action in.
        if (!isOutcomeUnknown(error) || !cause || cause instanceof ActionRefusedError) saved.drop(action)
        dropped.add({ action, message, reason: isUnknown ? 'unknown' : isOld ? 'outdated' : 'refused' })
      },
    }
    outbox.add(one)
  }

  /** A state that is about to be replaced gives no verdict. Later calls keep their order. */
  #dispatchLater(value: A): Promise<void> {
    const held: ((error: unknown) => void)[] = []
    this.#held = held
    void this.#player.follower.nextView().then(() => this.#release(held))
    return this.dispatch(value)
  }

  #release(held: readonly ((error: unknown) => void)[], failure?: unknown): void {
    this.#held = null
    for (const call of held) call(failure)
    this.#player.show()
  }

  #checkSpace(): void {
    if (this.#player.outbox.pending.length + this.heldActions >= pendingMax)
      throw new LimitExceededError(`this page has ${pendingMax} pending actions`, 'pendingActions', pendingMax)
  }

  /** If `reduce` has drawn and then refused, the user's next try gets other dice. The refused action stays out. */
  #spendDice(refusal: unknown): void {
    // Without it the next try has the same dice, and spends them.
    if (this.#player.context.engine.refusedDraws.has(refusal as object))
      this.submit('spend', { value: null }).catch(() => {})
  }

  /** The dispatches of one task share one write. */
  #flushSoon(): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    queueMicrotask(() => {
      this.#isFlushDue = false
      this.#player.serve()
    })
  }
}
