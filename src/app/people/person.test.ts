import { expect, it, vi } from 'vitest'
import { isThorough } from '../../../test/thorough.js'
import type { Room } from '../../index.js'
import { colorOf, inviteLink, type NameAnswer, observePeople, openRoom } from '../index.js'
import { planVisits } from '../test-window.js'
import { nameKey } from './names.js'
import { namesOf } from './people.js'

const namesIn = (room: Room) =>
  [...observePeople(room).current.values()].map(({ name, isHere }) => (isHere ? name : `${name} is away`)).sort()

/** Ann has made a room, and has gone. */
async function afterAnn() {
  const visits = await planVisits()
  const ann = await visits.openAs('  Ann ', 'chat app')
  await ann.shows('Saved')
  const link = inviteLink(ann.room)
  await ann.close()
  return { ...visits, link, user: ann.room.user }
}

it("asks once, and the first user is the browser's id", async () => {
  const { open, openAs, network } = await planVisits()
  const before = await open('ann')
  await before.shows('Saved')
  await before.close()
  const named = await openAs('Ann', 'ann')
  expect([named.room.user, namesIn(named.room)]).toEqual([before.room.user, ['Ann']])
  await named.close()
  network.goOffline('ann')
  const offline = await open('ann', '/', { askName: true })
  expect([offline.room.user, namesIn(offline.room)]).toEqual([before.room.user, ['Ann']])
})

it('a person picks herself in another browser, once', async () => {
  const { beAsked, open, link, user, done, network } = await afterAnn()
  const safari = await beAsked('safari', link)
  expect(safari.texts('.notice button')).toEqual(['Join', 'I am Ann'])
  safari.type('Your name', 'ann')
  await safari.press('Join')
  expect(safari.texts('[role=alert]').join()).toContain('If that is you, press “I am Ann”')
  await safari.press('I am Ann')
  const room = await done(safari.opening)
  expect([room.user, namesIn(room), safari.texts('.notice')]).toEqual([user, ['Ann'], []])
  await safari.shows('Saved')
  await safari.close()
  network.goOffline('safari')
  expect((await open('safari', '/', { askName: true })).room.user).toBe(user)
})

it('a backup has the names, so a player picks her seat in the room into which it is imported', async () => {
  const { openAs, beAsked, link, user, done } = await afterAnn()
  const ben = await openAs('Ben', 'ben', link)
  await done(ben.room.variable('title').set('Rome'))
  const backup = await done(ben.room.export())
  await ben.close()
  const next = await openAs('Benno', 'ben', '/#new')
  expect(await done(next.room.import(backup))).toEqual({ written: 1, skipped: [] })
  expect(namesIn(next.room)).toEqual(['Ann is away', 'Benno'])
  await next.shows('Saved')
  const ann = await beAsked('safari', next.location.href)
  await ann.press('I am Ann')
  expect((await done(ann.opening)).user).toBe(user)
})

it('an invited browser that is offline says so, and asks only when it has the names', async () => {
  const { load, link, network, until } = await afterAnn()
  network.goOffline('safari')
  const safari = load('safari', link)
  safari.setOnline(false)
  const onWaiting = vi.fn()
  openRoom('trip', { askName: true, onWaiting }).catch(() => {})
  await until(() => onWaiting.mock.calls.length > 0)
  await network.advance(30_000)
  expect([safari.status(), safari.texts('.notice')]).toEqual([
    'This room is not on this device yet · You are offline',
    [],
  ])
  network.goOnline('safari')
  await until(() => safari.texts('.notice').length > 0)
  expect(safari.texts('.notice button')).toEqual(['Join', 'I am Ann'])
})

