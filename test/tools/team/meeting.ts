/** The summary's lock after a meeting, and while the server is down. */
import type { Page } from '@playwright/test'
import { expect } from '../desk.js'
import { linkedDirectly } from './links.js'
import type { Office } from './office.js'
import {
  close,
  createDocument,
  field,
  follow,
  invite,
  makeLink,
  press,
  saveSummary,
  shows,
  signUp,
  write,
} from './people.js'

/** Three laptops close at once, and a fourth gets the lock. Then two people go on without the server, and lose nothing. */
export async function endAMeeting({ start, stop, open, freeze }: Office): Promise<void> {
  await start()
  const ann = await open('ann', '/')
  await signUp(ann, 'Ann')
  await createDocument(ann, 'Minutes')
  const [link, forDee, forEd] = [await makeLink(ann), await invite(ann), await invite(ann)]
  const bob = await open('bob', `${await invite(ann)}).`)
  await signUp(bob, 'Bob')
  const cy = await open('cy', `${await invite(ann)}%20`)
  await signUp(cy, 'Cy')
  await press(bob, 'Lock and edit')
  for (const page of [ann, cy]) await shows(page, 'Bob is editing.')
  await freeze(ann, bob, cy)

  const dee = await open('dee', `${forDee}?utm_source=mail`)
  await signUp(dee, 'Dee')
  await press(dee, 'Lock and edit')
  await saveSummary(dee, 'Saved the next morning')
  const ed = await open('ed', `${forEd}.`)
  await signUp(ed, 'Ed')
  await shows(ed, 'Saved the next morning')
  await write(ed, 'Ed has arrived.')
  await shows(dee, 'Ed has arrived.')
  await shows(ed, 'Saved on the server')
  await linkedDirectly(dee, ed)

  await stop('SIGTERM')
  await write(dee, 'Dee types on.')
  await shows(ed, 'Dee types on.')
  await press(ed, 'Lock and edit')
  await shows(ed, 'a colleague elsewhere may change the summary')
  await press(ed, 'Go on without the server')
  await shows(dee, 'Ed is editing.')
  await press(dee, 'Lock and edit')
  await shows(dee, 'You are in line.')
  await saveSummary(ed, 'Ed saves without the server')
  await expect(field(dee, 'Summary')).toHaveValue('Ed saves without the server')
  await saveSummary(dee, 'Dee saves without the server')
  await write(ed, 'Ed types on.')
  await shows(dee, 'Ed types on.')

  await start()
  for (const page of [dee, ed]) await shows(page, 'Saved on the server')
  await freeze(ed)
  await dee.goto(link)
  for (const text of ['View only', 'Dee saves without the server', 'Dee types on.', 'Ed types on.'])
    await shows(dee, text)
}

/**
 * A draft outlasts a reload and a take-over, and replaces no later summary unasked. A summary that was saved on a train
 * is shown beside that of the office.
 */
export async function keepEachSummary({ start, stop, open }: Office): Promise<void> {
  await start()
  let ann = await open('ann', '/')
  await signUp(ann, 'Ann')
  await createDocument(ann, 'Offer')
  const address = ann.url()
  let bob = await open('bob', await invite(ann))
  await signUp(bob, 'Bob')
  await press(ann, 'Lock and edit')
  await field(ann, 'Summary').fill('Half a thought')
  await shows(ann, 'Your draft is only on this device.')
  await ann.reload()
  await expect(field(ann, 'Summary')).toHaveValue('Half a thought')
  await press(ann, 'Lock and edit')
  await shows(bob, 'Ann is editing.')
  await press(bob, 'Lock and edit')
  await press(bob, 'Take over')
  await expect(field(bob, 'Summary')).toHaveValue('Half a thought')
  await saveSummary(bob, 'A whole thought')
  for (const text of ['A whole thought', 'Saved on the server']) await shows(ann, text)
  await outdateADraft(ann, bob)
  await close(ann)

  await stop('SIGKILL')
  await press(bob, 'Lock and edit')
  await press(bob, 'Go on without the server')
  await saveSummary(bob, 'From the train')
  await close(bob)
  await start()
  ann = await open('ann', address)
  await press(ann, 'Lock and edit')
  await saveSummary(ann, 'From the office')

  bob = await open('bob', '/')
  await shows(bob, 'Has two summaries')
  await follow(bob, 'Offer')
  for (const text of ['From the office', 'From the train']) await shows(bob, text)
  await press(bob, 'Edit this one')
  await press(bob, 'Save')
  await shows(ann, 'From the train')
  await expect(bob.getByText('Another summary')).toBeHidden()
}

/** Bob saves a summary while Ann has a draft. Neither his take-over nor her "Save" replaces it before she has answered. */
async function outdateADraft(ann: Page, bob: Page): Promise<void> {
  const question = 'Your draft may lack changes of the summary above'
  await press(ann, 'Lock and edit')
  await field(ann, 'Summary').fill('Her old draft')
  await ann.reload()
  await press(bob, 'Lock and edit')
  await saveSummary(bob, 'His newer text')
  await press(ann, 'Lock and edit')
  await shows(bob, 'Ann is editing.')
  await press(bob, 'Lock and edit')
  await press(bob, 'Take over')
  await expect(field(bob, 'Summary')).toHaveValue('His newer text')
  await press(bob, 'Cancel')
  await shows(ann, question)
  await press(ann, 'Lock and edit')
  await expect(ann.getByRole('button', { name: 'Save', exact: true })).toBeDisabled()
  await press(ann, 'Keep both')
  await press(ann, 'Save')
  await shows(bob, 'His newer text Her old draft')
  await shows(ann, 'Saved on the server')

  // The app of 0.16.0 has stored a draft as its text alone.
  await ann.evaluate(
    (key) => localStorage.setItem(key, 'A draft without a base'),
    `draft/${ann.url().split('/').at(-1)}`,
  )
  await ann.reload()
  await shows(ann, question)
  await press(ann, 'Go on with my draft')
  await press(ann, 'Lock and edit')
  await press(ann, 'Save')
  await shows(bob, 'A draft without a base')
  await shows(ann, 'Saved on the server')
}
