/** `comity/pairing` for a tab of `room.html`. */
import { join } from '../../../src/index.js'
import { createPairing, type Invitation, type Pairing } from '../../../src/pairing/index.js'

declare global {
  interface Window {
    pairing: Pairing
    /** By their codes. */
    invitations: Record<string, Invitation>
    /** Unlike that of `kit`, it adds no `onWaiting`. */
    plainJoin: typeof join
    /** What `onChange` has got. */
    deviceCounts: number[]
  }
}

window.plainJoin = join
window.deviceCounts = []
window.pairing = createPairing({ onChange: (devices) => window.deviceCounts.push(devices) })
window.invitations = {}
