/** What `record-office.ts` and `stored-office.test.ts` share: a server with users whose keeper serves guests. */
import { once } from 'node:events'
import { WebSocket } from 'ws'
import { createNodeRooms } from '../../src/node/rooms.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { type Roll, rules as secretRules } from './stored-guests.js'

export const roomName = 'office'

/** `office-VERSION/facts.json`. */
export interface OfficeFacts {
  /** That of the recorded room, which exists only in this recording. */
  readonly secret: string
  readonly address: string
  readonly tickets: Readonly<Record<'open' | 'ended', string>>
  /** What an entering page hears of the removed users. */
  readonly removals: readonly object[]
  readonly rolls: readonly Roll[]
  /** The game after one more roll of Ann, which the recorded room has not. */
  readonly laterRolls: readonly Roll[]
}

/** These dice need the reducer's format 4. */
export const rules: typeof secretRules = { ...secretRules, dice: 'secret-no-reroll' }

/** A page's token is its user. The keeper refuses documents above 2,000 bytes. */
export async function startServer(directory: string, secret: string) {
  const server = await createSignalingServer({
    port: 0,
    host: '127.0.0.1',
    authorize: () => true,
    userOf: ({ token }) => token,
    keep: {
      directory,
      secretOf: () => ({ name: roomName, secret }),
      trustStoredTickets: true,
      limits: { documentBytes: 2_000 },
      log() {},
      serve: async ({ guests, document }) => void guests.shareDocument('text', await document('text')),
    },
  })
  const access = { signaling: server.url, secret, admission: 'server', webrtc: false } as const
  return {
    server,
    join: (user: string) => createNodeRooms().join(roomName, { create: true, ...access, user, token: () => user }),
  }
}

/** The removals that the server names to a page that enters. */
export async function removalsAt(url: string, room: string): Promise<object[]> {
  const socket = new WebSocket(url)
  await once(socket, 'open')
  const page = { peerId: 'reader', browserId: 'reader' }
  socket.send(JSON.stringify({ type: 'enter', version: 1, room, ...page, token: 'ann', admission: true }))
  const [answer] = await once(socket, 'message')
  socket.close()
  const { removals } = JSON.parse(String(answer))
  if (!removals) throw new Error(`expected removals, got ${answer}`)
  return removals
}
