/** The links, keys and names of a release's `openRoom` (`record-app.ts`), read by today's public calls. */
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it, vi } from 'vitest'
import { type AskName, inviteLink, observePeople, openRoom, roomsOf } from '../../src/app/index.js'
import { allRooms } from '../../src/app/link/known-rooms.js'
import { planVisits } from '../../src/app/test-window.js'
import { isThorough } from '../thorough.js'
// A page imports it in real time, and virtual time would run past that.
import '../../src/app/versions/earlier-versions.js'
import { mailbox } from '../../src/mailbox/index.js'
import type { RecordedApp, Texts } from './record-app.js'
import { storageOf } from './stored-mailbox.js'

const unasked: AskName = () => expect.fail('the page has asked for a name')

describe.each(['0.14.0', '0.15.0', '0.16.0', '0.17.0'])('`openRoom` of %s has left', (release) => {
  const file = new URL(`app-${release}.json.gz`, import.meta.url)
  const { copies, link, users, phone, tabs, more, marks }: RecordedApp = JSON.parse(
    gunzipSync(readFileSync(file)).toString(),
  )

  /** CI opens each release's links and list of rooms, and the rest in the first release that has it. */
  const isDueFrom = (first: string): boolean => isThorough || release === first

  /** A new browser has those texts in its storages, and opens that address. */
  async function open(url: string, askName: AskName, local: Texts = {}, session: Texts = {}, versions = false) {
    const { load, done, until } = await planVisits()
    const tab = load('phone', url)
    for (const [key, text] of Object.entries(local)) tab.localStorage.setItem(key, text)
    for (const [key, text] of Object.entries(session)) tab.sessionStorage.setItem(key, text)
    const room = await done(
      openRoom('trip', { askName, versions, mailbox: mailbox(storageOf(new Map(Object.entries(copies)))) }),
    )
    return { ...tab, room, done, until, about: (await done(room.store.get('about')))?.value }
  }

  it.each([
    ['#invite=SECRET', link],
    ['#SECRET', link.replace('#invite=', '#')],
  ])('a link %s to a room whose people have their names', async (_, url) => {
    const { room, about, done } = await open(url, () => ({ user: users.Ben }))
    expect([about, room.user]).toEqual(['shopping', users.Ben])
    const [people, variables] = [observePeople(room), room.variables('')]
    await done(Promise.all([people.loaded, variables.loaded]))
    expect(Object.fromEntries([...people.current].map(([user, { name }]) => [name, user]))).toEqual(users)
    expect([...variables.current]).toEqual([])
  })

  it('a list of rooms, whose latest the bare address opens, and whose titles the menu shows', async () => {
    const { about, press, bar, until } = await open('/', () => ({ name: 'Anna' }), phone)
    expect(about).toBe('camping')
    await press('Menu')
    await until(() => bar()?.textContent?.includes('Groceries'))
    expect(bar()?.textContent).toContain('Tents')
  })

  it.runIf(isDueFrom('0.14.0'))("the browser's person, with which a new tab follows the link", async () => {
    const { about, room } = await open(link, unasked, phone)
    expect([about, room.user]).toEqual(['shopping', users.Ann])
  })

  it.runIf(isDueFrom('0.14.0')).each(['Ann', 'Cat'] as const)(
    "the room and the person of %s's tab, which come before the browser's",
    async (name) => {
      const { about, room } = await open('/', unasked, phone, tabs[name])
      expect([about, room.user]).toEqual(['shopping', users[name]])
    },
  )

  it('rows and keys that a visit keeps in their form, so a cached page still reads them', async () => {
    const { localStorage, sessionStorage } = await open(link, unasked, phone, tabs.Cat)
    const read = (text: string | null | undefined): unknown => (text?.startsWith('{') ? JSON.parse(text) : text)
    for (const [key, text] of Object.entries(phone)) {
      const [before, isOpened] = [read(text), key.endsWith(link.slice(-40))]
      const expected = isOpened ? expect.objectContaining({ ...Object(before), openedAt: expect.any(Number) }) : before
      expect(read(localStorage.getItem(key)), key).toEqual(expected)
    }
    expect({ ...sessionStorage }).toMatchObject(tabs.Cat)
  })

  it.runIf(isDueFrom('0.14.0'))('the address #new, which makes a further room', async () => {
    const { about, room, localStorage } = await open('/#new', () => ({ name: 'Ann' }), phone, tabs.Ann)
    expect(about).toBeUndefined()
    expect(Object.keys(phone).join()).not.toContain(inviteLink(room).slice(-40))
    expect({ ...localStorage }).toMatchObject(phone)
  })

  if (!more) return

  it.runIf(isDueFrom('0.15.0'))('a link #/route?invite=SECRET, whose route stays', async () => {
    expect(more.routeLink).toBe(link.replace('#', '#/list/7?sort=name&'))
    const { about, location } = await open(more.routeLink, () => ({ user: users.Ben }))
    expect([about, location.hash]).toEqual(['shopping', expect.stringMatching(/^#\/list\/7\?sort=name/)])
  })

  it.runIf(isDueFrom('0.15.0'))(
    'the last name of the browser, which the question of a further room offers',
    async () => {
      const { beAsked, storageOf: localOf } = await planVisits()
      for (const [key, text] of Object.entries(more.justMade.local)) localOf('tablet').setItem(key, text)
      const { press, bar, opening } = await beAsked('tablet', '/#new')
      expect(bar()?.querySelector<HTMLInputElement>('label input')?.value).toBe('Dan')
      await press('Join')
      await opening
    },
  )

  it.runIf(isDueFrom('0.15.0'))(
    'the mark of a tab that has just made its room, which only that tab then calls new',
    async () => {
      const { local, session } = more.justMade
      for (const ofTab of [session, {}]) {
        const { bar } = await open('/', () => ({ name: 'Daniel' }), local, ofTab)
        expect(bar()?.textContent?.includes('This is a new room')).toBe(ofTab === session)
      }
    },
  )

  it.runIf(isDueFrom('0.15.0'))('the mark of a tab that looks at a version', async () => {
    const { about, texts } = await open('/', unasked, phone, more.looking, true)
    expect([about, texts('.controls button')]).toEqual(['errands', ['Restore for everyone', 'Close']])
  })

  it("an export with its people's names, which a new room imports", async () => {
    const { room, done } = await open('/#new', () => ({ name: 'Eve' }))
    expect(await done(room.import(Buffer.from(more.backup, 'base64')))).toEqual({ written: 1, skipped: [] })
    const names = Object.fromEntries([...observePeople(room).current].map(([user, { name }]) => [name, user]))
    expect([names, (await done(room.store.get('about')))?.value]).toEqual([{ ...users, Eve: room.user }, 'shopping'])
  })

  if (!marks) return

  it('the mark of a tab that has restored a version, which offers to undo that', async () => {
    const { until, texts } = await open('/', unasked, phone, marks.restored, true)
    await until(() => texts('button').includes('Undo'))
  })

  it('the mark of a removed room, which Back then does not open', async () => {
    vi.spyOn(performance, 'getEntriesByType').mockReturnValueOnce([{ type: 'back_forward' } as never])
    const { about, location } = await open(link, () => ({ name: 'Eve' }), marks.removedInBrowser, marks.removed)
    expect([about, location.href.includes(link.slice(-40))]).toEqual([undefined, false])
  })

  it.runIf(isDueFrom('0.16.0'))(
    'a declined room, which is removed with another, and a new one, which stays',
    async () => {
      for (const [local, kept] of [
        [marks.declined, 0],
        [more.justMade.local, 1],
      ] as const) {
        const { room, done } = await open(link, unasked, { ...local, ...phone })
        await done(room.leave())
        await done(
          roomsOf('trip', { link: (invite) => `/#${invite}` }).remove(link.slice(-40), { acceptDataLoss: true }),
        )
        expect(allRooms().filter(({ unused }) => unused)).toHaveLength(kept)
      }
    },
  )
})
