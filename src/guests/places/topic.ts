/**
 * The guests' address on a transport. No server lists the members, so a guest asks `who`, and each member says `here`.
 * A message is `guests1 FROM TO TEXT`, with `all` as the receiver of those two.
 */
import { Subscription } from '../../signaling/transport/subscription.js'
import type { SignalingTransport } from '../../signaling/transport/transport.js'
import type { Place, PlaceSettings, Trouble } from './place.js'

/**
 * The pauses between the questions of a guest that knows no member, ms. The first ones make up for lost messages.
 * The last one is repeated: public relays take a few messages a minute, and a member that comes says so by itself.
 */
const askAgainAfter: readonly number[] = [2_500, 2_500, 5_000, 10_000, 30_000, 60_000, 300_000]
/** A guest forgets a member after so many hellos in a row without an answer. Fewer count as lost messages. */
const silencesMax = 3
/** The least time between two `here` of a member, ms. One answers all guests that have asked meanwhile. */
const hereEvery = 2_000
/** The most members that a guest remembers: those of a full room. Strangers can write to the topic. */
const membersMax = 128

export class TopicPlace implements Place {
  readonly crowd = 0
  readonly iceServers: RTCIceServer[] = []
  readonly #settings: PlaceSettings
  readonly #subscription: Subscription
  /** With the number of hellos that each has not answered. */
  readonly #members = new Map<string, number>()
  #questions = 0
  #saidHereAt = Number.NEGATIVE_INFINITY
  #cancelTimer: (() => void) | null = null

  constructor(transport: SignalingTransport, settings: PlaceSettings) {
    const { platform, address, side, events } = settings
    this.#settings = settings
    this.#subscription = new Subscription(transport, `comity-${address}`, platform, {
      receive: (message) => this.#receive(message),
      prepare: () => {},
      hello: () => this.#greeting,
      changed: () => {
        if (side === 'guest') this.#askLater()
        events.changed()
      },
      reached: () => this.#subscription.publish(this.#greeting),
      reconnected: () => this.#subscription.publish(this.#greeting),
    })
    this.#subscription.connect()
  }

  get trouble(): Trouble | null {
    const { up, lastFailure, failures } = this.#subscription
    return up ? null : { message: `the transport ${lastFailure}`, refusal: null, failures }
  }

  get members(): readonly string[] {
    return [...this.#members.keys()]
  }

  signal(to: string, text: string): void {
    this.#subscription.publish(this.#write(to, text))
  }

  routeTo(): null {
    return null
  }

  doubt(ids: readonly string[]): void {
    for (const [id, silences] of this.#members) {
      if (!ids.includes(id)) continue
      if (silences + 1 < silencesMax) this.#members.set(id, silences + 1)
      else if (this.#members.delete(id)) this.kick()
    }
  }

  kick(): void {
    this.#subscription.connect()
    this.#questions = 0
    if (this.#settings.side === 'guest') this.#ask()
  }

  close(): void {
    this.#cancelTimer?.()
    this.#subscription.close()
  }

  get #greeting(): string {
    return this.#write('all', this.#settings.side === 'guest' ? 'who' : 'here')
  }

  #write(to: string, text: string): string {
    return `guests1 ${this.#settings.id} ${to} ${text}`
  }

  #receive(message: unknown): void {
    const { id, side, events } = this.#settings
    const form = /^guests1 ([\w-]{1,32}) ([\w-]{1,32}) (\S{1,16384})$/
    const [, from, to, text = ''] = (typeof message === 'string' && form.exec(message)) || []
    if (from === undefined || from === id) return
    if (this.#members.has(from)) this.#members.set(from, 0)
    if (to === id) events.signal(this, from, text)
    else if (side === 'member' && text === 'who') this.#sayHere()
    else if (text === 'here' && !this.#members.has(from) && this.#members.size < membersMax) {
      this.#members.set(from, 0)
      this.#subscription.confirm()
      events.changed()
    }
  }

  #sayHere(): void {
    if (this.#cancelTimer) return
    const { platform } = this.#settings
    const say = (): void => {
      this.#cancelTimer = null
      this.#saidHereAt = platform.now()
      this.#subscription.publish(this.#greeting)
    }
    const dueIn = this.#saidHereAt + hereEvery - platform.now()
    if (dueIn <= 0) say()
    else this.#cancelTimer = platform.setTimer(say, dueIn)
  }

  #ask(): void {
    if (this.#members.size === 0) {
      this.#subscription.publish(this.#greeting)
      this.#questions += 1
    }
    this.#askLater()
  }

  #askLater(): void {
    this.#cancelTimer?.()
    const pause = askAgainAfter[Math.min(this.#questions, askAgainAfter.length - 1)] ?? 0
    this.#cancelTimer = this.#settings.platform.setTimer(() => this.#ask(), pause)
  }
}
