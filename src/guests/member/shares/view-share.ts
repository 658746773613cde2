/** One shared observable: each guest gets its own view of it, as a difference from the last one (U7). */
import { type Loadable, tell } from '../../../client/observable.js'
import type { ShareOptions, Source } from '../types.js'
import { Round, type Viewer } from './round.js'
import type { Seat, Share, ShareContext } from './shares.js'
import type { Turns } from './turns.js'
import { withoutHiddenKeys } from './withheld.js'

export class ViewShare<T> implements Share {
  readonly answers = 'observe'
  readonly #context: ShareContext
  readonly #source: Source<T>
  readonly #view: ShareOptions<T>['view']
  readonly #viewers = new Map<Seat, Viewer>()
  /** The guests whose views may be out of date. */
  readonly #due = new Set<Seat>()
  #hasWarned = false
  readonly close: () => void

  constructor(context: ShareContext, source: Source<T>, view: ShareOptions<T>['view']) {
    this.#context = context
    this.#source = source
    this.#view = view
    const unsubscribe = source.subscribe(() => this.refresh())
    this.close = () => tell(() => unsubscribe(), null)
  }

  refresh(): void {
    for (const seat of this.#viewers.keys()) this.#due.add(seat)
    if (this.#due.size > 0) this.#context.changed()
  }

  add(seat: Seat): void {
    this.#viewers.set(seat, { isFailing: false })
    this.#due.add(seat)
    this.#context.changed()
  }

  delete(seat: Seat): void {
    this.#viewers.delete(seat)
    this.#due.delete(seat)
  }

  flush(turns: Turns): void {
    const round = this.#due.size > 0 && this.#roundOf(turns)
    if (!round) return
    for (const seat of turns.of(this.#due)) {
      const viewer = this.#viewers.get(seat)
      if (!viewer || !seat.link.isIdle) continue
      this.#due.delete(seat)
      const message = round.messageFor(seat.guest, viewer)
      if (message) seat.link.send(message)
    }
    if (round.fault) this.#context.fail(round.fault)
  }

  #warnOfGames(): void {
    if (this.#hasWarned) return
    this.#hasWarned = true
    console.warn(
      `comity: the share ${JSON.stringify(this.#context.name)} leaves out the keys of games. To list games, store their names under a prefix of your own, and share only that.`,
    )
  }

  /** Null until the source has loaded. A getter of the source that throws counts as a view that throws. */
  #roundOf({ recent }: Turns): Round<T> | Round<null> | null {
    const { name } = this.#context
    const source: Source<T> & Partial<Pick<Loadable<T>, 'isLoaded'>> = this.#source
    try {
      if (source.isLoaded === false) return null
      const value = withoutHiddenKeys(source.current, () => this.#warnOfGames())
      return new Round(name, value, this.#view, recent)
    } catch (error) {
      return new Round(name, null, () => {
        throw error
      })
    }
  }
}
