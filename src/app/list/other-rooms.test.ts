import { expect, it, vi } from 'vitest'
import { isThorough } from '../../../test/thorough.js'
import { createSecret, type Room } from '../../index.js'
import { hasUnsentWork, mailbox, observeSaving } from '../../mailbox/index.js'
import { nameRoom, openRoom } from '../index.js'
import { listRooms, remember } from '../link/known-rooms.js'
import { planVisits } from '../test-window.js'

const optionsOf = (secret: string) =>
  ({ defaults: '2027-02', secret, signaling: '/signal', mailbox: mailbox('/signal') }) as const

/** Ann's browser has so many rooms with offline work, and shows a new one. It is still offline. */
async function afterOfflineWork(count: number) {
  const visits = await planVisits()
  const { network, done, load } = visits
  const tab = load('ann', '/#new')
  const setOnline = (onLine: boolean) => {
    network[onLine ? 'goOnline' : 'goOffline']('ann')
    tab.setOnline(onLine)
  }
  setOnline(false)
  const secrets: string[] = []
  for (let i = 0; i < count; i++) {
    const secret = await createSecret('trip')
    const room = await done(tab.page.join('trip', { ...optionsOf(secret), linger: 0 }))
    await done(room.store.set('milk', i))
    await done(room.leave())
    remember('trip', { secret, title: `room ${i}`, isOwn: true, openedAt: i })
    secrets.push(secret)
  }
  /** The handles on those rooms. */
  const joined: Room[] = []
  const open = { most: 0, joining: 0 }
  const { join } = tab.page
  Object.assign(tab.page, {
    async join(...given: Parameters<typeof join>) {
      if (!secrets.includes(given[1]?.secret ?? '')) return join(...given)
      open.most = Math.max(open.most, ++open.joining + joined.filter(({ status }) => status !== 'left').length)
      const room = (await join(...given)) as Room
      open.joining -= 1
      joined.push(room)
      return room
    },
  })
  tab.page.install()
  const room = await done(openRoom('trip'))
  return { ...visits, ...tab, room, secrets, open, joined, setOnline, warnings: () => tab.texts('li .warning') }
}

it('sends the work of other rooms while the menu is closed', async () => {
  const { setOnline, until, done, network, joined, secrets } = await afterOfflineWork(1)
  setOnline(true)
  await until(() => joined[0]?.status === 'left')
  const ben = await done(network.page('ben').join('trip', optionsOf(secrets[0] as string)))
  expect(await done(ben.store.get('milk'))).toMatchObject({ value: 0 })
})

it('opens no room while offline, then three at a time, and none that was removed', async () => {
  const { press, texts, warnings, until, open, joined, setOnline } = await afterOfflineWork(5)
  await press('Menu')
  await until(() => warnings().length === 5)
  await press('Remove', { index: 5 })
  await press('Remove anyway')
  await until(() => texts('li a').length === 4)
  expect(joined).toEqual([])
  setOnline(true)
  await until(() => warnings().length === 0)
  expect([open.most, joined.length, (await listRooms('trip')).length]).toEqual([3, 4, 5])
})

it.runIf(isThorough)('lets no rooms that the server refuses keep the others from their turn', async () => {
  const { press, warnings, until, doubles, joined, setOnline } = await afterOfflineWork(4)
  await press('Menu')
  setOnline(true)
  await until(() => joined.length > 0)
  doubles.mailbox.passes = ({ call }) => call !== 'put'
  await until(() => joined.length >= 4, 60_000)
  expect(warnings()).toHaveLength(4)
  doubles.mailbox.passes = () => true
  await until(() => warnings().length === 0, 120_000)
})

it('leaves a room whose change has collided, and says that it has to be opened', async () => {
  const { press, texts, warnings, network, until, done, joined, secrets, setOnline } = await afterOfflineWork(1)
  const ben = await done(network.page('ben').join('trip', optionsOf(secrets[0] as string)))
  await done(ben.store.set('milk', 'oat'))
  await until(() => observeSaving(ben).current.state === 'saved')
  await done(ben.leave())
  setOnline(true)
  await press('Menu')
  await until(() => warnings().join() === 'Open this room to finish saving')
  expect(joined.map(({ status }) => status)).toEqual(['left'])
  await press('Remove', { index: 1 })
  expect(texts('.notice').join()).toContain('only on this device')
})

it('asks before it removes a saved room too, and offers its link', async () => {
  const { press, texts, warnings, until, done, secrets, setOnline, navigator } = await afterOfflineWork(1)
  await press('Menu')
  await until(() => warnings().length === 1)
  await press('Remove', { index: 1 })
  expect(texts('.notice').join()).toMatch(/only on this device.*only its link/)
  setOnline(true)
  await until(() => warnings().length === 0)
  expect(texts('.notice').join()).not.toContain('only on this device')
  expect(await done(hasUnsentWork('trip', { secret: secrets[0] as string }))).toBe(false)
  await press('Keep')
  await press('Remove', { index: 1 })
  expect([texts('.notice').join(), (await listRooms('trip')).length]).toEqual([
    expect.stringContaining('only its link'),
    2,
  ])
  const writeText = vi.fn()
  Object.assign(navigator, { clipboard: { writeText } })
  await press('Copy the link')
  expect(writeText.mock.calls).toEqual([[`https://app.test/#invite=${secrets[0]}`]])
  await press('Remove anyway')
  await until(() => texts('li').length === 1)
  expect(await listRooms('trip')).toHaveLength(1)
})

it('removes no room that another tab has open, and says so', async () => {
  const { open, until } = await planVisits()
  await (await open('ann')).shows('Saved')
  const { press, texts } = await open('ann', '/#new')
  await press('Menu')
  await until(() => texts('li').length === 2)
  await press('Remove', { index: 1 })
  await press('Remove anyway')
  await until(() => texts('li .warning').join() === 'This room is open in another tab. Close that tab first.')
  expect(await listRooms('trip')).toHaveLength(2)
})

it('lists a room by its title, or else by its first visit', async () => {
  const { load, done, until } = await planVisits()
  const { press, texts } = load('ann', '/#new')
  for (const openedAt of [0, 86_400_000])
    remember('trip', { secret: await createSecret('trip'), title: '', isOwn: true, openedAt })
  nameRoom(await done(openRoom('trip')), ` ${'Rome '.repeat(99)}`)
  await press('Menu')
  await until(() => texts('li').length === 3)
  expect(texts('li b')).toEqual(['Rome '.repeat(16)])
  expect([...new Set(texts('li a'))]).toEqual([expect.stringMatching(/^Room of /), expect.stringMatching(/^Room of /)])
})