it.runIf(isThorough)('an answer that comes before the names waits for them, and is checked against them', async () => {
  const { load, link, until, network } = await afterAnn()
  network.goOffline('safari')
  const safari = load('safari', link)
  openRoom('trip', { askName: true }).catch(() => {})
  await until(() => safari.texts('button').includes('Join'))
  safari.type('Your name', 'ann')
  await safari.press('Join')
  expect(safari.texts('.notice button, [role=alert]')).toEqual(['Join', 'Opening…'])
  await safari.shows('This room is not on this device yet · The server does not answer, or this network blocks it')
  network.goOnline('safari')
  await until(() => safari.texts('[role=alert]').join().includes('press “I am Ann”'))
})

it.each([
  ['O’Brien', "o'brien"],
  ['Ann', 'Ａｎｎ'],
  ['Ann', 'A\u200bnn\u2060'],
  ['Mary‑Jo Straße', 'mary-jo  STRASSE'],
  ['Zoë', 'Zoe\u200d\u0308'],
])('%s and %s are one name', (one, other) => {
  expect(nameKey(one)).toBe(nameKey(other))
})

it('refuses a name of invisible marks alone', async () => {
  const { beAsked } = await planVisits()
  const ann = await beAsked('ann')
  for (const name of ['\u200b\u200e', '\u3164', ' \u2800 ']) {
    ann.type('Your name', name)
    await ann.press('Join')
    expect([ann.texts('form button'), ann.bar()?.querySelector('input')?.value]).toEqual([['Join'], ''])
  }
})

it.runIf(isThorough)('tells two people apart who give one name at once', async () => {
  const { beAsked, link, done, until, network } = await afterAnn()
  const tabs = [await beAsked('ben', link), await beAsked('other ben', link)]
  for (const tab of tabs) tab.type('Your name', 'Ben')
  await Promise.all(tabs.map((tab) => tab.press('Join')))
  const rooms = await done(Promise.all(tabs.map(({ opening }) => opening)))
  await until(() => rooms.every((room) => observePeople(room).current.size === 3))
  await network.advance(5_000)
  const [first, second] = rooms.map((room) => observePeople(room).current)
  expect(first).toEqual(second)
  expect((await beAsked('cat', link)).texts('.known button')).toEqual(['I am Ann', 'I am Ben', 'I am Ben (2)'])
})

it.runIf(isThorough)(
  'shows four people by their initials and colours, counts the others, and lists all at a tap',
  async () => {
    const { open, enter, link, secret, done, until } = await afterAnn()
    const ann = await open('chat app', link, { askName: true })
    for (const name of ['Ben Lee', 'أحمد', 'Cat', 'Dan', 'Eve', 'Fay']) {
      const { room } = await enter(name, { secret: link.slice(-secret.length) })
      await done(namesOf(room).get(room.user).set(name))
    }
    await done(namesOf(ann.room).get('gone').set('Abe'))
    await until(() => ann.texts('.faces')[0] === '+3')
    const faces = [...(ann.bar()?.querySelectorAll<HTMLElement>('[part=person]') ?? [])]
    expect(faces.map(({ dataset }) => dataset['initials'])).toEqual(['A', 'BL', 'C', 'D'])
    await ann.press('+3')
    expect(ann.texts('li')).toEqual(['Ann (you)', 'Ben Lee', 'Cat', 'Dan', 'Eve', 'Fay', 'أحمد', 'AbeAwayRemove'])
    expect(ann.texts('li bdi')).toContain('أحمد')
    expect(new Set(Array.from({ length: 200 }, (_, i) => colorOf(`user ${i}`))).size).toBe(16)
    expect(() => colorOf(7 as never)).toThrow(/^user: /)
  },
)

it.runIf(isThorough)('her votes in two browsers count once', async () => {
  const { beAsked, open, openAs, link, done, network } = await afterAnn()
  const first = await open('chat app', link, { askName: true })
  const second = await beAsked('safari', link)
  await second.press('I am Ann')
  const vote = (room: Room) =>
    room.barrier('round', { parties: 2, count: 'users', lasting: true, timeout: Infinity }).wait()
  const passed = vi.fn()
  const votes = [first.room, await done(second.opening)].map((room) => vote(room).then(passed))
  await network.advance(10_000)
  expect(passed).not.toHaveBeenCalled()
  const ben = await openAs('Ben', 'ben', link)
  expect(new Set((await done(vote(ben.room))).arrived)).toEqual(new Set([first.room.user, ben.room.user]))
  await done(Promise.all(votes))
})

