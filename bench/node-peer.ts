/** One process of `node.ts`: a peer, and beside it a data channel and a database without the library. */
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { open, type RootDatabase } from 'lmdb'
import { type DataChannel, type DescriptionType, PeerConnection } from 'node-datachannel'
import { join, type Room } from '../src/node/index.js'

export type Signal = { sdp: string; kind: DescriptionType } | { candidate: string; mid: string }

export type Order =
  | { type: 'join'; signaling: string; directory: string }
  /** Answers whether this peer leads, once all three vote. */
  | { type: 'settle' }
  | { type: 'connect'; dials: boolean }
  | { type: 'signal'; signal: Signal }
  /** Answers with the times, ms. */
  | { type: 'measure'; what: keyof typeof steps; count: number }

/** The pause before each sample, ms: every thread on the way has to be woken, as for a real lock. */
const rest = 8
const payload = Buffer.alloc(200)
const bare = new PeerConnection('bench', { iceServers: [] })
let room: Room
let database: RootDatabase
let channel: DataChannel
let written = 0

/** Each resolves with what to do after the time is taken. */
const steps = {
  async trip(): Promise<undefined> {
    await new Promise((resolve) => {
      channel.onMessage(resolve)
      channel.sendMessageBinary(payload)
    })
  },
  async write(): Promise<undefined> {
    await database.put(written++, payload)
  },
  lock: () => room.locks.acquire('bench'),
}

async function obey(order: Exclude<Order, { type: 'signal' }>): Promise<unknown> {
  if (order.type === 'join') {
    const { signaling, directory } = order
    room = await join('bench', { signaling, directory, webrtc: true, serverRelay: false })
    database = open({ path: `${directory}-bare`, encoding: 'binary', overlappingSync: false })
    return null
  }
  if (order.type === 'connect') return connect(order.dials)
  if (order.type === 'settle') {
    for await (const members of room.members) if (members.filter(({ role }) => role === 'voter').length === 3) break
    return room.leader === room.peerId
  }
  const times: number[] = []
  while (times.length < order.count) {
    await sleep(rest)
    const began = performance.now()
    const held = await steps[order.what]()
    times.push(performance.now() - began)
    await held?.release()
  }
  return times
}

/** The side that does not dial echoes. */
function connect(dials: boolean): Promise<null> {
  return new Promise((resolve) => {
    if (dials) {
      channel = bare.createDataChannel('bare')
      channel.onOpen(() => resolve(null))
      return
    }
    bare.onDataChannel((opened) => {
      channel = opened
      channel.onMessage(() => channel.sendMessageBinary(payload))
      resolve(null)
    })
  })
}

bare.onLocalDescription((sdp, kind) => process.send?.({ signal: { sdp, kind } }))
bare.onLocalCandidate((candidate, mid) => process.send?.({ signal: { candidate, mid } }))
const early: Signal[] = []
process.on('message', (order: Order) => {
  if (order.type !== 'signal') return void obey(order).then((answer) => process.send?.({ answer }))
  // A candidate can overtake the description that it needs.
  if ('sdp' in order.signal) bare.setRemoteDescription(order.signal.sdp, order.signal.kind)
  else early.push(order.signal)
  if (!bare.remoteDescription()) return
  for (const signal of early.splice(0)) if ('mid' in signal) bare.addRemoteCandidate(signal.candidate, signal.mid)
})
for (const event of ['disconnect', 'SIGTERM']) process.on(event, () => process.exit())
process.send?.({})
