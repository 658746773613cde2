/** Applies this page's pending actions to the confirmed state, so that the app sees them at once. */
import { isSamePoint, type Point } from '../game/point.js'
import type { Result } from '../game/rules.js'
import type { Pending } from './outbox.js'
import type { Player } from './player.js'

export class Predictor<S, A> {
  /** The confirmed point that the pending actions were predicted from. Null until the reducer has loaded. */
  basis: Point<S> | null = null
  readonly #player: Pick<Player<S, A>, 'context' | 'follower' | 'outbox' | 'saved' | 'clock' | 'show'>

  constructor(player: Player<S, A>) {
    this.#player = player
  }

  /** `expected`: the point from which the present predictions go on, or null if they have to be made again. */
  confirm(point: Point<S>, expected: Point<S> | null): void {
    // A checkpoint makes this page compute some states again, and the app should not see those as new.
    this.basis = this.basis && isSamePoint(this.basis, point) ? { ...point, state: this.basis.state } : point
    if (expected && isSamePoint(expected, point)) this.#player.show()
    else this.predictAll()
  }

  predict(before: Point<S>, one: Pending<S>): Result<S> {
    const { context, follower, saved, clock } = this.#player
    const { engine } = context
    if (!one.predicted && one.action.time === 0) {
      const { wall } = context.clock.now()
      // The room's clock is never faster than the wall's, so the action is at least that old.
      const age = Math.max(0, wall - (one.savedAt ?? wall))
      one.action = { ...one.action, time: Math.max(0, Math.floor(clock.now() - age)) }
    }
    const seed = engine.seedFor(before.seed, () => saved.seed())
    const point = seed === before.seed ? before : { ...before, seed }
    // A merge that is not stored yet may have the action already.
    one.predicted =
      follower.view.game.authors.has(one.action) || one.action.version < engine.version
        ? { ...one.action, outcome: 'same', dice: null, point, refusal: null }
        : engine.step(point, one.action)
    return one.predicted
  }

  predictAll(): void {
    let point = this.basis
    if (!point) return
    for (const one of this.#player.outbox.pending) point = this.predict(point, one).point
    this.#player.show()
  }
}
