/** Vitest runs this once before the package tests. Their files run side by side, so no file may build on its own. */
export { build as setup } from '../tools/pack.js'
