import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import type * as Y from 'yjs'
import { everyNth } from '../../test/thorough.js'
import { peerOf } from '../client/entry-peer.js'
import { awarenessPrefix } from '../yjs/awareness-sync.js'
import { startOffice, until } from './test-serving.js'
import { storedText } from './test-stored.js'

it('[W1] a stop fetches the keys that wait in a page', { timeout: 120_000 }, async () => {
  const office = await startOffice({ voters: 'keepers' })
  const { address } = await office.found()
  const [ann, bob] = [await office.edit(address), await office.edit(address)]
  await Promise.all([ann.shows('board'), bob.shows('board')])
  await ann.provider.flush()
  for (const key of 'room') {
    // Only keys at a person's pace wait.
    await sleep(100)
    ann.text.insert(ann.text.length, key)
  }
  await office.restart()
  expect(await storedText(office, address)).toBe('boardroom')
  ann.provider.disconnect()
})

it.each(everyNth(['all', 'keepers'] as const, 2, 1))(
  '[W1] with voters: %s a guest sees cursors and keys, and a stop writes the keys that wait',
  { timeout: 120_000 },
  async (voters) => {
    const office = await startOffice({ voters })
    const { address, ticket } = await office.found()
    const ann = await office.edit(address)
    await ann.shows('board')
    ann.provider.awareness.setLocalState({ name: 'Ann' })
    await office.server.withRoom(address, async ({ room, document }) => {
      await document<Y.Doc>('text')
      const { listening } = peerOf(room).connection.channels.usage
      expect(listening.includes(`${awarenessPrefix}text`), 'cursors before the first guest').toBe(voters === 'all')
    })
    const client = await office.look(ticket)
    await until(() => expect([...client.provider.awareness.getStates().values()]).toContainEqual({ name: 'Ann' }))
    ann.text.insert(5, '!')
    await client.shows('board!')
    await office.restart()
    expect(await storedText(office, address)).toBe('board!')
    ann.provider.disconnect()
  },
)
