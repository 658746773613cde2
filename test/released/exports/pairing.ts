/** The released names of `comity/pairing`. `npm run types` fails if one is gone. */
export {
  createPairing,
  type Invitation,
  type Pairing,
  PairingError,
  type PairingOptions,
  type PairingReason,
} from '../../../src/pairing/index.js'
