/** The released names of `comity/nostr`. `npm run types` fails if one is gone. */
export { type NostrOptions, nostr } from '../../../src/nostr/index.js'
