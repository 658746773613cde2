/**
 * What a merge takes from the `online` actions of the group that is not its base. Each is that group's view, and
 * would remove the users of the base. So the merge makes a new one, which only adds users.
 */
import { contentOf, encodeContent, isAccepted, observerMark, type Played } from '../game/action.js'
import type { Game } from '../game/game.js'
import { nameOf } from '../game/hash.js'
import type { Engine } from '../game/rules.js'

/**
 * For each accepted `online` action of `game`: its users that have just arrived, or have made one of `moves`.
 * Its other users may have left the base for good.
 */
export function arrivalsIn<S>(game: Game<S>, moves: readonly Played[]): Map<Played, string[]> {
  const movers = new Set(moves.map(({ user }) => user))
  const arrivals = new Map<Played, string[]>()
  let before = new Set<string>()
  for (const report of game.recent.filter(({ kind, outcome }) => kind === 'online' && isAccepted(outcome))) {
    const users = contentOf(report).online?.[0] ?? []
    const needed = users.filter((user) => movers.has(user) || !before.has(user))
    arrivals.set(report, needed)
    before = new Set(users)
  }
  return arrivals
}

/** Adds these users of `report` to those that are online in `game`, with its moment and dice, unless `reduce` refuses. */
export function addArrivals<S, A>(engine: Engine<S, A>, game: Game<S>, report: Played, added: readonly string[]): void {
  const [known, seen] = game.point.online
  const users = [...new Set([...known, ...added])]
  // `onAction` tells no id twice, and the pages of that group have heard the report.
  const action = { ...report, author: observerMark + nameOf(report.author).slice(1), version: engine.version }
  const { online } = engine
  if (!online || users.length === known.length || game.authors.has(action)) return
  try {
    action.bytes = encodeContent({ value: online([...users]), online: [users, seen] })
  } catch {
    // As after a refusal, the moves that needed this arrival go to `dropped`.
    return
  }
  const result = engine.run(game.point, action, report.dice)
  if (!result.refusal) game.add(result)
}
