/** What the pairing dialog says when something goes wrong. */
import { PairingError, type PairingReason } from '../../../src/pairing/index.js'
import { messageOf } from '../dom.js'

export const reasons: Readonly<Record<PairingReason, string>> = {
  damaged: 'This is no pairing code, or it is cut off or altered. Scan or copy the whole code again.',
  version: 'The two devices have different versions of the demo. Reload both while they are online.',
  direction: 'This code is meant for the other device. Give it to that device, and bring its answer here.',
  mismatch: 'This answer belongs to another invitation. Let the other device scan the one that is shown here.',
  used: 'This invitation was used already. Each pairing needs a new one.',
  expired: 'The invitation has expired: it lasts ten minutes.',
  'no-network':
    'The browser finds no network address. Join a Wi-Fi or the hotspot of a third device; it needs no internet. If you are in one, allow the camera: some browsers show the address only then.',
  unreachable:
    'The codes are right, but the devices do not reach each other. Put both into one Wi-Fi. If they are, allow the camera: the browser then gives its real address. A guest network may keep devices apart; the hotspot of a third device helps then.',
  closed: 'Pairing has ended on this page. Reload it.',
}

export const linkWithoutInvitation = 'This link has no invitation. Press “Pair a device” on the other device.'

/** For what a call of the pairing has rejected with. */
export function pairingProblem(error: unknown): string {
  return error instanceof PairingError ? reasons[error.reason] : `Pairing failed: ${messageOf(error)}.`
}

/** For what `getUserMedia` has rejected with. */
export function cameraProblem(error: unknown): string {
  switch (error instanceof DOMException && error.name) {
    case 'NotAllowedError':
      return 'The camera is not allowed. Allow it in the browser’s settings for this site.'
    case 'NotFoundError':
      return 'This device has no camera.'
    case 'NotReadableError':
      return 'The camera does not start. Another app may be using it.'
    default:
      return `The scanner does not start: ${messageOf(error)}.`
  }
}
