import { createServer, type Socket } from 'node:net'
import { describe, it, type TestContext, vi } from 'vitest'
import { freePort } from '../../scripts/port.js'
import type { Waiting } from '../../src/client/waiting.js'
import type { NodeJoinOptions, Room } from '../../src/node/index.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { Bus } from '../../src/signaling/transport/test-bus.js'

const patiently = { timeout: 50_000, interval: 100 }

/** Joins as a process of its own would. */
async function enter({ onTestFinished }: TestContext, options: NodeJoinOptions): Promise<Room> {
  const room = await createNodeRooms().join('room', { create: true, webrtc: false, ...options })
  onTestFinished(() => room.leave())
  return room
}

async function serve({ onTestFinished }: TestContext, port = 0): Promise<string> {
  const server = await createSignalingServer({ host: '127.0.0.1', port, settleMs: 0 })
  onTestFinished(() => server.close())
  return server.url
}

/** A port that accepts connections and never answers. After `close` it is free. */
async function hang({ onTestFinished }: TestContext) {
  const sockets: Socket[] = []
  const server = createServer((socket) => sockets.push(socket.on('error', () => {})))
  const port = await freePort()
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve))
  const close = () => {
    for (const socket of sockets) socket.destroy()
    return new Promise<void>((resolve) => server.close(() => resolve()))
  }
  onTestFinished(close)
  return { url: `ws://127.0.0.1:${port}`, port, close }
}

describe.concurrent('[N1] beside a server that is down', { timeout: 60_000 }, () => {
  it('two peers that open a new room at once found it once, and a third joins it', async (test) => {
    const options = { signaling: [(await hang(test)).url, await serve(test)], onWaiting: () => {} }
    const rooms = await Promise.all([enter(test, options), enter(test, options)])
    const won = await Promise.all(rooms.map((room) => room.store.compareAndSet('seat', { revision: 0 }, room.peerId)))
    test.expect(won.filter(Boolean)).toHaveLength(1)
    const third = await enter(test, { ...options, create: false })
    test.expect(rooms.map(({ peerId }) => peerId)).toContain((await third.store.get('seat'))?.value)
  })

  it('a peer with `create: false` founds no room', async (test) => {
    const down = (await hang(test)).url
    const heard: Waiting['reason'][] = []
    const onWaiting = ({ reason }: Waiting) => void heard.push(reason)
    const signaling = [down, await serve(test)]
    const guest = await enter(test, { signaling, create: false, until: 'local', onWaiting })
    await vi.waitFor(() => test.expect(guest.status).toBe('no-quorum'), patiently)
    test.expect(heard.at(-1)).toBe('no-member')
  })

  it("a peer with `until: 'local'` founds the room over a transport, and waits for the server once", async (test) => {
    const bus = new Bus()
    const room = await enter(test, { signaling: [(await hang(test)).url, bus], until: 'local', onWaiting: () => {} })
    await room.ready
    await room.store.set('key', 1)
    // The second life of the peer claims the room as soon as it has looked for members.
    const messages = bus.published.map(({ message }) => JSON.parse(message))
    const claim = messages.find(({ claims }) => claims !== null)
    test.expect(claim.number).toBeLessThanOrEqual(4)
  })

  it('[N2] two rooms that were founded apart merge when that server is back, and lose no write', async (test) => {
    const common = await hang(test)
    const found = async (key: string) => {
      const room = await enter(test, { signaling: [common.url, await serve(test)], onWaiting: () => {} })
      await room.store.set(key, `by ${key}`)
      return room
    }
    const rooms = await Promise.all([found('ann'), found('ben')])
    const resets = vi.fn()
    for (const room of rooms) room.addEventListener('reset', resets)
    await common.close()
    await serve(test, common.port)
    await vi.waitFor(async () => {
      for (const room of rooms) {
        const values = await Promise.all(['ann', 'ben'].map(async (key) => (await room.store.get(key))?.value))
        test.expect(values).toEqual(['by ann', 'by ben'])
      }
    }, patiently)
    test.expect(resets).toHaveBeenCalledOnce()
  })
})
