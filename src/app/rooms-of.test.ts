import { expect, it, vi } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { createSecret, forget, RoomAuthError, UnsentWorkError } from '../index.js'
import { inviteLink, nameRoom, type RoomsOptions, roomsOf } from './index.js'
import { blockedStorage, planVisits, type Storages } from './test-window.js'

const link = (invite: string) => `/board#${invite}`

async function planBoards() {
  const visits = await planVisits()
  const { network, done } = visits
  /** A new page of that browser, at the app's list. */
  async function visit(browser: string, options?: Partial<RoomsOptions>, storages?: Partial<Storages>) {
    const tab = visits.load(browser, '/', storages)
    const rooms = roomsOf('trip', { link, ...options })
    await done(rooms.loaded)
    const setOnline = (onLine: boolean) => {
      network[onLine ? 'goOnline' : 'goOffline'](browser)
      tab.setOnline(onLine)
    }
    const openNew = async () => {
      const { invite } = await rooms.create()
      return { invite, room: await done(rooms.open(invite)) }
    }
    return { ...tab, rooms, setOnline, openNew, unsent: () => rooms.current.map((room) => room.hasUnsentWork).join() }
  }
  async function milkOf(invite: string) {
    const room = await done((await visit('ben')).rooms.open(invite))
    return (await done(room.store.get('milk')))?.value
  }
  return { ...visits, visit, milkOf }
}

it('makes, lists and opens rooms, and never touches the address', async () => {
  const { visit, milkOf, done, until } = await planBoards()
  const ann = await visit('ann')
  expect(ann.rooms.current).toEqual([])
  const { invite, room } = await ann.openNew()
  nameRoom(room, 'Rome')
  await done(room.store.set('milk', 1))
  await ann.shows('Saved')
  expect(inviteLink(room)).toBe(`https://app.test/board#${invite}`)
  await done(room.leave())
  const second = await ann.openNew()
  await until(() => ann.rooms.current.length === 2)
  expect(ann.rooms.current).toMatchObject([
    { invite: second.invite, title: '' },
    { invite, link: link(invite), title: 'Rome', openedAt: expect.any(Number), hasUnsentWork: false },
  ])
  ann.setAnchor('new')
  expect([ann.location.href, ann.location.reload.mock.calls]).toEqual(['https://app.test/#new', []])
  await ann.press('Menu')
  await until(() => ann.texts('li a').length === 1)
  expect(ann.bar()?.querySelector('a')?.href).toBe(`https://app.test/board#${invite}`)
  expect(await milkOf(`#${invite}`)).toBe(1)
})

it('has the rooms and the links of openRoom, and founds only its own rooms', async () => {
  const { open, visit, secret, done } = await planBoards()
  const before = await open('ann')
  await done(before.room.store.set('milk', 1))
  await before.close()
  const ann = await visit('ann')
  expect(ann.rooms.current.map(({ invite }) => `#invite=${invite}`)).toEqual([before.location.hash])
  const room = await done(ann.rooms.open(before.location.hash))
  expect(await done(room.store.get('milk'))).toMatchObject({ value: 1 })
  await done(room.leave())
  await done(ann.rooms.open(secret))
  await ann.shows('Waiting for a person who has this room')
})

it.each(everyNth(['the list', 'another room', 'the list after a reload', 'the list without storage'], 4, 2))(
  'sends offline work while the page shows %s',
  async (shown) => {
    const { visit, milkOf, done, until } = await planBoards()
    const blocked = { localStorage: blockedStorage, sessionStorage: blockedStorage }
    let ann = await visit('ann', {}, shown.includes('storage') ? blocked : {})
    const { invite, room } = await ann.openNew()
    await ann.shows('Saved')
    ann.setOnline(false)
    await done(room.store.set('milk', 2))
    await until(() => ann.unsent() === 'true')
    await done(room.leave())
    if (shown.includes('reload')) {
      await ann.close()
      ann = await visit('ann')
    }
    if (shown === 'another room') await ann.openNew()
    await until(() => ann.unsent().endsWith('true'))
    ann.setOnline(true)
    await until(() => !ann.unsent().includes('true'))
    await ann.close()
    expect(await milkOf(invite)).toBe(2)
  },
)

