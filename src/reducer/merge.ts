/** Makes one game of the games of two groups that have played apart. */
import { type Action, idOf, isAccepted, isObserver, type Played } from './action.js'
import { noticesKept } from './checkpoint.js'
import type { Game } from './game.js'
import type { Engine } from './rules.js'

/** Most ids that a game keeps. Only a browser that has played one of those games needs them, when it returns. */
const idsMax = 16

/** A group's game, and the actions in it that the other group lacks. */
interface Side<S> {
  readonly game: Game<S>
  /** Their number by author. */
  readonly counts: ReadonlyMap<string, number>
  /** Their number, without `online` actions. */
  readonly own: number
}

/**
 * The game of the group that has acted more is the base, and the other group's actions follow.
 * Returns `room` itself if it lacks nothing of `ended`, and null if neither game remembers enough.
 * Both games have the version of `engine`, and stay as they are.
 */
export function merge<S, A>(engine: Engine<S, A>, room: Game<S>, ended: Game<S>): Game<S> | null {
  const counts = room.isRelatedTo(ended)
    ? room.authors.compare(ended.authors)
    : [countsBeyond(room, ended), countsBeyond(ended, room)]
  if (!counts) return null
  const [here, there] = [sideOf(room, counts[0]), sideOf(ended, counts[1])]
  if (there.own === 0 && overruled(room, ended).length === 0) return room
  const [larger, smaller] = there.own > here.own ? [there, here] : [here, there]
  let merged = append(engine, larger.game, smaller)
  // The state of an older version can be migrated, while its actions cannot be applied again.
  if (!merged || merged.outdated > 0) {
    const other = append(engine, smaller.game, larger)
    if (!merged || (other && other.dropped < merged.dropped)) merged = other
  }
  if (!merged) return null
  const { game } = merged
  game.ids = [...new Set([...room.ids.slice(0, 1), ...ended.ids, ...room.ids])].slice(0, idsMax)
  return game
}

/** Null unless the game of `side` remembers all its own actions, and a checkpoint has space for the notices. */
function append<S, A>(
  engine: Engine<S, A>,
  base: Game<S>,
  side: Side<S>,
): { readonly game: Game<S>; readonly dropped: number; readonly outdated: number } | null {
  const other = side.game
  const isLacking = (action: Action): boolean => side.counts.has(action.author) && !base.authors.has(action)
  const lacking = side.own === 0 ? [] : other.recent.filter(isLacking)
  if (lacking.filter(({ author }) => !isObserver(author)).length !== side.own) return null
  // A group's last word on the users that were online says nothing about the merged room.
  while (lacking.at(-1)?.kind === 'online') lacking.pop()
  const game = base.clone()
  const before = new Set(game.notices)
  for (const notice of other.notices) if (isLacking(notice.action)) game.tell(notice)
  for (const action of overruled(base, other)) {
    game.recent = game.recent.map((one) => (idOf(one) === idOf(action) ? { ...one, outcome: 'dropped' } : one))
    game.tell({ action, reason: 'refused', message: 'the action reached both groups, and the other one refused it' })
  }
  for (const action of lacking) game.replay(engine, action)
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

/** For games that began apart. They can still share an action that a page had saved before it knew a game. */
function countsBeyond<S>({ authors }: Game<S>, other: Game<S>): Map<string, number> {
  const counts = authors.records.map(([author, next]) => [author, next - other.authors.next(author)] as const)
  return new Map(counts.filter(([, count]) => count > 0))
}

function sideOf<S>(game: Game<S>, counts: ReadonlyMap<string, number> = new Map()): Side<S> {
  return { game, counts, own: [...counts].reduce((sum, [author, count]) => sum + (isObserver(author) ? 0 : count), 0) }
}
