/** The view that a guest of the nights is due: members share it, and the checker expects it. */
import type { Match, MatchView } from '../nights/night-rules.js'

/** The hand changes with each move, so that each patch has a secret too. */
export function viewOf({ reports: _, ...open }: Match, { user }: { readonly user: string }): MatchView {
  return { ...open, hand: handOf(open, user) }
}

export function handOf({ rows }: Pick<Match, 'rows'>, user: string): string {
  return `card ${rows.length} of ${user}`
}
