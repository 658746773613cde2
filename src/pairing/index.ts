/** The entry `comity/pairing`: devices connect by two codes, with no server. docs/guide/pairing.md is its manual. */
export { PairingError, type PairingReason } from './error.js'
export { createPairing, type Invitation, type Pairing, type PairingOptions } from './pairing.js'
