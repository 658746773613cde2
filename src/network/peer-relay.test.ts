import { bytesToHex } from '@noble/hashes/utils.js'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { describeLinkContract } from '../../test/contract/link-contract.js'
import { Late } from '../shared/late.js'
import { bodyBytesMax, type Carrier, windowBytes } from './carried.js'
import type { DownReason, Lane, Link, LinkListener, Network } from './link.js'
import { laneBytesMax } from './outbox.js'
import { openWithinMs, PeerRelayNetwork, patienceMs, supersededAfterMs, unheardMs } from './peer-relay.js'
import { type RelayCode, relayCode } from './peer-relay-code.js'
import { readRelayMessage, readSealed, writeRelayMessage, writeSealed } from './peer-relay-message.js'
import { type Party, RelayIdentity } from './peer-relay-seal.js'

interface Body {
  readonly via: string
  readonly from: string
  readonly to: string
  readonly lane: Lane
  readonly body: Uint8Array
}

const secretOf = (text: string) => Uint8Array.from({ length: 32 }, (_, i) => text.charCodeAt(i % text.length) + i)

class Heard implements LinkListener {
  readonly log: string[] = []
  link: Link | null = null
  frames: Uint8Array[] = []

  up(link: Link): void {
    this.link = link
    this.log.push('up')
  }

  frame(_link: Link, lane: Lane, frame: Uint8Array): void {
    this.frames.push(frame)
    this.log.push(`${lane} ${frame.byteLength}`)
  }

  down(link: Link, reason: DownReason): void {
    if (this.link === link) this.link = null
    this.log.push(`down ${reason}`)
  }
}

/** Two peers that never connect, and the relays between them, as the test sets them up. */
class Web {
  now = 1_000
  readonly direct = new Set<string>()
  routes: string[] = ['c']
  wanted = true
  readonly queue: Body[] = []
  readonly heard: Record<string, Heard> = { a: new Heard(), b: new Heard() }
  readonly networks: Record<string, PeerRelayNetwork> = {}
  /** Every body that was ever carried. */
  readonly seen: Body[] = []

  /** `linkKeys`: of each peer, in a private room. */
  readonly name: string
  readonly linkKeys: Record<string, Uint8Array>

  constructor(name = '', linkKeys: Record<string, Uint8Array> = {}) {
    this.name = name
    this.linkKeys = linkKeys
    for (const peerId of ['a', 'b']) this.join(peerId, 1)
  }

  join(peerId: string, counter: number, code = Late.of(relayCode)): void {
    const network = new PeerRelayNetwork({
      code,
      peerId,
      incarnation: { counter, nonce: `nonce ${counter}` },
      secret: secretOf(`${peerId}${counter}${this.name}`),
      linkKey: this.linkKeys[peerId] ?? null,
    })
    const other = peerId === 'a' ? 'b' : 'a'
    const web = this
    const heard = new Heard()
    this.heard[peerId] = heard
    this.networks[peerId] = network
    const carrier: Carrier = {
      get now() {
        return web.now
      },
      send: (via, to, lane, body) => {
        expect(body.byteLength).toBeLessThanOrEqual(bodyBytesMax)
        this.queue.push({ via, from: peerId, to, lane, body: body.slice() })
      },
      routesTo: (to) => (to === other ? this.routes : []),
      isLinked: () => heard.link !== null || this.direct.has(peerId),
      isDirect: (to) => this.direct.has(to),
      wanted: () => (this.wanted ? [other] : []),
    }
    network.carry(carrier)
    network.listen(heard)
    for (const relay of ['c', 'd']) this.direct.add(relay)
  }

  deliver(body: Body): void {
    if (!this.routes.includes(body.via)) return
    this.seen.push(body)
    this.networks[body.to]?.receive(body.via, body.from, body.lane, body.body)
  }

  /** Carries all bodies that are on their way, and those that are sent in answer. */
  carry(): void {
    for (let body = this.queue.shift(); body; body = this.queue.shift()) this.deliver(body)
  }

  /** Advances in steps of 50 ms, and carries what is sent. */
  pass(ms: number): void {
    for (const end = this.now + ms; this.now < end; this.now += 50) {
      for (const network of Object.values(this.networks)) network.tick()
      this.carry()
    }
  }

