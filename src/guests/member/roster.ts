/** What the members that serve guests tell each other over a channel: their guests, and the ends of access. */
import type { Channel, ChannelPeer } from '../../client/channels/channel.js'
import { ObservableValue } from '../../client/observable.js'
import type { Timer } from '../../shared/instant.js'
import { randomText } from '../../shared/random-text.js'
import * as s from '../../shared/shape.js'
import type { Value } from '../../shared/value.js'
import type { MemberContext } from './context.js'
import type { End } from './ends.js'
import type { OnlineGuest } from './types.js'

/** The least time between two lists of a member, ms. So a crowd that arrives costs a few messages. */
const tellEvery = 100
/** A question waits this long for its answers, ms. That covers a hidden page's slow timer. */
const listedWithin = 3_000
/** The most ends that a member tells a newcomer. A page may have 4,096 messages under way. */
const endsMax = 500

const news = s.variant('type', {
  guests: {
    guests: s.list(s.object({ user: s.text(), role: s.text(), ticket: s.text() })),
    /** The ids of the questions that this list answers. */
    answers: s.optional(s.list(s.text())),
  },
  question: { id: s.text() },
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
  /** The ids of the questions of members to which this one has no stream yet, by their peer ids. */
  readonly #owed = new Map<string, string[]>()
  /** This member's open questions, by their ids. */
  readonly #questions = new Map<string, { readonly answered: Map<string, readonly OnlineGuest[]>; check(): void }>()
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
      if (message?.type === 'question') {
        this.#owed.set(from, [...(this.#owed.get(from) ?? []), message.id])
        this.#answer()
      }
      if (message?.type !== 'guests') return
      this.#others.set(from, message.guests)
      for (const id of message.answers ?? []) this.#questions.get(id)?.answered.set(from, message.guests)
      this.#show()
    }
    this.#channel.listen(listener, { signal })
    this.#channel.peers.subscribe((peers) => this.#meet(peers), { signal })
    signal.addEventListener('abort', () => {
      this.#pause?.cancel()
      for (const { check } of this.#questions.values()) check()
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

  /**
   * Resolves with the guests that each member in reach has when it is asked. A silent member delays it until its stream
   * ends, and a member that has stopped serving hears no answer. Rejects as `send` of a channel does.
   */
  async ask(): Promise<OnlineGuest[]> {
    const { peer, clock, signal } = this.#context
    const id = randomText()
    const question = { answered: new Map<string, readonly OnlineGuest[]>(), check: (): void => {} }
    this.#questions.set(id, question)
    let timer: Timer | undefined
    try {
      // During a search, a message also goes to the members that this page has not met yet.
      peer.connection.channels.search()
      const { delivered } = await this.#channel.send({ type: 'question', id })
      await new Promise<void>((resolve) => {
        const isAwaited = ({ peerId }: ChannelPeer): boolean =>
          delivered.includes(peerId) && !question.answered.has(peerId)
        question.check = () => (signal.aborted || !this.#peers.some(isAwaited)) && resolve()
        timer = clock.after(listedWithin, resolve)
        question.check()
      })
      // A member that has not answered in time counts with its last list.
      return [this.#own(), ...new Map([...this.#others, ...question.answered]).values()].flat()
    } finally {
      timer?.cancel()
      this.#questions.delete(id)
    }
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
    if (this.#ends.push(message) > endsMax) this.#ends.shift()
    this.#send(message)
  }

  get #list(): Record<string, Value> {
    return { type: 'guests', guests: this.#own().map((guest) => ({ ...guest })) }
  }

  #meet(peers: readonly ChannelPeer[]): void {
    const to = peers.filter((peer) => !this.#peers.includes(peer)).map(({ peerId }) => peerId)
    this.#peers = peers
    for (const from of this.#others.keys()) if (!peers.some(({ peerId }) => peerId === from)) this.#others.delete(from)
    if (to.length > 0) for (const message of [...this.#ends, this.#list]) this.#send(message, { to })
    this.#answer()
    this.#show()
  }

  #answer(): void {
    for (const { peerId } of this.#peers) {
      const answers = this.#owed.get(peerId)
      if (answers) this.#send({ ...this.#list, answers }, { to: [peerId] })
      this.#owed.delete(peerId)
    }
  }

  #send(message: Value, options?: { to: string[] }): void {
    // It fails only if the room is left, or if the page has thousands of messages under way. The store has each end too.
    this.#channel.send(message, options).catch(() => {})
  }

  #show(): void {
    for (const { check } of this.#questions.values()) check()
    const { guests } = this
    const textOf = (list: readonly OnlineGuest[]): string => JSON.stringify(list, ['user', 'role', 'ticket'])
    if (textOf(guests) !== textOf(this.online.current)) this.online.set(guests)
  }
}
