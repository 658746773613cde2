/** The ways in which a recipe's work can end, for tests that try each of them. */
import { expect } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import type { Watched } from '../scenario/story.js'
import { failure, type RecipeStory } from './harness.js'

export const endings = ['success', 'a failing callback', 'a reload', 'leave()'] as const

/** A callback that goes on until the test ends it. */
export class Work {
  isBegun = false
  #resolve!: () => void
  #reject!: (error: unknown) => void
  readonly #promise = new Promise<void>((resolve, reject) => {
    this.#resolve = resolve
    this.#reject = reject
  })

  readonly run = (): Promise<void> => {
    this.isBegun = true
    return this.#promise
  }

  /** Ends the work of a started block. A failure has to reach the block's caller. */
  async end(story: RecipeStory, tab: SimTab, started: Watched<unknown>, how: (typeof endings)[number]): Promise<void> {
    if (how === 'a reload') await story.reload(tab)
    else if (how === 'leave()') await story.leave(tab)
    else if (how === 'success') {
      this.#resolve()
      await story.end(started)
    } else {
      this.#reject(failure)
      await expect(story.end(started)).rejects.toBe(failure)
    }
    await story.pass(500)
  }
}
