/** People use examples/notes through its page. `test/tools` runs this with the tarball. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import process from 'node:process'
import { type Browser, type Page, expect as quickly } from '@playwright/test'
import { statusOf } from '../package/bar.js'

const expect = quickly.configure({ timeout: 60_000 })

export const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()
export const shows = (page: Page, text: string) => expect(page.getByText(text).first()).toBeVisible()
const editorOf = (page: Page) => page.getByRole('textbox', { name: 'Text' })
const databasesOf = (page: Page) => page.evaluate(async () => (await indexedDB.databases()).map(({ name }) => name))

export interface People {
  /** On a laptop. */
  readonly ann: Page
  /** On a phone. */
  readonly ben: Page
  /** The uncaught errors of both pages, and each "Leave site?" of the phone. */
  readonly errors: readonly string[]
}

/** Contexts share no storage and no channel, so they are two browsers also if `first` is `second`. */
export async function openPages(first: Browser, second: Browser): Promise<People> {
  const ann = await first.newPage({
    viewport: { width: 1280, height: 760 },
    permissions: ['clipboard-read', 'clipboard-write'],
  })
  const ben = await second.newPage({ viewport: { width: 390, height: 667 }, isMobile: true, hasTouch: true })
  const errors: string[] = []
  for (const page of [ann, ben]) {
    page.setDefaultTimeout(60_000)
    page.on('pageerror', ({ message }) => errors.push(message))
    page.on('dialog', (dialog) => {
      if (dialog.type() === 'beforeunload' && page === ben) errors.push('Ben was asked "Leave site?"')
      return dialog.accept()
    })
  }
  return { ann, ben, errors }
}

async function giveName(page: Page, name: string): Promise<void> {
  await page.getByLabel('Your name').fill(name)
  await press(page, 'Join')
}

/** Saves a screenshot if COMITY_SHOTS names a folder. */
async function shoot(page: Page, name: string): Promise<void> {
  const folder = process.env['COMITY_SHOTS']
  if (folder) await page.screenshot({ path: join(folder, `notes-${name}.png`) })
}

/** Ann makes a note and invites Ben, and they use each feature. Resolves with the link. */
export async function writeTogether({ ann, ben }: People, url: string): Promise<string> {
  await ann.goto(url)
  await press(ann, 'New note')
  await giveName(ann, 'Ann')
  await editorOf(ann).pressSequentially('Tent and stove\n')
  await press(ann, 'Invite')
  await press(ann, 'Copy')
  await shows(ann, 'The link is copied')
  await ann.keyboard.press('Escape')
  const link = await ann.evaluate(() => navigator.clipboard.readText())

  await ben.goto(link.slice(0, -1))
  await shows(ben, 'This invite link is incomplete')
  await shoot(ben, 'phone-cut-link')
  await ben.goto(link)
  await giveName(ben, 'Ben')
  await expect(editorOf(ben)).toContainText('Tent and stove')
  await editorOf(ben).press('Control+End')
  await editorOf(ben).pressSequentially('Maps')
  await expect(editorOf(ann)).toContainText('Maps')
  await expect(ann.locator('.cm-ySelectionInfo')).toHaveText(['Ben'])
  await expect(ben.locator('.cm-ySelectionInfo')).toHaveText(['Ann'])

  await ann.getByLabel('Title').pressSequentially('Packing list')
  await shows(ben, 'Ann is renaming')
  await expect(ben.getByLabel('Title')).not.toBeEditable()
  await expect(ben.getByLabel('Title')).toHaveValue('Packing list')
  await shoot(ann, 'laptop-renaming')
  await shoot(ben, 'phone-renaming')
  await ann.keyboard.press('Enter')
  await expect(ben.getByLabel('Title')).toBeEditable()

  await Promise.all([shows(ann, '😀 Ben'), press(ben, '😀')])
  await press(ann, 'Ready')
  await shows(ben, '1 of 2 ready')
  await expect(statusOf(ben)).toHaveText('Saved')
  await ben.reload()
  for (const page of [ben, ann]) await shows(page, '1 of 2 ready')
  await shoot(ben, 'phone-ready')
  await ben.getByRole('button', { name: 'Ready', exact: true }).dblclick({ delay: 100 })
  for (const page of [ann, ben]) await shows(page, 'Ready: Ann, Ben')
  await expect(ann.locator('[data-comity-inspector]').getByRole('button').first()).toContainText('Ready, 2 members')
  return link
}

/** Ben saves a backup and removes the note from his browser. Then he restores it as a new note. */
export async function removeAndRestore({ ann, ben }: People): Promise<void> {
  const [download] = await Promise.all([ben.waitForEvent('download'), press(ben, 'Back up')])
  const buffer = await readFile(await download.path())
  const before = await databasesOf(ben)
  expect(before.join()).toContain('yjs')
  await editorOf(ben).press('Control+End')
  await editorOf(ben).pressSequentially(' and water')
  await ben.getByRole('link', { name: 'All notes' }).click()
  await shows(ann, 'Only you are here')
  await expect(editorOf(ann)).toContainText('and water')
  await expect(ben.getByRole('listitem')).toContainText(/Packing list.*\d:\d\d/)
  await expect(ben.getByText('Not sent yet')).toBeHidden()
  await shoot(ben, 'phone-list')
  await press(ben, 'Remove')
  await expect(ben.getByRole('link', { name: 'Packing list' })).toBeHidden()
  // These two databases belong to all rooms.
  expect(await databasesOf(ben)).toEqual(['comity', 'comity-leftovers'])

  await ben
    .getByLabel('Restore a backup')
    .setInputFiles({ name: 'note.comity', mimeType: 'application/octet-stream', buffer })
  await expect(ben.getByLabel('Title')).toHaveValue('Packing list')
  await expect(editorOf(ben).locator('.cm-line')).toHaveText(['Tent and stove', 'Maps'])
}
