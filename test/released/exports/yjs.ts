/** The released names of `comity/yjs`. `npm run types` fails if one is gone. */
export {
  ComityProvider,
  type Flushed,
  GuestProvider,
  type GuestProviderEvents,
  type ProviderEvents,
  type ProviderOptions,
} from '../../../src/yjs/index.js'
