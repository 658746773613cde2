/** What `onWaiting` tells a guest. */
import type { GuestWaiting } from './types.js'

const wait = (reason: GuestWaiting['reason'], message: string): GuestWaiting => ({ reason, message })

export const waits = {
  signaling: (troubles: readonly string[]): GuestWaiting =>
    wait('signaling', `this guest cannot look for a member: ${troubles.join('; ')}`),
  noMember: wait('no-member', 'no member is online that calls serveGuests() with the same signaling'),
  noAnswer: wait(
    'no-member',
    "no member has answered: none is online that calls serveGuests() with the same signaling, or the transport limits that member's messages",
  ),
  connecting: wait('unreachable', 'a member is online, and this guest is still connecting to it'),
  silent: wait('unreachable', 'a member is listed, and does not answer: its page may be frozen'),
  noLink: wait(
    'unreachable',
    'no data channel to the member has opened, and no server relays: give both sides iceServers with a TURN server',
  ),
  noWay: wait(
    'unreachable',
    'this page or its member has no WebRTC, and no server relays: use a signaling server with its relay',
  ),
  full: wait('full', 'each member has as many guests or handshakes as it takes: let a further member serve guests'),
  noQuorum: wait('no-quorum', "too few of the room's members are online"),
} as const
