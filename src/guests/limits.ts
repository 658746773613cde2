/** The limits of guests. docs/reference/guests.md lists them. */

/** The most guests of one member. Chromium allows a page 500 connections, and the room needs some of them. */
export const guestsMax = 250
export { ticketsMax } from '../shared/tickets.js'
/** The largest `uses` of a ticket. The list of its users has to fit into one value of the store. */
export const usesMax = 1_000
/** The longest role, and the longest name of a share, in UTF-16 code units. The second is that of a Yjs document. */
export const roleMax = 64
export const nameMax = 200
/** The most names that one guest asks for. It bounds what a member keeps for names that are not shared. */
export const namesMax = 256
/** The largest encoded view, bytes. A member keeps one for each guest, and compares it at each change. */
export const viewBytesMax: number = 1024 * 1024
/** The largest piece of a guest's Yjs update, bytes. A member holds that much for any guest, and more only for an author. */
export const editBytesMax: number = 1024 * 1024
/** The largest Yjs document that a guest gets, bytes: that of a message between members. */
export const documentBytesMax: number = 32 * 1024 * 1024
/** The longest cursor of a guest as JSON, in UTF-16 code units: as much as a member's presence. */
export const cursorMax = 4_096

/** A number for each second, and how many may come at once. */
export interface Rate {
  readonly perSecond: number
  readonly burst: number
}

/** The frames that a guest sends. An author's edits and its cursor take 40 a second at most. */
export const guestPace: Rate = { perSecond: 50, burst: 100 }
/** The frames that a member takes from a guest. The burst is what waits after the member was blocked for 18 s. */
export const guestRate: Rate = { perSecond: 100, burst: 1_000 }
/** The handshakes that a member answers. A signaling server takes 25 frames a second from it, and 100 at once. */
export const handshakeRate: Rate = { perSecond: 25, burst: 100 }
/** The most handshakes that wait for their turn: more than all guests of a member that has just closed. */
export const handshakesMax = 300

/** The largest encoded action of a guest, bytes. Each one goes through the room's log, ahead of other players' actions. */
export const actionBytesMax: number = 8 * 1024
/** The most pending actions of a guest's page in one game: five seconds' worth at the rate below. */
export const pendingMax = 100
/** The most actions of a page in one game that are on their way at once: the rate below, at a round trip of a second. */
export const inFlightMax = 20
/** The actions of one user that a member takes. Each one is a write of the whole room. */
export const actionRate: Rate = { perSecond: 20, burst: 40 }
/** The new authors of one link. A page needs one when it loads, and one after each unknown outcome. */
export const authorRate: Rate = { perSecond: 0.2, burst: 20 }
/** The new authors of one user: all guests of a member may share a ticket's `user`. The burst is below the 400 that a game remembers. */
export const userAuthorRate: Rate = { perSecond: 1, burst: guestsMax }
/** The most dropped actions that a guest is shown, or dismisses, at once. Their ids fit into one flat message. */
export const droppedMax = 50
