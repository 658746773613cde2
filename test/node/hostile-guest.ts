/**
 * A guest with a valid ticket and code of its own. It speaks to the server, and makes its handshakes and frames, by
 * itself, so that a test can send what no release sends. It keeps each byte that it gets or decrypts.
 */
import { concatBytes, utf8ToBytes } from '@noble/hashes/utils.js'
import type { Direct } from '../../src/guests/direct.js'
import {
  type Answer,
  guestVersion,
  type MemberMessage,
  prologue,
  type Refusal,
  readAnswer,
  readMemberMessage,
  readSignal,
  refusals,
  type Signal,
  writeSignal,
} from '../../src/guests/messages.js'
import { beginHandshake, type LinkKeys, seal, unseal } from '../../src/guests/noise.js'
import { addressOf, newSecret, readTicket, type TicketParts } from '../../src/guests/ticket.js'
import { randomText } from '../../src/shared/random-text.js'
import { encodeValue } from '../../src/shared/value.js'
import type { WebSocketLike } from '../../src/signaling/client/platform.js'
import { readPacket, writePacket } from '../../src/signaling/packet.js'
import { type ServerMessage, signalingVersion } from '../../src/signaling/protocol.js'

/** The kinds of frame, and the largest payload of one in bytes, as `link.ts` has them. */
export const kinds = { part: 0, last: 1, ping: 2, ack: 3, end: 4 } as const
export const pieceBytes = 16 * 1024

export type Path = 'relay' | 'direct'

/** The test's own server and data channels: on loopback, or in memory. */
export interface Ground {
  createSocket(): WebSocketLike
  createDirect(): Direct
  until(condition: () => boolean): Promise<unknown>
}

export interface Entry {
  readonly id?: string
  readonly side?: 'guest' | 'member'
  readonly relays?: boolean
  /** Which of the members it speaks to, from 0 in the server's order. */
  readonly place?: number
}

/** One socket at the guests' address. */
export class HostileSocket {
  /** The sides of the others, by their ids. */
  readonly peers = new Map<string, string>()
  readonly signals: (Signal & { readonly from: string })[] = []
  readonly #socket: WebSocketLike
  readonly #place: number
  onFrame = (_frame: Uint8Array, _from: string): void => {}
  onSignal = (_signal: Signal, _from: string): void => {}

  constructor(socket: WebSocketLike, address: string, entry: Entry, seen: Uint8Array[]) {
    const { id: peerId = randomText(), side: browserId = 'guest', relays = true } = entry
    const enter = { type: 'enter', version: signalingVersion, room: address, peerId, browserId }
    this.#socket = socket
    this.#place = entry.place ?? 0
    socket.binaryType = 'arraybuffer'
    socket.addEventListener('error', () => {})
    socket.addEventListener('open', () => socket.send(JSON.stringify({ ...enter, ...(relays && { relays }) })))
    socket.addEventListener('message', ({ data }) => {
      const bytes = typeof data === 'string' ? utf8ToBytes(data) : new Uint8Array(data as ArrayBuffer)
      seen.push(bytes)
      const packet = typeof data !== 'string' && readPacket(bytes)
      if (packet) this.onFrame(packet.body, packet.peerId)
      else this.#hear(JSON.parse(data as string), seen)
    })
  }

  /** The id of the chosen one among the other pages that call themselves members. */
  get member(): string {
    return [...this.peers].filter(([, side]) => side === 'member')[this.#place]?.[0] ?? ''
  }

  signal(signal: Signal, to = this.member): void {
    this.#socket.send(JSON.stringify({ type: 'signal', to, data: writeSignal(signal) }))
  }

  relay(body: Uint8Array, peerId = this.member): void {
    this.#socket.send(writePacket({ peerId, lane: 'control', body }))
  }

  close(): void {
    this.#socket.close()
  }

  #hear(message: ServerMessage, seen: Uint8Array[]): void {
    if (message.type === 'entered') for (const { peerId, browserId } of message.peers) this.peers.set(peerId, browserId)
    if (message.type === 'peer-entered') this.peers.set(message.peerId, message.browserId)
    if (message.type === 'peer-left') this.peers.delete(message.peerId)
    const signal = message.type === 'signal' && readSignal(message.data)
    if (!signal) return
    seen.push(signal.bytes)
    this.signals.push({ ...signal, from: message.from })
    this.onSignal(signal, message.from)
  }
}

/** The guest's end of a link. It sends nothing by itself but acknowledgements. */
export class HostileLink {
  readonly messages: MemberMessage[] = []
  readonly sent: Uint8Array[] = []
  readonly received: Uint8Array[] = []
  /** The member's reason, or `lost` for a data channel that has closed without one. */
  ended: Refusal | 'lost' | null = null
  /** False: it acknowledges nothing, and answers no ping. */
  isReading = true
  readonly #keys: LinkKeys
  readonly #seen: Uint8Array[]
  readonly transmit: (frame: Uint8Array) => void
  #parts: Uint8Array[] = []

  constructor(keys: LinkKeys, transmit: (frame: Uint8Array) => void, seen: Uint8Array[]) {
    this.#keys = keys
    this.transmit = transmit
    this.#seen = seen
  }

