/** The first sample of each page of the guide, pasted into a plain Vite project and opened in two Chromiums. */
import { basename } from 'node:path'
import type { Page } from '@playwright/test'
import { afterAll, beforeAll, it } from 'vitest'
import { freePort } from '../../scripts/port.js'
import { blockOf, blocksOf, docPages } from '../recipes/blocks.js'
import { nimProgram } from '../recipes/nim.js'
import { isThorough } from '../thorough.js'
import { atDesk, expect } from '../tools/desk.js'
import { Project } from '../tools/project.js'
import { enterAs, makePlainApp } from './plain-app.js'

const shows = (page: Page, text: string | RegExp) => expect(page.locator('body')).toContainText(text)
const press = (page: Page, name: string) => page.getByRole('button', { name }).click()
const field = (page: Page) => page.getByRole('textbox')
const says = (page: Page, text: string | RegExp) => expect(page.getByRole('status')).toHaveText(text)
const sampleOf = (name: string) => (name === 'games' ? nimProgram() : blocksOf(`docs/guide/${name}.md`)[0])?.text ?? ''

/** Page `a` has opened the sample, and `b` is blank. */
type Story = (a: Page, b: Page) => Promise<void>

/** The second page opens the link that the first one shows, or else the same address, and gives its name if it has one. */
async function follow(a: Page, b: Page, first: string, second: string | RegExp, name?: string): Promise<void> {
  await shows(a, first)
  await b.goto(/Open (http\S+)/.exec(await a.locator('body').innerText())?.[1] ?? a.url())
  if (name) await enterAs(b, name)
  await shows(b, second)
}

const stories: Record<string, Story> = {
  async locks(a, b) {
    await follow(a, b, 'Only you have the pen', '')
    await says(b, /^Saved/)
    await expect(b.locator('body')).not.toContainText('the pen')
    await a.goto('about:blank')
    await shows(b, 'Only you have the pen')
  },
  backups: (a, b) => follow(a, b, '1 written, 0 skipped', '1 written, 0 skipped'),
  ballots: (a, b) => follow(a, b, 'too few users', 'accepted. Votes: 2'),
  async barriers(a, b) {
    await shows(a, 'Waiting for a second')
    // If her two tabs passed the phase, the second person would wait in the next one.
    const tab = await a.context().newPage()
    await follow(a, tab, 'Waiting for a second', 'Waiting for a second')
    await says(tab, /^Saved/)
    await follow(a, b, 'Waiting for a second', '2 are ready')
    for (const page of [a, tab]) await shows(page, '2 are ready')
    await tab.close()
  },
  calendars: (a, b) => follow(a, b, 'Booked', 'in the way: 1'),
  async channels(a, b) {
    await follow(a, b, 'Clap', 'Clap')
    await press(b, 'Clap')
    await shows(a, '👏')
  },
  async deployment(a, b) {
    await says(a, /^Saved/)
    // The next release.
    await b.route('**/src/main.tsx*', async (route) => {
      const response = await route.fetch()
      await route.fulfill({ response, body: (await response.text()).replace('shape = 1', 'shape = 2') })
    })
    await b.goto(a.url())
    await shows(a, 'Reload the page')
    await b.unrouteAll()
  },
  async elections(a, b) {
    await follow(a, b, 'This page hosts', 'Standing by')
    await a.reload()
    await shows(b, 'This page hosts')
  },
  async forms(a, b) {
    await press(a, 'Add a section')
    await field(a).fill('Monday')
    await follow(a, b, 'Remove', 'Remove', 'Ben')
    await expect(field(b)).toHaveValue('Monday')
    await press(b, 'Remove')
    await expect(field(a)).toHaveCount(0)
  },
  async games(a, b) {
    await press(a, 'Sit down')
    await follow(a, b, 'Players: Ann', 'Players: Ann', 'Ben')
    for (const name of ['Sit down', 'Start']) await press(b, name)
    await shows(a, '21 sticks. Ann moves')
    await press(a, 'Take 3')
    await shows(b, '18 sticks. Ben moves')
  },
  async guests(a, b) {
    await press(a, 'Make a link')
    await follow(a, b, 'Open http', 'Our plans')
  },
  'hidden-cards': (a, b) => follow(a, b, 'Open http', /Your card is [1-9]/),
  async inspector(a, b) {
    await b.goto(a.url())
    await press(b, 'ready')
    await expect(b.getByText('webrtc').first()).toBeVisible()
  },
  join: (a, b) => follow(a, b, 'Members: 1', 'Members: 2'),
  async mailbox(a, b) {
    await press(a, 'Take a ticket')
    const url = a.url()
    await shows(a, 'Ticket 1')
    await says(a, 'Saved')
    await a.goto('about:blank')
    await b.goto(url)
    await press(b, 'Take a ticket')
    await shows(b, 'Ticket 2')
  },
  meeting: (a, b) => follow(a, b, 'pages: 1', 'pages: 2'),
  async offline(a, b) {
    await expect(field(a)).toHaveValue('Our trip')
    await b.goto(a.url())
    await expect(field(b)).toHaveValue('Our trip')
    await field(a).fill('Porto')
    await expect(field(b)).toHaveValue('Porto')
    const url = a.url()
    for (const page of [b, a]) await page.goto('about:blank')
    await b.goto(url)
    await expect(field(b)).toHaveValue('Porto')
  },
  async pairing(a, b) {
    await follow(a, b, 'Open http', /^\S{80,}$/)
    await a.context().grantPermissions(['clipboard-read', 'clipboard-write'])
    await a.evaluate((answer) => navigator.clipboard.writeText(answer), await b.locator('body').innerText())
    await a.keyboard.press('ControlOrMeta+V')
    for (const page of [a, b]) await shows(page, 'Paired')
  },
  async presence(a, b) {
    await follow(a, b, '', 'Ann', 'Ben')
    await a.mouse.move(120, 80)
    await expect(b.locator('body > div > span', { hasText: /^Ann$/ })).toHaveCSS('left', '120px')
  },
  'private-rooms': (a, b) => follow(a, b, 'Open http', '2 people are here'),
  queues: (a, b) => follow(a, b, 'Results: 1', 'Results: 2'),
  async react(a, b) {
    await follow(a, b, 'Likes: 0', 'Likes: 0', 'Ben')
    await expect(field(a)).toBeEditable()
    await field(a).press('M')
    await shows(b, 'Ann is editing')
    await expect(field(b)).toHaveValue('M')
    await expect(field(b)).not.toBeEditable()
    for (const page of [a, b]) await press(page, 'Likes')
    for (const page of [a, b]) await shows(page, 'Likes: 2')
    await expect(field(b)).toBeEditable()
  },
  async reducer(a, b) {
    await press(a, 'Roll')
    await follow(a, b, 'Roll', /Positions: \d$/)
    await press(b, 'Roll')
    await shows(a, /Positions: \d,\d$/)
  },
  async room(a, b) {
    await follow(a, b, 'Ann is here', 'Ann is here', 'Ben')
    await shows(a, 'Ben is here')
    await b.goto('about:blank')
    await shows(a, 'Ben is away')
  },
  async 'semaphore-counter'(a, b) {
    await follow(a, b, 'Download', 'Download')
    const start = performance.now()
    for (let count = 0; count < 3; count++) await press(a, 'Download')
    await shows(a, 'Started. Started. Started.')
    await press(b, 'Download')
    await shows(b, 'Started.')
    // The sample holds each permit for 10 s.
    expect(performance.now() - start).toBeGreaterThan(10_000)
  },
  async store(a, b) {
    await follow(a, b, 'Score: 0', 'Score: 0')
    await Promise.all([press(a, 'Score'), press(b, 'Score')])
    for (const page of [a, b]) await shows(page, 'Score: 2')
  },
  async variables(a, b) {
    await press(a, 'Theme: light')
    await follow(a, b, 'Theme: dark', 'Theme: dark')
    await press(b, 'Theme: dark')
    await shows(a, 'Theme: light')
  },
  async yjs(a, b) {
    await field(a).fill('Monday')
    await follow(a, b, 'Monday', 'Monday', 'Ben')
    await expect(b.locator('.cm-ySelectionInfo')).toHaveText('Ann')
  },
}