  end(peerId: string): Heard {
    const heard = this.heard[peerId]
    if (!heard) throw new Error(peerId)
    return heard
  }

  link(peerId: string): Link {
    const { link } = this.end(peerId)
    if (!link) throw new Error(`${peerId} has no link`)
    return link
  }
}

function relayed(name = ''): Web {
  const web = new Web(name)
  web.pass(patienceMs + 300)
  expect([web.end('a').log, web.end('b').log]).toEqual([['up'], ['up']])
  return web
}

/** It carries asynchronously, and the test sets its clock. */
async function pairForContract(linkKey: Uint8Array | null) {
  const networks = new Map<string, PeerRelayNetwork>()
  let offset = 0
  const end = (peerId: string, other: string): Network => {
    const network = new PeerRelayNetwork({
      code: Late.of(relayCode),
      peerId,
      incarnation: { counter: 1, nonce: 'n' },
      secret: secretOf(peerId),
      linkKey,
    })
    networks.set(peerId, network)
    let links = 0
    network.carry({
      get now() {
        return performance.now() + offset
      },
      send: (via, to, lane, body) => {
        const copy = body.slice()
        setImmediate(() => networks.get(to)?.receive(via, peerId, lane, copy))
      },
      routesTo: () => ['peer-c'],
      isLinked: () => links > 0,
      isDirect: (id) => id === 'peer-c',
      wanted: () => (links === 0 && offset > 0 && hasClosed ? [] : [other]),
    })
    let hasClosed = false
    return {
      listen: (listener) =>
        network.listen({
          up: (link) => {
            links += 1
            listener.up(link)
          },
          frame: (link, lane, frame) => listener.frame(link, lane, frame),
          down: (link, reason) => {
            links -= 1
            hasClosed = true
            listener.down(link, reason)
          },
        }),
      close: () => network.close(),
    }
  }
  const [a, b] = [end('peer-a', 'peer-b'), end('peer-b', 'peer-a')]
  const tick = () => {
    for (const network of networks.values()) network.tick()
  }
  tick()
  offset = patienceMs
  const timer = setInterval(tick, 20)
  const garbage = (lane: Lane) =>
    networks.get('peer-b')?.receive('peer-c', 'peer-a', lane, Uint8Array.of(2, 8, ...Array(8).fill(0), 0, 3, 1, 2, 3))
  return { a, b, teardown: () => clearInterval(timer), garbage, onGarbage: 'ignored' as const }
}

describeLinkContract('peer-relay', () => pairForContract(null))
describeLinkContract('peer-relay in a private room', () => pairForContract(secretOf('room')))

