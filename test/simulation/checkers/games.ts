/**
 * Checks the promise of a reducer by what apps see: a confirmed action stays applied, with its result and
 * after the actions that its page had seen, or its user is told. It keeps its moment. A refused or dropped action is never
 * applied, a deleted game never returns, and a merge removes no user by an `online` action.
 * The same holds for guests, and no guest ever sees what is meant for members or for another user.
 */
import { ComityError } from '../../../src/client/errors.js'
import { TicketError } from '../../../src/guests/errors.js'
import type { GuestGame } from '../../../src/guests/index.js'
import { isFault } from '../../../src/reducer/game/errors.js'
import type { DroppedAction, Replicated } from '../../../src/reducer/index.js'
import { encodeValue } from '../../../src/shared/value.js'
import type { World } from '../../../src/simulation/doubles/world.js'
import type { Deploys, Match, MatchView, Move, Row, Step } from '../nights/night-rules.js'
import { handOf, viewOf } from './match-view.js'

export interface Player {
  /** The name of its page. */
  readonly name: string
  readonly user: string
  readonly game: Replicated<Match, Step> | GuestGame<MatchView, Step>
  isAlive(): boolean
}

interface Dispatch {
  readonly move: Move
  readonly player: Player
  /** The page's confirmed rows at the call. */
  readonly seen: readonly Row[]
  /** `now()` at the call. Null if the page had not loaded, was deleting the game, or is a guest, whose member stamps its actions. */
  readonly madeAt: number | null
  /** The moments at which members took the action of a guest. */
  readonly stamps: number[]
  /** True if it has waited for a deletion of its page, so that the browser had not saved it. */
  readonly isHeld: boolean
  /** True if a guest has made it before its first view. No mark proves its version, so no member converts it. */
  readonly isBlind: boolean
  /** True if a deletion may have come after it. */
  mayBeDeleted: boolean
  /** What the page has heard. `failed`: an error other than a refusal, which says that nothing was applied. */
  answer: 'none' | 'confirmed' | 'refused' | 'failed' | 'unknown'
  /** Its row when it was confirmed. */
  row?: Row | undefined
  /** The page's confirmed rows at the answer. */
  shown?: readonly Row[]
  /** Another tab has opened the game while it was pending, and may have sent it to another history too. */
  isTakenOver?: boolean
}

/** Entries of `dropped`, by the id of the move. */
type Told = Map<string, DroppedAction<Step>>

export class GamesChecker {
  readonly #world: World
  readonly #deploys: Deploys
  readonly #dispatches: Dispatch[] = []
  /** What any page has listed. */
  readonly #told: Told = new Map()
  readonly #dismissed = new Set<string>()
  /** The moves that a page has listed as dropped for a certain reason. */
  readonly #verdicts = new Set<string>()
  /** The moves that pages showed when they called a `delete()` that has resolved. */
  readonly #deleted = new Set<string>()
  /** The calls of `delete()` that may still have an effect. */
  readonly #deleting = new Set<{ readonly player: Player }>()
  #hasDeletions = false
  /** Where each of `reports` was when a page first had it in a confirmed state. */
  readonly #reports = new Map<string, string>()

  constructor(world: World, deploys: Deploys) {
    this.#world = world
    this.#deploys = deploys
  }

  get confirmed(): number {
    return this.#dispatches.filter(({ answer }) => answer === 'confirmed').length
  }

  get confirmedOfGuests(): number {
    return this.#dispatches.filter(({ answer, player }) => answer === 'confirmed' && !isOfMember(player.game)).length
  }

