/** The game of the guests' benchmarks. Each guest sees its own answer, and how many answers all have given. */
import type { Room } from 'comity'
import type { Guests } from 'comity/guests'
import { replicate } from 'comity/reducer'

export function shareAnswers(room: Room, guests: Guests): void {
  const game = replicate<{ answers: Record<string, number>; count: number }, number>(room, 'answers', {
    initial: { answers: {}, count: 0 },
    reduce: ({ answers, count }, answer, { user }) => ({ answers: { ...answers, [user]: answer }, count: count + 1 }),
  })
  guests.shareGame('answers', game, {
    view: ({ answers, count }, { user }) => ({ own: answers[user], count }),
    mayAct: () => true,
  })
}
