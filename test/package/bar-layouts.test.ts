/** The bar in apps of several layouts, on a phone's screen, with the installed package. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import type { BrowserContext, Locator, Page } from '@playwright/test'
import { it } from 'vitest'
import { everyNth, isThorough } from '../thorough.js'
import { expect as patient } from '../tools/desk.js'
import { statusOf } from './bar.js'
import { type Layout, layoutsApp } from './layouts.js'
import { enterAs as giveName } from './plain-app.js'
import { serveApp } from './served-app.js'

const expect = patient.configure({ timeout: 60_000 })
const app = serveApp((project) => {
  const head = '<meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>Plans</title>'
  project.write('src/main.tsx', layoutsApp)
  project.write(
    'index.html',
    `<!doctype html><html lang="en">${head}<script type="module" src="/src/main.tsx"></script>`,
  )
})
const newPhone = () => app.newBrowser({ viewport: { width: 390, height: 700 }, hasTouch: true })

async function visit(query: string, phone?: BrowserContext): Promise<Page> {
  const page = await (phone ?? (await newPhone())).newPage()
  await page.goto(new URL(query, app.url).href)
  return page
}

async function enterAs(page: Page, name: string): Promise<void> {
  await giveName(page, name)
  await page.waitForFunction('globalThis.room')
}

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true })
const row = (page: Page) => page.locator('[part=row]')
const isPill = (page: Page) => row(page).evaluate((element) => getComputedStyle(element).position === 'fixed')

/** The whole element is in the window, and no other lies over it. Unlike a click, this does not scroll. */
async function reaches(locator: Locator): Promise<void> {
  const isOnTop = (element: Element) => {
    const { left, right, top, bottom } = element.getBoundingClientRect()
    const root = element.getRootNode() as Document
    const points = [left + 4, (left + right) / 2, right - 4].map((x) => root.elementFromPoint(x, (top + bottom) / 2))
    return top >= 0 && bottom <= innerHeight && points.every((found) => element.contains(found))
  }
  await expect.poll(() => locator.evaluate(isOnTop), `${locator} can be reached`).toBe(true)
}

/** What axe finds in the bar. */
async function violationsIn(page: Page): Promise<unknown> {
  await page.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'))
  return page.evaluate(
    "axe.run('[data-comity-bar]').then(({ violations }) => violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => [id, html])))",
  )
}

const floats: Partial<Record<Layout, boolean>> = {
  ...{ plain: false, growing: false, backdrop: false },
  ...{ canvas: true, header: true, shell: true, columns: true, grid: true },
}

const layouts = everyNth(Object.entries(floats), 2)

it.each(layouts)('the bar and the app can both be used in the layout %s', async (layout, isFloating) => {
  const page = await visit(`?layout=${layout}`)
  await reaches(page.getByLabel('Your name'))
  await enterAs(page, 'Ann')
  await expect(statusOf(page)).toHaveText('Saved')
  await expect.poll(() => isPill(page)).toBe(isFloating)
  for (const name of ['Invite', 'Menu', 'First', 'Last']) await reaches(button(page, name))
  await reaches(statusOf(page))

  const before = await button(page, 'First').boundingBox()
  await button(page, 'Menu').click()
  await reaches(button(page, 'Change name'))
  await reaches(page.getByLabel('Paste a link'))
  expect(await button(page, 'First').boundingBox()).toEqual(before)
  await page.mouse.click(2, 350)
  await expect(button(page, 'Change name')).toBeHidden()
  await page.evaluate("room.store.set('day', 1)")
  await expect(button(page, 'I have a link')).toBeHidden()
  expect(await button(page, 'First').boundingBox()).toEqual(before)
})

it('floats if the app asks for it, as a fixed box in a browser without a top layer, and takes its accent', async () => {
  const phone = await newPhone()
  await phone.addInitScript('delete HTMLElement.prototype.showPopover; delete Element.prototype.computedStyleMap')
  const page = await visit('?bar=floating', phone)
  await enterAs(page, 'Ann')
  await page.addStyleTag({
    content: ':root { --comity-accent: rgb(1, 2, 3) } [data-comity-bar]::part(status) { color: rgb(4, 5, 6) }',
  })
  await expect(button(page, 'Invite')).toHaveCSS('background-color', 'rgb(1, 2, 3)')
  await expect(statusOf(page)).toHaveCSS('color', 'rgb(4, 5, 6)')
  await button(page, 'Invite').click()
  await reaches(page.getByLabel('Invite link'))
  expect([await isPill(page), await page.locator('[popover]').count()]).toEqual([true, 0])
})

