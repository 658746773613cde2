import { expect, it, onTestFinished } from 'vitest'
import * as Y from 'yjs'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { createSecret, RoomAuthError } from '../../index.js'
import { ComityProvider } from '../../yjs/index.js'
import { inviteLink, nameRoom, openRoom } from '../index.js'
import { blockedStorage, planVisits } from '../test-window.js'
import { listRooms } from './known-rooms.js'

const secretOf = (link: string) => link.slice(-40)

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
  for (const anchor of ['#pricing', '#face', '#invite']) {
    const tab = await open('ann', `/${anchor}`)
    expect([inviteLink(tab.room), tab.location.hash]).toEqual([latest, anchor])
  }
  const reloaded = await open('ann', '/#pricing', {}, { sessionStorage: first.sessionStorage })
  expect(inviteLink(reloaded.room)).toBe(link)
})

it.runIf(isThorough)('lists a room once, whatever a mail program has made of its link', async () => {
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
    expect([tab.location.hash, tab.localStorage.length, tab.texts('button')]).toEqual([
      `#${anchor}`,
      0,
      ['Menu', 'Later'],
    ])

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

it.each([
  ['#/', '#/?invite=S'],
  ['#!/plan', '#!/plan?invite=S'],
  ['#/plan?invite=yes&day=2', '#/plan?invite=yes&day=2&invite=S'],
  ['#/plan#monday', '#/plan?invite=S#monday'],
])('puts the invite into the hash route %s', async (route, expected) => {
  const { open } = await planVisits()
  const { room, location } = await open('ann', `/${route}`)
  expect(location.hash.replace(/[\da-f]{40}/, 'S')).toBe(expected)
  expect(inviteLink(room)).toBe(location.href)
})

it.each([
  ['#/plan?invite=S', '#/plan?invite=S'],
  ['#/plan?invite=S&day=2', '#/plan?day=2&invite=S'],
  ['#/plan?invite%3DS).', '#/plan?invite=S'],
  ['#/plan%3Finvite%3DS', '#/plan?invite=S'],
  ['#/plan#invite=S', '#/plan?invite=S'],
  ['#tab=2&invite=S', '#tab=2&invite=S'],
  ['#/invite=S', '#/invite=S'],
])('finds the invite in %s', async (anchor, becomes) => {
  const { open, secret } = await planVisits()
  const { location } = await open('ben', `/${anchor.replace('S', secret)}`)
  expect(await listRooms('trip')).toMatchObject([{ secret, isOwn: false }])
  expect(location.hash).toBe(becomes.replace('S', secret))
})

it.each(['/%23invite=S', '/plan?color=%23fff%23invite%3DS', '/%23/plan?invite=S#/'])(
  'loads the real link for %s, and makes no room meanwhile',
  async (address) => {
    const { load, secret, network } = await planVisits()
    const { location, localStorage } = load('ben', address.replace('S', secret))
    void openRoom('trip')
    await network.advance(1_000)
    const real = address.replace('#/', '').replace(/%23(?!fff)/, '#')
    expect(location.replace.mock.calls).toEqual([[`https://app.test${real.replace('S', secret)}`]])
    expect(localStorage.length).toBe(0)
  },
)

it.runIf(isThorough)(
  'says that a room is new until its first write, also after a reload, and takes a link there',
  async () => {
    const { open, link, secret, done, until } = await planVisits()
    const first = await open('ann')
    await first.shows('Saved')
    await first.close()
    const ann = await open('ann', first.location.href, {}, { sessionStorage: first.sessionStorage })
    expect(ann.texts('.news > *')).toEqual(['This is a new room.', 'I have a link'])
    await ann.press('I have a link')
    ann.type('Paste a link', `https://app.test${link}`)
    await ann.press('Open')
    await until(() => ann.location.hash === `#invite=${secret}`)
    await done(ann.room.store.set('milk', 1))
    expect(ann.texts('.news > *, .panel *')).toEqual([])
    const later = await open('ann', first.location.href, {}, { sessionStorage: first.sessionStorage })
    expect(later.texts('.news > *')).toEqual([])
  },
)

it.each(['a variable', 'a document'])('a room is new until %s changes, and not only until that opens', async (kind) => {
  const { open, network, done } = await planVisits()
  const { room, texts, shows } = await open('ann')
  const [title, doc] = [room.variable('title', { initial: '' }), new Y.Doc()]
  const provider = new ComityProvider(room, 'note', doc)
  onTestFinished(() => void provider.destroy())
  await network.advance(10_000)
  await shows('Saved')
  expect(texts('.news button')).toEqual(['I have a link'])
  if (kind === 'a variable') await done(title.set('Rome'))
  else doc.getText().insert(0, 'Rome')
  await network.advance(100)
  expect(texts('.news button')).toEqual([])
})

it.runIf(isThorough)('a name is no work, a second person ends the news, and an invited page has none', async () => {
  const { beAsked, openAs, until } = await planVisits()
  // The app ends during its first question, and starts again.
  await (await beAsked('ann')).close()
  const asked = await beAsked('ann')
  expect(asked.texts('.news button')).toEqual(['I have a link'])
  await asked.close()
  const ann = await openAs('Ann', 'ann', '/#new')
  await ann.shows('Saved')
  expect(ann.texts('.news button')).toEqual(['I have a link'])
  const ben = await beAsked('ben', ann.location.href)
  expect(ben.texts('.news > *')).toEqual([])
  ben.type('Your name', 'Ben')
  await ben.press('Join')
  await until(() => ann.texts('.news > *').length === 0)
})

it.each(
  everyNth(
    [
      ['a row of its own', undefined, /^#invite=[\da-f]{40}$/],
      ['#new where storage is blocked', blockedStorage, /^#new$/],
    ] as const,
    2,
  ),
)('"New room" leads to %s, which this browser founds', async (_, localStorage, anchor) => {
  const { open, until } = await planVisits()
  const storages = localStorage && { localStorage }
  const first = await open('ann', '/', {}, storages)
  const before = first.location.href
  await first.press('Menu')
  await first.press('New room')
  await until(() => first.location.href !== before)
  expect(first.location.hash).toMatch(anchor)
  const next = await open('ann', first.location.href, {}, { ...storages, sessionStorage: first.sessionStorage })
  await next.shows('Saved')
  expect(next.texts('.news p')).toEqual(['This is a new room.'])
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
  expect([ann.location.href, ann.localStorage.length]).toEqual(['https://app.test/trips/7#new', 0])
  expect(ann.location.reload).not.toHaveBeenCalled()
  expect(ann.texts('.panel button')).toEqual(['Open as another person'])
})

it('with `secret` there is an invite link only while the address has that secret', async () => {
  const { open, secret } = await planVisits()
  const ann = await open('ann', '/trips/7', { secret })
  await ann.shows('Saved')
  expect(() => inviteLink(ann.room)).toThrow(TypeError)
  expect(() => inviteLink(ann.room)).toThrow(/^room: .*secret/)
  expect(ann.texts('.controls button')).not.toContain('Invite')

  ann.setAnchor(`key=${secret.toUpperCase()}`)
  await ann.press('Invite')
  expect([inviteLink(ann.room), ann.bar()?.querySelector('input')?.value]).toEqual(Array(2).fill(ann.location.href))

  await ann.press('Invite')
  ann.history.replaceState(null, '', '/trips')
  await ann.press('Invite')
  expect([ann.bar()?.querySelector('input'), ann.texts('.controls button').includes('Invite')]).toEqual([null, false])
})

it('works where storage is blocked', async () => {
  const { open, done } = await planVisits()
  const storages = { localStorage: blockedStorage, sessionStorage: blockedStorage }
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
