/** Lets the small rooms of a simulation have changes, layers and parts, as only large rooms do otherwise (X11). */
import { sizes } from '../../../src/mailbox/copies/listing.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'

/** It holds for all pages of this process with the option `changes`, until the result is called. */
export function useSmallLayers(prng: Prng): () => void {
  const usual = { ...sizes }
  sizes.whole = prng.pick([0, 0, 2_000])
  sizes.base = prng.pick([300, 450, 700])
  sizes.copy = prng.pick([usual.copy, usual.copy, 2_000])
  return () => void Object.assign(sizes, usual)
}