it.each(everyNth([0, 1_000, 8_000], 3))(
  'sends a write that she makes on a silent line beside a colleague, %i ms before she goes to the list',
  async (delay) => {
    const { visit, enter, secret, network, doubles, done, until } = await planBoards()
    const ben = await enter('ben')
    const ann = await visit('ann')
    const room = await done(ann.rooms.open(secret))
    await ann.shows('Saved')
    await network.advance(10_000)
    doubles.setLine('ann', 'silent')
    const written = room.store.set('milk', 4)
    await network.advance(delay)
    await done(Promise.all([written, room.leave()]))
    await until(() => ann.unsent() === 'true')
    await network.advance(30_000)
    doubles.setLine('ann', 'up')
    await until(() => ann.unsent() === 'false', 60_000)
    const milk = ben.room.store.observe('milk')
    await until(() => milk.current?.value === 4)
  },
)

it('opens a room whose work it is sending, also as another user', async () => {
  const { visit, milkOf, doubles, done, until, network } = await planBoards()
  const ann = await visit('ann')
  const { invite, room } = await ann.openNew()
  await ann.shows('Saved')
  doubles.mailbox.passes = ({ call }) => call !== 'put'
  await done(room.store.set('milk', 3))
  await done(room.leave())
  await until(() => ann.unsent() === 'true')
  await network.advance(5_000)
  const again = await done(ann.rooms.open(invite, { user: 'ann' }))
  expect(again.user).toBe('ann')
  await done(again.leave())
  doubles.mailbox.passes = () => true
  await until(() => ann.unsent() === 'false', 120_000)
  await ann.close()
  expect(await milkOf(invite)).toBe(3)
})

it('removes a room, but not an open one, and unsent work only if the app accepts its loss', async () => {
  const { visit, done, until } = await planBoards()
  const ann = await visit('ann')
  ann.setOnline(false)
  const { invite, room } = await ann.openNew()
  await done(room.store.set('milk', 1))
  await expect(done(ann.rooms.remove(invite, { acceptDataLoss: true }))).rejects.toMatchObject({ code: 'conflict' })
  await done(room.leave())
  await expect(done(ann.rooms.remove(invite))).rejects.toBeInstanceOf(UnsentWorkError)
  expect(ann.unsent()).toBe('true')
  await done(ann.rooms.remove(invite, { acceptDataLoss: true }))
  await until(() => ann.rooms.current.length === 0)
})

it('keeps the bar of a link that was cut off until the signal aborts, and that bar takes a whole link', async () => {
  const { visit, secret, done, until } = await planBoards()
  const ann = await visit('ann')
  const abort = new AbortController()
  await expect(done(ann.rooms.open(secret.slice(0, 30), { signal: abort.signal }))).rejects.toBeInstanceOf(
    RoomAuthError,
  )
  expect(ann.texts('[role=alert]')).toEqual(['This invite link is incomplete. Ask for it again.'])
  await ann.press('Menu')
  ann.type('Paste a link', `https://app.test/#invite=${secret}`)
  await ann.press('Open')
  await until(() => ann.location.href === `https://app.test/board#${secret}`)
  abort.abort()
  expect([ann.bar(), ann.rooms.current]).toEqual([undefined, []])
})

it('offers the name that the browser has given last, unless the app has a login', async () => {
  const { network, visit, done, until } = await planBoards()
  type Tab = Awaited<ReturnType<typeof visit>>
  async function enter(tab: Tab, invite: string, name: string) {
    const opening = tab.rooms.open(invite, { askName: true })
    await until(() => tab.texts('button').includes('Join'))
    await network.advance(5_000)
    const offered = tab.bar()?.querySelector('input')?.value
    tab.type('Your name', name)
    await tab.press('Join')
    const room = await done(opening)
    await tab.shows('Saved')
    await done(room.leave())
    return offered
  }
  const newRoom = async (tab: Tab) => (await tab.rooms.create()).invite
  const ann = await visit('ann')
  const first = await newRoom(ann)
  expect(await enter(ann, first, 'Ann')).toBe('')
  expect(await enter(ann, await newRoom(ann), 'Annie')).toBe('Ann')
  await done((await done(ann.rooms.open(first, { askName: true }))).leave())
  expect(await enter(ann, await newRoom(ann), 'Ann')).toBe('Annie')
  const laptop = await visit('laptop')
  await enter(laptop, await newRoom(laptop), 'Ann')
  expect(await enter(laptop, first, 'Ann B')).toBe('Ann')
  const withLogin = await visit('ann', { user: 'cat' })
  expect(await enter(withLogin, await newRoom(withLogin), 'Cat')).toBe('')
})

