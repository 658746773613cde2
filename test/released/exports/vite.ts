/** The released names of `comity/vite`. `npm run types` fails if one is gone. */
export { type ComityPluginOptions, comity } from '../../../src/vite/index.js'
