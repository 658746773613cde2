/**
 * The users of the guests of a game, at all members. Each page with the option `online` needs them, also one that
 * serves no guest, or else it would report them as gone.
 */
import type { Channel, ChannelPeer } from '../../client/channels/channel.js'
import type { Room } from '../../client/room.js'
import type { Timer } from '../../shared/instant.js'
import { nameOf } from '../game/hash.js'
import type { Context } from './context.js'
import type { Audience } from './guest-port.js'

/** The time in which arrivals are gathered, ms. So a crowd costs a few messages and a few actions. */
const gatherFor = 100

export interface GuestUsersPort<S, A> extends Context<S, A> {
  readonly audiences: ReadonlySet<Audience>
  changed(): void
}

export class GuestUsers<S, A> {
  readonly #port: GuestUsersPort<S, A>
  readonly #channel: Channel<readonly string[]>
  /** By the peer ids of their members. */
  readonly #others = new Map<string, readonly string[]>()
  #own: readonly string[] = []
  #peers: readonly ChannelPeer[] = []
  #timer: Timer | null = null

  constructor(port: GuestUsersPort<S, A>) {
    const { signal } = port.stop
    this.#port = port
    this.#channel = (port.room as Room).channel(`comity:players/${nameOf(port.engine.name)}`)
    const hear = (users: readonly string[], from: string): void => {
      this.#others.set(from, users)
      port.changed()
    }
    this.#channel.listen(hear, { signal })
    this.#channel.peers.subscribe((peers) => this.#meet(peers), { signal })
    signal.addEventListener('abort', () => this.#timer?.cancel())
    this.ownChanged()
  }

  get all(): string[] {
    return [this.#own, ...this.#others.values()].flat()
  }

  ownChanged(): void {
    const { clock, stop, audiences, changed } = this.#port
    if (stop.signal.aborted) return
    this.#timer ??= clock.after(gatherFor, () => {
      const before = JSON.stringify(this.#own)
      this.#timer = null
      this.#own = [...new Set([...audiences].flatMap((audience) => audience.users()))]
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
    if (peers.length > 0) this.#channel.send(this.#own, { to: peers.map(({ peerId }) => peerId) }).catch(() => {})
  }
}
