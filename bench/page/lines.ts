/** A channel of the room, and a bare data channel between two pages, behind one interface. */
import type { Room } from '../../src/index.js'
import { describe, type Probe } from './probe.js'
import type { SharedValues } from './shared-values.js'

/** Carries short texts as `SharedValues`, and bytes in bulk. */
export interface Line extends SharedValues {
  /** Sends that many bytes as fast as the line takes them. */
  pump(bytes: number): Promise<void>
}

/** The bytes of one message of `pump` on a channel, and the messages that are under way at once. */
const chunkBytes = 1024 * 1024
const chunksAtOnce = 4
/** The same for a bare data channel: the largest message that all browsers take, and the bytes in its buffer. */
const pieceBytes = 16 * 1024
const bufferedMax = 1024 * 1024

/** Texts travel as `NAME VALUE`. */
function watchers(): Pick<SharedValues, 'watch'> & { hear(text: string): void } {
  const all = new Map<string, (value: string) => void>()
  return {
    watch: (name, tell) => void all.set(name, tell),
    hear(text) {
      const [name = '', value = ''] = text.split(' ')
      all.get(name)?.(value)
    },
  }
}

export function channelOf(room: Room): Line {
  const channel = room.channel<string | Uint8Array>('bench')
  const { watch, hear } = watchers()
  channel.listen((value) => typeof value === 'string' && hear(value))
  return {
    watch,
    set: (name, value) => channel.send(`${name} ${value}`),
    async pump(bytes) {
      const chunk = new Uint8Array(chunkBytes)
      const sendShare = async () => {
        for (let sent = 0; sent < bytes / chunksAtOnce; sent += chunkBytes)
          if ((await channel.send(chunk)).delivered.length !== 1) throw new Error('a chunk was not delivered')
      }
      await Promise.all(Array.from({ length: chunksAtOnce }, sendShare))
    },
  }
}

/** A bare data channel between two workers, with the two hops between page and worker that a channel has too. */
export function throughWorkers(probe: Probe): SharedValues {
  const { watch, hear } = watchers()
  probe.ontext = hear
  return { watch, set: async (name, value) => probe.tell(`${name} ${value}`) }
}

export class BareLine implements Line {
  readonly #connection = new RTCPeerConnection()
  readonly #channel = this.#connection.createDataChannel('bare', { negotiated: true, id: 1 })
  readonly #watchers = watchers()
  readonly watch = this.#watchers.watch
  readonly opened = this.#next('open')

  constructor() {
    this.#channel.binaryType = 'arraybuffer'
    this.#channel.bufferedAmountLowThreshold = bufferedMax / 2
    this.#channel.onmessage = ({ data }) => typeof data === 'string' && this.#watchers.hear(data)
  }

  /** Without a description returns an offer, and with an offer the answer. With an answer returns it. */
  async negotiate(text: string | null): Promise<string> {
    const connection = this.#connection
    if (text === null) return describe(connection, await connection.createOffer())
    const description = JSON.parse(text) as RTCSessionDescriptionInit
    await connection.setRemoteDescription(description)
    if (description.type === 'offer') return describe(connection, await connection.createAnswer())
    await this.opened
    return text
  }

  async set(name: string, value: string): Promise<void> {
    this.#channel.send(`${name} ${value}`)
  }

  async pump(bytes: number): Promise<void> {
    const piece = new Uint8Array(pieceBytes)
    for (let sent = 0; sent < bytes; sent += pieceBytes) {
      if (this.#channel.bufferedAmount >= bufferedMax) await this.#next('bufferedamountlow')
      this.#channel.send(piece)
    }
  }

  #next(type: string): Promise<unknown> {
    return new Promise((resolve) => this.#channel.addEventListener(type, resolve, { once: true }))
  }
}
