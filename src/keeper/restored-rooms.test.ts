/** What a restored directory has when no member brings a copy. */
import { expect, it } from 'vitest'
import { restoreDirectory } from './restore-directory.js'
import { startOffice, until } from './test-serving.js'

const valuesOf = (name: string) => ({
  text: `${name}: zoë 🏠`,
  empty: '',
  zero: 0,
  no: false,
  nothing: null,
  bytes: Uint8Array.of(0, 128, 255),
  nested: { list: [1.5, { name }] },
})

it('[N3] each room has its own values of each kind, its document and its ended tickets, under a new peer id', async () => {
  const office = await startOffice()
  const rooms = []
  for (const name of ['plans', 'wages', 'minutes']) {
    const { address, ticket } = await office.found(name)
    const before = await office.server.withRoom(address, async ({ room, guests }) => {
      for (const [key, value] of Object.entries(valuesOf(name))) await room.store.set(`values/${key}`, value)
      await room.store.set('values/deleted', 1)
      await room.store.delete('values/deleted')
      const ended = await guests.invite()
      await guests.revoke(ended)
      return { ended, peerId: room.peerId }
    })
    rooms.push({ name, address, ticket, ...before })
  }
  await office.server.close()

  expect(await restoreDirectory(office.directory)).toBe(rooms.length)
  await office.restart()

  for (const { name, address, ticket, ended, peerId } of rooms) {
    expect(await office.server.withRoom(address, ({ room }) => room.peerId)).not.toBe(peerId)
    const { room } = await office.edit(address)
    const stored = (await room.store.entries('values/')).map(({ key, value }) => [key.slice('values/'.length), value])
    expect(Object.fromEntries(stored)).toEqual(valuesOf(name))
    await until(() => expect(room.variable('title').current).toBe(name))
    await (await office.look(ticket)).shows(name)
    await expect(office.look(ended)).rejects.toMatchObject({ reason: 'revoked' })
  }
})
