/** `comity/reducer` of a release, from the repository's history: what a page from before a deploy runs. */
import { importRelease } from '../../bench/release.js'
import type * as reducer from '../../src/reducer/index.js'

/**
 * Its `replicate` takes a room of today's `comity/testing`. The types are today's, so use only what the release has.
 * It has error classes of its own: compare `name`, `code` and `reason`. For the same reason it does not recognize
 * an `OutcomeUnknownError` of today's room, and gives that write up instead of repeating it.
 *
 * Rejects if git lacks the release's commit, so guard the test with `isInHistory`.
 */
export function loadReleasedReducer(release: '0.4.0' | '0.5.0'): Promise<Pick<typeof reducer, 'replicate'>> {
  return importRelease(release, ['src/reducer/index.ts'])
}
