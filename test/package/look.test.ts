/** "Look" in the bar, in Chromium. `COMITY_SHOTS=FOLDER` keeps pictures of a phone and a laptop. */
import { join } from 'node:path'
import process from 'node:process'
import { type Browser, chromium, type Locator, type Page } from '@playwright/test'
import { afterAll, beforeAll, describe, it, onTestFinished } from 'vitest'
import { chromiumArgs } from '../../scripts/chromium.js'
import { freePort } from '../../scripts/port.js'
import type { Room } from '../../src/index.js'
import type { Versions } from '../../src/versions/index.js'
import { testChromium } from '../chromium.js'
import { isThorough } from '../thorough.js'
import { expect as patient } from '../tools/desk.js'
import { ours, Project } from '../tools/project.js'
import { enterAs, openVersions, statusOf } from './bar.js'
import { comityOf, copyReactStarter } from './offline-starter.js'

const expect = patient.configure({ timeout: 30_000 })

declare const room: Room
declare const versions: () => Versions
/** The test's one addition to a starter, so that it need not wait for a version. */
const exposeVersions = `
import { keepVersions } from 'comity/versions'
Object.assign(window, { room, versions: () => keepVersions(room) })
`
const [good, junk] = ['Pack the tent', 'asdf']

let browser: Browser
beforeAll(async () => {
  browser = await chromium.launch({ executablePath: testChromium(), args: [...chromiumArgs] })
})
afterAll(() => browser?.close())

const noteOf = (page: Page): Locator => page.getByLabel('Note', { exact: true })
const buttonOf = (page: Page, name: string): Locator => page.getByRole('button', { name, exact: true })
const showsLook = (page: Page) => expect(statusOf(page)).toHaveText(/^Version of .*Changes here are not kept\.$/)

async function pressLook(page: Page): Promise<void> {
  await openVersions(page)
  await picture(page, 'list')
  await page.getByRole('listitem').filter({ hasText: 'Good' }).getByRole('button', { name: 'Look' }).click()
}

async function picture(page: Page, name: string): Promise<void> {
  const folder = process.env['COMITY_SHOTS']
  for (const width of folder ? [390, 1280] : []) {
    await page.setViewportSize({ width, height: 720 })
    // The bar finds its place after a pause.
    await page.waitForTimeout(400)
    await page.screenshot({ path: join(folder ?? '', `${name}-${width}.png`) })
  }
}

/** The databases and the keys of `localStorage` that belong to the app's room. */
async function listDisk(): Promise<unknown[]> {
  const { localName } = Reflect.get(room, Symbol.for('comity.peer'))
  const names = [...(await indexedDB.databases()).map(({ name }) => name), ...Object.keys(localStorage)]
  return names.filter((name) => name?.includes(localName))
}

describe('in the React starter', () => {
  const main = 'src/main.tsx'
  let app: Project
  let url: string
  beforeAll(async () => {
    app = new Project()
    await copyReactStarter(app)
    app.write(main, app.read(main) + exposeVersions)
    await app.run(ours('vite'), 'build')
    const port = String(await freePort())
    const serve = ['serve', 'dist', '--http', '--host', '127.0.0.1', '--port', port]
    url = await app.start(comityOf(app), serve, `http://127.0.0.1:${port}/`)
  })
  afterAll(() => app?.remove())

  /** Ann's room has the version "Good", and her note has junk now. */
  async function makeMistake(): Promise<Page> {
    const context = await browser.newContext()
    context.setDefaultTimeout(60_000)
    const errors: string[] = []
    context.on('weberror', (error) => errors.push(String(error.error())))
    onTestFinished(() => context.close().then(() => expect(errors).toEqual([])))
    const ann = await context.newPage()
    await ann.goto(url)
    await enterAs(ann, 'Ann')
    await noteOf(ann).fill(good)
    await ann.evaluate(() => versions().save('Good'))
    await noteOf(ann).fill(junk)
    await expect(statusOf(ann)).toHaveText('Saved')
    return ann
  }

  it('a new tab shows the version, keeps nothing, and restores it', async () => {
    const ann = await makeMistake()
    const [look] = await Promise.all([ann.context().waitForEvent('page'), pressLook(ann)])
    await showsLook(look)
    await expect(noteOf(look)).toHaveText(good)
    await picture(look, 'look')
    await noteOf(look).fill('Only a try')
    await buttonOf(look, 'Speak').click()
    await buttonOf(look, 'Done').waitFor()
    await expect(noteOf(ann)).toHaveText(junk)
    expect(await ann.evaluate(listDisk)).not.toEqual([])
    expect(await look.evaluate(listDisk)).toEqual([])

    await look.reload()
    await showsLook(look)
    await expect(noteOf(look)).toHaveText(good)
    await noteOf(look).fill('Another try')

    await buttonOf(look, 'Restore for everyone').click()
    const confirm = look.getByRole('alert').getByRole('button', { name: 'Restore for everyone' })
    await confirm.waitFor()
    await picture(look, 'question')
    await confirm.click()
    await buttonOf(look, 'Undo').waitFor()
    await picture(look, 'restored')
    await expect(noteOf(ann)).toHaveText(good)
    await Promise.all([
      look.waitForEvent('close'),
      buttonOf(look, 'Close')
        .dispatchEvent('click')
        .catch(() => {}),
    ])
  })

  it.runIf(isThorough)(
    'without a new tab the present one shows it, each further tab says what it shows, and "Close" leads back',
    async () => {
      const ann = await makeMistake()
      await ann.evaluate(() => Object.assign(window, { open: () => null }) && undefined)
      await pressLook(ann)
      await showsLook(ann)
      await expect(noteOf(ann)).toHaveText(good)

      const openTab = async (features: string): Promise<Page> => {
        const opened = ann.context().waitForEvent('page')
        await ann.evaluate((given) => void window.open(location.href, '_blank', given), features)
        return opened
      }
      const [heir, linked] = [await openTab(''), await openTab('noopener')]
      await showsLook(heir)
      await expect(noteOf(heir)).toHaveText(good)
      await expect(statusOf(linked)).toHaveText('Saved')
      await expect(noteOf(linked)).toHaveText(junk)
      await Promise.all([heir.close(), linked.close()])

      await ann.setViewportSize({ width: 390, height: 720 })
      await ann.evaluate(() => {
        document.body.style.height = '3000px'
        scrollTo(0, 1_000)
      })
      for (const part of [statusOf(ann), buttonOf(ann, 'Close')]) await expect(part).toBeInViewport({ ratio: 1 })
      await picture(ann, 'scrolled')
      await buttonOf(ann, 'Close').click()
      await expect(statusOf(ann)).toHaveText('Saved')
      await expect(noteOf(ann)).toHaveText(junk)
    },
  )
})
