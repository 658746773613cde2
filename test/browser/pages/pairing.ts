/** `comity/pairing` for a tab of `room.html`. */
import { createPairing, type Invitation, type Pairing } from '../../../src/pairing/index.js'

declare global {
  interface Window {
    pairing: Pairing
    /** By their codes. */
    invitations: Record<string, Invitation>
  }
}

window.pairing = createPairing()
window.invitations = {}
