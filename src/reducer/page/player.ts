/** Builds the parts of an open game, and passes each change of the room's game on to them. */
import { doubtOf, type Played } from '../game/action.js'
import { isStoreFull } from '../game/errors.js'
import { outdatedMessage } from '../game/game.js'
import { formatOf } from '../game/seed.js'
import { Announcer } from './announcer.js'
import { GameClock } from './clock.js'
import type { Context } from './context.js'
import { Dispatcher } from './dispatcher.js'
import { Dropped } from './dropped.js'
import { FirstActions, isFirst } from './first-actions.js'
import { Follower, type View } from './follower.js'
import type { Audience } from './guest-port.js'
import { GuestUsers } from './guest-users.js'
import type { OnlineWatch } from './online.js'
import { reportOnline } from './online-reports.js'
import { Outbox } from './outbox.js'
import { Predictor } from './predictor.js'
import { Saved } from './saved.js'
import { Writer } from './writer.js'

export class Player<S, A> {
  readonly context: Context<S, A>
  /** Tells the app's subscribers of what has changed. */
  readonly show: () => void
  readonly dispatcher: Dispatcher<S, A> = new Dispatcher(this)
  readonly predictor: Predictor<S, A> = new Predictor(this)
  readonly saved: Saved<S, A>
  readonly outbox: Outbox<S, A>
  readonly writer: Writer<S, A>
  readonly follower: Follower<S, A>
  readonly dropped: Dropped<S, A>
  readonly announcer: Announcer<S, A>
  readonly clock: GameClock<S, A>
  readonly audiences: Set<Audience> = new Set()
  /** Null without the option `online`, and while the game can have no guests. */
  guestUsers: GuestUsers<S, A> | null = null
  readonly #online: OnlineWatch | undefined
  readonly #firstActions: FirstActions<S, A> = new FirstActions(this)

  constructor(context: Context<S, A>, show: () => void) {
    this.context = context
    this.show = show
    this.follower = new Follower({
      ...context,
      loading: () => this.clock.read(),
      resyncing: () => this.clock.ask(),
      changed: (view, latest, isResync) => this.#confirm(view, latest, isResync),
      statusChanged: () => {
        void this.clock.read()
        this.serve()
      },
    })
    const { follower, dispatcher } = this
    this.saved = new Saved(context, follower)
    this.clock = new GameClock(context, follower)
    this.dropped = new Dropped(context)
    this.announcer = new Announcer(context.engine, context.stop.signal)
    this.writer = new Writer({
      ...{ ...context, follower, mirror: follower.mirror },
      mayWrite: () => follower.mayWrite,
      hasPending: () => this.outbox.pending.length > 0,
      seed: () => this.saved.seed(),
      wrote: (error) => {
        if (error && this.outbox.pending.length > 0) this.outbox.fail(error)
        else if (isStoreFull(error)) context.report(error)
        this.serve()
      },
    })
    this.outbox = new Outbox({
      ...{ ...context, follower, saved: this.saved },
      open: () => (follower.mirror.head !== null || this.#firstActions.mayBegin()) && this.writer.openHead() !== null,
      write: (actions) => this.writer.writeBatch(actions, this.clock.shift),
      review: () => this.#review(),
      // If that write fails, the refusal counts as told, which is safe.
      doubted: (one) => queueMicrotask(() => dispatcher.submit('doubt', { value: [doubtOf(one)] }).catch(() => {})),
      dropped: () => this.predictor.predictAll(),
    })
    this.#online = context.engine.online && reportOnline(this, context.engine.online)
    for (const earlier of this.saved.actionsOf(context.room.user)) dispatcher.adopt(earlier)
  }

  /** Lets each part start what is due. */
  serve(): void {
    this.outbox.send()
    this.writer.serve()
    this.#online?.look()
    for (const audience of this.audiences) audience.changed()
  }

  #confirm(view: View<S>, latest: readonly Played[], isResync: boolean): void {
    const { context, follower, outbox, predictor, audiences } = this
    const { game, isPlan } = view
    const stored = follower.mirror.history.game
    const before = predictor.basis
    if (this.#online && (context.engine.hasGuests || formatOf(game.point.seed) > 2))
      this.guestUsers ??= new GuestUsers({ ...context, audiences, changed: () => this.#online?.look() })
    const expected = outbox.settle(stored).at(-1)?.predicted?.point ?? before
    this.#firstActions.noteDeleted(follower.list)
    if (isResync) {
      outbox.repeat()
      // The page may be in another group now.
      for (const { resolve } of outbox.take(({ action }) => action.kind === 'online')) resolve()
      if (before) void this.clock.read()
    }
    this.#rejectUnwritable(view)
    // The next plan may drop other actions, so only the stored notices are final (G7).
    if (!isPlan || !before) this.dropped.show((isPlan ? stored : game).notices)
    predictor.confirm(game.point, isPlan || isResync ? null : expected)
    if (before) this.announcer.tell(latest, before, game.point)
    else this.announcer.begin(game)
    // The next page has to know which game the dispatches from before the load were for.
    if (!before) for (const one of outbox.pending) if (isFirst(one) && !one.isInDoubt) this.saved.put(one)
    if (view.hasSpentCopy) void this.#review()
    this.serve()
  }

  /** Rejects all pending actions during a fault, and else those of an earlier version. */
  #rejectUnwritable({ game, fault, isPlan }: View<S>): void {
    const { version } = this.context.engine
    if (fault) this.outbox.end(fault, fault.reason === 'outdated' && this.follower.copies.ids.length === 0)
    // Until the migration is stored, an earlier write of an old action can still arrive.
    if (isPlan) return
    const old = this.outbox.take(({ action }) => action.version < version && !game.authors.has(action))
    for (const { action, reject } of old) reject(new Error(outdatedMessage(action.version, version)))
  }

  async #review(): Promise<void> {
    const asked = [...this.outbox.pending]
    const game = await this.follower.review()
    if (!game || !this.outbox.rejoin(asked, game)) return
    this.predictor.predictAll()
    this.serve()
  }
}
