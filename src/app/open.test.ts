import { expect, it, vi } from 'vitest'
import { peerOf } from '../client/entry-peer.js'
import type { PagePeer } from '../client/page/peer.js'
import { forget, type Room, RoomLeftError } from '../index.js'
import { observeMailbox } from '../mailbox/index.js'
import { forgetRoom, inviteLink, nameRoom, observePeople, observeSummary, openRoom } from './index.js'
import { listRooms } from './link/known-rooms.js'
import { blockedStorage, planVisits } from './test-window.js'

it('two calls at once make one room with one bar, which goes with the last handle', async () => {
  const { load, done } = await planVisits()
  const { document, shows } = load('ann')
  const [first, second] = await done(Promise.all([openRoom('trip'), openRoom('trip')]))
  const [{ secret } = expect.fail(), ...others] = await listRooms('trip')
  expect([first.peerId, others, document.body.children.length]).toEqual([second.peerId, [], 1])
  await done(first.leave())
  await done(first.leave())
  await done(second.store.set('milk', 1))
  await shows('Saved')
  await done(second.leave())
  expect(document.body.children.length).toBe(0)
  await done(forget('trip', { secret, ifSaved: true }))
})

it('after `forget` the next person at the browser has neither the room nor the name', async () => {
  const { openAs, beAsked, storageOf, done } = await planVisits()
  const ann = await openAs('Ann', 'library')
  const [link, secret] = [inviteLink(ann.room), inviteLink(ann.room).slice(-40)]
  ann.localStorage.setItem(`draft/${secret}`, "the app's own")
  await ann.shows('Saved')
  await done(ann.room.leave())
  for (const _ of [1, 2]) await done(forget('trip', { secret, ifSaved: true }))
  expect(storageOf('library').getItem(`draft/${secret}`)).toBe("the app's own")
  ann.localStorage.removeItem(`draft/${secret}`)
  expect(JSON.stringify([ann.localStorage, ann.sessionStorage, ann.location.href])).not.toMatch(
    new RegExp(`${secret}|Ann`),
  )
  await ann.close()
  const next = await beAsked('library')
  expect(next.location.href).not.toContain(secret)
  await next.close()
  // With the link it is asked too, and is not taken for Ann.
  expect((await beAsked('library', link)).texts('button')).toContain('Join')
})

it('`forget` also deletes a key that only the page has held', async () => {
  const { open, done } = await planVisits()
  const { room } = await open('ann', '/', {}, { localStorage: blockedStorage, sessionStorage: blockedStorage })
  const secret = inviteLink(room).slice(-40)
  await done(room.leave())
  await done(forget('trip', { secret, acceptDataLoss: true }))
  expect(inviteLink(await done(openRoom('trip')))).not.toContain(secret)
})

it('`forget` without the secret rejects, and the room stays', async () => {
  const { open, done } = await planVisits()
  const { room } = await open('ann')
  await done(room.leave())
  await expect(done(forget('trip', { acceptDataLoss: true }))).rejects.toThrow(/^options.secret: /)
  expect(await listRooms('trip')).toHaveLength(1)
})

it('`forget` and `forgetRoom` refuse an unknown option, and delete nothing', async () => {
  const { open, done } = await planVisits()
  const { room } = await open('ann')
  const secret = inviteLink(room).slice(-40)
  await expect(done(forgetRoom(room, { force: true } as never))).rejects.toThrow(/^options.force: /)
  await done(room.leave())
  const options = { secret, acceptDataLoss: true, everywhere: true } as const
  await expect(done(forget('trip', options))).rejects.toThrow(/^options.everywhere: /)
  expect(await listRooms('trip')).toHaveLength(1)
})

it('only one room of a page has the address', async () => {
  const { open, done } = await planVisits()
  const { location } = await open('ann')
  const { href } = location
  await expect(done(openRoom('chat'))).rejects.toThrow(/^options.secret: .* "trip"/)
  expect(location.href).toBe(href)
})

it("joins with a mailbox and the guide's defaults, unless the app says otherwise", async () => {
  const { open } = await planVisits()
  const usual = await open('ann', '/', { user: undefined })
  await usual.shows('Saved')
  expect(usual.room.settings).toMatchObject({ hasSecret: true, reopens: true })
  const own = await open('ben', '/', { server: false, signaling: '/signal', user: 'ben', until: 'ready' })
  expect([own.room.status, own.room.user, observeMailbox(own.room).current.state]).toEqual(['ready', 'ben', 'unused'])
  await own.shows('On this device')
})

it.each([
  ['a key', (room: Room) => room.store.set('milk', 1)],
  ['a variable', (room: Room) => room.variable('milk').set(1)],
])('the first write of %s asks the browser to keep the storage, once', async (_title, write) => {
  const { open, done } = await planVisits()
  const { room, shows } = await open('ann')
  const persist = vi.spyOn(peerOf(room) as PagePeer, 'persist')
  await shows('Saved')
  expect(persist).not.toHaveBeenCalled()
  await done<unknown>(write(room))
  await done<unknown>(write(room))
  expect(persist).toHaveBeenCalledOnce()
})

