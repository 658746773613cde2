/** Prints by how many bytes the heap grows with each use of a room: `heap.ts FOLDER TIMES`, with `--expose-gc`. */
import process from 'node:process'
import { setImmediate, setTimeout } from 'node:timers/promises'
import { getHeapSpaceStatistics } from 'node:v8'
import { Doc } from 'yjs'
import { peerOf } from '../../src/client/entry-peer.js'
import { createSecret, join, roomAddress, visit } from '../../src/node/index.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { createNetwork } from '../../src/testing/index.js'
import { GuestProvider } from '../../src/yjs/index.js'
import { useFeatures } from '../use-features.js'

const [directory = '', times] = process.argv.slice(2)
const name = 'board'
const secret = await createSecret(name)
const address = await roomAddress(name, secret)
/** The peer of the last use. Its timers keep it for some seconds after it has closed. */
let lastPeer: WeakRef<object> | undefined
const server = await createSignalingServer({
  port: 0,
  host: '127.0.0.1',
  settleMs: 0,
  keep: {
    directory,
    secretOf: () => ({ name, secret }),
    limits: { lingerMs: 1 },
    async serve({ room, guests, document }) {
      lastPeer = new WeakRef(peerOf(room))
      guests.share('title', room.variable('title'))
      guests.shareDocument('text', await document('text'))
    },
  },
})
const access = { signaling: server.url, webrtc: false }
const founder = await join(name, { create: true, ...access, secret })
const ticket = await server.withRoom(address, ({ guests }) => guests.invite())
await founder.leave()

const uses = {
  async 'a served room and its guest'() {
    const guest = await visit(ticket, access)
    const provider = new GuestProvider(guest, 'text', new Doc())
    await Promise.all([guest.observe('title').loaded, new Promise((resolve) => provider.on('sync', resolve))])
    provider.doc.destroy()
    guest.leave()
    while (server.metrics().peers > 0) await setTimeout(2)
  },
  async 'a Node peer'() {
    const room = await join('alone', { create: true, linger: 0 })
    lastPeer = new WeakRef(peerOf(room))
    await useFeatures(room)
    await room.leave()
  },
  async 'a network of comity/testing'() {
    const network = createNetwork()
    await useFeatures(await network.page().join('alone'))
    await network.close()
  },
}

async function heapAfter(use: () => Promise<void>): Promise<number> {
  for (let i = 0; i < Number(times); i++) await use()
  for (let i = 0; i < 20 && lastPeer?.deref(); i++) await setTimeout(1_000).then(() => globalThis.gc?.())
  // Finalizers run between two collections.
  for (let i = 0; i < 3; i++) await setImmediate().then(() => globalThis.gc?.())
  const data = getHeapSpaceStatistics().filter((space) => !space.space_name.includes('code'))
  return data.reduce((sum, space) => sum + space.space_used_size, 0)
}

const growth: Record<string, number> = {}
for (const [title, use] of Object.entries(uses)) {
  const warm = await heapAfter(use)
  growth[title] = Math.round(((await heapAfter(use)) - warm) / Number(times))
}
console.log(JSON.stringify(growth))
await server.close()
