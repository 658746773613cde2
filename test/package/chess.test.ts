/** examples/chess as its README says: copied, installed with the tarball, served by `comity serve`, and played. */

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { createInterface } from 'node:readline'
import { type Browser, chromium, expect as eager, type Locator, type Page } from '@playwright/test'
import { afterAll, beforeAll, it, onTestFinished } from 'vitest'
import { chromiumArgs, ensureChromium } from '../../scripts/chromium.js'
import { root } from '../../scripts/tree.js'
import { pack } from '../tools/pack.js'
import { Project } from '../tools/project.js'
import { statusOf } from './bar.js'

/** Bound for what takes a minute or two on a quiet machine, ms. */
const busy = 480_000
/** Bound for one step, ms: the shortest clock of the game, and as much again for a busy machine. */
const timeout = 120_000
const expect = eager.configure({ timeout })

const laptop = { viewport: { width: 1280, height: 720 } }
const phone = { viewport: { width: 390, height: 667 }, deviceScaleFactor: 2, isMobile: true, hasTouch: true }

const project = new Project()
let server: ChildProcess | undefined
let browser: Browser
let site = ''

beforeAll(async () => {
  cpSync(join(root, 'examples/chess'), project.folder, { recursive: true })
  await project.install((await pack(project.folder)).tarball)
  await project.run('npm', 'test')
  await project.run('npm', 'run', 'build')
  const args = [project.own('comity'), 'serve', 'dist', '--host', '127.0.0.1', '--port', '0', '--state', '']
  const env = { XDG_STATE_HOME: join(project.folder, 'state') }
  const child = spawn(process.execPath, args, { cwd: project.folder, env, stdio: ['ignore', 'pipe', 'inherit'] })
  server = child
  for await (const line of createInterface(child.stdout)) {
    site = /https:\S+/.exec(line)?.[0] ?? ''
    if (site) break
  }
  if (!site) throw new Error('the server has printed no address')
  // Playwright's `ignoreHTTPSErrors` ends with its page, so the copy of a closing tab would be refused.
  const flags = [...chromiumArgs, '--ignore-certificate-errors']
  browser = await chromium.launch({ executablePath: ensureChromium().path, args: flags })
}, busy)

afterAll(async () => {
  await browser?.close()
  if (server?.kill('SIGTERM')) await once(server, 'exit')
  await project.remove()
})

/** Opens an address in a browser of its own. The test fails unless its pages throw just the errors of these names. */
async function visit(url: string, device: object = laptop, thrown: readonly string[] = []): Promise<Page> {
  const context = await browser.newContext(device)
  context.setDefaultTimeout(timeout)
  const errors: Error[] = []
  context.on('weberror', (one) => errors.push(one.error()))
  onTestFinished(async () => {
    await context.close()
    expect(
      errors.map(({ name }) => name),
      errors.join('\n'),
    ).toEqual(thrown)
  })
  const page = await context.newPage()
  await page.goto(url)
  return page
}

async function newTab(of: Page, url: string): Promise<Page> {
  const tab = await of.context().newPage()
  await tab.goto(url)
  return tab
}

const button = (page: Page, name: string): Locator => page.getByRole('button', { name, exact: true })
const square = (page: Page, name: string): Locator => page.locator(`#board [aria-label^="${name},"]`)
const says = (page: Page, text: string): Promise<void> =>
  expect(page.getByRole('heading', { level: 1 })).toHaveText(text)

async function giveName(page: Page, name: string): Promise<Page> {
  await page.getByRole('textbox', { name: 'Your name' }).fill(name)
  await button(page, 'Join').click()
  return page
}

async function allShow(pages: readonly Page[], moves: string): Promise<void> {
  for (const page of pages) await expect(page.locator('#moves span')).toHaveText(moves.split(' ').filter(Boolean))
}

async function move(page: Page, from: string, to: string, how: 'click' | 'tap' | 'dblclick' = 'click'): Promise<void> {
  await expect(page.locator('#status')).toContainText('Your move')
  await square(page, from)[how]()
  await square(page, to)[how]()
}