let app: Project
beforeAll(async () => {
  app = new Project()
  await makePlainApp(app)
})
afterAll(() => app.remove())

it('each first sample passes the type check, and that of the page on tests passes in Vitest', async () => {
  const pages = docPages().filter((page) => page.startsWith('docs/guide/') && blocksOf(page).length > 0)
  expect(pages.map((page) => basename(page, '.md')).sort()).toEqual(
    [...Object.keys(stories), 'own-backend', 'router', 'testing', 'tutorial'].sort(),
  )
  // `routers.test.ts` has the stories of the page on routers, and `test/browser/customers.spec.ts` those of a backend.
  for (const name of [...Object.keys(stories), 'router']) app.write(`src/sample-${name}.tsx`, sampleOf(name))
  app.write('src/readme.ts', blockOf('README.md', 'askName').text)
  app.write('src/room.test.ts', sampleOf('testing'))
  await app.run('npm', 'exec', '--no', 'tsc')
  await app.run('npm', 'exec', '--no', 'vitest', 'run')
})

// `test/recipes` runs each of these in the simulator too.
it.runIf(isThorough)('first samples work between two browsers', { timeout: 900_000 }, () =>
  atDesk(app.folder, async ({ a, b, start }) => {
    const { url } = await start('run', 'dev', '--', '--host', '127.0.0.1', '--port', String(await freePort()))
    const served = async () => (await fetch(new URL('/src/main.tsx', url))).text()
    for (const [name, story] of Object.entries(stories)) {
      for (const page of [a, b]) await page.goto('about:blank')
      app.write('src/main.tsx', `${sampleOf(name)}\ndocument.title = 'sample of ${name}'\n`)
      await expect.poll(served).toContain(`sample of ${name}`)
      // Some samples name the same room, so each gets a new one.
      await a.goto(`${url}#new`)
      await expect(a).not.toHaveURL(/#new$/)
      if (sampleOf(name).includes('askName')) await enterAs(a, 'Ann')
      await story(a, b).catch((cause) => {
        throw new Error(`the first sample of ${name}.md has failed`, { cause })
      })
    }
  }),
)