it.runIf(isThorough)(
  "tells who is here and who holds a lock, and keeps the names out of the app's variables",
  async () => {
    const { openAs, beAsked, link, done, until } = await afterAnn()
    const ben = await openAs('Ben', 'ben', link)
    const cat = await openAs('Cat', 'cat', link)
    const undecided = await beAsked('dan', link)
    await done(cat.room.locks.acquire('title'))
    const [view, people] = [ben.room.locks.observe('title'), observePeople(ben.room)]
    await until(() => people.current.ofPeer(view.current.holder)?.name === 'Cat')
    expect([namesIn(ben.room), people.current.ofPeer(null)]).toEqual([['Ann is away', 'Ben', 'Cat'], undefined])
    expect([ben.texts('.people'), undecided.texts('.people')]).toEqual([['2 here: Ben (you), Cat'], []])
    await cat.close()
    await until(() => ben.texts('.people')[0] === 'Only you are here, Ben')
    const variables = ben.room.variables('')
    await done(variables.loaded)
    expect(variables.current.size).toBe(0)
  },
)

it('without `askName` it counts people, and not their tabs', async () => {
  const { open, until } = await planVisits()
  const ann = await open('ann')
  await until(() => ann.texts('.people')[0] === 'Only you are here')
  for (const browser of ['ben', 'ben']) await open(browser, inviteLink(ann.room))
  await until(() => ann.room.members.current.filter(({ user }) => user).length === 3)
  expect([ann.texts('.people'), namesIn(ann.room)]).toEqual([['2 people are here'], ['Anonymous', 'Anonymous']])
})

it('a person changes her name, or says that she is another one', async () => {
  const { open, openAs, link, user, until } = await afterAnn()
  const tab = await openAs('Ben', 'tablet', link)
  const choose = async (choice: string, name: string, answer: string) => {
    await tab.press('Menu')
    await tab.press(choice)
    tab.type('Your name', name)
    await tab.press(answer)
  }
  await choose('Change name', 'Ann', 'Save')
  expect(tab.texts('[role=alert]')).toEqual(['Ann is in this room already. Please choose another name.'])
  await choose('Change name', 'Benno', 'Save')
  await choose('Not Benno?', 'Cat', 'Cancel')
  expect([namesIn(tab.room), tab.location.reload.mock.calls]).toEqual([['Ann is away', 'Benno'], []])

  await choose('Not Benno?', 'Cat', 'Join')
  await until(() => tab.location.reload.mock.calls.length === 1)
  await tab.close()
  const cat = await open('tablet', link, { askName: true })
  expect(namesIn(cat.room)).toEqual(['Ann is away', 'Benno is away', 'Cat'])
  for (const label of ['Menu', 'Not Cat?', 'I am Ann']) await cat.press(label)
  await cat.close()
  expect((await open('tablet', link, { askName: true })).room.user).toBe(user)
})

it.runIf(isThorough)(
  "a second tab on a developer's computer offers to be another person, for that tab alone",
  async () => {
    const { open, openAs, beAsked, done, until } = await planVisits()
    const url = 'http://localhost:5173/'
    const first = await openAs('Ann', 'ann', url)
    expect(first.texts('.notice')).toEqual([])
    const second = await open('ann', url, { askName: true })
    await until(() => second.texts('.notice button').join() === 'Open as another person')
    await second.press('Open as another person')
    expect(second.location.reload).toHaveBeenCalledOnce()
    await second.close()
    const reloaded = await beAsked('ann', url, {}, { sessionStorage: second.sessionStorage })
    reloaded.type('Your name', 'Ben')
    await reloaded.press('Join')
    await done(reloaded.opening)
    await until(() => first.texts('.people')[0] === '2 here: Ann (you), Ben')
    expect([first.texts('.notice'), reloaded.texts('.notice')]).toEqual([[], []])
    expect((await open('ann', url, { askName: true })).room.user).toBe(first.room.user)
  },
)

