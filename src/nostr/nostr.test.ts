import { expect, it, onTestFinished, vi } from 'vitest'
import WebSocket from 'ws'
import { freePort } from '../../scripts/port.js'
import { createSecret } from '../node/index.js'
import { createNodeRooms } from '../node/rooms.js'
import { type NostrOptions, nostr } from './index.js'
import { startRelay } from './test-relay.js'

const secret = await createSecret('minutes')
const patiently = { timeout: 60_000 }

async function relay(...given: Parameters<typeof startRelay>) {
  const started = await startRelay(...given)
  onTestFinished(() => started.close())
  return started
}

async function visit(options: NostrOptions) {
  const signaling = nostr({ WebSocket, onRefusal: () => {}, ...options })
  const room = await createNodeRooms().join('minutes', { create: true, signaling, secret, onWaiting: () => {} })
  onTestFinished(() => room.leave())
  return room
}

const refusing = ([type, event]: unknown[]) =>
  type === 'EVENT' && ['OK', (event as { id: string }).id, false, 'blocked: pay first']

it('two peers meet at the one relay that works, and a third one after its restart', async () => {
  const [sound, paid] = [await relay(undefined, await freePort()), await relay(refusing)]
  const onRefusal = vi.fn()
  const relays = [paid.url, 'ws://127.0.0.1:1', sound.url]
  const ann = await visit({ relays, onRefusal })
  await ann.store.set('title', 'a secret value')
  for (const junk of ['', '[', '["EVENT"]', '["EVENT","comity",null]', '["OK"]', '["NOTICE",{}]', 'x'.repeat(100_000)])
    for (const socket of sound.clients) socket.send(junk)
  const bob = await visit({ relays })
  expect((await bob.store.get('title'))?.value).toBe('a secret value')
  expect(onRefusal).toHaveBeenCalledWith(`the Nostr relay ${paid.url} says "blocked: pay first"`)
  const contents = sound.recording.map((frame) => atob(JSON.parse(frame)[1].content ?? ''))
  expect([...sound.recording, ...contents].join()).not.toMatch(/minutes|fingerprint|candidate|secret value/)

  await sound.close()
  await bob.locks.request('door', () => bob.store.set('title', 'without a relay'))
  const again = await relay(undefined, sound.port)
  await vi.waitFor(
    () => expect(again.recording.filter((frame) => frame.startsWith('["REQ"')).length).toBeGreaterThan(1),
    patiently,
  )
  const cat = await visit({ relays })
  expect((await cat.store.get('title'))?.value).toBe('without a relay')
  await Promise.all([ann, bob, cat].map((room) => room.leave()))
  await vi.waitFor(() => expect([again.clients.size, paid.clients.size]).toEqual([0, 0]), patiently)
})

it.each([
  ['events', refusing, 'blocked: pay first'],
  ['subscriptions', () => ['CLOSED', 'comity', 'auth-required: members only'], 'auth-required: members only'],
])('join rejects with the text of a relay that refuses %s', async (_what, answer, text) => {
  const { url, counts } = await relay(answer)
  const refusal = { name: 'SignalingError', message: expect.stringContaining(`${url} says "${text}"`) }
  await expect(visit({ relays: [url] })).rejects.toMatchObject(refusal)
  expect([counts.sockets, counts.events <= 1]).toEqual([1, true])
})

it('refuses a room without a secret, and wrong options', async () => {
  const signaling = nostr({ relays: ['ws://127.0.0.1:1'], WebSocket })
  await expect(createNodeRooms().join('minutes', { signaling })).rejects.toThrow(/^options.secret: /)
  for (const options of [undefined, {}, { relays: [] }, { relays: 'ws://127.0.0.1:1' }, { relays: ['https://a'] }])
    expect(() => nostr(options as never)).toThrow(/^options.relays: /)
})
