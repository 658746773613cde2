/** Hands the carrier the writes that have waited in ended pages, one page's at a time (S26). It is part of the late code. */
import type { WaitingWork } from '../../contract/waiting-work.js'
import type { HostParts } from '../parts.js'
import { waitingStoreOf } from './waiting-store.js'

export class Adoption {
  /** The number of answered calls. */
  done = 0
  readonly #parts: HostParts
  readonly #waiting: (readonly [WaitingWork, answer: () => void])[] = []
  #isSaving = false

  constructor(parts: HostParts) {
    this.#parts = parts
  }

  /** True while some work is not an ended store yet. */
  get isBusy(): boolean {
    return this.#isSaving || this.#waiting.length > 0
  }

  /** Calls `answer` when the work is on the disk as an ended store. */
  add(work: WaitingWork, answer: () => void): void {
    this.#waiting.push([work, answer])
  }

  /** Called in each turn. The writes are compared with the room by their values, so it has to have all else first. */
  serve(): void {
    const [next] = this.#waiting
    const { context, machine, options, histories, pageSide, turns } = this.#parts
    const { lineage, isBetweenHistories, ending } = histories.history
    const [{ lookout, mail }, { page }, { merges }] = [context, pageSide, options]
    if (!next || !merges || this.#isSaving || !lineage || isBetweenHistories || ending || mail?.hasLetters) return
    if (!page.isCurrent || page.isCarrying || lookout?.isLooking || lookout?.expectsMerge) return
    const [work, answer] = next
    const store = waitingStoreOf(work, machine)
    const saved = (): void => {
      this.#isSaving = false
      this.done += 1
      answer()
    }
    this.#waiting.shift()
    this.#isSaving = true
    merges
      .update(({ ended, unmerged }) => ({
        ended: ended.some(({ id }) => id === store.id) ? ended : [...ended, store],
        unmerged,
      }))
      .then(
        () => turns.run(saved),
        (error) => merges.failed(error),
      )
  }
}
