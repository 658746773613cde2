/** A game's seed also says which rules its dice follow, so that pages with different options judge alike. */
import { isSecret } from './dice.js'
import { nameOf } from './hash.js'

/** Follows the secret seed of a game in which a refusal spends no dice. */
export const noRerollMark = '!'

export function hasNoReroll(seed: string): boolean {
  return seed.endsWith(noRerollMark)
}

export function unmarked(seed: string): string {
  return hasNoReroll(seed) ? seed.slice(0, -1) : seed
}

/** The lowest format that has such a seed. */
export function formatOf(seed: string): 2 | 3 | 4 {
  return hasNoReroll(seed) ? 4 : isSecret(seed) ? 3 : 2
}

/** The id of the game that begins with this seed. It does not reveal a secret one. */
export function gameIdOf(seed: string): string {
  return formatOf(seed) === 2 ? seed : nameOf(unmarked(seed))
}
