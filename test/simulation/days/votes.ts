/** Judges lasting votes: none may reject while its round is open, or if its round has counted it (S19). */
import type { BarrierView } from '../../../src/index.js'
import type { Judge, Witness } from './judge.js'
import { describe, type Work } from './work.js'

/** One vote is enough for a round, so that a lone person's call ends. */
export const turnOptions = { parties: 1, count: 'users', lasting: true, timeout: Infinity } as const

/** The open round of a view, as text. */
export function roundIn({ phase, last }: Pick<BarrierView, 'phase' | 'last'>): string {
  return `${phase} after ${last?.seed}`
}

export class Votes {
  readonly #judge: Pick<Judge, 'convict'>
  /** Each vote whose round has gone on, with the phase that its error names, and its user. */
  readonly #rejected = new Map<Work, { readonly phase: number; readonly user: string }>()
  /** By phase, the last result that a page has shown under `saved`. */
  readonly #results = new Map<number, BarrierView['last']>()

  constructor(judge: Pick<Judge, 'convict'>) {
    this.#judge = judge
  }

  /** Returns whether the error says that the round has gone on without the vote, which is the only good reason. */
  rejected(work: Work, user: string, error: Error): boolean {
    const phase = Number(error.message.match(/^phase (\d+) .* went on without this arrival/)?.[1])
    const isMissed = phase > 0
    if (isMissed) this.#rejected.set(work, { phase, user })
    else this.#judge.convict('vote-rejected', `${describe(work)} rejects with ${error}`, work)
    return isMissed
  }

  /** Takes the live view of a page that says `saved`. Another browser's view may lag, so it shows no round as open. */
  look({ name: page, browser }: Pick<Witness, 'name' | 'browser'>, view: BarrierView): void {
    if (view.last) this.#results.set(view.last.phase, view.last)
    for (const [work, { phase, user }] of this.#rejected) {
      // After a merge, the room's phase of that number may follow another result, and so be another round.
      const isSameRound = work.round === roundIn({ phase, last: this.#results.get(phase - 1) ?? null })
      const hasUser = isSameRound && this.#results.get(phase)?.values.has(user)
      const isCounted = hasUser || [...(view.last?.values.values() ?? [])].includes(work.id)
      if (!isCounted && !(work.browser === browser && work.round === roundIn(view))) continue
      const what = isCounted ? `a vote of ${user} in its round` : 'its round as open'
      this.#judge.convict('vote-rejected', `${describe(work)} was rejected, and ${page} shows ${what}`, work)
    }
  }
}
