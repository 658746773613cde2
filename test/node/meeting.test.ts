/** What a room costs a transport, with real connections. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import WebSocket from 'ws'
import * as today from '../../src/node/index.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import { nostr } from '../../src/nostr/index.js'
import { noteguard } from '../../src/nostr/test-policies.js'
import { startRelay } from '../../src/nostr/test-relay.js'
import { Bus } from '../../src/signaling/transport/test-bus.js'
import { buildRelease, isDue, isInHistory } from '../released/builds.js'

const patiently = { timeout: 60_000, interval: 100 }
const secret = await today.createSecret('hall')

async function enter(signaling: today.SignalingTransport, rooms: Pick<typeof today, 'join'> = createNodeRooms()) {
  const room = await rooms.join('hall', { create: true, signaling, secret, iceServers: [], onWaiting() {} })
  onTestFinished(() => room.leave())
  return room
}

function allLinked(rooms: today.Room[]): Promise<void> {
  const links = ({ members }: today.Room) => members.current.filter(({ link }) => link?.startsWith('webrtc')).length
  return vi.waitFor(() => expect(rooms.map(links)).toEqual(rooms.map(() => rooms.length - 1)), patiently)
}

describe('[N7] over a transport', { timeout: 180_000 }, () => {
  it('five peers behind one address join within a minute of a relay with noteguard, and all are linked', async () => {
    const relay = await startRelay(noteguard())
    onTestFinished(() => relay.close())
    const rooms: today.Room[] = []
    for (let i = 0; i < 5; i++) {
      rooms.push(await enter(nostr({ relays: [relay.url], WebSocket })))
      relay.skip(12_000)
    }
    await allLinked(rooms)
    expect(relay.counts).toMatchObject({ refusals: 0, bans: 0, sockets: 5 })
    await relay.close()
    await rooms[0]?.leave()
    await rooms[4]?.store.set('move', 'e4')
    expect((await rooms[1]?.store.get('move'))?.value).toBe('e4')
  })

  it('two peers that open a room at once share it, although a message takes 1.5 s', async () => {
    const bus = new Bus({ delay: 1_500 })
    const rooms = await Promise.all([enter(bus), enter(bus)])
    const booked = rooms.map((room) => room.store.compareAndSet('seat', { revision: 0 }, room.peerId))
    expect((await Promise.all(booked)).sort()).toEqual([false, true])
  })
})

describe.runIf(isDue('0.16.0') && isInHistory('0.16.0'))(
  '[N7] over a transport, beside release 0.16.0',
  { timeout: 180_000 },
  () => {
    let old: typeof today
    beforeAll(async () => {
      old = await import(/* @vite-ignore */ pathToFileURL(join(await buildRelease('0.16.0'), 'node/index.js')).href)
    }, 600_000)

    it.each(['old', 'new'])('the peer that joins the room of the %s one gets IncompatiblePeerError', async (first) => {
      const [bus, codes] = [new Bus(), first === 'old' ? [old, undefined] : [undefined, old]]
      const member = await enter(bus, codes[0])
      await expect(enter(bus, codes[1])).rejects.toMatchObject({ name: 'IncompatiblePeerError' })
      await member.store.set('move', 'e4')
    })
  },
)
