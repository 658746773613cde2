/** Makes one game of the games of two groups that have played apart. */
import { type Action, contentOf, doubtOf, idOf, isAccepted, isObserver, type Played } from '../game/action.js'
import type { Game } from '../game/game.js'
import type { Engine } from '../game/rules.js'
import { noticesKept } from '../stored/checkpoint.js'
import { addArrivals, arrivalsIn } from './arrivals.js'

/** Most ids that a game keeps. Only a browser that has played one of those games needs them, when it returns. */
const idsMax = 16

/** A group's game, and the actions in it that the other group lacks. */
interface Side<S> {
  readonly game: Game<S>
  /** Those that the game remembers, without `online` actions. */
  readonly lacking: readonly Played[]
  /** The same with them, up to the last of `lacking`. The pages report later arrivals themselves. */
  readonly steps: readonly Played[]
  /** The number of `lacking`, with those that the game has forgotten. */
  readonly own: number
  /** How many of them were moves, and not notices or dismissals. */
  readonly moves: number
  /** The users of each of its `online` actions. */
  readonly lists: readonly (readonly string[])[]
  /** The users that have moved, or that were online all the time. */
  readonly users: ReadonlySet<string>
  /** True if an author was told that an action has no effect, and the other game has applied that action. */
  readonly hasVerdict: boolean
}

/**
 * One group's game is the base, and the other group's actions follow.
 * Returns `room` itself if it lacks nothing of `ended`, and null if neither game remembers enough.
 * Both games have the version of `engine`, and stay as they are.
 */
export function merge<S, A>(engine: Engine<S, A>, room: Game<S>, ended: Game<S>): Game<S> | null {
  const counts = room.isRelatedTo(ended)
    ? room.authors.compare(ended.authors)
    : [countsBeyond(room, ended), countsBeyond(ended, room)]
  if (!counts) return null
  const [here, there] = [sideOf(room, ended, counts[0]), sideOf(ended, room, counts[1])]
  const [first, second] = isBetterBase(there, here) ? [there, here] : [here, there]
  const isSpent = there.own === 0 && overruled(room, ended).length === 0
  if (first === here && isSpent) return room
  let merged = append(engine, first.game, second)
  if (!merged && isSpent) return room
  // The state of an older version can be migrated, while its actions cannot be applied again.
  if (merged ? merged.outdated > 0 && !first.hasVerdict : !(first === here && here.hasVerdict)) {
    const other = append(engine, second.game, first)
    if (!merged || (other && other.dropped < merged.dropped)) merged = other
  }
  if (!merged) return null
  const { game } = merged
  game.ids = [...new Set([...room.ids.slice(0, 1), ...ended.ids, ...room.ids])].slice(0, idsMax)
  return game
}

/** Whether the game of an ended history has to be the base, in place of the room's. */
function isBetterBase<S>(ended: Side<S>, room: Side<S>): boolean {
  // An action of the base cannot be taken back.
  if (ended.hasVerdict !== room.hasVerdict) return ended.hasVerdict
  if (ended.moves === 0) return false
  // A group that has gone on without the others may have skipped them, as in rounds that only it has answered.
  // Sleepers that have just woken up have missed no user, so their number does not count.
  if (hasMissed(ended, room) && hasMissed(room, ended) && ended.users.size !== room.users.size)
    return ended.users.size > room.users.size
  return ended.moves > room.moves
}

function hasMissed<S>({ lists }: Side<S>, other: Side<S>): boolean {
  return lists.some((list) => [...other.users].some((user) => !list.includes(user)))
}

