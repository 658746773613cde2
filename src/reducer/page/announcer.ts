/** Tells the listeners of `onAction` each confirmed action once. */
import { whenAborted } from '../../client/aborted.js'
import { checkMembers, checkSignal } from '../../client/arguments.js'
import { disposable, tell, type Unsubscribe } from '../../client/observable.js'
import { contentOf, isAccepted, type Played, reachesReduce } from '../game/action.js'
import type { Game } from '../game/game.js'
import type { Point } from '../game/point.js'
import type { Engine, Result } from '../game/rules.js'
import type { ConfirmedAction } from '../replicated.js'

type Listener<S, A> = (confirmed: ConfirmedAction<S, A>) => void

export class Announcer<S, A> {
  readonly #engine: Engine<S, A>
  readonly #listeners = new Set<Listener<S, A>>()
  /** The count of each author's next action that is new to this page. A merge never lowers it. */
  readonly #heard = new Map<string, number>()

  constructor(engine: Engine<S, A>, signal: AbortSignal) {
    this.#engine = engine
    signal.addEventListener('abort', () => this.end())
  }

  /** Removes all listeners. */
  end(): void {
    this.#listeners.clear()
  }

  listen(listener: Listener<S, A>, options?: { signal?: AbortSignal }): Unsubscribe {
    if (typeof listener !== 'function') throw new TypeError('listener: expected a function')
    const signal = checkSignal(checkMembers(options, 'options')['signal'], 'options.signal')
    // A new function for each call, so that one listener can be added twice.
    const own: Listener<S, A> = (confirmed) => listener(confirmed)
    if (!signal?.aborted) this.#listeners.add(own)
    const stop = signal && whenAborted(signal, () => this.#listeners.delete(own))
    return disposable(() => {
      this.#listeners.delete(own)
      stop?.()
    })
  }

  /** The page has loaded this game. Its actions are not told. */
  begin(game: Game<S>): void {
    this.#newsOf(game.recent)
    for (const [author, next] of game.authors.records) this.#heard.set(author, next)
  }

  /** Tells the new ones among `latest`, which have led from the point `before` to `now`. */
  tell(latest: readonly Played[], before: Point<S>, now: Point<S>): void {
    const news = this.#newsOf(latest).filter(({ kind, outcome, version }) => {
      return reachesReduce(kind) && isAccepted(outcome) && version === this.#engine.version
    })
    if (this.#listeners.size === 0) return
    const points = this.#pointsOf(news, before, now)
    for (const [i, played] of news.entries()) {
      const { time, state } = points[i] ?? now
      const confirmed = { action: contentOf<A>(played).value, user: played.user, time, state }
      for (const listener of [...this.#listeners]) if (this.#listeners.has(listener)) tell(listener, confirmed)
    }
  }

  #newsOf(latest: readonly Played[]): Played[] {
    return latest.filter(({ author, count }) => {
      const isNew = count >= (this.#heard.get(author) ?? 0)
      if (isNew) this.#heard.set(author, count + 1)
      return isNew
    })
  }

  /** An action from a checkpoint has no point. It is applied again, and those points count if they end at `now`. */
  #pointsOf(news: readonly (Played & Partial<Result<S>>)[], before: Point<S>, now: Point<S>): (Point<S> | undefined)[] {
    const known = news.map(({ point }) => point)
    if (!known.includes(undefined)) return known
    let point = before
    const points = news.map((played) => {
      point = this.#engine.run(point, played, played.dice).point
      return point
    })
    return point.hash === now.hash ? points : known
  }
}
