/** A replaced link and a deleted room, in Chromium with the installed package. */
import { EventEmitter, once } from 'node:events'
import process from 'node:process'
import type { Page } from '@playwright/test'
import { it } from 'vitest'
import type * as entry from '../../src/app/index.js'
import type * as guests from '../../src/guests/index.js'
import type * as core from '../../src/index.js'
import type { Room } from '../../src/index.js'
import type { Versions } from '../../src/versions/index.js'
import { stoppable } from '../browser/stoppable.js'
import { everyNth, isThorough } from '../thorough.js'
import { statusOf } from './bar.js'
import { askToReplace, expect, newLinkOf, paste, press, replaceLink, saved, serveDoorApp } from './door-app.js'

declare const [room, app, versions, finish, rooms]: [Room, typeof entry, Versions, () => Promise<boolean>, entry.Rooms]
declare function append(document: string, text: string): Promise<string>
declare const [roomAddress, serveGuests, visit]: [
  typeof core.roomAddress,
  typeof guests.serveGuests,
  typeof guests.visit,
]

const begin = serveDoorApp()
const isTold = (page: Page, text = 'This link was replaced') => expect(page.getByRole('dialog')).toContainText(text)
const hasTitle = (page: Page, title: string) => expect(page.getByLabel('Title')).toHaveValue(title)
const isPassRequest = (body: string | null): boolean => /"type":"pass".*"next"/.test(body ?? '')

it('a replaced link keeps content, names, seats and versions, and the old one says why it shows nothing', async () => {
  const { ann, first, open } = await begin()
  await ann.evaluate(() => versions.save('first draft'))
  const otherTab = await open(first, ann.context())
  await saved(otherTab)
  await press(ann, 'Later')
  const firstCauses = [ann, otherTab].map((page) =>
    page.evaluateHandle(() => {
      const first: { cause?: string | null } = {}
      app.observeSummary(room).subscribe(({ cause }) => (first.cause ??= cause))
      return first
    }),
  )
  await Promise.all(firstCauses)
  const link = await replaceLink(ann)
  expect(link).toMatch(new RegExp(`${first.slice(-40)}-[\\da-f]{32}$`))
  await expect(ann).toHaveURL(link)
  await expect(otherTab).toHaveURL(link)
  for (const first of await Promise.all(firstCauses)) expect((await first.jsonValue()).cause).not.toBe('noServer')

  const stranger = await open(first)
  await isTold(stranger)
  await expect(stranger).toHaveTitle('RemovedError user')
  await expect(stranger.getByRole('button', { name: /I am|Go on in a copy/ })).toHaveCount(0)

  const phone = await open(link)
  await press(phone, 'I am Ann')
  await hasTitle(phone, 'Plans')
  await expect(phone.getByText('Seat 1 of 1')).toBeVisible()
  expect(await phone.evaluate(async () => (await versions.list()).map(({ label }) => label))).toContain('first draft')
  await phone.getByLabel('Title').fill('Later plans')
  for (const page of [ann, otherTab]) await hasTitle(page, 'Later plans')

  // An old link from a chat leads a member in too.
  const second = await ann.evaluate(() => app.replaceLink(room))
  const fromChat = await open(link, ann.context())
  await saved(fromChat)
  await expect(fromChat).toHaveURL(second)

  // So does one that his browser has never had, also in an app that waits for the room.
  const tablet = await open(second)
  await press(tablet, 'I am Ann')
  await saved(tablet)
  await tablet.goto('about:blank')
  const waiting = (url: string): string => url.replace('#', '&ready#')
  await tablet.goto(waiting(link))
  await hasTitle(tablet, 'Later plans')
  await saved(tablet)
  await expect(tablet).toHaveURL(waiting(second))
})

