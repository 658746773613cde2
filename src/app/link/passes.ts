/** The passes that this browser knows for a room. */
import { formatInvite, parseInvite } from './invite.js'
import { findRoom, type KnownRoom } from './known-rooms.js'

/** The most passes of a room. With several, an old link from a chat does not push out the one that fits. */
export const passesMax = 8

/** What a link to that room has: its secret, and the given pass or else this browser's. Empty without a secret. */
export function inviteOf(given: string): string {
  const { secret = '', pass } = parseInvite(given) ?? {}
  return secret && formatInvite({ secret, pass: pass || (findRoom(secret)?.passes?.[0] ?? '') })
}

/** The room with these passes first. The first one is in use, and the empty one stands for the room's first link. */
export function withPasses(room: KnownRoom, ...first: readonly string[]): KnownRoom {
  return { ...room, passes: [...new Set([...first, ...(room.passes ?? [])])].slice(0, passesMax) }
}

/** A pass that is new to the browser is used at once. */
export function withPassOf(room: KnownRoom, pass: string): KnownRoom {
  return !pass || room.passes?.includes(pass) ? room : withPasses(room, pass)
}
