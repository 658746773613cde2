/** The guests' address at one signaling server. No page registers a room there, so released servers need no change. */
import { Channel } from '../../signaling/client/channel.js'
import { hideLogin } from '../../signaling/client/login.js'
import type { Crowd, Place, PlaceSettings, Route, Trouble } from './place.js'

export interface ServerOptions {
  readonly token: (() => string | Promise<string>) | undefined
  readonly serverRelay: boolean
}

export class ServerPlace implements Place {
  readonly #channel: Channel
  /** The ids of the pages that were here at the last entry. */
  #earlier: readonly string[] = []
  #enteredIn = 0

  constructor(
    url: string,
    { platform, address, id, side, events }: PlaceSettings,
    { token, serverRelay }: ServerOptions,
  ) {
    const { changed } = events
    const ignore = (): void => {}
    const relay = {
      routesChanged: ignore,
      packet: ({ peerId, body }: { peerId: string; body: Uint8Array }) => events.frame(this, peerId, body),
    }
    let dialedAt = 0
    const createSocket: typeof platform.createSocket = (to) => {
      dialedAt = platform.now()
      return platform.createSocket(to)
    }
    const answered = (earlier: Iterable<string>): void => {
      this.#earlier = [...earlier]
      this.#enteredIn = platform.now() - dialedAt
      changed()
    }
    this.#channel = new Channel(url, {
      // The server tells each page the browser ids of the others, so that field says which of them are members.
      identity: { room: address, peerId: id, browserId: side, token, relay: serverRelay ? relay : undefined },
      platform: { ...platform, createSocket },
      listener: {
        up: ({ peers }) => answered(peers.keys()),
        down: () => answered([]),
        peerEntered: changed,
        peerLeft: changed,
        signal: (from, text) => events.signal(this, from, text),
        registration: ignore,
        overQuota: ignore,
        unkept: ignore,
      },
    })
    this.#channel.connect()
  }

  get trouble(): Trouble | null {
    const { up, stopped, url, lastFailure, lastRefusal, failures } = this.#channel
    return up
      ? null
      : { message: `${hideLogin(url)} ${lastFailure}`, refusal: stopped ? 'unauthorized' : lastRefusal, failures }
  }

  get members(): readonly string[] {
    return [...this.#channel.peers].flatMap(([id, side]) => (side === 'member' ? id : []))
  }

  get crowd(): Crowd {
    const refusal = this.trouble?.refusal
    const isFull = refusal === 'room-full' || refusal === 'address-full'
    const ahead = isFull ? Number.POSITIVE_INFINITY : this.#earlier.filter((id) => this.#channel.peers.has(id)).length
    return { ahead, enteredIn: this.#enteredIn }
  }

  get iceServers(): RTCIceServer[] {
    return this.#channel.iceServers
  }

  signal(to: string, text: string): void {
    this.#channel.signal(to, text)
  }

  routeTo(peerId: string): Route | null {
    const channel = this.#channel
    const route = channel.routeTo(peerId)
    if (route === undefined) return null
    return {
      get isOpen() {
        return channel.routeTo(peerId) === route
      },
      send: (body) => channel.relay({ peerId, route, lane: 'control', body }),
    }
  }

  kick(): void {
    this.#channel.beginAgain()
  }

  close(): void {
    this.#channel.close()
  }
}
