/** The entry `comity/nostr`: a transport over Nostr relays. */
import type { WebSocketLike } from '../signaling/client/platform.js'
import type { SignalingTransport } from '../signaling/transport/transport.js'
import { createSigner } from './event.js'
import { Standing } from './standing.js'
import { Topic } from './topic.js'

export interface NostrOptions {
  /** One to eight `wss:` or `ws:` URLs. There is no default. Name several: pages meet if they share one relay that works. */
  readonly relays: readonly string[]
  /** Gets a sentence with the text of a relay that refuses something. Default: the console hears the first few. */
  readonly onRefusal?: (text: string) => void
  /** Default: the global one. */
  readonly WebSocket?: new (
    url: string,
  ) => unknown
}

/** The most relays. Each takes a socket for each room, and a copy of each message. */
const relaysMax = 8
/** The most warnings on the console, since a relay chooses their texts and their number. */
const warningsMax = 8
/** The method that a room asks for the state of each relay when a call takes too long. */
const troubleKey = Symbol.for('comity.trouble')

/**
 * Makes a transport for the option `signaling` of `join`, which then needs a `secret`. It signs with a
 * key of its own, and dials only while a room uses it. It pauses or drops a relay that refuses, for all
 * of its rooms, and corrects the time of its events if a relay refuses that. Throws `TypeError` for wrong options.
 */
export function nostr(options: NostrOptions): SignalingTransport {
  const { relays, onRefusal = createWarner(), WebSocket = globalThis.WebSocket } = options ?? {}
  const isUrl = (url: unknown): boolean => typeof url === 'string' && /^wss?:\/\/\S+$/.test(url)
  if (!Array.isArray(relays) || relays.length === 0 || relays.length > relaysMax || !relays.every(isUrl))
    throw new TypeError(`options.relays: expected a list of 1 to ${relaysMax} wss: or ws: URLs`)
  if (typeof onRefusal !== 'function') throw new TypeError('options.onRefusal: expected a function')
  const createSocket = (url: string): WebSocketLike => new WebSocket(url) as WebSocketLike
  const { pubkey, prepare } = createSigner()
  const standings = [...new Set(relays)].map((url) => new Standing(url, pubkey, onRefusal))
  /** By their names. A room that starts again may subscribe before its last subscription has ended. */
  const topics = new Map<string, Topic[]>()
  const transport: SignalingTransport = {
    isPublic: true,
    subscribe(name, receive, { signal, onReconnect = () => {} }) {
      // Not before, so that a page that is rendered on a server can make its transport.
      if (!WebSocket) throw new TypeError("this platform has no WebSocket: pass that of the package 'ws' to nostr()")
      const topic = new Topic(name, receive, { standings, createSocket, onReconnect })
      topics.set(name, [topic, ...(topics.get(name) ?? [])])
      signal.addEventListener('abort', () => {
        topic.close()
        const others = topics.get(name)?.filter((one) => one !== topic) ?? []
        if (others.length > 0) topics.set(name, others)
        else topics.delete(name)
      })
      return topic.subscribed
    },
    publish: (name, message) => topics.get(name)?.[0]?.publish(prepare(name, message)),
  }
  return Object.assign(transport, { [troubleKey]: (name: string): string => topics.get(name)?.[0]?.trouble ?? '' })
}

function createWarner(): (text: string) => void {
  const warned = new Set<string>()
  return (text) => {
    if (warned.size >= warningsMax || warned.has(text)) return
    warned.add(text)
    console.warn(`comity: ${text}`)
  }
}