/** Null unless the game of `side` remembers all its own actions, and a checkpoint has space for the notices. */
function append<S, A>(
  engine: Engine<S, A>,
  base: Game<S>,
  { game: other, lacking, steps, own }: Side<S>,
): { readonly game: Game<S>; readonly dropped: number; readonly outdated: number } | null {
  if (lacking.length !== own) return null
  const game = base.clone()
  const before = new Set(game.notices)
  const ids = new Set(lacking.map(idOf))
  for (const notice of other.notices) if (ids.has(idOf(notice.action))) game.tell(notice)
  for (const action of overruled(base, other)) {
    game.recent = game.recent.map((one) => (idOf(one) === idOf(action) ? { ...one, outcome: 'dropped' } : one))
    game.tell({ action, reason: 'refused', message: 'the action reached both groups, and the other one refused it' })
  }
  const arrivals = arrivalsIn(other, lacking)
  for (const action of steps) {
    if (isObserver(action.author)) addArrivals(engine, game, action, arrivals.get(action) ?? [])
    else game.replay(engine, action)
  }
  const draws = new Map(game.point.draws)
  for (const [drawer, count] of draws) draws.set(drawer, Math.max(count, other.point.draws.get(drawer) ?? 0))
  game.point = { ...game.point, draws }
  game.shift = Math.max(game.shift, other.shift)
  const news = game.notices.filter((notice) => !before.has(notice))
  if (news.length > noticesKept(game)) return null
  return { game, dropped: news.length, outdated: news.filter(({ reason }) => reason === 'outdated').length }
}

/** The actions that `base` has refused and `other` has accepted. A write that was on its way at the split can be in both. */
function overruled<S>(base: Game<S>, other: Game<S>): Played[] {
  const refused = new Set(base.recent.filter(({ outcome }) => outcome === 'refused').map(idOf))
  return other.recent.filter((one) => one.kind === 'app' && isAccepted(one.outcome) && refused.has(idOf(one)))
}

function hasVerdictAgainst<S>({ recent, notices }: Game<S>, other: Game<S>): boolean {
  const outcomes = new Map(other.recent.map((one) => [idOf(one), isAccepted(one.outcome)]))
  const isApplied = (action: Action): boolean =>
    outcomes.get(idOf(action)) ??
    (other.authors.has(action) && other.authors.wasRefused(action.author, action.count) === false)
  const doubts = recent.filter(({ kind, outcome }) => kind === 'doubt' && isAccepted(outcome))
  const doubted = new Set(doubts.flatMap((action) => contentOf(action).value))
  const isTold = (one: Played): boolean =>
    one.kind === 'app' && (one.outcome === 'dropped' || (one.outcome === 'refused' && !doubted.has(doubtOf(one))))
  return [...recent.filter(isTold), ...notices.map(({ action }) => action)].some(isApplied)
}

/** For games that began apart. They can still share an action that a page had saved before it knew a game. */
function countsBeyond<S>({ authors }: Game<S>, other: Game<S>): Map<string, number> {
  const counts = authors.records.map(([author, next]) => [author, next - other.authors.next(author)] as const)
  return new Map(counts.filter(([, count]) => count > 0))
}

/** `counts`: by author, how many actions `other` lacks. */
function sideOf<S>(game: Game<S>, other: Game<S>, counts: ReadonlyMap<string, number> = new Map()): Side<S> {
  const all = game.recent.filter((action) => counts.has(action.author) && !other.authors.has(action))
  const lacking = all.filter(({ author }) => !isObserver(author))
  const own = [...counts].reduce((sum, [author, count]) => sum + (isObserver(author) ? 0 : count), 0)
  const moves = lacking.filter(({ kind, outcome }) => kind === 'app' && outcome !== 'dropped')
  const reports = all.filter(({ kind, outcome }) => kind === 'online' && isAccepted(outcome))
  const lists = reports.map((action) => contentOf(action).online?.[0] ?? [])
  const stayed = (lists[0] ?? []).filter((user) => lists.every((list) => list.includes(user)))
  return {
    ...{ game, lacking, own, lists },
    steps: all.slice(0, all.indexOf(lacking.at(-1) as Played) + 1),
    moves: own - lacking.length + moves.length,
    users: new Set([...stayed, ...moves.map(({ user }) => user)]),
    hasVerdict: hasVerdictAgainst(game, other),
  }
}
