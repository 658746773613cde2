/** Gives the pages of a test an address, so that an app's `signaling: '/signal'` also works without jsdom. */
import type { JoinOptions } from '../client/options.js'

/** The options with each path of `signaling` as a whole URL. Anything else is left for `join` to check. */
export function withAddress<O extends Pick<JoinOptions, 'signaling'> | undefined>(options: O): O {
  if (!options?.signaling || globalThis.document?.baseURI?.startsWith('http')) return options
  const signaling = [options.signaling]
    .flat()
    .map((one) => (typeof one === 'string' && one.startsWith('/') ? `ws://localhost${one}` : one))
  return { ...options, signaling }
}
