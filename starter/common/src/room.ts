import type { OpenRoomOptions } from 'comity/app'
import { nostr } from 'comity/nostr'
import type { Meeting } from '../meeting.ts'

declare const MEETING: Meeting
/** The settings of `.env.development` or `.env.production`. */
export const meeting = MEETING
const { servers, relays, stun } = meeting

/** Each invite link leads to a different private room of this name. */
export const name = 'stand-up'

/** Pass these to each call of `openRoom` or `roomsOf`. A call without them meets at `/signal`, and keeps no versions. */
export const options: OpenRoomOptions = {
  // The first server keeps an encrypted copy of the room, so work reaches people who are not online together.
  server: servers[0] ?? false,
  // The bar's menu has "Earlier versions". Deleted content then stays on that server for 30 days, encrypted.
  versions: servers.length > 0,
  // Vite knows this value when it builds, so an app without relays does not download Nostr.
  signaling: import.meta.env.VITE_RELAYS && relays.length > 0 ? [...servers, nostr({ relays })] : servers,
  ...(stun.length > 0 && { iceServers: [{ urls: stun }] }),
}
