/** Judges lasting votes: none may reject while its round is open, or if its round has counted it (S19). */
import type { BarrierView } from '../../../src/index.js'
import type { Judge, Witness } from './judge.js'
import { describe, type Work } from './work.js'

/** One vote is enough for a round, so that a lone person's call ends. */
export const turnOptions = { parties: 1, count: 'users', lasting: true, timeout: Infinity } as const

/** The open round of a view, as text. */
export function roundIn({ phase, last }: BarrierView): string {
  return `${phase} after ${last?.seed}`
}

export class Votes {
  readonly #judge: Pick<Judge, 'convict'>
  readonly #rejected = new Set<Work>()

  constructor(judge: Pick<Judge, 'convict'>) {
    this.#judge = judge
  }

  /** Returns whether the error says that the round has gone on without the vote, which is the only good reason. */
  rejected(work: Work, error: Error): boolean {
    const isMissed = error.message.includes('went on without this arrival')
    if (isMissed) this.#rejected.add(work)
    else this.#judge.convict('vote-rejected', `${describe(work)} rejects with ${error}`, work)
    return isMissed
  }

  /** Takes the live view of a page that says `saved`. Another browser's view may lag, so it shows no round as open. */
  look({ name: page, browser }: Pick<Witness, 'name' | 'browser'>, view: BarrierView): void {
    for (const work of this.#rejected) {
      const isCounted = [...(view.last?.values.values() ?? [])].includes(work.id)
      if (!isCounted && !(work.browser === browser && work.round === roundIn(view))) continue
      const what = isCounted ? 'a result with it' : 'its round as open'
      this.#judge.convict('vote-rejected', `${describe(work)} was rejected, and ${page} shows ${what}`, work)
    }
  }
}
