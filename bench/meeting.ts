/** A newcomer's `join` through a transport beside one through `comity signal`, and the messages that it costs. Node peers on loopback. */
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import WebSocket from 'ws'
import type { JoinOptions, Room, SignalingTransport } from '../src/index.js'
import { createNodeRooms } from '../src/node/rooms.js'
import { createSignalingServer } from '../src/signaling/index.js'
import type { Part, Table } from './result.js'
import { openYjsSignaling } from './yjs-signaling.js'

/** The peers whose joins are counted. The first one founds the room. */
const counted = [1, 2, 20]
/** The messages of a join are those until so long after it, ms: longer than an acknowledgement or a repetition waits. */
const linksWithin = 6_000

/** The messages that one peer has published. */
interface Traffic {
  messages: number
}

/** `rounds`: the newcomers of each way, which take turns. `seconds`: how long idle rooms are watched. */
export async function benchMeeting(rounds: number, seconds: number): Promise<Part> {
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0 })
  const service = await openYjsSignaling()
  const transport = (): SignalingTransport => transportTo(service.url, { messages: 0 })
  const ways = [
    { id: 'server', label: 'join through comity signal', signaling: () => server.url, samples: [] as number[] },
    { id: 'transport', label: 'join through a transport', signaling: transport, samples: [] as number[] },
  ]
  try {
    const founders = await Promise.all(ways.map(({ id, signaling }) => enter(id, signaling())))
    // The first round loads code.
    for (let round = 0; round <= rounds; round++) {
      for (const { id, signaling, samples } of ways) {
        const began = performance.now()
        const room = await enter(id, signaling())
        if (round > 0) samples.push(performance.now() - began)
        await room.leave()
      }
    }
    await Promise.all(founders.map((room) => room.leave()))
    return {
      id: 'meeting',
      title: 'A newcomer meets one member',
      rows: ways.map(({ id, label, samples }) => ({ id, label, samples })),
      tables: [await countJoins(service.url), await countIdle(service.url, seconds)],
      notes: [
        'aims: a transport takes at most 1.3 times the server, a founding about 3 messages, and a link at most 4 from each side',
      ],
      problems: [],
    }
  } finally {
    await Promise.all([server.close(), service.close()])
  }
}

async function countJoins(url: string): Promise<Table> {
  const rooms: Room[] = []
  const rows: string[][] = []
  const traffics: Traffic[] = []
  const published = (): number => traffics.reduce((sum, { messages }) => sum + messages, 0)
  for (let peer = 1; peer <= Math.max(...counted); peer++) {
    if (peer > 1 && counted.includes(peer)) await sleep(linksWithin)
    const [before, own] = [published(), { messages: 0 }]
    rooms.push(await enter('crowd', transportTo(url, own)))
    if (counted.includes(peer)) {
      await sleep(linksWithin)
      rows.push([peer, own.messages, published() - before].map(String))
    }
    traffics.push(own)
  }
  await Promise.all(rooms.map((room) => room.leave()))
  return { head: ['peer that joins', 'its messages', 'messages of the members'], rows }
}

async function countIdle(url: string, seconds: number): Promise<Table> {
  const rooms: Room[] = []
  const sizes = [2, 1].map((peers) => ({ peers, traffic: { messages: 0 } }))
  for (const { peers, traffic } of sizes)
    for (let peer = 0; peer < peers; peer++) rooms.push(await enter(`idle ${peers}`, transportTo(url, traffic)))
  for (const { traffic } of sizes) traffic.messages = 0
  await sleep(seconds * 1_000)
  const rows = sizes.map(({ peers, traffic }) => [peers, traffic.messages].map(String))
  await Promise.all(rooms.map((room) => room.leave()))
  return { head: ['peers of an idle room', `messages in ${seconds} s`], rows }
}

/** Without the server's relay, so that both ways wait for WebRTC. */
function enter(name: string, signaling: NonNullable<JoinOptions['signaling']>): Promise<Room> {
  return createNodeRooms().join(name, {
    create: true,
    signaling,
    serverRelay: false,
    iceServers: [],
    onWaiting: () => {},
  })
}

/** Each subscription dials, as a page that has just loaded does. */
function transportTo(url: string, traffic: Traffic): SignalingTransport {
  let socket: WebSocket | undefined
  return {
    async subscribe(topic, receive, { signal }) {
      const own = new WebSocket(url)
      socket = own
      own.on('message', (data) => receive(JSON.parse(String(data)).data))
      own.on('error', () => {})
      signal.addEventListener('abort', () => own.close())
      await once(own, 'open')
      own.send(JSON.stringify({ type: 'subscribe', topics: [topic] }))
    },
    publish(topic, data) {
      traffic.messages += 1
      socket?.send(JSON.stringify({ type: 'publish', topic, data }))
    },
  }
}
