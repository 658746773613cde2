/** Each screen of a team's app says what is true. */
import { basename } from 'node:path'
import type { Page } from '@playwright/test'
import { expect } from '../desk.js'
import type { Office } from './office.js'
import {
  answer,
  close,
  createDocument,
  field,
  follow,
  invite,
  logIn,
  makeLink,
  password,
  pastePhotos,
  press,
  saveSummary,
  shows,
  showsPhotos,
  signUp,
  storedIn,
  write,
} from './people.js'
import { refused } from './routes.js'

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true })
const statusIn = (page: Page, url: string): Promise<number> =>
  page.evaluate(async (to) => (await fetch(to)).status, url)

/** A photo is taken out, and Ann logs out on a train. Neither leaves a way in. */
export async function leaveNoWayIn({ start, open }: Office): Promise<void> {
  await start()
  let ann = await open('ann', '/')
  await ann.waitForFunction(() => navigator.serviceWorker.controller)
  await signUp(ann, 'Ann')
  await createDocument(ann, 'Roof')
  await pastePhotos(ann, 2)
  const [gone = '', kept = ''] = await showsPhotos(ann, 2)
  const client = await open('client', await makeLink(ann))
  const [goneTile = '', keptTile = ''] = await showsPhotos(client, 2)
  await press(ann.locator('figure').first(), 'Take the photo out')
  await showsPhotos(client, 1)
  await close(client)
  for (const url of [goneTile, goneTile.replace('_small', ''), gone])
    await refused(ann.request.get(url), 404, 'not-found')
  expect((await ann.request.get(keptTile)).status()).toBe(200)
  await expect.poll(() => statusIn(ann, gone)).toBe(404)
  await shows(ann, 'Saved on the server')
  await close(ann)

  ann = await open('ann', '/', { offline: true })
  await press(ann, 'Log out')
  await shows(ann, 'I am new here')
  await expect(ann.getByRole('status')).toBeHidden()
  await expect.poll(() => storedIn(ann)).toEqual({ databases: 0, photos: 0 })
  await close(ann)

  // No page of the app runs in this browser, so the server has not heard of the logout.
  const next = await open('ann', '/api/account')
  await expect(next.locator('body')).toContainText('no-login')
  expect((await next.context().cookies()).map(({ name }) => name)).toEqual(['better-auth.session_token'])
  for (const url of [kept, '/api/auth/get-session', '/api/users']) expect(await statusIn(next, url)).toBe(401)
  const data = { currentPassword: password, newPassword: password }
  await refused(next.request.post('/api/auth/change-password', { data }), 401, 'no-login')
}

/** A document that the browser lacks does not look empty, and an empty one that it has opens. */
export async function missADocument({ start, stop, open }: Office): Promise<void> {
  await start()
  const ann = await open('ann', '/')
  await signUp(ann, 'Ann')
  await createDocument(ann, 'Report')
  await write(ann, 'Its text')
  await shows(ann, 'Saved on the server')
  await close(ann)
  const phone = await open('phone', '/')
  await phone.setViewportSize({ width: 390, height: 800 })
  await phone.waitForFunction(() => navigator.serviceWorker.controller)
  await logIn(phone, 'Ann')
  await shows(phone, 'Report')
  await createDocument(phone, 'Blank')
  await follow(phone, 'My documents')

  await stop('SIGTERM')
  await follow(phone, 'Blank')
  await write(phone, 'A first line')
  await follow(phone, 'My documents')
  await follow(phone, 'Report')
  await shows(phone, 'This document is not on this device yet.')
  await phone.reload()
  await shows(phone, 'This document is not on this device yet.')
  await expect(field(phone, 'Text')).toBeHidden()
  await start()
  await shows(phone, 'Its text')
}

