/** What `record-site.ts` and `stored-site.test.ts` share: a server whose keeper is the only voter, and its members. */
import { join } from 'node:path'
import type { Room } from '../../src/node/index.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import { createSignalingServer, type SignalingServer } from '../../src/signaling/index.js'

export const roomName = 'minutes'

/** The recorded directories. The laptop was last online before the server was restored. */
export const disks = ['server', 'laptop'] as const

/** `site-VERSION/facts.json`. */
export interface SiteFacts {
  /** That of the recorded room, which exists only in this recording. */
  readonly secret: string
  /** The laptop has closed this ticket to newcomers, without a majority. */
  readonly ticket: string
  /** The last fencing token after the restore. */
  readonly token: number
}

export interface Site {
  readonly server: SignalingServer
  open(member: string): Promise<Room>
}

/** The server and each member have a directory in `folder`. Rooms whose names end with `deleted` are open ones. */
export async function startSite(folder: string, secret: string): Promise<Site> {
  const secretOf = (address: string) => (address.endsWith('deleted') ? null : { name: roomName, secret })
  const keep = { directory: join(folder, 'server'), voters: 'keepers', secretOf, log() {} } as const
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0, keep })
  const options = { signaling: server.url, secret, webrtc: false, linger: 0, onWaiting() {} }
  return { server, open: (member) => createNodeRooms().join(roomName, { ...options, directory: join(folder, member) }) }
}
