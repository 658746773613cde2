/** The released names of `comity/testing`. `npm run types` fails if one is gone. */
export { createNetwork, type NetworkOptions, type TestNetwork, type TestPage } from '../../../src/testing/index.js'