describe('peer-relay', () => {
  it('relays a peer only after a wait, by the first route', () => {
    const web = new Web()
    web.pass(patienceMs - 100)
    expect(web.seen).toEqual([])
    web.pass(200)
    web.link('a').send('control', Uint8Array.of(1, 2, 3))
    web.link('b').send('bulk', new Uint8Array(100_000))
    web.carry()
    expect(web.end('b').log).toEqual(['up', 'control 3'])
    expect(web.end('a').log).toEqual(['up', 'bulk 100000'])
    expect([web.link('a').kind, web.link('a').peerId]).toEqual(['peer-relay', 'b'])
  })

  it('makes one link if both sides open at once, and the smaller id counts as its opener', () => {
    const web = relayed()
    const types = web.seen.map(({ from, body }) => `${from} ${readRelayMessage(body)?.type}`)
    expect(types).toEqual(['a open', 'b open', 'b accept', 'a sealed'])
  })

  it('[F4] the relay can read nothing: no body contains the text that was sent', () => {
    const web = relayed()
    const secret = new TextEncoder().encode('what only the two may know')
    web.link('a').send('control', secret)
    web.carry()
    expect(web.end('b').frames).toEqual([secret])
    for (const { body } of web.seen) expect(bytesToHex(body)).not.toContain(bytesToHex(secret))
  })

  it('[F4] drops a repeated message at any time', () => {
    const web = relayed()
    web.link('a').send('control', Uint8Array.of(1))
    web.link('a').send('control', Uint8Array.of(2))
    web.carry()
    for (const body of [...web.seen]) {
      web.deliver(body)
      web.carry()
    }
    web.link('a').send('control', Uint8Array.of(3))
    web.carry()
    expect(web.end('b').frames.map((frame) => frame[0])).toEqual([1, 2, 3])
    expect(web.end('b').log).toEqual(['up', 'control 1', 'control 1', 'control 1'])
  })

  it.each(['left out', 'overtaken'])('[F4] a message that is %s ends the link as lost, on both sides', (fault) => {
    const web = relayed()
    web.link('a').send('control', Uint8Array.of(1))
    web.link('a').send('control', Uint8Array.of(2))
    const first = web.queue.shift()
    if (fault === 'overtaken' && first) web.queue.push(first)
    web.carry()
    expect(web.end('b').log).toEqual(['up', 'down lost'])
    expect(web.end('a').log).toEqual(['up', 'down lost'])
    // Another link follows at once, since a peer that needed a relay before need not wait.
    web.pass(200)
    expect(web.end('a').log).toEqual(['up', 'down lost', 'up'])
  })

  it('[F4] ignores messages that a relay has changed, invented or taken from another link', () => {
    const web = relayed()
    const other = relayed('another pair')
    other.link('a').send('control', Uint8Array.of(9))
    const foreign = other.queue.shift()
    web.link('a').send('control', Uint8Array.of(1))
    const genuine = web.queue.shift()
    if (!genuine || !foreign) throw new Error('nothing was sent')
    for (let at = 0; at < genuine.body.byteLength; at += 1) {
      const body = genuine.body.slice()
      body[at] = (body[at] ?? 0) ^ 1
      web.deliver({ ...genuine, body })
    }
    web.deliver({ ...genuine, lane: 'bulk' })
    web.deliver(foreign)
    web.deliver({ ...genuine, via: 'd' })
    expect(web.end('b').log).toEqual(['up'])
    web.deliver(genuine)
    expect(web.end('b').log).toEqual(['up', 'control 1'])
  })

  it('[F4] accepts any bytes without an error, and delivers none of them', async () => {
    const web = relayed()
    await fc.assert(
      fc.property(
        fc.uint8Array({ maxLength: 200 }),
        fc.constantFrom('control' as const, 'bulk' as const),
        (body, lane) => {
          web.deliver({ via: 'c', from: 'a', to: 'b', lane, body })
          readSealed(body)
          web.queue.length = 0
        },
      ),
    )
    expect(web.end('b').log).toEqual(['up'])
  })

  it('[F4] a repeated `open` ends nothing, since only a peer with the keys replaces a link', () => {
    const web = relayed()
    const open = web.seen.find(({ from, body }) => from === 'a' && readRelayMessage(body)?.type === 'open')
    if (!open) throw new Error('no open')
    web.now += 1_000
    web.deliver(open)
    web.pass(openWithinMs)
    web.link('a').send('control', Uint8Array.of(1))
    web.carry()
    expect(web.end('b').log).toEqual(['up', 'control 1'])
  })

  it('[F4] a message sealed for one life does not open in the next', () => {
    const web = relayed()
    web.link('a').send('control', Uint8Array.of(1))
    const late = web.queue.splice(0)
    web.join('b', 2)
    for (const body of late) web.deliver(body)
    expect(web.end('b').log).toEqual([])
    // One side does not know of the other's new life until it opens a link.
    web.pass(patienceMs + 100)
    expect(web.end('b').log).toEqual(['up'])
    expect(web.end('a').log).toEqual(['up', 'up', 'down lost'])
  })

  it('[F4][M1] when the relay goes, the link is lost and not closed, and another relay carries a new one', () => {
    const web = relayed()
    web.routes = ['d']
    web.direct.delete('c')
    web.pass(200)
    expect(web.end('a').log).toEqual(['up', 'down lost', 'up'])
    expect(web.end('b').log).toEqual(['up', 'down lost', 'up'])
    web.link('a').send('control', Uint8Array.of(1))
    web.carry()
    expect(web.seen.at(-1)?.via).toBe('d')
    expect(web.end('b').frames).toHaveLength(1)
  })

  it('[F4] without a relay there is no link, and the peer goes on trying', () => {
    const web = relayed()
    web.routes = []
    web.pass(30_000)
    expect(web.end('a').log).toEqual(['up', 'down lost'])
    web.routes = ['c']
    web.pass(200)
    expect(web.end('a').log).toEqual(['up', 'down lost', 'up'])
  })

  it('tries the next relay if one does not answer', () => {
    const web = new Web()
    web.routes = ['c', 'd']
    const through: string[] = []
    for (let i = 0; i < 100 && web.end('a').link === null; i += 1) {
      for (const network of Object.values(web.networks)) network.tick()
      for (let body = web.queue.shift(); body; body = web.queue.shift()) {
        through.push(body.via)
        if (body.via === 'd') web.deliver(body)
      }
      web.now += 50
    }
    expect(web.end('a').log).toEqual(['up'])
    expect(web.now).toBeLessThanOrEqual(1_000 + patienceMs + openWithinMs + 200)
    expect(new Set(through)).toEqual(new Set(['c', 'd']))
  })

  it('a direct link that has lasted ends the relayed one, which does not count as a goodbye', () => {
    const web = relayed()
    web.direct.add('a').add('b')
    web.pass(supersededAfterMs - 200)
    expect(web.end('a').log).toEqual(['up'])
    web.pass(500)
    expect([web.end('a').log, web.end('b').log]).toEqual([
      ['up', 'down lost'],
      ['up', 'down lost'],
    ])
    web.pass(10_000)
    expect(web.end('a').log).toHaveLength(2)
  })

  it('notices a route that no longer carries anything', () => {
    const web = relayed()
    for (let now = 0; now < unheardMs + 100; now += 50) {
      for (const network of Object.values(web.networks)) network.tick()
      web.queue.length = 0
      web.now += 50
    }
    expect(web.end('a').log).toEqual(['up', 'down lost'])
  })

  it('[F4] at most one window of a lane is on its way, and a limited number of bytes waits at the sender', () => {
    const web = relayed()
    for (let i = 0; i < 20; i += 1) web.link('a').send('bulk', new Uint8Array(1_000_000))
    const onTheWay = web.queue.reduce((sum, { body }) => sum + body.byteLength, 0)
    expect(onTheWay).toBeGreaterThan(windowBytes / 2)
    expect(onTheWay).toBeLessThan(windowBytes * 1.2)
    // A heartbeat does not wait behind the bulk frame.
    web.link('a').send('control', Uint8Array.of(1))
    expect(web.queue.at(-1)?.lane).toBe('control')
    const link = web.link('a')
    for (let i = 0; i * 1_000_000 < laneBytesMax; i += 1) link.send('bulk', new Uint8Array(1_000_000))
    expect(web.end('a').log, 'never inside the call').toEqual(['up'])
    expect(link.buffered('bulk')).toBeLessThanOrEqual(laneBytesMax)
    for (const network of Object.values(web.networks)) network.tick()
    expect(web.end('a').log).toEqual(['up', 'down lost'])
    expect(link.buffered('bulk')).toBe(0)
  })
})