async function secondsOn(clock: Locator): Promise<number> {
  const [minutes, seconds] = (await clock.innerText()).split(':').map(Number)
  return Number(minutes) * 60 + Number(seconds)
}

/** Saves a screenshot if COMITY_SHOTS names a folder. */
async function shoot(page: Page, name: string): Promise<void> {
  const folder = process.env['COMITY_SHOTS']
  if (folder) await page.screenshot({ path: join(folder, `chess-${name}.png`) })
}

/** Ann founds a game on a laptop, Ben takes Black on a phone, and Cy watches. */
async function meet(pace: string): Promise<{ ann: Page; ben: Page; cy: Page; link: string }> {
  const ann = await giveName(await visit(site), 'Ann')
  await ann.getByLabel('Time for each player').selectOption(pace)
  await shoot(ann, 'laptop-start')
  await button(ann, 'Start a game').dblclick()
  await says(ann, 'Waiting for an opponent')
  const link = ann.url()
  await shoot(ann, 'laptop-invite')

  const ben = await giveName(await visit(link, phone), 'Ben')
  const cy = await giveName(await visit(link, { ...laptop, colorScheme: 'dark' }), 'Cy')
  for (const page of [ben, cy]) await says(page, 'Ann invites you to play')
  await shoot(ben, 'phone-invited')
  await button(ben, 'Play Black').dblclick()
  await says(cy, 'Ann to move')
  await expect(button(cy, 'Play Black')).toBeHidden()
  await expect(ann.getByText('1 watching')).toBeVisible()
  return { ann, ben, cy, link }
}

