/** A newcomer's `join` through a transport beside one through `comity signal`, and the messages that it costs. Node peers on loopback. */
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import WebSocket from 'ws'
import type { JoinOptions, Room, SignalingTransport } from '../src/index.js'
import { createNodeRooms } from '../src/node/rooms.js'
import { createSignalingServer } from '../src/signaling/index.js'
import type { Part, Table } from './result.js'
import { openYjsSignaling } from './yjs-signaling.js'

/** The joins whose messages are counted. */
const counted = [2, 20]
/** The messages of a join are those until so long after it, ms: its links to the other peers are up by then. */
const linksWithin = 3_000

/** `rounds`: the newcomers of each way, which take turns. */
export async function benchMeeting(rounds: number): Promise<Part> {
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0 })
  const service = await openYjsSignaling()
  const traffic = { messages: 0 }
  const transport = (): SignalingTransport => transportTo(service.url, traffic)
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
      tables: [await countMessages(transport, traffic)],
      notes: ['aims: a transport takes at most 1.3 times the server, and messages grow no faster than the peers'],
      problems: [],
    }
  } finally {
    await Promise.all([server.close(), service.close()])
  }
}

async function countMessages(transport: () => SignalingTransport, traffic: { messages: number }): Promise<Table> {
  const rooms: Room[] = []
  const rows: string[][] = []
  for (let peer = 1; peer <= Math.max(...counted); peer++) {
    if (counted.includes(peer)) await sleep(linksWithin)
    const before = traffic.messages
    rooms.push(await enter('crowd', transport()))
    if (!counted.includes(peer)) continue
    await sleep(linksWithin)
    const messages = traffic.messages - before
    rows.push([String(peer), String(messages), (messages / (peer - 1)).toFixed(1)])
  }
  await Promise.all(rooms.map((room) => room.leave()))
  return { head: ['peer that joins', 'messages published', 'for each other peer'], rows }
}

/** Without the server's relay, so that both ways wait for WebRTC. */
function enter(name: string, signaling: NonNullable<JoinOptions['signaling']>): Promise<Room> {
  return createNodeRooms().join(name, { signaling, serverRelay: false, iceServers: [], onWaiting: () => {} })
}

/** Each subscription dials, as a page that has just loaded does. */
function transportTo(url: string, traffic: { messages: number }): SignalingTransport {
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
