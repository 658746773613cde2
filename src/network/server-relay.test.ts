import { expect, it } from 'vitest'
import { Late } from '../shared/late.js'
import type { Reach, ServerPacket } from './carried.js'
import type { Link } from './link.js'
import { supersededAfterMs, unheardMs } from './peer-relay.js'
import { relayCode } from './peer-relay-code.js'
import { ServerRelayNetwork, serverPatienceMs } from './server-relay.js'

/** Two peers and their server. Each greets over a new link, as hosts do. */
class Pair {
  now = 0
  reach: Reach = 'none'
  readonly queue: ServerPacket[] = []
  readonly a = this.#end('a')
  readonly b = this.#end('b')

  constructor() {
    this.route('first')
  }

  route(name: string): void {
    this.a.network.setRoutes({ wanted: ['b'], routes: new Map([['b', [name]]]) })
    this.b.network.setRoutes({ wanted: ['a'], routes: new Map([['a', [name]]]) })
  }

  pass(ms: number): void {
    for (const end = this.now + ms; this.now < end; this.now += 100) {
      for (const { network } of [this.a, this.b]) network.tick(() => this.reach)
      for (let packet = this.queue.shift(); packet; packet = this.queue.shift())
        (packet.peerId === 'a' ? this.b : this.a).network.receive(packet)
    }
  }

  #end(peerId: string) {
    const [log, links, frames]: [string[], Link[], string[]] = [[], [], []]
    const network = new ServerRelayNetwork({
      code: Late.of(relayCode),
      peerId,
      incarnation: { counter: 1, nonce: 'n' },
      secret: Buffer.alloc(32, peerId),
      linkKey: null,
      now: () => this.now,
      send: (packet) => this.queue.push({ ...packet, peerId }),
    })
    network.listen({
      up: (link) => {
        log.push(link.kind)
        links.push(link)
        link.send('control', Buffer.from('hello'))
      },
      frame: (_link, _lane, frame) => frames.push(Buffer.from(frame).toString()),
      down: (_link, reason) => log.push(reason),
    })
    return { network, log, links, frames }
  }
}

function linked(): Pair {
  const pair = new Pair()
  pair.pass(serverPatienceMs + 1_000)
  return pair
}

it.each<[Reach, number | null]>([
  ['none', 3_000],
  ['routed', 6_500],
  ['silent', 0],
  ['relayed', null],
  ['direct', null],
])('[F4] with the reach %s a link opens after %s ms', (reach, ms) => {
  const pair = new Pair()
  pair.reach = reach
  pair.pass(ms ?? 60_000)
  expect(pair.a.log).toEqual([])
  pair.pass(100)
  expect(pair.a.log).toEqual(ms === null ? [] : ['server-relay'])
})

it('[F4] the server gets one window at most, and no plain text', () => {
  const pair = linked()
  const text = 'marker '.repeat(100_000)
  pair.a.links[0]?.send('bulk', Buffer.from(text))
  const seen = Buffer.concat(pair.queue.map(({ body }) => body))
  expect(seen.length).toBeLessThan(82 * 1024)
  expect(seen.includes('marker')).toBe(false)
  pair.pass(100)
  expect(pair.b.frames).toEqual(['hello', text])
})

it('[F4] a link is lost with its socket, and back at once with the next one', () => {
  const pair = linked()
  pair.route('second')
  pair.pass(100)
  for (const { log } of [pair.a, pair.b]) expect(log).toEqual(['server-relay', 'lost', 'server-relay'])
})

it('[F4] a link outlasts the silence of an idle room, and yields to a direct one', () => {
  const pair = linked()
  pair.pass(3 * unheardMs)
  expect(pair.a.log).toEqual(['server-relay'])
  pair.reach = 'direct'
  pair.pass(supersededAfterMs + 100)
  for (const { log } of [pair.a, pair.b]) expect(log).toEqual(['server-relay', 'lost'])
})

it("[M1] a page's goodbye counts only under the seal of the present link", () => {
  const pair = linked()
  const seal = (text: string): Uint8Array => pair.a.links.at(-1)?.sealGoodbye?.(Buffer.from(text)) ?? new Uint8Array()
  const earlier = seal('earlier')
  pair.route('second')
  pair.pass(100)
  const altered = seal('altered').map((byte, i, all) => (i === all.length - 1 ? byte ^ 1 : byte))
  for (const body of [earlier, altered, Buffer.from('plain'), seal('goodbye')])
    pair.b.network.receive({ route: 'second', peerId: 'a', lane: 'goodbye', body })
  expect(pair.b.frames).toEqual(['hello', 'hello', 'goodbye'])
})