it('opens whole panels from a header with a filter, in a browser without a top layer', async () => {
  const phone = await newPhone()
  await phone.addInitScript('delete HTMLElement.prototype.showPopover')
  const page = await visit('?layout=frosted', phone)
  await reaches(button(page, 'Join'))
  await enterAs(page, 'Ann')
  await button(page, 'Menu').click()
  for (const control of [button(page, 'Change name'), page.getByLabel('Paste a link')]) await reaches(control)
  await page.keyboard.press('Escape')
  await reaches(button(page, 'First'))
})

it.runIf(isThorough)(
  'asks below a heading, waits with a question for a modal dialog and for fullscreen, and is not printed',
  async () => {
    const ann = await visit('')
    await reaches(ann.getByLabel('Your name'))
    const [heading, asking] = [await ann.locator('h1').boundingBox(), await ann.locator('.asking').boundingBox()]
    expect(Number(heading?.y) + Number(heading?.height)).toBeLessThan(Number(asking?.y))
    await enterAs(ann, 'Ann')
    for (const name of ['Menu', 'Change name']) await button(ann, name).click()
    await ann.keyboard.press('Escape')
    await expect(ann.getByLabel('Your name')).toBeHidden()

    await ann.evaluate("room.variable('notes').set('Roof fine.')")
    await expect(statusOf(ann)).toHaveText('Saved')
    await ann.context().setOffline(true)
    await ann.evaluate("room.variable('notes').set('Roof fine. Glass cracked.')")
    await ann.evaluate("document.body.insertAdjacentHTML('beforeend', '<dialog><button>Delete all</button></dialog>')")
    await ann.evaluate("document.querySelector('dialog').showModal()")
    const ben = await visit(ann.url())
    await enterAs(ben, 'Ben')
    await ben.evaluate("room.variable('notes').set('Roof fine. Door broken.')")
    await expect(statusOf(ben)).toHaveText('Saved')
    await ann.context().setOffline(false)
    const question = ann.getByText('Two changes collided')
    await expect(question).toBeAttached()
    await expect(question).toBeHidden()
    await ann.keyboard.press('Escape')
    await reaches(button(ann, 'Keep both'))
    await ann.evaluate("document.querySelector('main').requestFullscreen()")
    await expect(question).toBeHidden()
    await ann.evaluate('document.exitFullscreen()')
    await reaches(button(ann, 'Keep both'))
    await ann.emulateMedia({ media: 'print' })
    for (const part of [question, row(ann)]) await expect(part).toBeHidden()
    await ann.emulateMedia({ media: 'screen' })
    await button(ann, 'Keep both').click()
    await expect
      .poll(() => ben.evaluate("room.variable('notes').current"))
      .toBe('Roof fine. Door broken. Glass cracked.')
  },
)

it('says in a page that has scrolled that work is only on this device, and moves nothing for it', async () => {
  const page = await visit('?layout=long')
  await enterAs(page, 'Ann')
  await expect(statusOf(page)).toHaveText('Saved')
  await page.mouse.wheel(0, 900)
  await expect(statusOf(page)).not.toBeInViewport()
  const line = page.locator('main p').nth(40)
  await expect.poll(() => page.evaluate('scrollY')).toBe(900)
  const before = await line.boundingBox()
  await page.context().setOffline(true)
  await page.evaluate("room.store.set('day', 1)")
  await expect(statusOf(page)).toHaveText('Only on this device · You are offline')
  await reaches(statusOf(page))
  expect(await line.boundingBox()).toEqual(before)
  await page.context().setOffline(false)
  await expect(statusOf(page)).toHaveText('Saved')
  await expect(statusOf(page)).not.toBeInViewport()
})

it('says that at the upper edge at the end of a form, whose fields she can scroll out from under it', async () => {
  const page = await visit('?layout=form')
  await enterAs(page, 'Ann')
  await page.evaluate('scrollTo(0, document.body.scrollHeight)')
  await page.context().setOffline(true)
  await page.evaluate("room.store.set('day', 1)")
  await expect(statusOf(page)).toHaveText('Only on this device · You are offline')
  await reaches(statusOf(page))
  expect((await row(page).boundingBox())?.y).toBe(8)
})

