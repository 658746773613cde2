/** A first visit to a Yjs text, a variable and a game in a room of `roomsOf`, with the script that the plugin puts into the page. */

import type { BrowserContext, Page } from '@playwright/test'
import { it } from 'vitest'
import { everyNth } from '../thorough.js'
import { atRest, expect, holdBack, saved, visit } from './first-visit-app.js'
import { serveApp } from './served-app.js'

const source = `
import { roomsOf } from 'comity/app'
import { replicate } from 'comity/reducer'
import { ComityProvider } from 'comity/yjs'
import { Doc } from 'yjs'

const rooms = roomsOf('notes', { link: (invite) => '#note=' + invite })
rooms.subscribe((all) => { document.title = all.length + ' listed' })
if (!location.hash) history.replaceState(null, '', (await rooms.create()).link)
const room = await rooms.open(location.hash.slice('#note='.length))
const provider = new ComityProvider(room, 'note', new Doc())
const text = provider.doc.getText()
const [title, place] = ['title', 'place'].map((name) => room.variable(name))
const game = replicate(room, 'game', { initial: '', reduce: (board, move) => board + move })
for (const [id, value] of Object.entries({ title, place, game })) {
  const line = Object.assign(document.body.appendChild(document.createElement('p')), { id })
  value.subscribe((shown) => { line.textContent = shown })
}
await provider.loaded
const line = document.body.appendChild(document.createElement('output'))
const show = () => { line.textContent = text.toString() }
text.observe(show)
show()
Object.assign(window, { room, title, place, game, provider, add: (words) => text.insert(text.length, words) })
`

const served = serveApp((app) => {
  app.write('src/main.js', source)
  app.write('index.html', '<!doctype html><meta charset="utf-8"><script type="module" src="/src/main.js"></script>')
  app.write('vite.config.ts', "import { comity } from 'comity/vite'\nexport default { plugins: [comity()] }")
})

const listed = 'room.unmerged.current.map(({ value }) => value)'
const textOf = (page: Page) => page.locator('output')

/** Ann makes a room with a text, two variables and a move. */
async function annsRoom(): Promise<Page> {
  const ann = await visit(await served.newBrowser(), served.url)
  await textOf(ann).waitFor({ state: 'attached' })
  await saved(ann)
  await ann.evaluate("Promise.all([title.set('Trip'), place.set('Rome'), game.dispatch('a')]).then(() => {})")
  await Promise.all([ann.waitForResponse(/comity-mailbox/), ann.evaluate("add('Plans')")])
  await saved(ann)
  return ann
}

/** Resolves with its link when she has left. */
async function annsLink(): Promise<string> {
  const ann = await annsRoom()
  const link = ann.url()
  await leave(ann)
  return link
}

async function leave(page: Page): Promise<void> {
  page.on('dialog', (dialog) => dialog.accept())
  await Promise.all([page.waitForEvent('close'), page.close({ runBeforeUnload: true })])
}

/** The list grows with each first list that this browser sends. */
function firstListsOf(context: BrowserContext): string[] {
  const sent: string[] = []
  context.on('request', (request) => request.postData()?.includes('"isFirst"') && sent.push(request.url()))
  return sent
}

it('[R4, X16] the page asks before any file has come, shows the text without the later ones, and loses no early edit', async () => {
  const [link, context] = [await annsLink(), await served.newBrowser()]
  const lists = firstListsOf(context)
  const releaseLater = await holdBack(context)
  const releaseFirst = await holdBack(context, /\/assets\/index-/)
  const first = await visit(context, link)
  await expect.poll(() => lists.length).toBe(1)
  releaseFirst()
  await expect(textOf(first)).toHaveText('Plans')
  expect([lists.length, await first.evaluate('provider.synced')]).toEqual([1, false])
  await first.evaluate("add(' for May'); title.set('Trip 2'); void game.dispatch('b')")
  await leave(first)

  releaseLater()
  const again = await visit(context, link)
  await expect(textOf(again)).toHaveText('Plans for May')
  await expect(again).toHaveTitle('1 listed')
  await expect(again.locator('#game')).toHaveText('ab')
  await expect.poll(() => again.evaluate('title.versions.length')).toBe(1)
  expect(await again.evaluate(`[title.current, ${listed}]`)).toEqual(['Trip 2', []])
  await saved(again)
  await leave(again)

  const cys = await served.newBrowser()
  const release = await holdBack(cys)
  const cy = await visit(cys, link)
  await expect(textOf(cy)).toHaveText('Plans for May')
  await cy.evaluate("add(' and June')")
  release()
  await expect.poll(() => cy.evaluate('provider.synced')).toBe(true)
  await expect(cy).toHaveTitle('1 listed')
  await saved(cy)
  await leave(cy)
  await expect(textOf(await visit(context, link))).toHaveText('Plans for May and June')
})

