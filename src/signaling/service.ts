/**
 * What the signaling server does with messages: rooms, registration, and passing signals on. It
 * knows connections, but neither HTTP nor the disk.
 */
import { randomUUID } from 'node:crypto'
import type { WebSocket } from 'ws'
import {
  Connection,
  type ConnectionListener,
  type Handshake,
  type Member,
  type Seat,
  type SeatedMessage,
} from './connection.js'
import type { SignalingLimits } from './limits.js'
import type { Packet } from './packet.js'
import {
  closeCodes,
  type Enter,
  type Ice,
  type Refusal,
  refusalNames,
  refusals,
  type ServerMessage,
  type SignalingPeer,
} from './protocol.js'
import type { Authorize, RefusalReason, SignalingMetrics } from './public.js'
import { RelayQuotas } from './relay-quotas.js'
import { Rooms } from './rooms.js'
import type { RoomIds } from './state-file.js'

/** How long a client has to answer a close frame before its socket is cut, ms. */
export const closeTimeoutMs = 1_000

/** Why a connection is closed at once, before it has sent anything. */
export interface TurningAway {
  readonly reason: Refusal
  readonly message: string
}

export interface ServiceOptions {
  readonly limits: SignalingLimits
  readonly settleMs: number
  readonly authorize: Authorize | undefined
  readonly relays: boolean
  /** The STUN and TURN servers for one client, or null if there are none. */
  readonly ice: () => Ice | null
  /** The ids of the rooms that the server knew before it restarted. */
  readonly ids: RoomIds
  /** Called when `roomIds` may have changed. */
  readonly onRoomIds: () => void
}

export class SignalingService implements ConnectionListener {
  readonly #serverId = randomUUID()
  readonly #limits: SignalingLimits
  readonly #authorize: Authorize | undefined
  readonly #onRoomIds: () => void
  readonly #rooms: Rooms<Member>
  readonly #connections = new Set<Connection>()
  readonly #perAddress = new Map<string, number>()
  readonly #refused = new Map<RefusalReason, number>()
  readonly #pingTimer: NodeJS.Timeout
  /**
   * For rooms whose peers wait for others that had the room: fires when the room's id is to be
   * forgotten.
   */
  readonly #forgetTimers = new Map<Seat['room'], NodeJS.Timeout>()
  /** Null if the server relays nothing. */
  readonly #quotas: RelayQuotas | null
  readonly #ice: () => Ice | null
  /** For connections that were given credentials: sends new ones. */
  readonly #iceTimers = new Map<Connection, NodeJS.Timeout>()
  #relayPackets = 0
  #relayBytes = 0
  #relaySlowed = 0
  #messages = 0
  #signals = 0
  #undeliverable = 0
  #registrations = 0
  #closing = false
  #onDrained = () => {}

  constructor(options: ServiceOptions) {
    const { limits, settleMs, ids } = options
    this.#limits = limits
    this.#authorize = options.authorize
    this.#onRoomIds = options.onRoomIds
    this.#quotas = options.relays ? new RelayQuotas(limits) : null
    this.#ice = options.ice
    this.#rooms = new Rooms({ limits, settleMs, ids, now: performance.now() })
    this.#pingTimer = setInterval(() => this.#onPingTimer(), limits.pingMs)
    this.#pingTimer.unref()
  }

  get connections(): number {
    return this.#connections.size
  }

