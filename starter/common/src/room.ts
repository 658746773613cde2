import { createSecret, roomAddress } from 'comity'
import { mailbox } from 'comity/mailbox'
import { nostr } from 'comity/nostr'
import { readMeeting } from './meeting.ts'
import { cleanSecret, listRooms, remember } from './rooms.ts'

/** Each secret makes a different private room of this name. */
export const name = 'stand-up'
export const meeting = readMeeting(import.meta.env)
export const hasServer = meeting.servers.length > 0

/** The options of `join`. Without `create`, the page waits for a member or a copy, and founds no second room. */
export function optionsOf(secret: string, create: boolean) {
  const { servers, relays, stun } = meeting
  return {
    // With a mailbox, the page waits for no absent member, and keeps offline work.
    defaults: '2027-02' as const,
    secret,
    // Vite knows this value when it builds, so an app without relays does not download Nostr.
    signaling: import.meta.env.VITE_RELAYS && relays.length > 0 ? [...servers, nostr({ relays })] : servers,
    // The server keeps an encrypted copy of the room, so work reaches people who are not online together.
    ...(servers[0] && { mailbox: mailbox(servers[0]) }),
    ...(stun.length > 0 && { iceServers: [{ urls: stun }] }),
    // With a signaling server, links begin on its relay while WebRTC connects.
    relayFirst: true,
    create,
  }
}

/**
 * The options for the room whose secret follows the `#`. The bare address stands for the latest room, and `#new` for
 * a new one. The address becomes the invite link. Rejects with a `RoomAuthError` if the link was cut off.
 */
export async function roomOptions() {
  const asked = location.hash.slice(1) || listRooms()[0]?.secret || 'new'
  const given = asked === 'new' ? await createSecret(name) : asked
  await roomAddress(name, given)
  const secret = cleanSecret(given)
  history.replaceState(null, '', `#${secret}`)
  const now = Date.now()
  const added = { secret, title: '', isOwn: asked === 'new', openedAt: now }
  const known = listRooms().find((one) => one.secret === secret) ?? added
  remember({ firstOpenedAt: known.openedAt, ...known, openedAt: now })
  return optionsOf(secret, known.isOwn)
}