it('makes the present tab another person if `window.open` gives the same window', async () => {
  const { openAs, beAsked } = await planVisits()
  const ann = await openAs('Ann', 'ann')
  vi.stubGlobal('window', { open: () => window })
  for (const label of ['Menu', 'Open as another person']) await ann.press(label)
  expect(ann.location.reload).toHaveBeenCalledOnce()
  vi.stubGlobal('window', undefined)
  await ann.close()
  const reloaded = await beAsked('ann', ann.location.href, {}, { sessionStorage: ann.sessionStorage })
  expect(reloaded.texts('.notice button')).toContain('I am Ann')
})

it('an answer in one tab ends the question in the other', async () => {
  const { beAsked, openAs, done } = await planVisits()
  const waiting = await beAsked('ann')
  const { room } = await openAs('Ann', 'ann')
  expect([(await done(waiting.opening)).user, waiting.texts('.notice')]).toEqual([room.user, []])
})

it("with the app's own `user` it asks only for a name", async () => {
  const { beAsked, link, done } = await afterAnn()
  const tab = await beAsked('office', link, { user: 'account 7' })
  expect(tab.texts('.notice button')).toEqual(['Join'])
  tab.type('Your name', 'Ann')
  await tab.press('Join')
  expect((await done(tab.opening)).user).toBe('account 7')
  await tab.press('Menu')
  expect(tab.texts('.panel > :first-child button')).toEqual(['Change name'])
})

it('a function asks in its own way, and its wrong answers are named', async () => {
  const { load, open, link, user, done } = await afterAnn()
  for (const [answer, name] of [
    [{ user: 'unknown' }, 'RangeError'],
    [{ name: ' ' }, 'RangeError'],
    [{ name: 'x'.repeat(65) }, 'LimitExceededError'],
    [{ name: 'Ann', user }, 'TypeError'],
    ['Ann', 'TypeError'],
  ]) {
    load('safari', link)
    const opening = openRoom('trip', { askName: () => answer as NameAnswer })
    await expect(done(opening)).rejects.toMatchObject({ name, message: expect.stringContaining('askName') })
  }
  const askName = vi.fn(async (people) => ({ user: [...people.keys()][0] }))
  const safari = await open('safari', link, { askName, bar: false })
  expect([safari.room.user, safari.bar()]).toEqual([user, undefined])
  expect(askName.mock.calls).toEqual([[new Map([[user, { name: 'Ann', isHere: false }]])]])
})

it('shows what another member has written as text, and skips what is no name', async () => {
  const { openAs, beAsked, link, done } = await afterAnn()
  const ben = await openAs('<img src=x>', 'ben', link)
  const names = { object: {}, empty: '', ['u'.repeat(129)]: 'Long', wordy: 'w'.repeat(9_000) }
  for (const [user, name] of Object.entries(names)) await done(namesOf(ben.room).get(user).set(name))
  const { texts, bar } = await beAsked('cat', link)
  expect(texts('.notice .buttons button')).toEqual(['I am <img src=x>', 'I am Ann', `I am ${'w'.repeat(64)}`])
  expect(bar()?.querySelector('img')).toBeNull()
})

it('a browser that makes a room asks at once, also while it has no mailbox and signaling is down', async () => {
  const { open, openAs, network } = await planVisits()
  const options = { server: false, signaling: '/signal' } as const
  network.goOffline('ann')
  const first = await openAs('Ann', 'ann', '/', options)
  expect([first.room.status, namesIn(first.room)]).toEqual(['joining', ['Ann']])
  await first.close()
  expect(namesIn((await open('ann', '/', { ...options, askName: true })).room)).toEqual(['Ann'])
})