  /** Why another connection of this address cannot be taken now, or null. */
  fullFor(address: string): TurningAway | null {
    const { connections, connectionsPerAddress } = this.#limits
    if (this.#connections.size >= connections) {
      return { reason: 'server-full', message: `the server has all of its ${connections} connections` }
    }
    if ((this.#perAddress.get(address) ?? 0) >= connectionsPerAddress) {
      const message = `the network address of this page has all of its ${connectionsPerAddress} connections`
      return { reason: 'address-full', message }
    }
    return null
  }

  /**
   * Sends the reason over the connection and closes it, since a browser hides from its page why a
   * handshake failed. Such a connection does not count towards the limits.
   */
  turnAway(socket: WebSocket, { reason, message }: TurningAway): void {
    this.refused(reason)
    socket.on('error', () => {})
    socket.send(JSON.stringify({ type: 'error', code: reason, message } satisfies ServerMessage))
    socket.close(refusals[reason], reason)
  }

  accept(socket: WebSocket, handshake: Handshake): void {
    const { address } = handshake
    // The handshake was under way when the server began to close.
    if (this.#closing) {
      socket.terminate()
      return
    }
    this.#perAddress.set(address, (this.#perAddress.get(address) ?? 0) + 1)
    const connection = new Connection(socket, handshake, { limits: this.#limits, listener: this })
    this.#connections.add(connection)
  }

  /** The ids of all rooms that have one. */
  roomIds(): RoomIds {
    return this.#rooms.ids(performance.now())
  }

  metrics(): Omit<SignalingMetrics, `stun${string}`> {
    this.#rooms.sweep(performance.now())
    const refused = refusalNames.map((reason) => [reason, this.#refused.get(reason) ?? 0] as const)
    return {
      connections: this.#connections.size,
      rooms: this.#rooms.size,
      peers: this.#rooms.peers,
      messages: this.#messages,
      signals: this.#signals,
      undeliverable: this.#undeliverable,
      registrations: this.#registrations,
      relayPackets: this.#relayPackets,
      relayBytes: this.#relayBytes,
      relaySlowed: this.#relaySlowed,
      refused: Object.fromEntries(refused) as Record<RefusalReason, number>,
    }
  }

  /**
   * Closes all connections. Resolves when every socket has ended. A socket that does not answer in
   * time is cut.
   */
  async close(): Promise<void> {
    this.#closing = true
    clearInterval(this.#pingTimer)
    for (const timer of this.#forgetTimers.values()) clearTimeout(timer)
    this.#forgetTimers.clear()
    for (const connection of this.#connections) connection.close(closeCodes.shutdown, 'the server is closing')
    if (this.#connections.size === 0) return
    const timer = setTimeout(() => this.#terminate(), closeTimeoutMs)
    await new Promise<void>((resolve) => {
      this.#onDrained = resolve
    })
    clearTimeout(timer)
  }

  frameReceived(): void {
    this.#messages += 1
  }

  refused(reason: RefusalReason): void {
    this.#refused.set(reason, (this.#refused.get(reason) ?? 0) + 1)
  }

  enter(connection: Connection, message: Enter): void {
    // Without a hook there is no await here, so peers enter the room in the order in which they
    // arrived.
    if (this.#authorize) void this.#authorizeThenSeat(connection, message, this.#authorize)
    else this.#seat(connection, message)
  }

  message(connection: Connection, seat: Seat, message: SeatedMessage): void {
    if (message.type === 'register') this.#register(connection, seat, message)
    else this.#signal(seat, message)
  }

  /** A packet is dropped only together with one of the two connections, so both ends learn of it. */
  packet({ room, member }: Seat, packet: Packet, bytes: number): void {
    const { connection, peerId } = member
    const excess = this.#quotas?.take(room, connection.handshake.address, bytes, performance.now())
    const target = room.members.get(packet.peerId)
    if (excess && !excess.isRefused) {
      this.#relaySlowed += 1
      connection.slowDown(excess)
    }
    if (excess?.isRefused) connection.refuse('relay-quota', excess.message, excess.max)
    else if (!target?.relays) this.#undeliverable += 1
    else {
      this.#relayPackets += 1
      this.#relayBytes += bytes
      target.connection.sendPacket({ ...packet, peerId })
    }
  }

  left({ room, member }: Seat, isGoodbye: boolean): void {
    // The room has already replaced this member, and has heard of its newer connection.
    if (!this.#rooms.leave(room, member, { now: performance.now(), isGoodbye })) return
    this.#tellOthers(room, member, { type: 'peer-left', peerId: member.peerId })
    this.#forgetInTime(room)
  }

  closed(connection: Connection): void {
    if (!this.#connections.delete(connection)) return
    clearInterval(this.#iceTimers.get(connection))
    this.#iceTimers.delete(connection)
    const { address } = connection.handshake
    const left = (this.#perAddress.get(address) ?? 1) - 1
    if (left > 0) this.#perAddress.set(address, left)
    else this.#perAddress.delete(address)
    if (this.#connections.size === 0) this.#onDrained()
  }

  #register(
    connection: Connection,
    { room, member }: Seat,
    message: Extract<SeatedMessage, { type: 'register' }>,
  ): void {
    const now = performance.now()
    const isNew = this.#rooms.isForgotten(room, now)
    const result = this.#rooms.register(room, member, message, now)
    connection.send(result)
    if (!isNew || result.type === 'wait') return
    this.#registrations += 1
    this.#onRoomIds()
    // Founders that were told to wait can go on now.
    this.#tellOthers(room, member, result)
  }

  #signal({ room, member }: Seat, { to, data }: Extract<SeatedMessage, { type: 'signal' }>): void {
    const target = room.members.get(to)
    // A peer may leave while a signal to it is on its way. That is not the sender's fault, and the
    // sender hears `peer-left` anyway.
    if (!target) {
      this.#undeliverable += 1
      return
    }
    this.#signals += 1
    target.connection.send({ type: 'signal', from: member.peerId, data })
  }

  async #authorizeThenSeat(connection: Connection, message: Enter, authorize: Authorize): Promise<void> {
    const { url, headers } = connection.handshake
    try {
      const granted = await authorize({ url, headers, token: message.token }, message.room)
      // Only `true` lets the client in: a hook without a return value must not open the room.
      if (granted === true) this.#seat(connection, message)
      else connection.refuse('unauthorized', 'the server refused this token for this room')
    } catch {
      // An error in the hook is not a refusal, so the client may try again. The text of the error
      // stays on the server.
      connection.refuse('server-error', 'the server could not check the token')
    }
  }

  #seat(connection: Connection, message: Enter): void {
    // The client may have left while the hook was running.
    if (!connection.open) return
    const { peerId, browserId, incarnation, lastServerId } = message
    const member: Member = {
      peerId,
      browserId,
      incarnation,
      connection,
      knowsForgotten: message.knowsForgotten === true,
      relays: this.#quotas !== null && message.relays === true,
    }
    const fromOtherLife = lastServerId !== undefined && lastServerId !== this.#serverId
    const result = this.#rooms.enter(message.room, member, { now: performance.now(), fromOtherLife })
    if (result.type === 'refused') {
      connection.refuse(result.reason, result.message)
      return
    }
    const { room, replaced } = result
    connection.seat({ room, member })
    replaced?.connection.refuse('replaced', 'the same peer has connected again')
    const others = [...room.members.values()].filter((other) => other !== member)
    const peers = others.map(peerOf)
    const { roomId } = room
    const ice = message.knowsIce ? this.#ice() : null
    if (ice?.servers.some(({ credential }) => credential)) this.#renewIce(connection)
    connection.send({
      type: 'entered',
      serverId: this.#serverId,
      peers,
      roomId,
      tellsForgotten: true,
      ...(ice && { ice }),
    })
    this.#tellOthers(room, member, { type: 'peer-entered', ...peerOf(member) })
    this.#forgetInTime(room)
  }

  #renewIce(connection: Connection): void {
    const renew = (): void => {
      const ice = this.#ice()
      if (ice) connection.send({ type: 'ice', ice })
    }
    this.#iceTimers.set(connection, setInterval(renew, this.#limits.turnCredentialMs / 2).unref())
  }

  #tellOthers(room: Seat['room'], member: Member, message: ServerMessage): void {
    // Iterates over a copy, since a send may find that a client reads too slowly, and remove it
    // from the room.
    for (const other of [...room.members.values()]) {
      if (other !== member) other.connection.send(message)
    }
  }

  /**
   * Peers may be waiting for a peer that had the room. When the room's id is forgotten they are
   * told, so that one of them founds the room anew.
   */
  #forgetInTime(room: Seat['room']): void {
    clearTimeout(this.#forgetTimers.get(room))
    this.#forgetTimers.delete(room)
    if (room.forgetAt === null || room.members.size === 0) return
    const look = () => {
      this.#forgetTimers.delete(room)
      if (!this.#rooms.isForgotten(room, performance.now())) {
        // A member is back, or the timer fired early: Node measures from the last time that its
        // event loop read the clock.
        this.#forgetInTime(room)
        return
      }
      for (const { knowsForgotten, connection } of [...room.members.values()])
        if (knowsForgotten) connection.send({ type: 'forgotten' })
    }
    // One ms more, since timers round down.
    const timer = setTimeout(look, room.forgetAt - performance.now() + 1)
    timer.unref()
    this.#forgetTimers.set(room, timer)
  }

  #terminate(): void {
    for (const connection of this.#connections) connection.terminate()
  }

  #onPingTimer(): void {
    this.#quotas?.sweep(performance.now())
    this.#rooms.sweep(performance.now())
    this.#onRoomIds()
    for (const connection of this.#connections) connection.ping()
  }
}

function peerOf({ peerId, browserId, relays }: Member): SignalingPeer {
  return { peerId, browserId, ...(relays && { relays }) }
}
