/**
 * The users of the guests of a game, at all members. Each page with the option `online` needs them, also one that
 * serves no guest, or else it would report them as gone.
 */
import type { Channel, ChannelPeer } from '../../client/channels/channel.js'
import type { Clock, Timer } from '../../shared/instant.js'

/** The time in which arrivals are gathered, ms. So a crowd costs a few messages and a few actions. */
const gatherFor = 100

export interface GuestUsersPort {
  readonly channel: Channel<readonly string[]>
  readonly clock: Clock
  readonly signal: AbortSignal
  /** The users of this page's guests. */
  own(): string[]
  changed(): void
}

export class GuestUsers {
  readonly #port: GuestUsersPort
  /** By the peer ids of their members. */
  readonly #others = new Map<string, readonly string[]>()
  #own: readonly string[] = []
  #peers: readonly ChannelPeer[] = []
  #timer: Timer | null = null

  constructor(port: GuestUsersPort) {
    const { channel, signal, changed } = port
    this.#port = port
    const hear = (users: readonly string[], from: string): void => {
      this.#others.set(from, users)
      changed()
    }
    channel.listen(hear, { signal })
    channel.peers.subscribe((peers) => this.#meet(peers), { signal })
    signal.addEventListener('abort', () => this.#timer?.cancel())
    this.ownChanged()
  }

  get all(): string[] {
    return [this.#own, ...this.#others.values()].flat()
  }

  ownChanged(): void {
    const { clock, signal, own, changed } = this.#port
    if (signal.aborted) return
    this.#timer ??= clock.after(gatherFor, () => {
      const before = JSON.stringify(this.#own)
      this.#timer = null
      this.#own = own()
      if (JSON.stringify(this.#own) === before) return
      this.#send(this.#peers)
      changed()
    })
  }

  #meet(peers: readonly ChannelPeer[]): void {
    this.#send(peers.filter((peer) => !this.#peers.includes(peer)))
    this.#peers = peers
    for (const from of this.#others.keys()) if (!peers.some(({ peerId }) => peerId === from)) this.#others.delete(from)
    this.#port.changed()
  }

  #send(peers: readonly ChannelPeer[]): void {
    // A message that is lost ends its stream, and the next stream gets the list again.
    if (peers.length > 0) this.#port.channel.send(this.#own, { to: peers.map(({ peerId }) => peerId) }).catch(() => {})
  }
}
