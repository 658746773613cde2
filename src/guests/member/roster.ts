/** What the members that serve guests tell each other over a channel: their guests, and the ends of access. */
import type { Channel, ChannelPeer } from '../../client/channels/channel.js'
import { ObservableValue } from '../../client/observable.js'
import type { Timer } from '../../shared/instant.js'
import * as s from '../../shared/shape.js'
import type { Value } from '../../shared/value.js'
import type { MemberContext } from './context.js'
import type { End } from './ends.js'
import type { OnlineGuest } from './types.js'

/** The least time between two lists of a member, ms. So a crowd that arrives costs a few messages. */
const tellEvery = 100

const news = s.variant('type', {
  guests: { guests: s.list(s.object({ user: s.text(), role: s.text(), ticket: s.text() })) },
  end: { key: s.text(), end: s.where<unknown>(() => true) },
})

export class Roster {
  readonly online = new ObservableValue<readonly OnlineGuest[]>([])
  readonly #context: MemberContext
  readonly #channel: Channel
  readonly #own: () => readonly OnlineGuest[]
  /** By the peer ids of their members. */
  readonly #others = new Map<string, readonly OnlineGuest[]>()
  /** This member's own ends. A member that was out of reach gets them later, also without a majority. */
  readonly #ends: Value[] = []
  #peers: readonly ChannelPeer[] = []
  #pause: Timer | null = null
  #isDue = false

  constructor(context: MemberContext, own: () => readonly OnlineGuest[], ended: (key: string, end: unknown) => void) {
    const { room, signal } = context
    this.#context = context
    this.#own = own
    this.#channel = room.channel('comity:guests')
    const listener = (value: unknown, from: string): void => {
      const message = s.fitting(news, value)
      if (message?.type === 'end') ended(message.key, message.end)
      if (message?.type !== 'guests') return
      this.#others.set(from, message.guests)
      this.#show()
    }
    this.#channel.listen(listener, { signal })
    this.#channel.peers.subscribe((peers) => this.#meet(peers), { signal })
    signal.addEventListener('abort', () => {
      this.#pause?.cancel()
      this.online.set([])
      this.online.end()
    })
  }

  /** All guests of this very moment. `online` may be 100 ms behind. */
  get guests(): OnlineGuest[] {
    const all = [this.#own(), ...this.#others.values()].flat()
    const byName = new Map(all.map((guest) => [`${guest.user} ${guest.ticket}`, guest]))
    return [...byName].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, guest]) => guest)
  }

  /** This member's own guests have changed. */
  changed(): void {
    this.#isDue = this.#pause !== null
    if (this.#isDue || this.#context.signal.aborted) return
    this.#pause = this.#context.clock.after(tellEvery, () => {
      this.#pause = null
      if (this.#isDue) this.changed()
    })
    this.#send(this.#list)
    this.#show()
  }

  tellEnd(key: string, end: End): void {
    const message = { type: 'end', key, end }
    this.#ends.push(message)
    this.#send(message)
  }

  get #list(): Value {
    return { type: 'guests', guests: this.#own().map((guest) => ({ ...guest })) }
  }

  #meet(peers: readonly ChannelPeer[]): void {
    const to = peers.filter((peer) => !this.#peers.includes(peer)).map(({ peerId }) => peerId)
    this.#peers = peers
    for (const from of this.#others.keys()) if (!peers.some(({ peerId }) => peerId === from)) this.#others.delete(from)
    if (to.length > 0) for (const message of [...this.#ends, this.#list]) this.#send(message, { to })
    this.#show()
  }

  #send(message: Value, options?: { to: string[] }): void {
    // It fails only if the room is left, or if the page has thousands of messages under way. The store has each end too.
    this.#channel.send(message, options).catch(() => {})
  }

  #show(): void {
    const { guests } = this
    const textOf = (list: readonly OnlineGuest[]): string => JSON.stringify(list, ['user', 'role', 'ticket'])
    if (textOf(guests) !== textOf(this.online.current)) this.online.set(guests)
  }
}
