/** The released names of `comity/inspector`. `npm run types` fails if one is gone. */
export { type InspectOptions, inspect } from '../../../src/inspector/index.js'
