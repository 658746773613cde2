/** Real rooms in memory and in virtual time, for the unit tests of an app. See docs/guide/testing.md. */
import { supplyGlobals } from './globals.js'

export { createNetwork, type NetworkOptions, type TestNetwork } from './network.js'
export type { TestPage } from './page-type.js'

supplyGlobals()
