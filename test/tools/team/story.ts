/** A team's week: a crash of the server, work offline, a colleague that is removed, and a client's link at night. */
import { expect } from '../desk.js'
import { linkedDirectly } from './links.js'
import type { Office } from './office.js'
import {
  close,
  createDocument,
  field,
  invite,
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

export async function liveThroughAWeek({ start, stop, open }: Office): Promise<void> {
  await start()
  const ann = await open('ann', '/')
  await signUp(ann, 'Ann')
  await createDocument(ann, 'Site report')
  const address = ann.url()
  const link = await makeLink(ann)
  await write(ann, 'Ann has seen the roof.')
  await pastePhotos(ann, 19)
  await showsPhotos(ann, 19)

  let cy = await open('cy', await invite(ann))
  await cy.waitForFunction(() => navigator.serviceWorker.controller)
  await signUp(cy, 'Cy')
  await shows(cy, 'Ann has seen the roof.')
  await expect.poll(() => storedIn(cy)).toMatchObject({ photos: 19 })
  await close(cy)

  let bob = await open('bob', await invite(ann))
  await signUp(bob, 'Bob')
  await write(bob, 'Bob has seen the cellar.')
  await shows(ann, 'Bob has seen the cellar.')
  await showsPhotos(bob, 19)
  await press(ann, 'Lock and edit')
  await shows(bob, 'Ann is editing.')
  await linkedDirectly(ann, bob)

  // Ann holds the lock as the server dies. She saves after one click, and the lock goes on to Bob.
  await stop('SIGKILL')
  await press(bob, 'Lock and edit')
  await field(ann, 'Summary').fill('The roof leaks.')
  await press(ann, 'Save')
  await press(ann, 'Go on without the server')
  await expect(field(bob, 'Summary')).toHaveValue('The roof leaks.')
  await saveSummary(bob, 'The roof leaks, and the cellar is dry.')
  await shows(ann, 'the cellar is dry.')
  await write(bob, 'Bob writes without the server.')
  await shows(ann, 'Bob writes without the server.')
  await shows(ann, 'Not connected to the server.')

  cy = await open('cy', '/', { offline: true })
  await cy.getByRole('link', { name: 'Site report' }).click()
  await shows(cy, 'Ann has seen the roof.')
  await write(cy, 'Cy writes on the train.')
  await showsPhotos(cy, 19)
  await close(cy)

  // Bob is removed while his tab holds the lock.
  await start()
  for (const page of [ann, bob]) await shows(page, 'Saved on the server')
  await press(bob, 'Lock and edit')
  await shows(ann, 'Bob is editing.')
  expect((await storedIn(bob)).databases).toBeGreaterThan(0)
  await press(ann, 'Remove Bob')
  await shows(bob, 'you are no longer a member')
  await expect(ann.getByText('bob@example.org')).toBeHidden()
  await press(ann, 'Lock and edit')
  await saveSummary(ann, 'The offer is 9,000.')
  await write(ann, 'Ann writes after the removal.')
  await pastePhotos(ann, 1)
  const newPhoto = (await showsPhotos(ann, 20)).at(-1) ?? ''
  await shows(ann, 'Saved on the server')
  await expect.poll(() => storedIn(bob)).toEqual({ databases: 0, photos: 0 })

  await Promise.all([ann, bob].map(close))
  await stop('SIGTERM')
  await start()
  const client = await open('client', link)
  for (const text of [
    'Site report',
    'The offer is 9,000.',
    'Bob writes without the server.',
    'Ann writes after the removal.',
  ])
    await shows(client, text)
  await showsPhotos(client, 20)
  await expect(field(client, 'Text')).toHaveAttribute('contenteditable', 'false')
  await expect(field(client, 'Text')).not.toContainText('Cy writes')
  cy = await open('cy', address)
  await shows(client, 'Cy writes on the train.')
  await shows(cy, 'Ann writes after the removal.')
  await press(cy, 'Lock and edit')
  await saveSummary(cy, 'The offer is accepted.')
  await shows(client, 'The offer is accepted.')

  bob = await open('bob', address)
  await expect(bob.getByRole('alert')).toHaveText(/you are no longer a member/)
  expect(await (await bob.request.get(newPhoto)).json()).toMatchObject({ error: 'no-access' })
  expect(await (await bob.request.get('/api/account')).json()).toMatchObject({ documents: [] })
}

/** The server and all editors vanish at once. The link still works, and so does the lock. */
export async function outliveAPowerCut({ start, stop, open }: Office): Promise<void> {
  await start()
  let ann = await open('ann', '/')
  await signUp(ann, 'Ann')
  await createDocument(ann, 'Plan')
  const [address, link] = [ann.url(), await makeLink(ann)]
  const bob = await open('bob', await invite(ann))
  await signUp(bob, 'Bob')
  await press(bob, 'Lock and edit')
  await saveSummary(bob, 'Before the power cut')
  await write(bob, 'The last line')
  await shows(bob, 'Saved on the server')
  const login = await ann.context().cookies()
  await stop('SIGKILL')
  await Promise.all([ann, bob].map((page) => page.context().close()))

  await start()
  const client = await open('client', link)
  for (const text of ['Before the power cut', 'The last line']) await shows(client, text)
  ann = await open('ann-at-home', 'about:blank')
  await ann.context().addCookies(login)
  await ann.goto(address)
  await press(ann, 'Lock and edit')
  await expect(field(ann, 'Summary')).toHaveValue('Before the power cut')
  await saveSummary(ann, 'After the power cut')
  await shows(client, 'After the power cut')
}