describe('peer-relay in a private room', () => {
  const key = secretOf('room')
  const members = { a: key, b: key }
  const logs = (web: Web) => [web.end('a').log, web.end('b').log]
  const linked = (linkKeys: Web['linkKeys']) => {
    const web = new Web('', linkKeys)
    web.pass(patienceMs + 300)
    expect(logs(web)).toEqual([['up'], ['up']])
    return web
  }

  /** A carrier with keys of its own opens a link to `to` in the name of the other peer, and answers its `open`. */
  function impersonate(web: Web, to: string, ms: number): void {
    const peerId = to === 'a' ? 'b' : 'a'
    const carrier = new RelayIdentity(secretOf('carrier'), null)
    const own = { incarnation: { counter: 9, nonce: 'n' }, publicKey: carrier.publicKey, nonce: carrier.newNonce() }
    const send = (message: Parameters<typeof writeRelayMessage>[0]) =>
      web.deliver({ via: 'c', from: peerId, to, lane: 'control', body: writeRelayMessage(message) })
    if (web.end(to).link) send({ type: 'open', ...own })
    for (const end = web.now + ms; web.now < end; web.now += 50) {
      web.networks[to]?.tick()
      for (const { body } of web.queue.splice(0)) {
        const message = readRelayMessage(body)
        if (!message || message.type === 'sealed') continue
        if (message.type === 'open') send({ type: 'accept', ...own, echo: message.nonce })
        const seal = carrier.seal({ peerId, ...own }, { peerId: to, ...message })
        if (!seal) throw new Error('no seal')
        send({
          type: 'sealed',
          tag: seal.tag,
          number: 0,
          sealed: seal.close('control', 0, writeSealed({ type: 'ready' })),
        })
      }
    }
  }

  it('[K8] both ends prove their keys, the opener first', () => {
    const types = linked(members).seen.map(({ from, body }) => `${from} ${readRelayMessage(body)?.type}`)
    expect(types).toEqual(['a open', 'b open', 'b accept', 'a sealed', 'b sealed'])
  })

  it.each([
    ['another key', { a: key, b: secretOf('other') }],
    ['no key', { a: key }],
  ])('[K8] a member gets no link to a peer with %s', (_what, linkKeys) => {
    const web = new Web('', linkKeys)
    web.pass(30_000)
    expect(web.seen.length).toBeGreaterThan(10)
    expect(web.end('a').log).toEqual([])
  })

  it.each(['a', 'b'])('[K8] a carrier that swaps the keys gets no link to %s, as it does in an open room', (to) => {
    const [open, closed] = [new Web(), new Web('', members)]
    for (const web of [open, closed]) impersonate(web, to, patienceMs + 2 * openWithinMs)
    expect([open.end(to).log, closed.end(to).log]).toEqual([['up'], []])
  })

  it.each(['a', 'b'])('[K8] nor does it replace the link of %s, as it does in an open room', (to) => {
    const [open, closed] = [linked({}), linked(members)]
    for (const web of [open, closed]) impersonate(web, to, 2 * openWithinMs)
    expect([open.end(to).log, closed.end(to).log]).toEqual([['up', 'up', 'down lost'], ['up']])
    closed.link('a').send('control', Uint8Array.of(1))
    closed.carry()
    expect(closed.end('b').frames).toEqual([Uint8Array.of(1)])
  })

  it('[K8] a replay of everything, also to a later life, delivers nothing twice and reuses no key with a nonce', () => {
    const web = linked(members)
    const exchange = (byte: number) => {
      for (const peerId of ['a', 'b']) web.link(peerId).send('control', Uint8Array.of(byte))
      web.carry()
    }
    const sent: Body[] = []
    const replay = () => {
      sent.push(...web.seen.splice(0))
      for (const body of sent) {
        web.now += 250
        web.networks[body.to]?.receive(body.via, body.from, body.lane, body.body)
        web.carry()
      }
    }
    exchange(1)
    replay()
    web.join('b', 2)
    web.pass(patienceMs + openWithinMs + 300)
    exchange(2)
    replay()
    expect(web.end('a').frames.map(([byte]) => byte)).toEqual([1, 2])
    expect(web.end('b').frames.map(([byte]) => byte)).toEqual([2])
    const uses = [...sent, ...web.seen].flatMap(({ from, lane, body }) => {
      const message = readRelayMessage(body)
      return message?.type === 'sealed' ? `${from} ${bytesToHex(message.tag)} ${lane} ${message.number}` : []
    })
    expect(new Set(uses).size).toBe(uses.length)
  })

  it('[K8] an `accept` that is repeated before the proof makes no second seal', () => {
    const web = new Web('', members)
    web.pass(patienceMs)
    web.networks['a']?.tick()
    for (const open of web.queue.splice(0)) web.deliver(open)
    const accepts = web.queue.splice(0)
    for (const accept of [...accepts, ...accepts]) web.deliver(accept)
    expect(web.queue.map(({ body }) => readRelayMessage(body)?.type)).toEqual(['sealed'])
  })

  it('an opener that misses the proof ends the link at the other side, and opens a new one', () => {
    const web = new Web('', members)
    web.pass(patienceMs)
    web.networks['a']?.tick()
    for (let step = 0; step < 3; step += 1) for (const body of web.queue.splice(0)) web.deliver(body)
    web.queue.length = 0
    web.pass(openWithinMs + 300)
    expect(logs(web)).toEqual([['up'], ['up', 'down lost', 'up']])
  })

  it('[K9] a goodbye counts only under the seal of the present link', () => {
    const web = linked(members)
    const goodbye = () => web.link('a').sealGoodbye?.(Uint8Array.of(7)) ?? new Uint8Array()
    const earlier = goodbye()
    web.join('a', 2)
    web.pass(patienceMs + 300)
    const hear = (body: Uint8Array) => web.networks['b']?.receive('c', 'a', 'goodbye', body)
    const present = readRelayMessage(goodbye())
    if (present?.type !== 'sealed') throw new Error('no goodbye')
    hear(earlier)
    hear(Uint8Array.of(7))
    hear(writeRelayMessage({ ...present, sealed: Uint8Array.of(7) }))
    expect(web.end('b').frames).toEqual([])
    hear(writeRelayMessage(present))
    expect(web.end('b').frames).toEqual([Uint8Array.of(7)])
  })
})

