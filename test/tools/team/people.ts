/** What people do in the pages of a team's app. */
import type { Dialog, Locator, Page } from '@playwright/test'
import { expect } from '../desk.js'

export const password = 'correct horse battery'
/** The size of each pasted photo, bytes. */
const photoBytes = 2_000_000

export const press = (page: Page | Locator, name: string): Promise<void> =>
  page.getByRole('button', { name, exact: true }).click()
export const shows = (page: Page, text: string): Promise<void> => expect(page.locator('main')).toContainText(text)
export const field = (page: Page, name: string): Locator => page.getByLabel(name, { exact: true })
export const follow = (page: Page, name: string): Promise<void> => page.getByRole('link', { name }).click()

const replies = new Map<Page | null, string | null>()

/** Presses a button, and types `reply` into its dialog, or cancels that with null. Returns the dialog's text. */
export async function answer(within: Page | Locator, button: string, reply: string | null): Promise<string> {
  const page = 'page' in within ? within.page() : within
  replies.set(page, reply)
  const [dialog] = await Promise.all([page.waitForEvent('dialog'), press(within, button)])
  replies.delete(page)
  return dialog.message()
}

/** Confirms a dialog, unless `answer` has another reply. */
export function answerDialog(dialog: Dialog): Promise<void> {
  const reply = replies.get(dialog.page())
  return reply === null ? dialog.dismiss() : dialog.accept(reply)
}

/** Closes the page, and then its browser. */
export async function close(page: Page): Promise<void> {
  await page.goto('about:blank')
  await page.context().close()
}

export async function logIn(page: Page, name: string, given: string = password): Promise<void> {
  await field(page, 'Email').fill(`${name}@example.org`)
  await field(page, 'Password').fill(given)
  await press(page, 'Log in')
}

/** The codes that servers without an account have printed, by their origins. */
export const setupCodes = new Map<string, string | undefined>()
export const setupCodeIn = (log: string): string | undefined => /setup code (\S+)/.exec(log)?.[1]

/** Makes an account. On the page of an invitation, it also joins that document. */
export async function signUp(page: Page, name: string, email = `${name}@example.org`): Promise<void> {
  const isInvited = page.url().includes('#join/')
  const { origin } = new URL(page.url())
  const code = setupCodes.get(origin)
  setupCodes.delete(origin)
  if (code) await field(page, 'Setup code').fill(code)
  await field(page, 'Name').fill(name)
  await field(page, 'Email').fill(email)
  await field(page, 'Password').fill(password)
  await press(page, 'Create account')
  if (isInvited) await press(page, 'Join the document')
  await shows(page, isInvited ? 'Saved on the server' : 'My documents')
}

/** Makes a document and opens it. Returns the path of its routes. */
export async function createDocument(page: Page, title: string): Promise<string> {
  await page.goto('/#documents')
  await field(page, 'Title').fill(title)
  await press(page, 'Create')
  await shows(page, 'Saved on the server')
  return `/api/documents/${page.url().split('/').at(-1)}`
}

export async function invite(page: Page): Promise<string> {
  await press(page, 'Invite a colleague')
  return field(page, 'Invitation link').inputValue()
}

export async function makeLink(page: Page): Promise<string> {
  await press(page, 'Make a link')
  return field(page, 'View-only link').inputValue()
}

/** Adds a line at the end of the text. */
export async function write(page: Page, line: string): Promise<void> {
  await field(page, 'Text').press('ControlOrMeta+End')
  await page.keyboard.insertText(line)
  await page.keyboard.press('Enter')
}

/** Waits for the lock that the page has asked for, writes the summary, and releases the lock. */
export async function saveSummary(page: Page, text: string): Promise<void> {
  await field(page, 'Summary').fill(text)
  await press(page, 'Save')
  await shows(page, 'Lock and edit')
}

/** Pastes small JPEGs, each padded to `photoBytes`, into the text. */
export async function pastePhotos(page: Page, count: number): Promise<void> {
  await field(page, 'Text').evaluate(
    async (editor, { count, photoBytes }) => {
      const clipboardData = new DataTransfer()
      for (let index = 0; index < count; index++) {
        const brush = new OffscreenCanvas(320, 240).getContext('2d') as OffscreenCanvasRenderingContext2D
        brush.fillStyle = `hsl(${index * 47} 45% 65%)`
        brush.fillRect(0, 0, 320, 240)
        const jpeg = await brush.canvas.convertToBlob({ type: 'image/jpeg' })
        clipboardData.items.add(
          new File([jpeg, new Uint8Array(photoBytes - jpeg.size)], `${index}.jpg`, { type: jpeg.type }),
        )
      }
      editor.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }))
    },
    { count, photoBytes },
  )
}

/** Waits until the page has decoded so many photos, and returns their URLs. */
export async function showsPhotos(page: Page, count: number): Promise<string[]> {
  const decoded = () =>
    page
      .locator('.photos img')
      .evaluateAll((images: HTMLImageElement[]) =>
        images.filter((image) => image.complete && image.naturalWidth > 0).map((image) => image.src),
      )
  await expect.poll(decoded).toHaveLength(count)
  return decoded()
}

/** How many databases of rooms and cached photos a browser has. The two databases that all rooms share stay. */
export function storedIn(page: Page): Promise<{ databases: number; photos: number }> {
  return page.evaluate(async () => ({
    databases: (await indexedDB.databases()).filter(({ name }) => name !== 'comity' && name !== 'comity-leftovers')
      .length,
    photos: (await (await caches.open('photos')).keys()).length,
  }))
}
