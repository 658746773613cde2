import { checkObject } from '../client/arguments.js'
import { UnsupportedError } from '../client/errors.js'
import type { Room } from '../client/room.js'
import type { Visit, VisitOptions } from '../guests/guest/types.js'
import { visitOn } from '../guests/guest/visit.js'
import type { Guests } from '../guests/member/types.js'
import { guestPlatformWith } from './platform.js'
import { installWebRtc, loadWebRtc, webRtcFault } from './webrtc.js'

declare module '../signaling/server/served-room.js' {
  interface MemberTypes {
    room: Room
    guests: Guests
  }
}

export interface NodeVisitOptions extends VisitOptions {
  /** As for `join`. True: a direct link is required to be possible. False: the server relays all frames, encrypted. */
  readonly webrtc?: boolean | undefined
}

/**
 * Enters a room as a guest, as `visit` of `comity/guests` does in a page. The visit keeps the process alive until
 * `leave()`. Unless the ticket has a `user`, all visits of a process to one room have one user, and the next process
 * has another. Rejects as in a page, and with `UnsupportedError` if required WebRTC is missing.
 */
export async function visit(ticket: string, options: NodeVisitOptions): Promise<Visit> {
  const { webrtc } = checkObject(options, 'options')
  if (webrtc !== undefined && typeof webrtc !== 'boolean')
    throw new TypeError(`options.webrtc: expected a boolean, got ${typeof webrtc}`)
  const rtc = webrtc === false ? null : await loadWebRtc()
  if (webrtc && !rtc)
    throw new UnsupportedError(
      'webrtc',
      webRtcFault() ?? `WebRTC in Node needs the main thread and node-datachannel: ${installWebRtc}`,
    )
  return visitOn(guestPlatformWith(rtc), ticket, options)
}
