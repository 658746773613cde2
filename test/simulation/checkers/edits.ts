/**
 * Checks N4 for the keys that pages change only by edits and updates with `merge: 'keys'`. Each change appends a word of
 * its own, so a text begins with each text that it was built on.
 */
import type { World } from '../../../src/simulation/doubles/world.js'

/** The prefix of those keys. */
export const boxPrefix = 'box '

/** What became of one such key. */
export interface Box {
  readonly key: string
  /** The words of the acknowledged changes. */
  readonly words: readonly string[]
  /** Each text that any history has had. */
  readonly texts: readonly string[]
  readonly stored: string
  readonly listed: readonly string[]
}

/** Convicts the run if an acknowledged word is neither stored nor listed. */
export function checkKept(world: World, { key, words, stored, listed }: Box): void {
  for (const word of words)
    if (![stored, ...listed].some((text) => text.includes(word)))
      world.convict('lost-write', `${key} has lost ${word}, which is not unmerged either`)
}

/** Convicts the run if a text is listed although no other history has changed its key. */
export function checkConflicts(world: World, { key, texts, listed }: Box): void {
  for (const text of listed)
    if (texts.every((other) => text.startsWith(other) || other.startsWith(text)))
      world.convict('needless-conflict', `${key} = ${text} is unmerged, and no other history has changed that key`)
}
