import { expect, it } from 'vitest'
import { createSecret, RoomAuthError } from '../index.js'
import { inviteLink, nameRoom, openRoom } from './index.js'
import { listRooms } from './rooms.js'
import { planVisits } from './test-window.js'

const secretOf = (link: string) => link.slice(-40)
const blocked = new Proxy({} as Storage, {
  get() {
    throw new DOMException('denied', 'SecurityError')
  },
})

it('a first visit makes a room, and its link brings a second browser the work', async () => {
  const { open, done } = await planVisits()
  const ann = await open('ann', '/notes?lang=en')
  expect(ann.location.href).toMatch(/^https:\/\/app.test\/notes\?lang=en#invite=[\da-f]{40}$/)
  expect(inviteLink(ann.room)).toBe(ann.location.href)
  await done(ann.room.store.set('milk', 1))
  await ann.shows('Saved')
  await ann.close()
  const ben = await open('ben', ann.location.href)
  expect(await done(ben.room.store.get('milk'))).toMatchObject({ value: 1 })
})

it("without a link it opens the tab's room, else the latest, and leaves another anchor alone", async () => {
  const { open } = await planVisits()
  const first = await open('ann')
  const link = inviteLink(first.room)
  await first.close()
  const second = await open('ann', '/#new')
  const latest = inviteLink(second.room)
  expect([latest === link, second.location.href]).toEqual([false, latest])
  for (const anchor of ['#pricing', '#face', '#/settings', '#invite']) {
    const tab = await open('ann', `/${anchor}`)
    expect([inviteLink(tab.room), tab.location.hash]).toEqual([latest, anchor])
  }
  const reloaded = await open('ann', '/#pricing', {}, { sessionStorage: first.sessionStorage })
  expect(inviteLink(reloaded.room)).toBe(link)
})

it('lists a room once, whatever a mail program has made of its link', async () => {
  const { open } = await planVisits()
  const link = inviteLink((await open('ann')).room)
  const secret = secretOf(link)
  const endings = ['.', ')', '%20', '?utm_source=x'].map((end) => `invite=${secret}${end}`)
  for (const anchor of [...endings, secret, secret.toUpperCase(), `invite%3D${secret}`])
    expect((await open('ann', `/#${anchor}`)).location.href).toBe(link)
  expect(await listRooms('trip')).toMatchObject([{ secret, isOwn: true }])
})

it('says that a link is incomplete, opens no room, and still leads to other rooms', async () => {
  const { load, secret, done, until } = await planVisits()
  for (const anchor of [
    `invite=${secret.slice(0, 39)}`,
    secret.slice(0, 20),
    'invite=',
    `invite=${await createSecret('other')}`,
  ]) {
    const tab = load('ann', `/#${anchor}`)
    await expect(done(openRoom('trip'))).rejects.toBeInstanceOf(RoomAuthError)
    expect(tab.texts('[role=alert]')).toEqual(['This invite link is incomplete. Ask for it again.'])
    expect([tab.location.hash, tab.localStorage.length, tab.texts('button')]).toEqual([`#${anchor}`, 0, ['Menu']])

    await tab.press('Menu')
    tab.type('Paste a link', `Join us: https://app.test/#invite=${secret.slice(1)}`)
    await tab.press('Open')
    await until(() => tab.texts('.panel [role=alert]').length === 1)
    tab.type('Paste a link', `Join us: https://app.test/#invite=${secret} today`)
    await tab.press('Open')
    await until(() => tab.location.hash === `#invite=${secret}`)
    tab.setAnchor(tab.location.hash)
    expect(tab.location.reload).toHaveBeenCalledOnce()
  }
})

it('reloads for the link of another room and for #new, and for no other anchor', async () => {
  const { open, secret } = await planVisits()
  const { room, location, setAnchor } = await open('ann')
  for (const anchor of ['pricing', '', `invite=${secretOf(inviteLink(room))}.`]) setAnchor(anchor)
  expect(location.reload).not.toHaveBeenCalled()
  for (const anchor of ['new', `invite=${secret}`, secret]) setAnchor(anchor)
  expect(location.reload).toHaveBeenCalledTimes(3)
})

it('an invited page founds no second room', async () => {
  const { open, link } = await planVisits()
  const ben = await open('ben', link)
  await ben.shows('Waiting for a person who has this room')
})

it("a developer can rename the room while the address has the old name's link", async () => {
  const { open, load, done } = await planVisits()
  const { location } = await open('ann')
  const renamed = load('ann', location.href)
  await done(openRoom('journey'))
  await renamed.shows('Saved')
  expect(renamed.location.href).not.toBe(location.href)
  expect([(await listRooms('trip')).length, (await listRooms('journey')).length]).toEqual([1, 1])
})

it('with `secret` it leaves the address alone, and stores no secret', async () => {
  const { open, secret } = await planVisits()
  const ann = await open('ann', '/trips/7#new', { secret })
  await ann.shows('Saved')
  nameRoom(ann.room, 'Rome')
  ann.setAnchor('new')
  await ann.press('Menu')
  expect([inviteLink(ann.room), ann.localStorage.length]).toEqual(['https://app.test/trips/7#new', 0])
  expect(ann.location.reload).not.toHaveBeenCalled()
  expect(ann.texts('.panel button')).toEqual(['Open as another person'])
})

it('works where storage is blocked', async () => {
  const { open, done } = await planVisits()
  const storages = { localStorage: blocked, sessionStorage: blocked }
  const ann = await open('ann', '/', {}, storages)
  nameRoom(ann.room, 'Rome')
  await done(ann.room.store.set('milk', 1))
  await ann.shows('Saved')
  await ann.press('Menu')
  await ann.press('Open as another person')
  expect(ann.texts('[role=alert]')).toEqual(['This browser does not let the page remember that.'])
  await ann.close()
  const again = await open('ann', ann.location.href, {}, storages)
  expect(await done(again.room.store.get('milk'))).toMatchObject({ value: 1 })
})

it("takes the rows of an earlier starter under any prefix, and leaves the app's own keys alone", async () => {
  const { open, storageOf, secret } = await planVisits()
  const storage = storageOf('ann')
  const spellings = [secret, `${secret}.`, `${secret}?from=/mail`, secret.toUpperCase()]
  for (const [i, spelling] of spellings.entries()) {
    const row = { secret: spelling, title: i < 3 ? `title ${i}` : '', isOwn: i === 1, openedAt: i }
    storage.setItem(`stand-up/${spelling}`, JSON.stringify(row))
  }
  const other = await createSecret('other')
  const own = {
    'trip/theme': 'dark',
    [`trip/${'a'.repeat(40)}`]: 'null',
    [`trip/draft/${secret}`]: '{"secret":1}',
    [`stand-up/${other}`]: JSON.stringify({ secret: other, title: '', isOwn: true, openedAt: 9 }),
  }
  for (const [key, text] of Object.entries(own)) storage.setItem(key, text)
  const ann = await open('ann')
  await ann.shows('Saved')
  expect(await listRooms('trip')).toMatchObject([{ secret, title: 'title 2', isOwn: true, firstOpenedAt: 3 }])
  expect({ ...storage }).toEqual({ ...own, [`stand-up/${secret}`]: expect.any(String) })
})
