/** A team's week: a crash of the server, work offline, a colleague that is removed, and a client's link at night. */
import type { Page } from '@playwright/test'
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
  await pastePhotos(ann, 2)
  await showsPhotos(ann, 2)

  let cy = await open('cy', await invite(ann))
  await cy.waitForFunction(() => navigator.serviceWorker.controller)
  await signUp(cy, 'Cy')
  await shows(cy, 'Ann has seen the roof.')
  await expect.poll(() => storedIn(cy)).toMatchObject({ photos: 2 })
  await close(cy)

  let bob = await open('bob', await invite(ann))
  await signUp(bob, 'Bob')
  await write(bob, 'Bob has seen the cellar.')
  await shows(ann, 'Bob has seen the cellar.')
  await showsPhotos(bob, 2)
  await press(ann, 'Lock and edit')
  await shows(bob, 'Ann is editing.')
  await linkedDirectly(ann, bob)

  // Ann holds the lock as the server dies. She saves after one click, and the lock goes on to Bob.
  await field(ann, 'Summary').fill('The roof leaks.')
  await stop('SIGKILL')
  await press(ann, 'Save')
  await press(bob, 'Lock and edit')
  await press(ann, 'Go on without the server')
  await expect(field(bob, 'Summary')).toBeEditable()
  if ((await field(bob, 'Summary').inputValue()) === '') await saveAfterTheLease(ann, bob)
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
  await showsPhotos(cy, 2)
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
  const newPhoto = (await showsPhotos(ann, 3)).at(-1) ?? ''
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
  await showsPhotos(client, 3)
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

/** On a busy machine Ann's lease ends before her click. Her page says so, and has kept her draft. */
async function saveAfterTheLease(ann: Page, bob: Page): Promise<void> {
  await shows(ann, 'Your lock has ended')
  await press(ann, 'Lock and edit')
  await shows(ann, 'You are in line.')
  await press(bob, 'Cancel')
  await shows(bob, 'Ann is editing.')
  await press(bob, 'Lock and edit')
  await press(ann, 'Save')
}
