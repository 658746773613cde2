/** A game after some actions: all that a checkpoint stores. */

import type { DropReason } from '../replicated.js'
import { type Action, contentOf, guestOf, idOf, isAccepted, isOfGuest, type Outcome, type Played } from './action.js'
import { Authors } from './authors.js'
import { isMeantForGuest } from './errors.js'
import { mix, mixText } from './hash.js'
import type { Point } from './point.js'
import type { Engine, Result } from './rules.js'

/** Tells a user of a dropped action. */
export interface Notice {
  readonly action: Action
  readonly reason: DropReason
  readonly message: string
}

/** What the keys `past/` have of a game. */
export interface Past {
  readonly hash: number
  readonly recent: readonly Played[]
  readonly notices: readonly Notice[]
}

/** Longest message of a notice, code units. A thousand different ones still fit into a checkpoint. */
const messageMax = 160

export class Game<S> {
  /** Drawn when the game begins. The first is its own, the others are of games that have merged into it. */
  ids: readonly string[] = []
  version: number
  /** The hash of `initial` in this version. */
  initialHash: number
  point: Point<S>
  /** The number of actions so far, refused ones included. */
  position = 0
  /** A hash of which actions these were, and of their order. */
  chain = 0
  /** The most that an author has added to the room's clock, ms. */
  shift = 0
  authors: Authors = new Authors()
  /** The latest actions, for a merge. They begin with those of `past`. */
  recent: Played[] = []
  notices: readonly Notice[] = []
  /** Null if the store has none. */
  past: Past | null = null

  /** A game that has not begun. */
  constructor({ version, initial }: Pick<Engine<S, never>, 'version' | 'initial'>) {
    this.version = version
    this.initialHash = initial.hash
    this.point = initial
  }

  clone(): Game<S> {
    const copy = new Game({ version: this.version, initial: this.point })
    return Object.assign(copy, this, { authors: this.authors.clone(), recent: [...this.recent] })
  }

  isRelatedTo(other: Game<S>): boolean {
    return this.ids.some((id) => other.ids.includes(id))
  }

  add(result: Result<S>): void {
    const { author, count, outcome } = result
    this.point = result.point
    this.position += 1
    this.chain = chainAfter(this.chain, result)
    this.authors.add(author, count, this.position, !isAccepted(outcome))
    this.recent.push(result)
    if (result.kind !== 'dismiss' || !isAccepted(outcome)) return
    const ids = new Set([contentOf<unknown>(result).value].flat())
    this.notices = this.notices.filter(({ action }) => action.user !== result.user || !ids.has(idOf(action)))
  }

  /** Counts an action without applying it. */
  skip(action: Action, outcome: Outcome): void {
    this.add({ ...action, outcome, dice: null, point: this.point, refusal: null })
  }

  /** Counts an action that may have been confirmed, and tells its user that it has no effect. */
  drop(action: Action, reason: DropReason, message: string): void {
    this.skip(action, 'dropped')
    this.tell({ action, reason, message: message.slice(0, messageMax) })
  }

  tell(notice: Notice): void {
    if (notice.action.kind === 'app') this.notices = [...this.notices, notice]
  }

  /** Takes the game to the version of these rules. Throws a `GameError`, and is then unchanged. */
  migrate<A>(engine: Engine<S, A>): void {
    if (this.version >= engine.version) return
    this.point = engine.migrate(this.point, this.version)
    this.version = engine.version
    this.initialHash = engine.initial.hash
    this.chain = mix(this.chain, this.version)
  }

  /**
   * Applies an action that has had its outcome in another place, with the same dice. If it loses its
   * effect here, its user is told. `reason` is for a refusal by `reduce`.
   */
  replay<A>(engine: Engine<S, A>, played: Played, reason: DropReason = 'refused'): void {
    const action = isAccepted(played.outcome) && engine.convert(played)
    if (!action) {
      if (action === null) this.drop(played, 'outdated', outdatedMessage(played.version, engine.version))
      else this.skip(played, played.outcome)
      return
    }
    const result = engine.run(this.point, action, played.dice)
    if (result.refusal && isOfGuest(action) && !isMeantForGuest(result.refusal))
      this.drop(action, reason, 'the rules have failed on the action')
    else if (result.refusal) this.drop(action, reason, result.refusal.message)
    else if (result.outcome === 'same' && played.outcome === 'changed')
      this.drop(action, reason, 'the action no longer changes the state')
    else this.add(result)
  }
}

export function chainAfter(chain: number, action: Action): number {
  return mix(mixText(chain, action.author + (guestOf(action)?.[2] ?? '')), action.count)
}

export function outdatedMessage(from: number, to: number): string {
  return `the action was made for version ${from} of the rules, and no migrateAction converts it to version ${to}`
}
