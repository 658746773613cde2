/** A member of `guest-game.ts`. */
import { join, type Room } from 'comity'
import { type Guests, serveGuests } from 'comity/guests'
import { shareAnswers } from './answers.js'

let room: Room
let guests: Guests | undefined

const calls = {
  async join(name: string, signaling: string, secret: string): Promise<void> {
    room = await join(name, { signaling, secret, iceServers: [], serverRelay: false })
  },
  voters: async (): Promise<number> => (await room.metrics()).voters.length,
  leads: async (): Promise<boolean> => (await room.metrics()).raftLeader === room.peerId,
  /** Resolves with a ticket. */
  serve(): Promise<string> {
    guests = serveGuests(room)
    shareAnswers(room, guests)
    return guests.invite()
  },
  stop: (): void => guests?.close(),
}

declare global {
  var dealer: Dealer
}
export type Dealer = typeof calls
globalThis.dealer = calls
