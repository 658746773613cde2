/** A team's month: people leave and forget passwords, laptops return, and a backup is restored. */
import { execFileSync } from 'node:child_process'
import { cpSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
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

/** Bob administers, and Ann owns the budget. */
export async function liveThroughAMonth({ start, open }: Office): Promise<void> {
  await start()
  const bob = await open('bob', '/')
  await signUp(bob, 'Bob')
  await createDocument(bob, 'Welcome')
  const ann = await open('ann', await invite(bob))
  await signUp(ann, 'Ann')
  await press(ann, 'Leave')
  await shows(ann, 'you are no longer a member')
  await createDocument(ann, 'Budget')
  const [address, oldLink] = [ann.url(), await makeLink(ann)]
  await pastePhotos(ann, 1)
  let dee = await open('dee', await invite(ann))
  await signUp(dee, 'Dee')
  let cy = await open('cy', await invite(ann))
  await signUp(cy, 'Cy')
  await cy.waitForFunction(() => navigator.serviceWorker.controller)
  await close(cy)

  cy = await open('cy', address, { offline: true })
  await write(cy, 'Cy writes on the train.')
  await follow(cy, 'My documents')
  await shows(cy, 'Not sent yet')
  expect(await answer(cy, 'Log out', null)).toContain('Budget: not sent yet')
  await close(cy)

  // Ann's page does not learn of her suspension from the routes, so only the room can cut it off.
  await ann.evaluate(() => Object.assign(window, { fetch: () => Promise.reject(new TypeError('blocked')) }) && null)
  await press(ann, 'Lock and edit')
  await shows(dee, 'Ann is editing.')
  await follow(bob, 'My documents')
  await follow(bob, 'Accounts')
  const row = (name: string) => bob.getByRole('group', { name, exact: true })
  await press(row('Ann'), 'Suspend')
  await shows(bob, 'Ann is suspended.')
  await shows(ann, 'The server does not let you into this document')
  await ann.reload()
  await logIn(ann, 'Ann')
  await shows(ann, 'This account is suspended')
  await ann.goto(oldLink)
  await shows(ann, 'This link has ended')
  await row('Ann').getByRole('combobox').selectOption({ label: 'Bob (bob@example.org)' })
  await shows(bob, 'Bob now owns the documents of Ann.')

  await press(dee, 'Lock and edit')
  await field(dee, 'Summary').fill("Dee's draft")
  await answer(row('Dee'), 'New password', 'a brand new password')
  await logIn(dee, 'Dee')
  await shows(dee, 'Invalid email or password')
  await logIn(dee, 'Dee', 'a brand new password')
  await shows(dee, 'Your draft')
  await press(dee, 'Lock and edit')
  await press(dee, 'Save')
  await shows(dee, 'Saved on the server')
  await close(dee)

  cy = await open('cy', '/')
  await press(cy, 'Log out')
  await shows(cy, 'I am new here')
  await expect.poll(() => storedIn(cy)).toEqual({ databases: 0, photos: 0 })
  await close(cy)
  await bob.goto(address)
  for (const text of ['Cy writes on the train.', "Dee's draft"]) await shows(bob, text)
  const client = ann
  await client.goto(await makeLink(bob))
  await shows(client, 'Budget')
  await answer(bob, 'Rename', 'Old figures')
  for (const page of [bob, client]) await shows(page, 'Old figures')

  const [photo = ''] = await showsPhotos(bob, 1)
  await press(bob, 'Delete')
  await shows(client, 'This link has ended')
  await shows(bob, 'This document was deleted')
  dee = await open('dee', address)
  await shows(dee, 'This document was deleted')
  await expect.poll(() => storedIn(dee)).toEqual({ databases: 0, photos: 0 })
  await refused(dee.request.get(photo), 403, 'no-access')
  await follow(dee, 'My documents')
  await shows(dee, 'You have no documents yet.')
}

/** A logout ends the session whatever else fails, and the next account in that browser gets nothing of the last. */
export async function shareABrowser({ url, start, stop, open }: Office): Promise<void> {
  await start()
  const page = await open('desk', '/')
  await page.waitForFunction(() => navigator.serviceWorker.controller)
  await signUp(page, 'Ann')
  await createDocument(page, 'For all')
  const invitation = await invite(page)
  await createDocument(page, 'Salaries')
  const address = page.url()
  await pastePhotos(page, 1)
  const [photo = ''] = await showsPhotos(page, 1)
  await shows(page, 'Saved on the server')

  async function expectNothingOfAnn(): Promise<void> {
    await page.goto(address)
    await shows(page, 'You have no access')
    expect(await page.evaluate(async (url) => (await fetch(url)).status, photo)).toBe(403)
    expect(await page.evaluate(() => JSON.stringify(localStorage))).not.toMatch(/Salaries|A raise/)
  }

  // The second tab cannot start a worker, so its `forget` fails.
  const second = await page.context().newPage()
  await second.addInitScript('window.Worker = undefined')
  await second.goto('/')
  await press(second, 'Log out')
  await shows(page, 'I am new here')
  await refused(page.request.get('/api/account'), 401, 'no-login')
  await second.close()
  await page.goto('/')
  await expect.poll(() => storedIn(page)).toEqual({ databases: 0, photos: 0 })
  await page.goto(invitation)
  await page.reload()
  await signUp(page, 'Bob')
  await expectNothingOfAnn()

  // The tab closes before the server has heard of this logout.
  const cookie = (await page.context().cookies()).map(({ name, value }) => `${name}=${value}`).join('; ')
  const statusOfCopy = async () => (await fetch(`${url}/api/account`, { headers: { cookie } })).status
  await stop('SIGKILL')
  await follow(page, 'My documents')
  await press(page, 'Log out')
  await shows(page, 'I am new here')
  await page.goto('about:blank')
  await start()
  for (const route of ['/api/account', photo]) await refused(page.request.get(route), 401, 'no-login')
  expect(await statusOfCopy()).toBe(200)
  await page.goto(address)
  await expect.poll(statusOfCopy).toBe(401)

  // Ann's next login ends without a logout.
  await logIn(page, 'Ann')
  await showsPhotos(page, 1)
  await press(page, 'Lock and edit')
  await field(page, 'Summary').fill('A raise')
  await page.context().clearCookies()
  await page.goto('/')
  const [warning] = await Promise.all([page.waitForEvent('dialog'), logIn(page, 'Bob')])
  expect(warning.message()).toContain('unsaved text of ann@example.org')
  await shows(page, 'For all')
  await expectNothingOfAnn()
  await expect.poll(() => storedIn(page)).toEqual({ databases: 0, photos: 0 })
}

/** A restore loses a document, and the browser that has it still shows its text. */
export async function outliveARestore({ app, data, start, stop, open }: Office): Promise<void> {
  await start()
  const ann = await open('ann', '/')
  await signUp(ann, 'Ann')
  await stop('SIGTERM')
  cpSync(data, `${data}-backup`, { recursive: true })
  await start()
  await createDocument(ann, 'After the backup')
  await press(ann, 'Lock and edit')
  await saveSummary(ann, 'Its summary')
  await write(ann, 'Its text')
  await shows(ann, 'Saved on the server')
  await stop('SIGKILL')
  rmSync(data, { recursive: true, force: true })
  renameSync(`${data}-backup`, data)
  execFileSync(process.execPath, [join(app, 'node_modules/.bin/comity'), 'restore', join(data, 'rooms')])
  await start()

  await shows(ann, 'The server no longer lists this document')
  await ann.goto('/')
  await shows(ann, 'Only on this device')
  expect(await answer(ann, 'Log out', null)).toContain('After the backup: only on this device')
  await follow(ann, 'After the backup')
  await expect(field(ann, 'Text')).toHaveValue('Its summary\n\nIts text\n')
  await press(ann, 'Delete from this device')
  await expect.poll(() => storedIn(ann)).toEqual({ databases: 0, photos: 0 })
}
