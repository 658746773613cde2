/** The passes that this browser knows for a room. An invite is `SECRET-PASS` once a member has replaced the first link. */
import { cleanSecret, findRoom, type KnownRoom } from './rooms.js'

/** The most passes of a room. With several, an old link from a chat does not push out the one that fits. */
const passesMax = 8

/** Empty if the invite has no whole pass. */
export function passIn(invite: string): string {
  return /^\s*[\da-f]{40}-([\da-f]{32})/i.exec(invite)?.[1]?.toLowerCase() ?? ''
}

/** What a link to that room has: its secret, and the given pass or else this browser's. */
export function inviteOf(given: string): string {
  const secret = cleanSecret(given)
  const pass = passIn(given) || (secret && findRoom(secret)?.passes?.[0])
  return pass ? `${secret}-${pass}` : secret
}

/** The room with these passes first. The first one is in use, and the empty one stands for the room's first link. */
export function withPasses(room: KnownRoom, ...first: readonly string[]): KnownRoom {
  return { ...room, passes: [...new Set([...first, ...(room.passes ?? [])])].slice(0, passesMax) }
}

/** A pass that is new to the browser is used at once. */
export function withPassOf(room: KnownRoom, invite: string): KnownRoom {
  const pass = passIn(invite)
  return !pass || room.passes?.includes(pass) ? room : withPasses(room, pass)
}

export function newPass(): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, '0')).join('')
}
