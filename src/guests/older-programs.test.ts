/** What programs for release 0.6.0 rely on. */
import { expect, it, onTestFinished, vi } from 'vitest'
import * as Y from 'yjs'
import { peerOf } from '../client/entry-peer.js'
import { deletionsMax } from '../machine/store/origins.js'
import { GuestProvider } from '../yjs/index.js'
import { createDesk } from './test-desk.js'
import { createParty } from './test-party.js'
import { createTable, log } from './test-table.js'

it.for([undefined, { overwrite: true }])(
  '[U6] a backup brings no ticket into an empty room, since it may have been revoked (%j)',
  async (options) => {
    const before = await createParty()
    const ann = await before.member('ann')
    const ticket = await before.soon(ann.guests.invite())
    await before.soon(ann.room.store.set('day', 'Monday'))
    const backup = await before.soon(ann.room.export())
    await before.soon(ann.guests.revoke(ticket))
    const { member, guest, soon } = await createParty()
    const { room } = await member('ann', { secret: before.secret })

    const { written, skipped } = await soon(room.import(backup, options))

    await expect(guest(ticket)).rejects.toMatchObject({ name: 'TicketError' })
    expect([written, skipped]).toEqual([1, expect.arrayContaining([expect.stringMatching(/^comity:guests\//)])])
    await expect(room.import(backup, { tickets: 'no' as never })).rejects.toThrow('options.tickets')
  },
)

it('[U6] an import does not bring back a revoked ticket that the store has deleted', async () => {
  const { member, guest, soon, network } = await createParty()
  const { guests, room, page } = await member('ann')
  const [revoked, open] = [await soon(guests.invite()), await soon(guests.invite())]
  const backup = await soon(room.export())
  await soon(guests.revoke(revoked))
  await soon(Promise.all(Array.from({ length: 60 }, async () => guests.revoke(await guests.invite()))))
  await network.advance(3_000)
  page.close()

  const { written } = await soon((await member('ann')).room.import(backup, { tickets: true }))

  await expect(guest(revoked)).rejects.toMatchObject({ name: 'TicketError' })
  expect([written, (await guest(open)).table.status]).toEqual([0, 'ready'])
})

it('an import brings back the tickets that a room has lost, also beside new ones', async () => {
  const { member, soon } = await createParty()
  const { guests, room } = await member('ann')
  await soon(Promise.all(Array.from({ length: 60 }, () => guests.invite())))
  const backup = await soon(room.export())
  const lost = (await soon(room.store.entries('comity:guests/'))).slice(-5)
  await soon(Promise.all(lost.map(({ key }) => room.store.delete(key))))
  await soon(guests.invite())

  expect((await soon(room.import(backup, { tickets: true }))).written).toBe(5)
})

it('an import brings back the links of a room that has lost its data, and has made 60 tickets since', async () => {
  const before = await createParty()
  const ann = await before.member('ann')
  const link = await before.soon(ann.guests.invite())
  const backup = await before.soon(ann.room.export())
  const { member, guest, soon } = await createParty()
  const { guests, room } = await member('ann', { secret: before.secret })
  const expires = peerOf(room).connection.clock.now().wall + 3_600_000
  await soon(Promise.all(Array.from({ length: 60 }, () => guests.invite({ expires }))))

  await soon(room.import(backup, { tickets: true }))

  expect((await guest(link)).table.status).toBe('ready')
})

it.for([0, deletionsMax])(
  '[U6] an import does not bring back a ticket that expired ones have pushed out, %i deletions later',
  { timeout: 120_000 },
  async (length) => {
    const { member, soon, network } = await createParty()
    const { guests, room } = await member('ann')
    const revoked = await soon(guests.invite())
    const backup = await soon(room.export())
    await soon(guests.revoke(revoked))
    const expires = peerOf(room).connection.clock.now().wall + 5_000
    await soon(Promise.all(Array.from({ length: 50 }, () => guests.invite({ expires }))))
    await network.advance(10_000)
    expect(await soon(room.store.entries('comity:guests/'))).toHaveLength(100)
    await soon(
      Promise.all(Array.from({ length }, (_, i) => [room.store.set(`${i}`, i), room.store.delete(`${i}`)]).flat()),
    )

    expect((await soon(room.import(backup, { tickets: true }))).written).toBe(0)
  },
)

it('[U8] a reader with a default in its Doc hears synced, and then of the refusal', async () => {
  const { ann, guest, soon, network } = await createDesk()
  const { table, errors } = await guest(await soon(ann.guests.invite()))
  const doc = new Y.Doc()
  onTestFinished(() => doc.destroy())
  doc.getMap('settings').set('font', 'serif')
  const heard: string[] = []

  new GuestProvider(table, 'text', doc).on('synced', ({ synced }) => heard.push(`${synced} ${doc.getText()}`))
  await network.advance(3_000)

  expect(heard).toEqual(['true Minutes', 'false Minutes'])
  expect(errors).toMatchObject([{ reason: 'read-only' }])
})

it.for([
  ['a reader that has loaded', 'reader', 0],
  ['a guest with only a stored copy', 'copy', 0],
  ['a guest that has typed before it has loaded', 'typed', 1],
] as const)('[U8] %s leaves while no member is online', async ([, kind, conflicts]) => {
  const { ann, open, network } = await createDesk()
  const { table, errors, provider } = await open('reader')
  ann.page.close()
  await network.advance(1_000)
  const doc = kind === 'reader' ? provider.doc : new GuestProvider(table, 'other', new Y.Doc()).doc
  onTestFinished(() => doc.destroy())
  if (kind === 'copy') Y.applyUpdate(doc, Y.encodeStateAsUpdate(provider.doc))
  else doc.getMap('settings').set('font', 'serif')

  table.leave()
  await network.advance(16_000)

  expect(errors).toMatchObject(Array(conflicts).fill({ code: 'conflict' }))
})

it('[U7] a share warns once that it leaves out the keys of games', async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const { dealer, player, soon, network } = await createTable(log, { view: (state) => state.length })
  const ann = await dealer('ann')
  ann.guests.share('lobby', ann.room.store.observeAll('reducer/'), { view: (all) => [...all.keys()] })
  const { table } = await player(await ann.invite('eve'))
  table.observe('lobby').subscribe(() => {})

  for (const action of ['first', 'second']) {
    await soon(ann.game.dispatch(action))
    await network.advance(500)
  }

  expect(warn.mock.calls).toEqual([[expect.stringContaining('"lobby" leaves out the keys of games')]])
})