describe('the seal', () => {
  const party = (peerId: string, identity: RelayIdentity): Party => ({
    peerId,
    incarnation: { counter: 1, nonce: 'n' },
    publicKey: identity.publicKey,
    nonce: identity.newNonce(),
  })

  it('opens only at the other end, and only for its place in its lane', () => {
    const [ann, bob, eve] = [secretOf('ann'), secretOf('bob'), secretOf('eve')].map((s) => new RelayIdentity(s, null))
    if (!ann || !bob || !eve) throw new Error('three')
    const [a, b] = [party('a', ann), party('b', bob)]
    const atA = ann.seal(a, b)
    const atB = bob.seal(b, a)
    if (!atA || !atB) throw new Error('no seal')
    const plain = Uint8Array.of(1, 2, 3)
    const sealed = atA.close('control', 7, plain)
    expect(atB.open('control', 7, sealed)).toEqual(plain)
    expect(atB.open('control', 8, sealed)).toBeNull()
    expect(atB.open('bulk', 7, sealed)).toBeNull()
    expect(atA.open('control', 7, sealed), 'not back to its sender').toBeNull()
    expect(eve.seal(b, a)?.open('control', 7, sealed)).toBeNull()
    const laterLife = { ...b, incarnation: { counter: 2, nonce: 'n' } }
    expect(bob.seal(laterLife, a)?.open('control', 7, sealed)).toBeNull()
    const otherLink = { ...b, nonce: bob.newNonce() }
    expect(bob.seal(otherLink, a)?.open('control', 7, sealed)).toBeNull()
  })

  it('refuses an invalid key', () => {
    const ann = new RelayIdentity(secretOf('ann'), null)
    const zero = { ...party('b', ann), publicKey: new Uint8Array(32) }
    expect(ann.seal(party('a', ann), zero)).toBeNull()
  })
})

