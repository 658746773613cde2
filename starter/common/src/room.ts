import { createSecret, join, type Room, type Waiting } from 'comity'
import { mailbox } from 'comity/mailbox'
import { nostr } from 'comity/nostr'
import { readMeeting } from './meeting.ts'
import { watchStatus } from './status.ts'

/** Each secret makes a different private room of this name. */
export const name = 'stand-up'
export const meeting = readMeeting(import.meta.env)

/** The room that a page opens, and whether another browser has made it. */
export interface Link {
  secret: string
  isInvitation: boolean
}

/** Reads the secret after the `#`. An address without one gets a new secret, and becomes the invite link. */
export async function readLink(): Promise<Link> {
  if (!location.hash) {
    // The history's state outlives a reload, so the founder's tab does not take its own link for an invitation.
    history.replaceState({ isFounder: true }, '', `#${await createSecret(name)}`)
  }
  return { secret: location.hash.slice(1), isInvitation: !history.state?.isFounder }
}

/** Resolves without waiting for other members. Rejects with a `RoomAuthError` if the link was cut off. */
export async function joinRoom({ secret, isInvitation }: Link, showStatus: (text: string) => void): Promise<Room> {
  const { servers, relays, stun } = meeting
  let onWaiting = (_why: Waiting): void => {}
  const room = await join(name, {
    // The options for a new app. With them, the room also opens for a person who comes back alone.
    defaults: '2027-01',
    secret,
    create: !isInvitation,
    // Vite knows this value when it builds, so an app without relays does not download Nostr.
    signaling: import.meta.env.VITE_RELAYS && relays.length > 0 ? [...servers, nostr({ relays })] : servers,
    // The server keeps a sealed copy of the room, so work reaches people who are not online together.
    ...(servers[0] && { mailbox: mailbox(servers[0]) }),
    ...(stun.length > 0 && { iceServers: [{ urls: stun }] }),
    // With a signaling server, links begin on its relay while WebRTC connects.
    relayFirst: true,
    onWaiting: (why) => onWaiting(why),
  })
  onWaiting = watchStatus(room, showStatus)
  return room
}