it.runIf(isThorough && process.platform !== 'win32')(
  'a killed browser keeps its new link, until she removes the room',
  async () => {
    const { first, enter, open, startBrowser } = await begin()
    const context = await startBrowser('killed')
    const browser = await stoppable(context)
    const link = await replaceLink(await enter('Ben', first, context))
    await browser.kill()

    const ben = await open(first, await startBrowser('killed'))
    await expect(ben).toHaveURL(link)
    await hasTitle(ben, 'Plans')
    await saved(ben)

    await ben.evaluate(() => app.forgetRoom(room, { acceptDataLoss: true }))
    await expect(ben.evaluate(() => app.replaceLink(room))).rejects.toThrow('RoomLeftError')
    await ben.goto('about:blank')
    await ben.goto(first)
    await isTold(ben)
  },
)

it.runIf(isThorough)(
  'her status does not quote the refusal of an upload under way, and the observable link follows',
  async () => {
    const { ann } = await begin()
    const steps = new EventEmitter()
    const [uploads, changed, answered] = [once(steps, 'upload'), once(steps, 'changed'), once(steps, 'answer')]
    await ann.route(/comity-mailbox/, async (route) => {
      const body = route.request().postData()
      if (!isPassRequest(body)) {
        if (body?.includes('"type":"put"')) await Promise.all([steps.emit('upload'), changed])
        return route.continue()
      }
      const response = await route.fetch()
      await Promise.all([steps.emit('changed'), answered])
      await route.fulfill({ response })
    })
    const causes = await ann.evaluateHandle(() => {
      const seen = new Set<string | null>()
      app.observeInviteLink(room).subscribe((link) => (document.title = link))
      app.observeSummary(room).subscribe(({ cause, error }) => Object(error).reason === 'denied' && seen.add(cause))
      return seen
    })
    const causesOfRefusal = () => causes.evaluate((seen) => [...seen])
    await ann.getByLabel('Title').fill('Later plans')
    await askToReplace(ann)
    await uploads
    await press(ann, 'Replace it')
    await expect.poll(causesOfRefusal).not.toEqual([])
    steps.emit('answer')
    await expect(ann).toHaveTitle(await newLinkOf(ann))
    await saved(ann)
    expect(await causesOfRefusal()).toEqual(['connecting'])
  },
)

const kinds = everyNth(['ignores', 'obeys'], 2)

it.each(kinds)('a page that %s its refusal gets no later write, and loses its lock', async (kind) => {
  const { ann, first, enter, newBrowser } = await begin()
  const context = await newBrowser()
  const eve = await enter('Eve', first, context)
  await expect.poll(() => eve.evaluate(() => room.members.current.map(({ link }) => link))).toContain('webrtc')
  await eve.evaluate(() => room.locks.acquire('pen', { lease: 5_000 }).then(() => {}))
  // Such a page never learns the verdict, so it keeps its direct links.
  if (kind === 'ignores') await context.route(/comity-mailbox/, (route) => route.abort())
  await replaceLink(ann)
  await ann.getByLabel('Title').fill('Not for Eve')
  await ann.evaluate(() => room.locks.request('pen', () => {}))
  await saved(ann)
  if (kind === 'obeys') await isTold(eve)
  await hasTitle(eve, 'Plans')
})

const queries = everyNth(['', '&boards'], 2)

it.each(queries)('an offline member is told, and his work arrives with the new link%s', async (query) => {
  const { ann, first, home, enter, open } = await begin({ query })
  const away = await enter('Ben', first)
  const context = away.context()
  await ann.goto('about:blank')
  await context.setOffline(true)
  await away.getByLabel('Text').fill('Written on the train')
  await expect(statusOf(away)).toContainText('Only on this device')
  await away.evaluate(() => finish())
  await away.close()
  await ann.goto(first)
  await saved(ann)
  const link = await replaceLink(ann)
  await expect(ann).toHaveURL(link)

  await context.setOffline(false)
  const ben = await open(query ? first : home, context)
  await isTold(ben, 'Your work stays on this device until then.')
  await expect(statusOf(ben)).toContainText('This link was replaced')
  await paste(ben, first)
  await isTold(ben, 'That link no longer works.')
  await paste(ben, link.slice(0, -5))
  await isTold(ben, 'This invite link is incomplete.')
  await paste(ben, `Here it is:\n> ${link.slice(0, -33)}–${link.slice(-32, -20)}\n> ${link.slice(-20)}.`)
  await expect(ann.getByLabel('Text')).toHaveValue('Written on the train')
  await expect(ben.getByText('Seat 2 of 2')).toBeVisible()
  await saved(ben)
  if (query) expect(link).toContain(await ben.evaluate(() => rooms.current[0]?.invite))
})

