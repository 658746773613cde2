/**
 * The actions of one guest in one game, from their arrival until their verdicts are sent (U10). An action is written
 * as soon as the one before it is being written, and the verdicts keep the order of the actions.
 */
import type { Game } from '../../../reducer/game/game.js'
import { inFlightMax } from '../../limits.js'
import type { Verdict } from '../../messages.js'
import type { Seat } from '../shares/shares.js'
import type { Act, Referee, Ruling, Turn } from './referee.js'

export class TurnQueue<S, A> {
  readonly #seat: Seat
  readonly #referee: Referee<S, A>
  /** An action goes through these four. One that is not written passes over `#written`. */
  #arrived: Act[] = []
  #next: Turn | undefined
  #written: Turn[] = []
  #verdicts: Verdict[] = []
  /** True while an action that follows another one is ignored. The guest sends it again. */
  #isStopped = true

  constructor(seat: Seat, referee: Referee<S, A>) {
    this.#seat = seat
    this.#referee = referee
  }

  /** An action that follows no other replaces all earlier ones, whose verdicts the guest no longer awaits. */
  add(act: Act): void {
    if (!act.follows) {
      this.stop()
      this.#written = []
      this.#verdicts = []
      this.#isStopped = false
    }
    const length = this.#arrived.length + (this.#next ? 1 : 0) + this.#written.length + this.#verdicts.length
    // No release sends more, and a flood must cost no memory.
    if (!this.#isStopped && length < inFlightMax) this.#arrived.push(act)
  }

  /** Takes each action as far as it can go in this stored game. Returns the new rulings. */
  advance(game: Game<S>): Ruling[] {
    const rulings: Ruling[] = []
    for (let ruling = this.#judgeOldest(game); ruling; ruling = this.#judgeOldest(game)) rulings.push(ruling)
    for (let turn = this.#begin(); turn; turn = this.#begin()) {
      if (this.#written.length > 0) this.#referee.writeAhead(game, turn)
      if (turn.stage.is !== 'writing') break
      this.#written.push(turn)
      this.#next = undefined
    }
    return rulings
  }

  /** The verdicts that the guest lacks, the oldest first. They count as sent. */
  takeVerdicts(): Verdict[] {
    return this.#verdicts.splice(0)
  }

  /** Drops the actions that are not written. */
  stop(): void {
    this.#arrived = []
    this.#next = undefined
    this.#isStopped = true
  }

  #begin(): Turn | undefined {
    const act = this.#next ? undefined : this.#arrived.shift()
    if (act) this.#next = this.#referee.begin(this.#seat, act)
    return this.#next
  }

  #judgeOldest(game: Game<S>): Ruling | null {
    const turn = this.#written[0] ?? this.#begin()
    const ruling = turn && this.#referee.judge(game, turn)
    if (!turn || !ruling) return null
    if (!this.#written.shift()) this.#next = undefined
    // The later actions cannot follow one that the game lacks. Those that are written get their own verdicts first.
    const stops = !game.authors.has(turn.id) && this.#written.length === 0
    if (stops) this.stop()
    const { author, count, run = 0 } = turn.act
    this.#verdicts.push({ author, count, run, stops, outcome: ruling.outcome, message: ruling.message })
    return ruling
  }
}