  /** Follows `onAction` and `dropped` of a page. */
  watch(player: Player): void {
    const { game, name } = player
    for (const one of this.#dispatches)
      if (one.answer === 'none' && one.player.user === player.user) one.isTakenOver = true
    const heard = new Set<string>()
    if (isOfMember(game))
      game.onAction(({ action }) => {
        if (action.type === 'online') return
        if (heard.has(action.id)) this.#world.convict('told-twice', `onAction of ${name} tells ${action.id} again`)
        heard.add(action.id)
      })
    game.subscribe(() => {
      if (!player.isAlive()) return
      if (!isOfMember(game)) this.#checkPrivacy(player, game.current)
      for (const [id, entry] of toldOf(player)) {
        if (!this.#told.has(id)) this.#world.note(`${name} lists ${id} as ${entry.reason}: ${entry.message}`)
        this.#told.set(id, entry)
        if (entry.reason !== 'unknown') this.#verdicts.add(id)
      }
      for (const [report, [after, removes]] of Object.entries(confirmedOf(player).reports)) {
        if (!this.#reports.has(report)) this.#reports.set(report, after)
        if (removes && this.#reports.get(report) !== after)
          this.#world.convict('online-replayed', `${name} has the report of ${report} after ${after}`)
      }
    })
  }

  /** A member takes a guest's action at this moment of the game's clock. */
  stamped(action: Step, moment: number): void {
    if (action.type !== 'online') this.#dispatches.find(({ move }) => move.id === action.id)?.stamps.push(moment)
  }

  /** For `onError`. */
  reported(name: string, error: ComityError): void {
    const expected = this.#deploys === 'forgotten' ? 'diverged' : 'outdated'
    if (!isFault(error) || error.reason !== expected) this.#world.convict('uncaught', `onError of ${name}: ${error}`)
  }

  /** Resolves when the page has its answer. */
  async dispatch(player: Player, move: Move): Promise<void> {
    const { game, name } = player
    const deleting = [...this.#deleting].filter((call) => call.player.isAlive())
    const isHeld = deleting.some((call) => call.player === player)
    const one: Dispatch = {
      ...{ move, player, isHeld, seen: confirmedOf(player).rows, answer: 'none', stamps: [] },
      madeAt: isOfMember(game) && game.isLoaded && !isHeld ? game.now() : null,
      isBlind: !isOfMember(game) && !game.isLoaded,
      mayBeDeleted: [...this.#deleting].some((call) => call.player !== player),
    }
    this.#dispatches.push(one)
    this.#world.note(`${name} dispatches ${move.type} ${move.id}`)
    const answer = await game.dispatch(move).then(
      () => 'confirmed' as const,
      (error: unknown) => this.#answerOf(name, error),
    )
    if (!player.isAlive()) return
    one.answer = answer
    one.shown = confirmedOf(player).rows
    one.row = one.shown.find(([id]) => id === move.id)
    this.#world.note(`${move.id} is ${answer}`)
    if (
      answer === 'confirmed' &&
      !one.row &&
      !isOfMember(game) &&
      !game.outdated &&
      !this.#hasDeletions &&
      !toldOf(player).has(move.id)
    )
      this.#world.convict('stale-view', `${move.id} is confirmed, and the view of ${name} lacks it`)
  }

  /** Resolves when the page has its answer. A guest cannot delete. */
  async delete(player: Player): Promise<void> {
    const { game, name } = player
    if (!isOfMember(game)) return
    const call = { player }
    const { rows } = game.confirmed
    this.#hasDeletions = true
    this.#deleting.add(call)
    for (const one of this.#dispatches) one.mayBeDeleted = true
    this.#world.note(`${name} deletes the game`)
    const answer = await game.delete().catch((error: unknown) => this.#answerOf(name, error))
    if (!player.isAlive() || answer === 'unknown') return
    this.#world.note(`the deletion of ${name} is ${answer ?? 'confirmed'}`)
    this.#deleting.delete(call)
    if (!answer) for (const [id] of rows) this.#deleted.add(id)
  }

  /** The user has read the list. */
  dismiss(player: Player): void {
    for (const id of toldOf(player).keys()) this.#dismissed.add(id)
    player.game.dismiss(player.game.dropped.map(({ id }) => id)).catch((error) => this.#answerOf(player.name, error))
  }

  /** `players`: all open pages, at rest in one room. `takesOnline`: whether the rules accept an `online` action. */
  checkOnline(players: readonly Player[], takesOnline: (state: Match) => boolean): void {
    const users = [...new Set(players.map(({ user }) => user))].sort()
    for (const state of players.map(confirmedOf))
      if (takesOnline(state) && [...state.online].sort().join() !== users.join())
        this.#world.convict('wrong-online', `${users} are online, and the game has ${state.online}`)
  }

  /** `players`: the pages of all users, at rest in one room. `hasMerged`: the room has had several histories. */
  check(players: readonly Player[], hasMerged: boolean): void {
    const [first] = players
    if (!first) return
    const confirmed = confirmedOf(first)
    for (const player of players) {
      const { game } = player
      // A view travels with its keys sorted.
      const isSame = isOfMember(game)
        ? JSON.stringify(game.confirmed) === JSON.stringify(confirmed)
        : encodeValue(game.current ?? null).join() === encodeValue(viewOf(confirmed, player)).join()
      if (!isSame) this.#world.convict('other-game', `${player.name} and ${first.name} have different states`)
    }
    const places = new Map(confirmed.rows.map(([id], i) => [id, i]))
    const twice = confirmed.rows.find(([id], i) => places.get(id) !== i)
    if (twice) this.#world.convict('applied-twice', twice[0])
    const back = confirmed.rows.find(([id]) => this.#deleted.has(id))
    if (back) this.#world.convict('deletion-undone', `${back[0]} is of a deleted game`)
    const lists = new Map(players.map((player) => [player.user, toldOf(player)]))
    /** Each page's last confirmed move so far. */
    const lastOf = new Map<Player, string>()
    for (const one of this.#dispatches) {
      const place = places.get(one.move.id)
      if (place === undefined) {
        this.#checkAbsent(one, lists.get(one.player.user) ?? new Map(), hasMerged)
        continue
      }
      this.#checkVerdict(one, confirmed.rows[place] as Row)
      if (one.isTakenOver && hasMerged) continue
      this.#checkApplied(one, confirmed.rows[place] as Row, hasMerged)
      if (one.answer !== 'confirmed') continue
      // A guest can carry an action to a group that lacks what the guest has seen. A merge orders the groups.
      const mayRoam = hasMerged && !isOfMember(one.player.game)
      const later = [...one.seen.map(([id]) => id), lastOf.get(one.player) ?? '']
        .filter((id) => (places.get(id) ?? -1) > place)
        .find((id) => !mayRoam || one.shown?.some(([shown]) => shown === id))
      if (later) this.#world.convict('action-order', `${one.move.id} is before ${later}`)
      lastOf.set(one.player, one.move.id)
    }
  }

  /** For each change that a guest's page is shown. */
  #checkPrivacy(player: Player, view: MatchView | undefined): void {
    const { name, user } = player
    if (view && 'reports' in view) this.#world.convict('leaked-state', `${name} sees the reports`)
    else if (view && view.hand !== handOf(view, user))
      this.#world.convict('leaked-view', `${name} sees ${view.hand} in place of ${handOf(view, user)}`)
    const told = toldOf(player)
    const foreign = this.#dispatches.find((one) => told.has(one.move.id) && one.player.user !== user)
    if (foreign) this.#world.convict('leaked-drop', `${name} lists ${foreign.move.id}`)
  }

  #checkVerdict({ move, answer, madeAt }: Dispatch, now: Row): void {
    const convict = (rule: string, what: string): void => this.#world.convict(rule, `${move.type} ${move.id} ${what}`)
    if (answer === 'refused' || answer === 'failed') convict('refusal-undone', `was ${answer}, and is applied`)
    if (this.#verdicts.has(move.id)) convict('drop-undone', 'was listed as dropped, and is applied')
    if (madeAt !== null && madeAt !== now[3]) convict('changed-moment', `was made at ${madeAt}, and has ${now[3]}`)
  }

  #checkApplied({ move, row, stamps }: Dispatch, now: Row, hasMerged: boolean): void {
    const convict = (rule: string, what: string): void => this.#world.convict(rule, `${move.type} ${move.id} ${what}`)
    if (!row) return
    // Members of two histories have each stamped a guest's action, and the merge can keep only one of the two.
    const hasOtherStamp = hasMerged && stamps.includes(now[3])
    if (row[3] !== now[3] && !hasOtherStamp)
      convict('changed-moment', `was confirmed with ${row[3]}, and has ${now[3]}`)
    // Under one version, a merge cannot know which of two rules is the author's.
    const keepsPoints = this.#deploys !== 'forgotten' || !hasMerged
    if (row[2] !== now[2] || (keepsPoints && row[1] !== now[1])) convict('changed-result', `was ${row}, and is ${now}`)
  }

  /** `listed`: what its user's page has in `dropped` now. */
  #checkAbsent({ move, answer, isHeld, isBlind, mayBeDeleted }: Dispatch, listed: Told, hasMerged: boolean): void {
    const convict = (rule: string, what: string): void => this.#world.convict(rule, `${move.type} ${move.id} ${what}`)
    const { reason, message = '' } = this.#told.get(move.id) ?? {}
    if (mayBeDeleted || (isHeld && answer === 'none')) return
    if (answer === 'confirmed' && !listed.has(move.id) && !this.#dismissed.has(move.id))
      convict('lost-action', 'was confirmed, and is neither applied nor dropped')
    if (answer === 'none' && !reason) convict('lost-pending', 'was pending, and is neither applied nor dropped')
    // The next page of its browser may be in another history, which does not have the game of a saved action.
    if (reason === 'unknown' && hasMerged && answer !== 'confirmed') return
    if (this.#hasDeletions && message.includes('deleted')) return
    if (reason === 'outdated' && isBlind) return
    // A guest's member cannot tell whether another group has applied a repeated action under the older rules.
    if (
      reason === 'unknown' &&
      message.includes('newer rules') &&
      answer !== 'confirmed' &&
      (isBlind || this.#deploys === 'version')
    )
      return
    if (reason && !this.#mayDrop(move, reason)) convict('needless-drop', `is dropped as ${reason}`)
  }

  #mayDrop(move: Move, reason: string): boolean {
    if (reason === 'outdated') return this.#deploys === 'version'
    if (reason === 'unknown') return false
    if (move.type === 'joker') return this.#deploys === 'forgotten'
    if (move.type === 'goal') return false
    return this.#dispatches.some(({ move: one }) => one !== move && one.type === 'seat' && one.seat === move.seat)
  }

  #answerOf(name: string, error: unknown): Dispatch['answer'] {
    const code = error instanceof ComityError && error.code
    this.#world.note(`${name} gets ${error}`)
    if (code === 'action-refused') return 'refused'
    if (code === 'outcome-unknown') return 'unknown'
    if (code !== 'room-left' && !(error instanceof TicketError) && !(isFault(error) && error.reason === 'outdated'))
      this.#world.convict('uncaught', `${name}: ${String(error)}`)
    return 'failed'
  }
}

function isOfMember(game: Player['game']): game is Replicated<Match, Step> {
  return 'confirmed' in game
}

function confirmedOf({ game }: Player): Match {
  return isOfMember(game) ? game.confirmed : { rows: [], seats: {}, online: [], reports: {}, ...game.current }
}

function toldOf({ game }: Player): Told {
  return new Map(game.dropped.flatMap((entry) => (entry.action.type === 'online' ? [] : [[entry.action.id, entry]])))
}