it('no typed letter is lost while the link is replaced, and the address bar takes the new link', async () => {
  const { ann, first, enter } = await begin()
  const ben = await enter('Ben', first)
  const words = 'She types these words under a lock, before and after the link changes.'
  await ann.getByLabel('Text').pressSequentially(words.slice(0, 10))
  const typing = ann.getByLabel('Text').pressSequentially(words.slice(10), { delay: 80 })
  const link = await ann.evaluate(() => app.replaceLink(room))
  await isTold(ben)
  await typing
  expect(await ann.evaluate(() => finish())).toBe(true)
  await saved(ann)
  await ben.goto(link)
  await expect(ben.getByLabel('Text')).toHaveValue(words)
})

it.runIf(isThorough)(
  'a tab that closes before the answer locks no member out, and of two members one wins',
  async () => {
    const { ann, first, home, enter, open } = await begin()
    const context = ann.context()
    await ann.routeWebSocket(/./, () => {})
    await ann.reload()
    const answered = new Promise((resolve) =>
      ann.route(/comity-mailbox/, (route) =>
        isPassRequest(route.request().postData()) ? route.fetch().then(resolve) : route.continue(),
      ),
    )
    await askToReplace(ann)
    await press(ann, 'Replace it')
    await answered
    await ann.close()
    const again = await open(home, context)
    const link = await newLinkOf(again)
    expect(link).not.toBe(first)

    const pages = [again, await enter('Ben', link)]
    const held: (() => Promise<void>)[] = []
    for (const page of pages)
      await page.route(/comity-mailbox/, async (route) => {
        if (!isPassRequest(route.request().postData())) return route.continue()
        if (held.length === 2) await route.continue()
        else if (held.push(() => route.continue()) === 2) await Promise.all(held.map((send) => send()))
      })
    const outcomes = await Promise.all(
      pages.map((page) => page.evaluate(() => app.replaceLink(room).catch(({ reason }) => reason as string))),
    )
    const loser = pages[outcomes.indexOf('user')] as Page
    await isTold(loser)
    await Promise.all([loser.waitForEvent('load'), paste(loser, outcomes.find((one) => one !== 'user') as string)])
    await hasTitle(loser, 'Plans')

    // The manual's sample.
    expect(await loser.evaluate('replaceAndDelete()')).toMatch(/#invite=[\da-f]{40}-[\da-f]{32}$/)
    await isTold(loser, 'This room was deleted for everyone')
  },
)

it('a deleted room leaves no content on the server, and its members go on in a copy', async () => {
  const { ann, first, enter, open, sizes } = await begin()
  await ann.evaluate(() => versions.save('first draft'))
  await ann.evaluate(() => append('plan', 'Porto'))
  await saved(ann)
  await ann.goto('about:blank')
  const ben = await enter('Ben', first)
  await ben.getByLabel('Title').fill('Our plans')
  await ben.evaluate(() => Promise.all([append('plan', ' in May'), append('notes', 'Boots')]))
  await saved(ben)
  await ben.goto('about:blank')
  // Ann's browser gets his text with the box, and opens neither document.
  await ann.goto(first)
  await hasTitle(ann, 'Our plans')
  await saved(ann)
  await ann.reload()
  await saved(ann)
  const eve = await enter('Eve', first)
  await ann.getByLabel('Title').focus()
  expect(sizes().length).toBeGreaterThan(2)
  await press(eve, 'Menu')
  await press(eve, 'Delete for everyone')
  await press(eve, 'Delete it')
  for (const page of [eve, ann]) await isTold(page, 'This room was deleted for everyone')
  // Ann was in her field, and types on.
  await ann.keyboard.type('more words\n')
  await expect(ann.getByRole('dialog')).toBeFocused()
  const left = sizes()
  expect(left).toEqual(['deleted'.length])
  await ben.goto(first)
  await isTold(ben, 'This browser keeps its copy')
  await expect.poll(() => ben.evaluate(() => room.error?.name)).toBe('RemovedError')
  expect(sizes()).toEqual(left)

  await ann.context().setOffline(true)
  await press(ann, 'Go on in a copy')
  await isTold(ann, 'You are offline. The copy waits for the server')
  await ann.context().setOffline(false)
  await expect(ann).not.toHaveURL(first)
  await expect(ann.getByText('Seat 1 of 3')).toBeVisible()
  await saved(ann)
  const inCopy = await open(ann.url(), ben.context())
  await hasTitle(inCopy, 'Our plans')
  await expect(inCopy.getByText('Seat 2 of 3')).toBeVisible()
  const texts = await inCopy.evaluate(() => Promise.all([append('plan', ''), append('notes', '')]))
  expect(texts).toEqual(['Porto in May', 'Boots'])

  await press(ann, 'Menu')
  const original = ann.getByRole('listitem').filter({ hasText: 'This room was deleted for everyone' })
  await original.getByRole('button', { name: 'Remove' }).click()
  await expect(original).toContainText('This may be the last copy')
})

it.runIf(isThorough)('a copy has the work that a shut-out member could not send', async () => {
  const { ann, first, enter } = await begin()
  const eve = await enter('Eve', first)
  await ann.goto('about:blank')
  await replaceLink(eve)
  // She types before the page has heard why the server refuses it.
  let tell = (): void => {}
  const told = new Promise<void>((resolve) => (tell = resolve))
  await ann.route(/comity-mailbox/, async (route) => {
    if (route.request().postData()?.includes('"type":"pass"')) await told
    await route.continue()
  })
  await ann.goto(first)
  await ann.getByLabel('Title').fill('Typed at the door')
  tell()
  await press(ann, 'Go on in a copy')
  await expect(ann).not.toHaveURL(first)
  await hasTitle(ann, 'Typed at the door')
  await saved(ann)
})

it('a page with only the address changes nothing, and a replaced link and its tickets stay dead after a restart', async () => {
  const { ann, first, home, open, enter, restart } = await begin()
  const server = new URL(home).searchParams.get('server') ?? ''
  const address = await ann.evaluate((secret) => roomAddress('notes', secret), first.slice(-40))
  const stranger = await enter('Sam', home)
  for (const next of [null, 'a'.repeat(32)]) {
    const request = [`${server.replace('ws', 'http')}?comity-mailbox=1`, { type: 'pass', room: address, next }] as const
    const send = async ([url, head]: typeof request): Promise<number> =>
      (await fetch(url, { method: 'POST', body: `${JSON.stringify(head)}\n` })).status
    expect(await stranger.evaluate(send, request)).toBe(403)
  }
  const eve = await enter('Eve', first)
  const ticket = await eve.evaluate(() => serveGuests(room).invite())
  await askToReplace(ann)
  await expect(ann.getByText('so do the links of all guests')).toBeVisible()
  await press(ann, 'Replace it')
  const link = await newLinkOf(ann)
  await isTold(eve)

  await restart({ revocable: false })
  await isTold(await open(first))
  const phone = await open(link)
  await press(phone, 'I am Ann')
  await hasTitle(phone, 'Plans')
  await phone.evaluate(() => void serveGuests(room))
  const knock = ([ticket, signaling]: readonly [string, string]): Promise<unknown> =>
    visit(ticket, { signaling }).catch(({ reason }) => reason)
  expect(await stranger.evaluate(knock, [ticket, server] as const)).toBe('revoked')
})

it.runIf(isThorough)(
  'a server with revocable: false gives the menu no such entries, and the calls say why',
  async () => {
    const { ann, first } = await begin({ revocable: false })
    const asked = ann.waitForResponse((response) => Boolean(response.request().postData()?.includes('"type":"pass"')))
    await press(ann, 'Menu')
    await asked
    expect(await ann.evaluate(() => app.replaceLink(room).catch(({ message }) => message))).toContain(
      'revocable: false',
    )
    await expect(ann.getByRole('button', { name: /Replace the link|Delete for everyone/ })).toHaveCount(0)
    await ann.reload()
    await saved(ann)
    await expect(ann).toHaveURL(first)
  },
)