describe('a peer that lacks the code of relays', () => {
  function lacking(...peerIds: string[]) {
    const web = new Web()
    const asked = { times: 0 }
    const code = new Late<RelayCode>(() => asked.times++)
    for (const peerId of peerIds) web.join(peerId, 1, code)
    return { web, asked, code }
  }

  it('asks for it once, and only when a direct link is overdue and a relay is there', () => {
    const { web, asked, code } = lacking('a', 'b')
    web.pass(patienceMs - 100)
    expect(asked.times).toBe(0)
    web.routes = []
    web.pass(1_000)
    expect(asked.times).toBe(0)
    web.routes = ['c']
    web.pass(1_000)
    expect([asked.times, web.seen]).toEqual([2, []])
    code.arrive(relayCode)
    web.pass(100)
    expect([web.end('a').log, web.end('b').log]).toEqual([['up'], ['up']])
  })

  it('asks for it when another peer opens a link, and answers without a second attempt of that peer', () => {
    const { web, asked, code } = lacking('b')
    // The peer b sees no need for a relay itself.
    web.direct.add('b')
    web.pass(patienceMs + 200)
    expect([asked.times, web.end('a').log]).toEqual([1, []])
    code.arrive(relayCode)
    web.pass(100)
    expect([web.end('a').log, web.end('b').log]).toEqual([['up'], ['up']])
    expect(web.seen.filter(({ body }) => readRelayMessage(body)?.type === 'open')).toHaveLength(1)
  })
})
