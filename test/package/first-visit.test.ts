/** An invited person sees the box's copy before the worker and the later part of `comity/app` have come. */
import type { BrowserContext, Page } from '@playwright/test'
import { it } from 'vitest'
import { isThorough } from '../thorough.js'
import { statusOf } from './bar.js'
import { atRest, expect, holdBack, laterFiles, saved, stored, visit, write, writeApps } from './first-visit-app.js'
import { enterAs } from './plain-app.js'
import { serveApp } from './served-app.js'

const served = serveApp(writeApps)
/** For the stories whose rules CI has in unit tests. */
const itInAll = it.runIf(isThorough)

/** Ann makes a room, and stays in it. */
async function annsRoom(query = ''): Promise<Page> {
  const ann = await visit(await served.newBrowser(), served.url + query)
  await expect(ann.getByLabel('Note')).toBeEnabled()
  await write(ann, 'text', 'The wall is dry. The door is open.')
  await write(ann, 'note', 'Plans')
  return ann
}

/** A new browser opens the link, and gets its later files only after `release()`. */
async function invited(url: string, context?: BrowserContext): Promise<{ bo: Page; release: () => void }> {
  context ??= await served.newBrowser({ viewport: { width: 390, height: 700 } })
  const release = await holdBack(context)
  return { bo: await visit(context, url), release }
}

it('[R4] shows the copy without the later files, moves nothing when they come, and saves what she has typed meanwhile', async () => {
  const ann = await annsRoom()
  const { bo, release } = await invited(ann.url())
  const [note, text] = [bo.getByLabel('Note'), bo.getByLabel('Text')]
  await expect(note).toHaveValue('Plans')
  await expect(text).toHaveValue('The wall is dry. The door is open.')
  await expect(statusOf(bo)).toHaveText('Opening…')
  const [place, ids] = [await text.boundingBox(), await bo.evaluate('[room.user, room.peerId]')]
  await note.fill('Plans for May')
  await text.fill('All is well.')
  const lock = bo.evaluate("room.locks.request('door', () => 'held')")

  release()
  expect(await lock).toBe('held')
  await expect(ann.getByLabel('Note')).toHaveValue('Plans for May')
  await expect(ann.getByLabel('Text')).toHaveValue('All is well.')
  await saved(bo)
  await expect(bo).toHaveTitle('saved')
  expect([await text.boundingBox(), await bo.evaluate('[room.user, room.peerId]')]).toEqual([place, ids])
  await expect(bo.locator('[data-comity-bar]')).toHaveCount(1)

  const { bo: cy } = await invited(ann.url().replace('#', 'react.html#'))
  await expect(cy.locator('main')).toHaveText('Plans for May')
})

itInAll(
  '[R4] an app that needs the mailbox in its first task gets the copy before the worker, as with any bundler',
  async () => {
    const ann = await annsRoom()
    const context = await served.newBrowser()
    const release = await holdBack(context, /worker-source-/)
    const bo = await visit(context, ann.url().replace('#', 'saving.html#'))
    await expect(bo.locator('body > p')).toHaveText('Plans')
    await expect(bo).toHaveTitle(/^loading reading/)
    release()
    await expect(bo).toHaveTitle(/^saved (sending|current)/)
  },
)

itInAll('[R4] lists a set that was made on an outdated copy, and merges such an edit', async () => {
  const ann = await annsRoom()
  const { bo, release } = await invited(ann.url())
  await expect(bo.getByLabel('Note')).toHaveValue('Plans')
  await write(ann, 'note', 'Plans of Ann')
  await write(ann, 'text', 'The wall is wet. The door is open.')
  await bo.getByLabel('Note').press('End')
  await bo.getByLabel('Note').pressSequentially(' of Bo')
  await bo.getByLabel('Text').fill('The wall is dry. The door is shut.')
  await bo.getByLabel('Text').blur()

  release()
  await expect(ann.getByLabel('Text')).toHaveValue('The wall is wet. The door is shut.')
  await expect
    .poll(() => bo.evaluate('room.unmerged.current.map(({ key, value, reason }) => [key, value, reason])'))
    .toEqual([['note', 'Plans of Bo', 'changed']])
  for (const page of [ann, bo]) await expect(page.getByLabel('Note')).toHaveValue('Plans of Ann')
  await bo.getByRole('button', { name: 'Use the unsaved value' }).click()
  await expect(ann.getByLabel('Note')).toHaveValue('Plans of Bo')
})

it('[R4] shows no text for a replaced link or a deleted room, and shows it for the new link', async () => {
  const ann = await annsRoom()
  const [old, next] = [ann.url(), await ann.evaluate<string>('replaceLink(room)')]
  const { bo: cy } = await invited(next)
  await expect(cy.getByLabel('Note')).toHaveValue('Plans')

  async function showsNothing(url: string, text: string): Promise<void> {
    const page = await visit(await served.newBrowser(), url)
    await expect(page.getByRole('dialog')).toContainText(text)
    expect(await page.evaluate("room.store.observe('note').isLoaded || document.querySelector('input').value")).toBe('')
  }
  await showsNothing(old, 'replaced')
  await ann.evaluate('deleteRoom(room)')
  await showsNothing(next, 'deleted')
})

