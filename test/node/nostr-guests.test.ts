/** A room and its guests in Node, with real data channels, at a Nostr relay on loopback that limits their one address. */
import { expect, it, onTestFinished } from 'vitest'
import { WebSocket } from 'ws'
import { serveGuests } from '../../src/guests/index.js'
import { createSecret, visit } from '../../src/node/index.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import { nostr } from '../../src/nostr/index.js'
import { khatru, noteguard } from '../../src/nostr/test-policies.js'
import { startRelay } from '../../src/nostr/test-relay.js'
import { isThorough } from '../thorough.js'

it.runIf(isThorough).each([
  ['noteguard', noteguard],
  ['khatru', khatru],
])('[U5] four guests that come together get in under the policy of %s', { timeout: 900_000 }, async (_name, policy) => {
  const relay = await startRelay(policy())
  onTestFinished(() => relay.close())
  const options = () => ({ signaling: nostr({ relays: [relay.url], WebSocket }), iceServers: [], onWaiting() {} })
  const room = await createNodeRooms().join('hall', { create: true, secret: await createSecret('hall'), ...options() })
  onTestFinished(() => room.leave())
  const guests = serveGuests(room)
  const ticket = await guests.invite()
  await expect.poll(() => relay.recording.join(), { timeout: 60_000 }).toContain(' here')
  // The time in which people scan the code.
  relay.skip(30_000)

  const tables = await Promise.all(Array.from({ length: 4 }, () => visit(ticket, options())))
  for (const table of tables) onTestFinished(() => table.leave())

  expect(tables.map(({ status }) => status)).toEqual(Array(4).fill('ready'))
  expect(relay.counts.bans).toBe(0)
})
