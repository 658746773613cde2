/** Carries messages over a page's pairings. Each page passes a message on to its other pairings, once. */
import type { Direct } from '../signaling/transport/direct.js'
import { messageMax } from '../signaling/transport/messages.js'
import { newId } from './code.js'

/** What is used of an open data channel. */
export type Wire = Pick<RTCDataChannel, 'send' | 'readyState' | 'bufferedAmount'>

/** The page that published it, that page's count of messages, a topic and a message. */
const framePattern = /^([0-9a-f]{12}) (\d{1,15}) ([a-z0-9-]{1,100}) (.*)$/s
/** The longest frame, characters: a message and the fields before it. */
const frameMax = messageMax + 200
/** A wire loses messages while so many bytes wait in it. Their senders repeat them. */
const bufferedMax = 1024 * 1024
/** The most pages whose counts are remembered: several times the members of a room. */
const originsMax = 1_024
/** The topic that tells all pages of a new pairing, since it may join two groups. */
const reachTopic = 'paired'

export class Flood implements Direct {
  readonly remedy = 'pair this page with a device that has the room. A reload ends the pairings of a page'
  readonly #id = newId()
  readonly #wires = new Set<Wire>()
  readonly #receivers = new Set<{ readonly topic: string; readonly receive: (message: string) => void }>()
  /** The highest count of each page, the longest silent page first. Wires keep the order, so a lower count is a copy. */
  readonly #counts = new Map<string, number>()
  readonly #onChange: (wires: number) => void
  #count = 0

  /** `onChange` gets the number of wires after each change. */
  constructor(onChange: (wires: number) => void = () => {}) {
    this.#onChange = onChange
  }

  isAlone(): boolean {
    return this.#wires.size === 0
  }

  add(wire: Wire): void {
    this.#wires.add(wire)
    this.publish(reachTopic, '')
    this.#deliver(reachTopic, '')
    this.#onChange(this.#wires.size)
  }

  remove(wire: Wire): void {
    if (this.#wires.delete(wire)) this.#onChange(this.#wires.size)
  }

  subscribe(topic: string, receive: (message: string) => void, signal: AbortSignal): void {
    if (signal.aborted) return
    const receiver = { topic, receive }
    this.#receivers.add(receiver)
    signal.addEventListener('abort', () => this.#receivers.delete(receiver), { once: true })
  }

  onReach(listener: () => void, signal: AbortSignal): void {
    this.subscribe(reachTopic, listener, signal)
  }

  publish(topic: string, message: string): void {
    this.#send(`${this.#id} ${++this.#count} ${topic} ${message}`, null)
  }

  /** Anything but a frame has no effect. */
  receive(frame: unknown, from: Wire): void {
    if (typeof frame !== 'string' || frame.length > frameMax) return
    const [, origin, count, topic = '', message = ''] = framePattern.exec(frame) ?? []
    if (!origin || origin === this.#id || Number(count) <= (this.#counts.get(origin) ?? 0)) return
    this.#counts.delete(origin)
    this.#counts.set(origin, Number(count))
    if (this.#counts.size > originsMax) this.#counts.delete(this.#counts.keys().next().value as string)
    this.#send(frame, from)
    this.#deliver(topic, message)
  }

  #deliver(topic: string, message: string): void {
    for (const receiver of [...this.#receivers]) if (receiver.topic === topic) receiver.receive(message)
  }

  #send(frame: string, except: Wire | null): void {
    for (const wire of this.#wires) {
      if (wire === except || wire.readyState !== 'open' || wire.bufferedAmount > bufferedMax) continue
      try {
        wire.send(frame)
      } catch {
        // A wire that is closing loses the message. The other wires still get it.
      }
    }
  }
}