it.each(['dark', 'oklch', 'gradient'])('has light text on a %s body whose text colour is on #root', async (layout) => {
  const page = await visit(`?layout=${layout}`)
  for (const text of [statusOf(page), page.getByLabel('Your name')])
    await expect(text).toHaveCSS('color', /^rgb\(2\d\d/)
})

it('returns after a router has replaced the body, and keeps its place beneath a dialog of the app', async () => {
  const page = await visit('')
  await enterAs(page, 'Ann')
  for (const _visit of [1, 2]) {
    await page.evaluate(
      "document.body.replaceWith(Object.assign(document.createElement('body'), { innerText: 'Next' }))",
    )
    await reaches(button(page, 'Invite'))
  }
  const height = () => page.evaluate('document.body.offsetHeight')
  const before = await height()
  await page.evaluate("document.body.appendChild(document.createElement('aside')).style = 'position: fixed; inset: 0'")
  await expect.poll(() => isPill(page)).toBe(true)
  expect(await height()).toBe(before)
  await page.evaluate("document.querySelector('aside').remove()")
  await expect.poll(() => isPill(page)).toBe(false)
})

it('asks before the room has loaded, and moves nothing when the names of 80 people arrive', async () => {
  const ann = await visit('')
  await enterAs(ann, 'O’Brien')
  await ann.evaluate(
    "Promise.all(Array.from({ length: 79 }, (_, i) => room.variable('comity:guests/people/' + i).set('Person ' + i)))",
  )
  const phone = await newPhone()
  let release = () => {}
  const released = new Promise<void>((resolve) => {
    release = resolve
  })
  await phone.route(/worker-source/, (route) => released.then(() => route.continue()))
  const page = await phone.newPage()
  await page.goto(ann.url(), { waitUntil: 'commit' })
  await page.getByLabel('Your name').fill("o'brien")
  const before = await button(page, 'Join').boundingBox()
  await button(page, 'Join').click()
  release()
  await expect(page.getByRole('alert')).toContainText('O’Brien is in this room already')
  expect(await button(page, 'Join').boundingBox()).toEqual(before)
  await reaches(button(page, 'I am O’Brien'))
  expect(await violationsIn(page)).toEqual([])
  await button(page, 'I am O’Brien').click()
  await expect.poll(() => page.evaluate('globalThis.room?.user')).toBe(await ann.evaluate('room.user'))
})

it.each(everyNth(['plain', 'dark'], 2, 1))(
  'shows people and a conflict, in which axe finds nothing: %s',
  async (layout) => {
    const ann = await visit(`?layout=${layout}`)
    await reaches(button(ann, 'I have a link'))
    expect(await violationsIn(ann)).toEqual([])
    await enterAs(ann, 'Ann Lee')
    await ann.evaluate("room.store.set('card/k3j9x', { title: 'Milk', done: false })")
    await expect(statusOf(ann)).toHaveText('Saved')
    const link = ann.url()
    const ahmad = await visit(link)
    await enterAs(ahmad, 'أحمد 2')
    await expect(ann.locator('[part=person]')).toHaveCount(2)
    const color = await ann.evaluate<string>('colorOf(room.user)')
    const rgb = color.match(/\w\w/g)?.map((part) => Number.parseInt(part, 16))
    await expect(ann.locator('[part=person][data-initials=AL]')).toHaveCSS(
      'background-color',
      `rgb(${rgb?.join(', ')})`,
    )
    for (const name of ['People', 'Invite', 'Menu']) {
      await button(ann, name).click()
      if (name === 'People') await expect(ann.getByRole('listitem')).toHaveText(['Ann Lee (you)', 'أحمد 2'])
      expect(await violationsIn(ann)).toEqual([])
    }
    await ann.keyboard.press('Escape')

    await ahmad.goto('about:blank')
    await expect(ann.locator('[part=person]')).toHaveCount(1)
    await ann.context().setOffline(true)
    await ann.evaluate("room.store.set('card/k3j9x', { title: 'Tea', done: false })")
    await ahmad.goto(link)
    await expect(statusOf(ahmad)).toHaveText('Saved')
    await ahmad.evaluate("room.store.set('card/k3j9x', { title: 'Milk', done: true })")
    await ahmad.evaluate("room.locks.acquire('card/k3j9x').then((lock) => { globalThis.lock = lock })")
    await ann.context().setOffline(false)
    await expect(ann.locator('dd > div')).toHaveText(['done: true', 'title: Milk', 'done: false', 'title: Tea'])
    expect(await violationsIn(ann)).toEqual([])
    await button(ann, 'Later').click()
    await expect(button(ann, 'Use the unsaved value')).toBeHidden()
    await button(ann, 'Show').click()
    await button(ann, 'Use the unsaved value').click()
    await expect(ann.getByRole('alert')).toContainText('أحمد 2 is editing this right now')
    await ahmad.evaluate('lock.release()')
    await button(ann, 'Use the unsaved value').click()
    await expect(statusOf(ann)).toHaveText('Saved')
    await expect(button(ann, 'Show')).toBeHidden()
  },
)
