/** The signaling server at which guests meet members, in memory. It shows a page only the others of its partition. */
import type { WebSocketLike } from '../../signaling/client/platform.js'
import { readPacket, writePacket } from '../../signaling/packet.js'
import type { ClientMessage, Enter, ServerMessage, SignalingPeer } from '../../signaling/protocol.js'
import type { GuestGround, Visitor } from './guest-ground.js'
import { Channel } from './thread.js'

type Event = { data: unknown; code: number; reason: string }

interface Seat {
  readonly visitor: Visitor
  readonly enter: Enter
  /** The others that it has been told of. */
  readonly sees: Set<Seat>
  deliver(data: string | ArrayBuffer): void
  /** Tells the page that its socket has closed. */
  cut(): void
}

export class GuestServer {
  readonly #ground: GuestGround
  readonly #carried: (bytes: number) => void
  readonly #seats = new Set<Seat>()

  /** `carried` gets the size of each signal and each relayed frame. */
  constructor(ground: GuestGround, carried: (bytes: number) => void) {
    this.#ground = ground
    this.#carried = carried
  }

  /** True while a guest that is not frozen looks for a member, and sees one. */
  get hasSeeker(): boolean {
    const isAwake = (seat: Seat, side: string): boolean =>
      seat.enter.browserId === side && !seat.visitor.thread.isFrozen
    return [...this.#seats].some(
      (seat) => isAwake(seat, 'guest') && [...seat.sees].some((other) => isAwake(other, 'member')),
    )
  }

  dial(visitor: Visitor): WebSocketLike {
    const { world, latency } = this.#ground
    const listeners = new Map<string, (event: Event) => void>()
    const down = new Channel(world, visitor.thread, () => latency / 2)
    const emit = (type: string, data?: unknown): void =>
      down.post('guest socket', () => listeners.get(type)?.({ data, code: 0, reason: '' }))
    const up = (run: () => void): unknown => world.after(latency / 2, 'guest server', run)
    let seat: Seat | undefined
    const close = (): unknown => up(() => seat && this.#seats.delete(seat) && this.regroup())
    const cut = (): void => emit('close')
    const receive = (data: string | Uint8Array): void => {
      const message = typeof data === 'string' ? (JSON.parse(data) as ClientMessage) : data
      if (message instanceof Uint8Array || message.type !== 'enter') {
        if (seat && this.#serves(visitor)) this.#receive(seat, message)
        return
      }
      seat = { visitor, enter: message, sees: new Set(), deliver: (data) => emit('message', data), cut }
      if (this.#serves(visitor)) this.#seat(seat)
      else cut()
    }
    visitor.thread.onDeath(close)
    up(() => emit(this.#serves(visitor) ? 'open' : 'close'))
    return {
      send: (data) => visitor.thread.isDead || up(() => receive(data)),
      close,
      addEventListener: (type: string, listener: (event: Event) => void) => listeners.set(type, listener),
    }
  }

  /** Tells each page of the others that have come or gone, also by a partition. */
  regroup(): void {
    for (const seat of this.#seats) if (!this.#serves(seat.visitor) && this.#seats.delete(seat)) seat.cut()
    for (const seat of this.#seats) {
      const others = this.#othersOf(seat)
      for (const other of seat.sees)
        if (!others.includes(other) && seat.sees.delete(other))
          tell(seat, { type: 'peer-left', peerId: other.enter.peerId })
      for (const other of others.filter((one) => !seat.sees.has(one))) {
        seat.sees.add(other)
        tell(seat, { type: 'peer-entered', ...peerOf(other) })
      }
    }
  }

  #serves({ browserId }: Visitor): boolean {
    return this.#ground.internet?.serves(browserId) ?? true
  }

  #seat(seat: Seat): void {
    const others = this.#othersOf(seat)
    for (const other of others) seat.sees.add(other)
    this.#seats.add(seat)
    tell(seat, { type: 'entered', serverId: 'memory', peers: others.map(peerOf), roomId: null })
    this.regroup()
  }

  #othersOf(seat: Seat): Seat[] {
    const placeOf = ({ enter, visitor }: Seat): string => `${enter.room} ${this.#ground.groupOf(visitor.browserId)}`
    return [...this.#seats].filter((other) => other !== seat && placeOf(other) === placeOf(seat))
  }

  #receive(seat: Seat, message: ClientMessage | Uint8Array): void {
    const from = seat.enter.peerId
    const seatOf = (id: string): Seat | undefined => [...seat.sees].find(({ enter }) => enter.peerId === id)
    if (message instanceof Uint8Array) {
      const packet = readPacket(message)
      this.#carried(packet?.body.length ?? 0)
      if (packet) seatOf(packet.peerId)?.deliver(writePacket({ ...packet, peerId: from }).buffer)
    } else if (message.type === 'ping') tell(seat, { type: 'pong' })
    else if (message.type === 'signal') {
      const to = seatOf(message.to)
      this.#carried(message.data.length)
      if (to) tell(to, { type: 'signal', from, data: message.data })
    }
  }
}

function tell(seat: Seat, message: ServerMessage): void {
  seat.deliver(JSON.stringify(message))
}

function peerOf({ enter: { peerId, browserId, relays = false } }: Seat): SignalingPeer {
  return { peerId, browserId, relays }
}