itInAll(
  '[R4] opens early in a browser that knows the app, under any name, and goes on after failed downloads',
  async () => {
    const ann = await annsRoom('?name=other')
    const context = await served.newBrowser()
    const own = await visit(context, served.url)
    await saved(own)
    await context.route(/\/assets\/rest-/, (route) => route.abort())
    const bo = await visit(context, ann.url())
    await expect(bo.getByLabel('Note')).toHaveValue('Plans')
    await expect(statusOf(bo)).toContainText('The server does not answer')
    const ids = await bo.evaluate<string[]>('[room.user, room.peerId]')
    expect(ids[0]).toBe(await own.evaluate('room.user'))
    await bo.getByLabel('Note').fill('Plans for May')

    await context.unrouteAll()
    await expect(ann.getByLabel('Note')).toHaveValue('Plans for May')
    await saved(bo)
    expect(await bo.evaluate('[room.user, room.peerId]')).toEqual(ids)
  },
)

it.runIf(isThorough)(
  "[R4] the README's sample asks for a name without the later files, and shows the form at once after the answer",
  async () => {
    const ann = await visit(await served.newBrowser(), `${served.url}form.html`)
    await enterAs(ann, 'Ann')
    await expect(ann.getByLabel('Site')).toBeEditable()
    await write(ann, 'report/site', 'Harbour')

    const { bo, release } = await invited(ann.url())
    await expect(bo.getByRole('button', { name: 'I am Ann' })).toBeVisible()
    await enterAs(bo, 'Bo')
    await expect(bo.getByLabel('Site')).toHaveValue('Harbour')
    await bo.getByLabel('Findings').fill('Rust')
    release()
    await expect(ann.getByLabel('Findings')).toHaveValue('Rust')
    await expect(ann.locator('[data-comity-bar] .people')).toContainText('Bo')
    await saved(bo)
    await bo.close()

    // She picks herself before the peer exists, and while it waits for its worker.
    for (const held of [laterFiles, /worker-source-/]) {
      const context = await served.newBrowser()
      const release = await holdBack(context, held)
      const phone = await visit(context, ann.url())
      await phone.getByLabel('Your name').fill('A')
      if (held !== laterFiles) await expect(phone.getByRole('button', { name: 'Menu' })).toBeVisible()
      await expect(phone.getByLabel('Your name')).toHaveValue('A')
      await phone.getByRole('button', { name: 'I am Ann' }).click()
      await expect(phone.getByLabel('Site')).toHaveValue('Harbour')
      await phone.getByLabel('Day').fill(held === laterFiles ? '2027-01-01' : '2027-02-02')
      release()
      await expect(ann.getByLabel('Day')).toHaveValue(await phone.getByLabel('Day').inputValue())
      await saved(phone)
      expect(await phone.evaluate('room.user')).toBe(await ann.evaluate('room.user'))
      await phone.close()
    }
  },
)

itInAll('[R4] waits for the room if the server does not say that it has no keeper', async () => {
  const ann = await annsRoom()
  const context = await served.newBrowser()
  // A server that has a keeper ignores that word.
  await context.route(/comity-mailbox/, (route) =>
    route.continue({
      postData: route.request().postDataBuffer()?.includes('isFirst')
        ? route.request().postData()?.replace('"isFirst":true,', '').replace(',"isFirst":true', '')
        : undefined,
    }),
  )
  const release = await holdBack(context, /worker-source-/)
  const bo = await visit(context, ann.url())
  await expect(bo.getByRole('button', { name: 'Menu' })).toBeVisible()
  await expect(bo.getByLabel('Note')).toHaveCount(0)
  release()
  await expect(bo.getByLabel('Note')).toHaveValue('Plans')
})

it('[R4] her next visit has the same user, and the writes of a tab that has closed without the later files', async () => {
  const ann = await annsRoom()
  const { bo, release } = await invited(ann.url())
  await expect(bo.getByLabel('Note')).toHaveValue('Plans')
  const user = await bo.evaluate('room.user')
  await write(ann, 'note', 'Plans of Ann')
  await bo.getByLabel('Note').fill('Plans of Bo')
  await bo.getByLabel('Text').fill('All is well.')
  await bo.evaluate("void room.store.set('new', 'hers')")
  for (const text of ['Plans of Bo', 'All is well.', 'hers']) await stored(bo, text)
  await bo.close()

  release()
  const again = await visit(bo.context(), ann.url())
  await expect(ann.getByLabel('Text')).toHaveValue('All is well.')
  await expect.poll(() => ann.evaluate("room.store.get('new').then((found) => found?.value)")).toBe('hers')
  await expect(again.getByLabel('Note')).toHaveValue('Plans of Ann')
  await expect.poll(() => again.evaluate('room.unmerged.current.map(({ value }) => value)')).toEqual(['Plans of Bo'])
  expect(await again.evaluate('room.user')).toBe(user)
})

itInAll('[R4] a return shows the newest text without the worker, unless the browser has unsent work', async () => {
  const ann = await annsRoom()
  const context = await served.newBrowser()
  const before = await visit(context, ann.url())
  await atRest(before)
  const ids = await before.evaluate('[room.user, room.peerId]')
  await before.close()
  await write(ann, 'note', 'Plans of Ann')

  const { bo, release } = await invited(ann.url(), context)
  await expect(bo.getByLabel('Note')).toHaveValue('Plans of Ann')
  expect(await bo.evaluate('[room.user, room.peerId]')).toEqual(ids)
  await bo.getByLabel('Text').fill('All is well.')
  await stored(bo, 'All is well.')
  await bo.close()

  // The box lacks her text, so its copy would take that back.
  const again = await visit(context, ann.url())
  await expect(statusOf(again)).toHaveText('Opening…')
  release()
  await expect(ann.getByLabel('Text')).toHaveValue('All is well.')
  expect(await again.evaluate('room[Symbol.for("comity.peer")].shown')).toBeUndefined()
  await saved(again)
  expect(await again.evaluate('room.user')).toBe((ids as string[])[0])
})