  /** Seals the next frame without sending it. */
  frame(kind: number, payload: Uint8Array = new Uint8Array()): Uint8Array {
    const number = this.sent.length
    const frame = concatBytes(
      bytesOf(number),
      seal(this.#keys.sending, number, concatBytes(Uint8Array.of(kind), payload)),
    )
    this.sent.push(frame)
    return frame
  }

  write(kind: number, payload?: Uint8Array): void {
    this.transmit(this.frame(kind, payload))
  }

  acknowledge(count = this.received.length): void {
    this.write(kinds.ack, bytesOf(count))
  }

  /** Takes a message of any form, or its bytes. */
  send(message: object): void {
    let rest = message instanceof Uint8Array ? message : encodeValue(message)
    for (; rest.length > pieceBytes; rest = rest.subarray(pieceBytes))
      this.write(kinds.part, rest.subarray(0, pieceBytes))
    this.write(kinds.last, rest)
  }

  all<T extends MemberMessage['type']>(type: T): Extract<MemberMessage, { type: T }>[] {
    return this.messages.filter((message) => message.type === type) as Extract<MemberMessage, { type: T }>[]
  }

  receive(frame: Uint8Array): void {
    const plain = unseal(this.#keys.receiving, this.received.length, frame.subarray(4))
    if (!plain) throw new Error('the member has sent a frame that is not the next one')
    this.received.push(frame)
    this.#seen.push(frame, plain)
    const [kind, payload] = [plain[0], plain.subarray(1)]
    if (kind === kinds.end) this.ended = refusals[payload[0] ?? -1] ?? 'lost'
    if (this.isReading && (kind === kinds.ping || kind === kinds.part)) this.acknowledge()
    if (kind === kinds.part || kind === kinds.last) this.#parts.push(payload)
    if (kind !== kinds.last) return
    const bytes = concatBytes(...this.#parts.splice(0))
    this.#seen.push(bytes)
    this.messages.push(readMemberMessage(bytes) as MemberMessage)
  }
}

export class HostileGuest {
  readonly ticket: TicketParts
  readonly browser: Uint8Array = newSecret()
  readonly #ground: Ground
  readonly #seen: Uint8Array[] = []
  readonly #open: { close(): void }[] = []

  constructor(ground: Ground, ticket: string) {
    this.#ground = ground
    this.ticket = readTicket(ticket)
  }

  /** Resolves when the server shows a member. */
  async enter(entry: Entry = {}): Promise<HostileSocket> {
    const socket = new HostileSocket(this.#ground.createSocket(), addressOf(this.ticket.publicKey), entry, this.#seen)
    this.#open.push(socket)
    await this.#ground.until(() => socket.member !== '')
    return socket
  }

  /** `fields` replace those of the hello, or are added to it. */
  async greet(
    socket: HostileSocket,
    fields: object = {},
  ): Promise<{ answer: Answer; keys: LinkKeys; hello: Uint8Array }> {
    const hello = { version: guestVersion, ticket: this.ticket.secret, browser: this.browser, offer: null, ...fields }
    const begun = beginHandshake(prologue, this.ticket.publicKey, encodeValue(hello))
    const count = socket.signals.length
    socket.signal({ type: 'last', bytes: begun.message })
    await this.#ground.until(() => socket.signals.length > count)
    const finished = begun.finish(socket.signals[count]?.bytes ?? new Uint8Array())
    if (!finished) throw new Error('the first signal after the hello is not its answer')
    this.#seen.push(finished.payload)
    return { answer: readAnswer(finished.payload) as Answer, keys: finished.keys, hello: begun.message }
  }

  /** A link on which no frame has passed yet. A direct one has no relay, and has left the server. */
  async connect(path: Path, fields: object = {}, entry: Entry = {}) {
    const socket = await this.enter({ relays: path === 'relay', ...entry })
    const direct = path === 'direct' ? this.#ground.createDirect() : null
    if (direct) this.#open.push(direct)
    const { answer, keys, hello } = await this.greet(socket, {
      offer: (await direct?.describe(null, 0)) ?? null,
      ...fields,
    })
    if (answer.type === 'refused') throw new Error(`refused: ${answer.reason}`)
    const link = new HostileLink(keys, (frame) => (direct ? direct.send(frame) : socket.relay(frame)), this.#seen)
    socket.onFrame = (frame) => link.receive(frame)
    if (direct && answer.answer) {
      let isOpen = false
      direct.events = {
        opened: () => (isOpen = true),
        frame: (frame) => link.receive(frame),
        ended: () => (link.ended ??= 'lost'),
        candidate: () => {},
      }
      direct.accept(answer.answer)
      await this.#ground.until(() => isOpen)
      socket.close()
    }
    return Object.assign(link, { socket, direct, hello, close: () => (direct ?? socket).close() })
  }

  /** A link that has had its welcome. */
  async visit(path: Path, fields: object = {}, entry: Entry = {}): ReturnType<HostileGuest['connect']> {
    const link = await this.connect(path, fields, entry)
    link.write(kinds.ping)
    await this.#ground.until(() => link.all('welcome').length > 0)
    return link
  }

  /** The names of those values that this guest has got: as they are, in hex, or in base 64. */
  found(values: Readonly<Record<string, string | Uint8Array>>): string[] {
    const seen = Buffer.concat(this.#seen)
    return Object.entries(values).flatMap(([name, value]) => {
      const bytes = Buffer.from(value)
      const texts = (['hex', 'base64', 'base64url'] as const).map((form) => bytes.toString(form).replaceAll('=', ''))
      const forms = [bytes, ...texts, ...(/^([0-9a-f]{2})+$/.test(`${value}`) ? [Buffer.from(`${value}`, 'hex')] : [])]
      return forms.some((form) => seen.includes(form)) ? name : []
    })
  }

  close(): void {
    for (const one of this.#open.splice(0)) one.close()
  }
}

function bytesOf(number: number): Uint8Array {
  return Uint8Array.of(number >>> 24, number >>> 16, number >>> 8, number)
}
