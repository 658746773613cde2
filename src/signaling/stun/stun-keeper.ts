/**
 * The STUN server of a server's own keeper. Other clients ask at the host that they have dialed. The keeper has
 * dialed none, and at `localhost` it would learn no public address, so it asks at the host that its pages dial.
 */

import type { Ice } from '../protocol.js'
import type { Connection, Handshake } from '../server/connection.js'

/** A name of DNS, which has at most 253 letters, or an address; then a port. */
const hostPattern = /^([\w.-]{1,253}|\[[\da-f:.]{2,45}\])(?::\d+)?$/i
const loopbackPattern = /^((.*\.)?localhost|127(\.\d+){3}|\[::1\])$/i

interface Room {
  readonly name: string
  connections: number
  /** Clients write their own headers, so the host of a page counts only for its own room. */
  host: string | null
  keeper: Connection | null
}

export class KeeperStun {
  readonly #rooms = new Map<string, Room>()
  readonly #roomOf = new Map<Connection, Room>()

  /** Notes a client that enters a room. Returns the keeper of that room if it has to be told of a new host. */
  enter(connection: Connection, name: string): Connection | null {
    const room = this.#rooms.get(name) ?? { name, connections: 0, host: null, keeper: null }
    this.#rooms.set(name, room)
    this.#roomOf.set(connection, room)
    room.connections += 1
    const host = hostOf(connection.handshake)
    if (host === null || host === room.host) return null
    // A script on the server's machine must not hide the public name.
    if (room.host !== null && loopbackPattern.test(host)) return null
    room.host = host
    return room.keeper
  }

  leave(connection: Connection): void {
    const room = this.#roomOf.get(connection)
    if (!room) return
    this.#roomOf.delete(connection)
    if (room.keeper === connection) room.keeper = null
    room.connections -= 1
    if (room.connections === 0) this.#rooms.delete(room.name)
  }

  /** What this client is told of the server's `ice`. A keeper that has been told once hears of each new host. */
  offer(connection: Connection, ice: Ice | null): Ice | null {
    const room = this.#roomOf.get(connection)
    if (!room || !connection.handshake.isKeeper || !ice?.stunPort) return ice
    const { stunPort, servers } = ice
    // The keeper asks one STUN server. One that the operator has named also works where the pages' host is a CDN.
    if (servers.some(({ urls }) => urls.some((url) => /^stun:[^[]/.test(url)))) return { servers }
    room.keeper = connection
    return room.host === null ? ice : { servers: [{ urls: [`stun:${room.host}:${stunPort}`] }, ...servers] }
  }
}

/** The host that a client has dialed, without the port. Null if its headers name none. */
function hostOf({ headers }: Handshake): string | null {
  const [first = ''] = String(headers['x-forwarded-host'] ?? headers['host'] ?? '').split(',')
  return hostPattern.exec(first.trim())?.[1] ?? null
}