it(
  "two browsers and a spectator play to the end through a reload, a second tab, a double click and the founder's departure",
  async () => {
    const { ann, ben, cy, link } = await meet('10+0')

    // The keyboard, a finger, a drag and a double click each make one move. The spectator makes none.
    await square(cy, 'd2').click()
    await square(cy, 'd4').click()
    await ann.locator('header a').focus()
    for (const key of ['Tab', 'Enter', 'ArrowUp', 'ArrowUp', 'Enter']) await ann.keyboard.press(key)
    await move(ben, 'd7', 'd5', 'tap')
    await says(ann, 'Your move')
    await square(ann, 'e4').dragTo(square(ann, 'd5'))
    await move(ben, 'c7', 'c6', 'dblclick')
    await allShow([ann, ben, cy], 'e4 d5 exd5 c6')

    // A reload keeps the seat, and the clock goes on.
    await expect.poll(() => secondsOn(ann.locator('#near-clock'))).toBeLessThan(596)
    const before = await secondsOn(ann.locator('#near-clock'))
    await ann.reload()
    await says(ann, 'Your move')
    expect(await secondsOn(ann.locator('#near-clock'))).toBeLessThanOrEqual(before)
    const gap = async (): Promise<number> => {
      const [own, seen] = await Promise.all([ann.locator('#near-clock'), ben.locator('#far-clock')].map(secondsOn))
      return Math.abs(Number(own) - Number(seen))
    }
    await expect.poll(gap).toBeLessThanOrEqual(1)

    // A second tab has the same seat, and cannot agree with the first one.
    const tab = await newTab(ann, link)
    await move(tab, 'a2', 'a3')
    await allShow([ann], 'e4 d5 exd5 c6 a3')
    await button(ann, 'Ask to undo').dblclick()
    await expect(tab.getByText('You have asked Ben to undo a move.')).toBeVisible()
    await expect(button(tab, 'Accept')).toBeHidden()
    await expect(button(ben, 'Accept')).toBeInViewport({ ratio: 0.9 })
    await shoot(ben, 'phone-offer')
    await button(ben, 'Accept').dblclick()
    await allShow([ann, tab, ben, cy], 'e4 d5 exd5 c6')
    await expect(ann.locator('#offer')).toBeHidden()
    await move(ann, 'd5', 'c6')
    await allShow([ben], 'e4 d5 exd5 c6 dxc6')

    // The founder leaves. The spectator sees only confirmed moves, so the room has gone on.
    for (const page of [tab, ann])
      await Promise.all([page.waitForEvent('close'), page.close({ runBeforeUnload: true })])
    await expect(ben.getByText('White, away')).toBeVisible()
    await square(ben, 'g8').tap()
    await shoot(ben, 'phone-playing')
    await move(ben, 'g8', 'f6', 'tap')
    await allShow([cy], 'e4 d5 exd5 c6 dxc6 Nf6')

    const back = await newTab(ann, link)
    await move(back, 'c6', 'b7')
    await move(ben, 'b8', 'c6', 'tap')
    await move(back, 'b7', 'a8', 'dblclick')
    await shoot(back, 'laptop-promotion')
    await button(back, 'Knight').click()
    await move(ben, 'e7', 'e5', 'tap')
    await move(back, 'f2', 'f3')
    await move(ben, 'f6', 'h5', 'tap')
    await says(back, 'Your move')
    await square(back, 'f1').click()
    await shoot(back, 'laptop-playing')
    await move(back, 'a2', 'a3')
    await move(ben, 'h5', 'f4', 'tap')
    await move(back, 'g2', 'g4')
    await move(ben, 'd8', 'h4', 'tap')
    await says(ben, 'You win by checkmate')
    for (const page of [back, cy]) await says(page, 'Ben wins by checkmate')
    await allShow([back, ben, cy], 'e4 d5 exd5 c6 dxc6 Nf6 cxb7 Nc6 bxa8=N e5 f3 Nh5 a3 Nf4 g4 Qh4#')
    await shoot(ben, 'phone-mate')
    await shoot(cy, 'laptop-spectator')

    await button(back, 'Ask for a rematch').dblclick()
    await expect(cy.getByText('Ann asks for a rematch.')).toBeVisible()
    await says(cy, 'Ben wins by checkmate')
    await button(ben, 'Accept').tap()
    await move(ben, 'e2', 'e4', 'tap')
    await allShow([back, cy], 'e4')
    await button(back, 'Resign').dblclick()
    await button(back, 'Yes, resign').click()
    await says(cy, 'Ben wins by resignation')

    await button(ben, 'Menu').tap()
    await button(ben, 'Change name').tap()
    await ben.getByRole('textbox', { name: 'Your name' }).fill('Benjamin')
    await button(ben, 'Save').tap()
    await says(cy, 'Benjamin wins by resignation')
  },
  busy,
)

it(
  'the last player gains no time by a reload, nor an absent one when the other closes her tab',
  async () => {
    const { ann, ben, cy, link } = await meet('10+0')
    await move(ann, 'e2', 'e4')
    await allShow([ben, cy], 'e4')
    await ann.goto('about:blank')
    await expect(ben.getByText('White, away')).toBeVisible()
    const clock = ben.locator('#near-clock')
    const before = (await secondsOn(clock)) - 15
    await expect.poll(() => secondsOn(clock)).toBeLessThanOrEqual(before)
    await ben.reload()
    await says(ben, 'Your move')
    // The page stores the time every two seconds, and the clock is rounded.
    expect(await secondsOn(clock)).toBeLessThanOrEqual(before + 4)
    await move(ben, 'e7', 'e5', 'tap')
    await allShow([cy], 'e4 e5')

    await cy.goto('about:blank')
    const far = ben.locator('#far-clock')
    const watched = (await secondsOn(far)) - 15
    await expect.poll(() => secondsOn(far)).toBeLessThanOrEqual(watched)
    await Promise.all([ben.waitForEvent('close'), ben.close({ runBeforeUnload: true })])
    await ann.goto(link)
    await says(ann, 'Your move')
    await expect(statusOf(ann)).toHaveText('Saved')
    expect(await secondsOn(ann.locator('#near-clock'))).toBeLessThanOrEqual(watched + 5)
  },
  busy,
)
