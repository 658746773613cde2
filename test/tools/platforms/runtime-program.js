// A server and two peers in the runtime that runs this file.
import assert from 'node:assert/strict'
import { statSync, truncateSync } from 'node:fs'
import process from 'node:process'
import { join } from 'comity/node'
import { createSignalingServer } from 'comity/signaling'

const server = await createSignalingServer({ port: 0, host: '127.0.0.1' })
const options = { signaling: server.url, iceServers: [] }

const early = new WebSocket(server.url)
early.onopen = () => early.close()
await new Promise((resolve) => (early.onclose = resolve))

for (const webrtc of [false, true]) {
  const name = `tally-${webrtc}`
  const links = { ...options, webrtc, serverRelay: !webrtc }
  const rooms = [await join(name, { ...links, directory: name }), await join(name, links)]
  const count = ({ locks, store }) =>
    locks.request('tally', async (fence) => store.set('tally', ((await store.get('tally'))?.value ?? 0) + 1, { fence }))
  await Promise.all([...rooms, ...rooms].map(count))
  await rooms[1].store.set('large', 'x'.repeat(50_000))
  for (const room of rooms.reverse()) await room.leave()

  const again = await join(name, { ...links, directory: name })
  assert.equal((await again.store.get('tally')).value, 4)
  await again.leave()
}

const file = 'tally-false/rooms.mdb'
truncateSync(file, Math.min(statSync(file).size / 2, 12_288))
await assert.rejects(join('tally-false', { ...options, directory: 'tally-false' }), /StorageError: .* is damaged/)

await server.close()
console.log('all held')
process.exit()