it('a write does not ask a browser that would show a prompt', async () => {
  const { open, done } = await planVisits()
  vi.stubGlobal('CSS', { supports: (condition: string) => condition.startsWith('-moz-') })
  const { room } = await open('ann')
  const persist = vi.spyOn(peerOf(room) as PagePeer, 'persist')
  await done(room.store.set('milk', 1))
  expect(persist).not.toHaveBeenCalled()
})

it('a signal ends the question and the bar', async () => {
  const { beAsked, done } = await planVisits()
  const abort = new AbortController()
  const { opening, bar } = await beAsked('ann', '/', { signal: abort.signal })
  abort.abort(new Error('another route'))
  await expect(done(opening)).rejects.toThrow('another route')
  expect(bar()).toBeUndefined()
  const [{ secret } = expect.fail()] = await listRooms('trip')
  await done(forget('trip', { secret, acceptDataLoss: true }))
})

it('shows a failure of `join` in the bar, until the next call', async () => {
  const { load, done } = await planVisits()
  const { texts, document, shows } = load('ann')
  await expect(done(openRoom('trip', { linger: -1 }))).rejects.toThrow(RangeError)
  expect(texts('.notice p, .notice button')).toEqual([expect.stringContaining('options.linger'), 'Reload'])
  await done(openRoom('trip'))
  await shows('Saved')
  expect(document.body.children.length).toBe(1)
})

it.each([
  [{ server: true }, /^options.server: /],
  [{ server: '' }, /^options.server: /],
  [{ server: 'ftp://example.org' }, /^options.server: /],
  [{ askName: 'yes' }, /^options.askName: /],
  [{ askName: true, bar: false }, /^options.askName: .*no bar/],
  [{ bar: null }, /^options.bar: .*null/],
  [{ bar: '#top' }, /^options.bar: .*string/],
  [{ words: { safed: 'x' } }, /^options.words.safed: /],
  [{ words: { iAm: 'I am' } }, /^options.words.iAm: expected a function/],
  [{ signal: {} }, /^options.signal: /],
  [{ password: 'x' }, /^options.password: .*createSecret/],
  [{ askname: true }, /^options.askname: .*askName/],
  [{ secret: undefined }, /^options.secret: /],
  [{ secret: null }, /^options.secret: /],
  ['/signal', /^options: /],
])('refuses %j before it touches the page', async (options, message) => {
  const { load } = await planVisits()
  const { location, bar, localStorage } = load('ann')
  const error = await openRoom('trip', options as never).catch((error) => error)
  expect([error.name, error.message]).toEqual(['TypeError', expect.stringMatching(message)])
  expect([location.hash, bar(), localStorage.length]).toEqual(['', undefined, 0])
})

it('the other calls name a wrong argument', async () => {
  const { open, enter } = await planVisits()
  const [joined, opened] = [await enter('ben'), await open('ann')]
  for (const call of [inviteLink, observePeople, observeSummary]) expect(() => call({} as never)).toThrow(/^room: /)
  expect(() => inviteLink(joined.room)).toThrow(/^room: .*openRoom/)
  expect(() => nameRoom(opened.room, 7 as never)).toThrow(/^title: /)
})

it('in a test without a page it needs `secret`, and has no bar', async () => {
  const { network, secret, done, until } = await planVisits()
  network.page().install()
  await expect(openRoom('trip')).rejects.toThrow(/^options.secret: /)
  const ann = openRoom('trip', { secret, askName: () => ({ name: 'Ann' }) })
  network.page().install()
  const ben = await done(openRoom('trip', { secret, create: false, askName: () => ({ name: 'Ben' }) }))
  expect((await done(ann)).user).not.toBe(ben.user)
  const people = observePeople(ben)
  await until(() => [...people.current.values()].filter(({ isHere }) => isHere).length === 2)
})

it('a handle that leaves early ends its observables', async () => {
  const { open, link, done } = await planVisits()
  const { room } = await open('ben', link)
  const { loaded } = observePeople(room)
  const texts = (async () => {
    for await (const _ of observeSummary(room));
  })()
  await done(room.leave())
  await expect(loaded).rejects.toBeInstanceOf(RoomLeftError)
  await done(texts)
})

it('the bar stands in the element that the app names, in its words, and returns when the app replaces its children', async () => {
  const { load, done } = await planVisits()
  const { document, shows, texts, bar } = load('ann')
  const header = document.body.appendChild(document.createElement('header'))
  const words = { saved: 'Gespeichert', menu: 'Menü', alone: 'Nur du', invite: undefined as never }
  const room = await done(openRoom('trip', { bar: header, words }))
  header.textContent = 'Trip'
  await shows('Gespeichert')
  expect([texts('.controls button'), texts('.people'), header.firstChild]).toEqual([
    ['Invite', 'Menü'],
    ['Nur du'],
    bar()?.host,
  ])
  expect(observeSummary(room).current).toEqual({ text: 'Gespeichert', state: 'saved', cause: null })
})