/** The summary takes the focus unless the user has gone on elsewhere, and no field cuts a paste. */
export async function typeASummary({ start, open }: Office): Promise<void> {
  await start()
  const ann = await open('ann', '/')
  await signUp(ann, 'Ann')
  await field(ann, 'Title').focus()
  await ann.keyboard.insertText('x'.repeat(121))
  await press(ann, 'Create')
  await shows(ann, 'A title has 1 to 120 characters.')
  await createDocument(ann, 'Offer')
  const summary = field(ann, 'Summary')
  await press(ann, 'Lock and edit')
  await saveSummary(ann, 'Start')
  await press(ann, 'Lock and edit')
  await expect(summary).toBeFocused()
  const long = ' word'.repeat(1000)
  await ann.keyboard.insertText(long)
  await expect(summary).toHaveValue(`Start${long}`)
  await shows(ann, 'A summary has at most 4,000 characters. Shorten yours by 1,005 to save it.')
  await expect(button(ann, 'Save')).toBeDisabled()

  const bob = await open('bob', await invite(ann))
  await signUp(bob, 'Bob')
  await press(bob, 'Lock and edit')
  await press(bob, 'Take over')
  await expect(field(bob, 'Summary')).toBeFocused()
  await expect(field(bob, 'Summary')).toHaveValue('Start')
  await expect(summary).toHaveValue(`Start${long}`)

  await press(ann, 'Lock and edit')
  await shows(ann, 'You are in line.')
  await write(ann, 'While she waits')
  await press(bob, 'Cancel')
  await expect(summary).toBeEditable()
  await expect(field(ann, 'Text')).toBeFocused()

  await ann.evaluate(() => {
    for (let size = 2 ** 23; size >= 1000; size /= 2) {
      try {
        localStorage.setItem(`filler/${size}`, 'x'.repeat(size))
      } catch {
        // Each size that still fits is stored.
      }
    }
  })
  await summary.focus()
  await ann.keyboard.insertText(long)
  await shows(ann, 'This browser has no room for that text')
  await saveSummary(ann, 'x'.repeat(4000))
  await shows(bob, 'x'.repeat(4000))
}

/** Invitations, the list of people, and the ends of a login. */
export async function comeAndGo({ start, open }: Office): Promise<void> {
  await start()
  const ann = await open('ann', '/')
  await signUp(ann, 'Ann')
  const path = await createDocument(ann, 'Plan')
  const [address, invitation] = [ann.url(), await invite(ann)]
  const used = 'This invitation is used or has ended.'
  const bob = await open('bob', '/')
  await press(bob, 'I am new here')
  await shows(bob, 'A new account needs an invitation link.')
  await expect(field(bob, 'Name')).toBeHidden()
  await bob.goto(invitation)
  await signUp(bob, 'Bob')
  await expect(field(ann, 'Invitation link')).toBeHidden()
  await bob.goBack()
  await shows(bob, 'Shared with you')
  await bob.goto(invitation)
  await shows(bob, used)
  await expect(button(bob, 'Join the document')).toBeHidden()

  const admin = await open('admin', invitation)
  await shows(admin, used)
  await expect(field(admin, 'Name')).toBeHidden()
  await logIn(admin, 'Ann')
  await follow(admin, 'My documents')
  await follow(admin, 'Accounts')
  const account = admin.getByRole('group', { name: 'Bob', exact: true })
  const line = ann.locator('.row', { hasText: 'bob@example.org' })
  await bob.goto('/')
  await expect(line).toBeVisible()
  await expect(line).not.toContainText('here')
  await press(account, 'Suspend')
  await expect(line).toContainText('suspended')
  await shows(bob, 'The administrator has suspended your account.')
  await press(account, 'Let in again')
  await expect(line).not.toContainText('suspended')
  await logIn(bob, 'Bob')
  await shows(bob, 'My documents')

  await answer(account, 'New password', 'a brand new password')
  await shows(bob, 'Your account has a new password.')
  await logIn(bob, 'Bob', 'a brand new password')
  await shows(bob, 'My documents')
  await bob.context().clearCookies({ name: 'better-auth.session_token' })
  await bob.goto(address)
  await shows(bob, 'Your login has expired.')
  await logIn(bob, 'Bob', 'a brand new password')

  await expect(line).toContainText('here')
  await press(bob, 'Leave')
  // The server takes seconds to cut a member off, and lists it no longer from their start.
  const ended = async () => (await (await bob.request.get('/api/account')).json()).ended
  await expect.poll(ended).toEqual([basename(path)])
  expect((await (await ann.request.get(`${path}/sharing`)).json()).people).toMatchObject([{ name: 'Ann' }])
  await expect(line).toBeHidden()
}
