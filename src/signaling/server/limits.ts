/** The limits of the signaling server. Each bounds what clients can make it remember or do. */
import { membersMax } from '../../shared/room-size.js'
import { frameBytesMax, peersListMax } from '../protocol.js'

export interface SignalingLimits {
  /** Open sockets in all. The rooms of a page share one. */
  connections: number
  /**
   * Open connections of one IPv4 address or IPv6 /64. Tabs behind one NAT share it.
   *
   * With `identify` it counts those of one account, as `roomsPerAddress` and the relay's quota of an address do. An
   * address may then have four times as many connections that have not shown a login yet.
   */
  connectionsPerAddress: number
  /** The rooms that share one socket. A page with more opens another socket. */
  roomsPerSocket: number
  /**
   * Different rooms that the pages of one address are in. Default: four times `connectionsPerAddress`,
   * and at least `roomsPerSocket`.
   *
   * It also bounds the names that the keepers of one address hold, as `rooms` does for all of them. Beyond either, the
   * address with the most loses its oldest name.
   */
  roomsPerAddress: number
  rooms: number
  peersPerRoom: number
  /**
   * Frames of one room on one socket: the steady rate, and how many may arrive at once. ICE candidates come
   * in bursts.
   */
  messagesPerSecond: number
  messagesBurst: number
  /** A larger frame is refused. */
  frameBytes: number
  /**
   * The most bytes that may wait for a connection that does not read. Above it, the connection is
   * closed with 1013. On a shared socket this is the sum, and the room with the most is closed.
   */
  bufferedBytes: number
  /** A connection that has not entered a room within this time is closed. */
  enterMs: number
  /**
   * The time between two pings, ms. A connection that has not answered a ping by the next one is
   * cut.
   */
  pingMs: number
  /**
   * How long a room's id is kept after the last peer that had the room lost its connection, ms.
   * That peer may be alive and come back.
   */
  roomIdleMs: number
  /**
   * How long a room's id is kept after the last peer that had the room said goodbye, ms: its page
   * may be reloading. After that the next peer to arrive founds the room anew.
   */
  roomLeftMs: number
  /**
   * Relayed bytes of one room: the steady rate, and how many may come on top of it.
   *
   * A packet counts as at least 256 bytes. A page that was disconnected for a quota relays nothing for 10 s.
   */
  relayBytesPerSecond: number
  relayBytesBurst: number
  /** The same for one address, over all its rooms. */
  relayAddressBytesPerSecond: number
  relayAddressBytesBurst: number
  /** STUN answers each second: in all, and to one address, whose default is 800 with `identify`. Further requests are dropped. */
  stunPerSecond: number
  stunAddressPerSecond: number
  /** How long TURN credentials are valid, ms. Clients get new ones after half of that time. */
  turnCredentialMs: number
}

/** The rooms of an address for each of its connections. By default one address can then take a quarter of all rooms. */
const roomsPerConnection = 4

/**
 * With `identify`, an address gets this many times its usual share of what comes before a login is known. That is
 * enough for an office whose tabs all load at once, and still bounds a stranger.
 */
export const officeFactor = 4

export const defaultSignalingLimits: Readonly<SignalingLimits> = {
  connections: 5_000,
  connectionsPerAddress: 64,
  roomsPerSocket: 32,
  roomsPerAddress: 64 * roomsPerConnection,
  rooms: 1_000,
  peersPerRoom: membersMax,
  messagesPerSecond: 30,
  messagesBurst: 120,
  frameBytes: frameBytesMax,
  bufferedBytes: 1024 * 1024,
  enterMs: 10_000,
  pingMs: 20_000,
  roomIdleMs: 60_000,
  // Four times as long as a reload takes on a slow desktop.
  roomLeftMs: 2_000,
  relayBytesPerSecond: 512 * 1024,
  // Four newcomers to a full store of 16 MiB.
  relayBytesBurst: 64 * 1024 * 1024,
  // Four rooms at their quota.
  relayAddressBytesPerSecond: 2 * 1024 * 1024,
  relayAddressBytesBurst: 256 * 1024 * 1024,
  stunPerSecond: 10_000,
  // A page that joins a full room asks once for each peer and network interface.
  stunAddressPerSecond: 200,
  turnCredentialMs: 3_600_000,
}

/** The longest delay of a timer, ms. Node fires a longer one at once. */
const timerMsMax = 2 ** 31 - 1

/**
 * Throws TypeError for an unknown name and RangeError for a value that is not a positive finite
 * number.
 */
export function completeLimits(given: Partial<SignalingLimits> = {}, hasLogins = false): SignalingLimits {
  const limits = { ...defaultSignalingLimits }
  if (hasLogins) limits.stunAddressPerSecond *= officeFactor
  for (const [name, value] of Object.entries(given)) {
    if (!Object.hasOwn(limits, name)) throw new TypeError(`limits.${name}: unknown limit`)
    if (value === undefined) continue
    if (!(value > 0) || !Number.isFinite(value) || (name.endsWith('Ms') && value > timerMsMax)) {
      throw new RangeError(`limits.${name}: expected a positive number, got ${value}`)
    }
    limits[name as keyof SignalingLimits] = value
  }
  if (given.roomsPerAddress === undefined) {
    limits.roomsPerAddress = Math.max(limits.roomsPerSocket, limits.connectionsPerAddress * roomsPerConnection)
  }
  // Clients refuse a longer list of peers.
  if (limits.peersPerRoom > peersListMax) {
    throw new RangeError(`limits.peersPerRoom: expected at most ${peersListMax}, got ${limits.peersPerRoom}`)
  }
  return limits
}