it('[R4] variables and a game show from the copy, and what she does on it meets the later work of a friend', async () => {
  const [ann, context] = [await annsRoom(), await served.newBrowser()]
  // Her line breaks during these downloads.
  for (const file of [/\/network-/, /\/worker-source-/])
    await context.route(file, (route) => route.abort(), { times: 2 })
  const release = await holdBack(context, /\/assets\/rest-/)
  const bo = await visit(context, ann.url())
  await expect(bo.locator('p[id]')).toHaveText(['Trip', 'Rome', 'a'])
  await ann.evaluate("Promise.all([place.set('Oslo'), game.dispatch('b')]).then(() => {})")
  await saved(ann)
  await bo.evaluate(`seen = []; title.subscribe((one) => seen.push(one))
    title.set('Trip 2'); place.set('Rome 2'); void game.dispatch('c')`)
  await expect(bo.locator('p[id]')).toHaveText(['Trip 2', 'Rome 2', 'ac'])

  release()
  for (const page of [ann, bo]) await expect(page.locator('p[id]')).toHaveText(['Trip 2', 'Oslo', 'abc'])
  await expect.poll(() => bo.evaluate(listed)).toEqual(['Rome 2'])
  expect(await bo.evaluate('[seen.slice(seen.indexOf("Trip 2")), title.versions.length]')).toEqual([['Trip 2'], 1])
})

it.each(everyNth(['a first visit', 'a return'], 2, 1))(
  '[R4] %s replaces the variables of the copy before its worker runs',
  async (how) => {
    const [ann, context] = [await annsRoom(), await served.newBrowser()]
    await ann.evaluate("room.variable('unread').set('his').then(() => {})")
    await saved(ann)
    if (how === 'a return') {
      const before = await visit(context, ann.url())
      await expect(before.locator('#title')).toHaveText('Trip')
      await saved(before)
      await before.evaluate("title.set('hers').then(() => {})")
      await expect(ann.locator('#title')).toHaveText('hers')
      await atRest(before)
      await leave(before)
      await ann.evaluate("place.set('Oslo').then(() => {})")
      await saved(ann)
    }
    const release = await holdBack(context)
    const bo = await visit(context, ann.url())
    await expect(textOf(bo)).toHaveText('Plans')
    await bo.evaluate("for (const name of ['title', 'place', 'unread']) void room.variable(name).set('early')")

    release()
    await bo.evaluate('room.ready.then(() => title.synced)')
    await expect.poll(() => bo.evaluate('room.unsaved.current')).toBe(0)
    expect(await bo.evaluate(listed)).toEqual([])
    const values =
      "['title', 'place', 'unread'].flatMap((name) => room.variable(name).versions.map(({ value }) => value))"
    for (const page of [ann, bo]) await expect.poll(() => page.evaluate(values)).toEqual(['early', 'early', 'early'])
  },
)

it('[X16] the page asks by itself under a policy of its host that forbids the script', async () => {
  const [link, context] = [await annsLink(), await served.newBrowser()]
  const lists = firstListsOf(context)
  await holdBack(context)
  const policy = '<meta http-equiv="content-security-policy" content="script-src \'self\' blob:">'
  await context.addInitScript((tag) => {
    const add = new MutationObserver(() => {
      if (document.head) document.head.insertAdjacentHTML('afterbegin', tag)
      if (document.head) add.disconnect()
    })
    add.observe(document, { childList: true, subtree: true })
    addEventListener('securitypolicyviolation', () => Object.assign(window, { isRefused: true }))
  }, policy)
  const bo = await visit(context, link)
  await expect(textOf(bo)).toHaveText('Plans')
  expect([lists.length, await bo.evaluate('window.isRefused')]).toEqual([1, true])
})
