/** A barrier with the defaults of `openRoom`, at which several people have places, and the judge's rules about it (S19, X10). */
import { type BarrierView, ComityError, type Party, type Room } from '../../../src/index.js'
import type { Judge, Witness } from './judge.js'
import { roundIn } from './votes.js'

/** Two moves are enough, so only her place makes a round wait for a third person. */
const options = { parties: 2 } as const
/** A page without a line knows that after this long, ms: a lone page's ping and its deadline, and a margin. */
const knowsAfter = 9_000
/** A view may follow the page's state by this long, ms. */
const lag = 1_000

/** A move whose call has not settled. The times are true ms. */
export interface Move {
  readonly round: string
  readonly at: number
}

/** The moves that have outlasted their tabs, by browser. */
export type KeptMoves = Map<string, Move>

/** What a seat needs of its page. */
export interface Player {
  readonly page: Witness
  readonly judge: Pick<Judge, 'convict' | 'keptMoves'>
  now(): number
  tell(text: string): void
  /** Has the judge follow a call. `awaitsPeople`: whether the page shows that the call waits for them. */
  follows<T>(call: string, result: Promise<T>, awaitsPeople: () => boolean): Promise<T>
  /** A call has rejected with an error that is not Comity's. */
  threw(error: unknown): void
}

/** One page at the table. Its calls can wait for hours, so they are no `Work`. */
export class Seat {
  readonly #room: Room
  readonly #player: Player
  #party: Party | undefined
  #isJoining = false
  #move: Move | undefined
  /** The last view, and whether the page was due there with a place that was `held`. */
  #last: { readonly view: BarrierView; readonly isDue: boolean } | undefined
  /** Since when a saved page shows the round of a kept move without that move, true ms. */
  #lacksSince: number | undefined

  constructor(room: Room, player: Player) {
    this.#room = room
    this.#player = player
    this.#barrier.observe().subscribe(() => {})
  }

  get hasPlace(): boolean {
    return this.#party?.state === 'held'
  }

  /** Does nothing if the page has a place, or has asked for one. */
  takePlace(): void {
    if (this.#isJoining || (this.#party && !this.#party.signal.aborted)) return
    this.#isJoining = true
    // A newcomer to a round that has begun may have to wait for its end.
    const hasBegun = (): boolean => this.#barrier.observe().current.parties.some(({ state }) => state === 'arrived')
    this.#player
      .follows('its place at the table', this.#barrier.join(), hasBegun)
      .then((party) => {
        this.#party = party
        this.#player.tell('has a place at the table')
      }, this.#rejected)
      .finally(() => {
        this.#isJoining = false
      })
  }

  /** Does nothing if she has moved in the round that the page shows. */
  move(): void {
    const view = this.#barrier.observe()
    if (!view.isLoaded || this.#move || this.#stateIn(view.current) === 'arrived') return
    this.#move = { round: roundIn(view.current), at: this.#player.now() }
    this.#player.tell(`moves at the table, in round ${this.#move.round}`)
    this.#barrier
      .wait({ value: this.#player.page.name })
      .catch(this.#rejected)
      .finally(() => {
        this.#move = undefined
      })
  }

  /** The page ends. It has had the time to store what it was given up to that true ms. */
  ended(storedUpTo: number): void {
    const { judge, page } = this.#player
    if (this.#move && this.#move.at <= storedUpTo) judge.keptMoves.set(page.browser, this.#move)
  }

  /** `cutOffFor`: for how long the page has run without a line, ms. */
  look(isSaved: boolean, cutOffFor: number): void {
    const [{ judge, page, now, tell }, last] = [this.#player, this.#last]
    const { isLoaded, current: view } = this.#barrier.observe()
    if (!isLoaded) return
    const state = this.#stateIn(view)
    this.#last = { view, isDue: this.hasPlace && Boolean(view.isLive) && state === 'due' }
    if (last && view.phase > last.view.phase) {
      const { arrived = [] } = view.last ?? {}
      tell(`shows phase ${view.phase - 1} as passed, with ${arrived.join(', ')}`)
      const isLeftOut = view.phase === last.view.phase + 1 && !arrived.includes(this.#room.user)
      if (cutOffFor > knowsAfter) judge.convict('passed-early', `${page.name} passes a phase without a line`)
      else if (isLeftOut && last.isDue && this.hasPlace)
        judge.convict('passed-early', `a phase has passed without ${page.name}, which holds its place`)
    }
    const lacks =
      isSaved && view.isLive && state !== 'arrived' && judge.keptMoves.get(page.browser)?.round === roundIn(view)
    this.#lacksSince = lacks ? (this.#lacksSince ?? now()) : undefined
    if (now() > (this.#lacksSince ?? Number.POSITIVE_INFINITY) + lag)
      judge.convict('lost-with-tab', `${page.name} says "saved", and lacks her move in the open round ${roundIn(view)}`)
  }

  get #barrier() {
    return this.#room.barrier('table', options)
  }

  #stateIn({ parties }: BarrierView): string | undefined {
    return parties.find(({ user }) => user === this.#room.user)?.state
  }

  readonly #rejected = (error: unknown): void => {
    if (error instanceof ComityError) this.#player.tell(`is told at the table: ${error}`)
    else this.#player.threw(error)
  }
}