it('loads the real link if a mail program has encoded its #, and leaves other addresses alone', async () => {
  const { load, secret } = await planBoards()
  const replaced = (address: string, linkOf: typeof link) => {
    const { location } = load('ann', address)
    roomsOf('trip', { link: linkOf })
    return location.replace.mock.calls.flat()
  }
  const inRoute = (invite: string) => `#/board/${invite}`
  expect(replaced(`/board%23${secret}`, link)).toEqual([`https://app.test/board#${secret}`])
  expect(replaced(`/%23/board/${secret}`, inRoute)).toEqual([`https://app.test/#/board/${secret}`])
  expect(replaced(`/search?q=%23${secret}`, inRoute)).toEqual([])
  expect(replaced('/?color=%23fff', link)).toEqual([])
})

it.each([
  [undefined, /^options: /],
  [{}, /^options.link: expected a function/],
  [{ link: (invite: string) => `/board/${invite}` }, /^options.link: .* no server gets/],
  [{ link: (invite: string) => `/board?id=${invite}#${invite}` }, /^options.link: /],
  [{ link: () => '/board#' }, /^options.link: /],
  [{ link: () => undefined }, /^options.link: /],
  [{ link, secret: 'abc' }, /^options.secret: /],
  [{ link, signal: new AbortController().signal }, /^options.signal: /],
  [{ link, askName: true, bar: false }, /^options.askName: /],
])('refuses the options %o', (options, message) => {
  expect(() => roomsOf('trip', options as never)).toThrow(message)
})

it('names a wrong argument of its methods', async () => {
  const { visit, secret } = await planBoards()
  const { rooms, bar } = await visit('ann')
  await expect(rooms.open(undefined as never)).rejects.toThrow(/^invite: /)
  await expect(rooms.open(secret, { secret } as never)).rejects.toThrow(/^options.secret: /)
  await expect(rooms.remove(secret, { acceptDataLoss: 'no' as never })).rejects.toThrow(/^options.acceptDataLoss: /)
  await expect(rooms.remove(await createSecret('other'))).rejects.toBeInstanceOf(RoomAuthError)
  expect(bar()).toBeUndefined()
})

it('has an empty list on a server, whose link may need a page', async () => {
  const rooms = roomsOf('trip', { link: (invite) => `${location.origin}/#${invite}`, askName: true })
  await rooms.loaded
  expect(rooms.current).toEqual([])
})

it('refuses an unknown option before it lists or shows a room', async () => {
  const { visit, secret } = await planBoards()
  const { rooms, bar, localStorage } = await visit('ann')
  for (const options of [{ password: 'x' }, { titel: undefined }, { secret: undefined }] as object[]) {
    const named = new RegExp(`^options.${Object.keys(options)}: `)
    expect(() => roomsOf('trip', { link, ...options })).toThrow(named)
    await expect(rooms.open(secret, options)).rejects.toThrow(named)
    await expect(rooms.remove(secret, options)).rejects.toThrow(named)
  }
  expect([bar(), localStorage.length]).toEqual([undefined, 0])
})

it('`forget` takes a room off the list', async () => {
  const { visit, done, until } = await planBoards()
  const ann = await visit('ann')
  const { invite, room } = await ann.openNew()
  await until(() => ann.rooms.current.length === 1)
  await ann.shows('Saved')
  await done(room.leave())
  await done(forget('trip', { secret: invite, ifSaved: true }))
  await until(() => ann.rooms.current.length === 0)
})

it.runIf(isThorough)('reads the storage as often for a title and for the menu with 50 rooms as with 5', async () => {
  const { visit, done, until, storageOf } = await planBoards()
  async function countScans(size: number): Promise<number[]> {
    const [storage, scans] = [storageOf(`ann${size}`), { count: 0 }]
    for (let openedAt = 1; openedAt < size; openedAt++) {
      const secret = await createSecret('trip')
      storage.setItem(`trip/${secret}`, JSON.stringify({ secret, title: 'Old', isOwn: true, openedAt }))
    }
    const ownKeys = (target: Storage) => {
      scans.count += 1
      return Reflect.ownKeys(target)
    }
    const get = (target: Storage, key: string) => target[key]?.bind?.(target)
    const ann = await visit(`ann${size}`, { server: false }, { localStorage: new Proxy(storage, { ownKeys, get }) })
    const { room } = await ann.openNew()
    await vi.waitFor(() => expect(ann.rooms.current).toHaveLength(size), 30_000)
    scans.count = 0
    nameRoom(room, 'Rome')
    for await (const [latest] of ann.rooms) if (latest?.title === 'Rome') break
    const forTitle = scans.count
    await ann.press('Menu')
    await until(() => ann.texts('li').length === size)
    await done(room.leave())
    return [forTitle, scans.count - forTitle]
  }
  const few = await countScans(5)
  expect(await countScans(50)).toEqual(few)
})
