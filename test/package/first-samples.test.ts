/** The first sample of each page of the guide, pasted into a new starter and opened in two Chromiums. */
import { basename } from 'node:path'
import type { Page } from '@playwright/test'
import { afterAll, beforeAll, it } from 'vitest'
import { freePort } from '../../scripts/port.js'
import { blocksOf, docPages } from '../recipes/blocks.js'
import { everyNth } from '../thorough.js'
import { atDesk, expect } from '../tools/desk.js'
import { Project } from '../tools/project.js'
import { copyReactStarter } from './offline-starter.js'

const shows = (page: Page, text: string | RegExp) => expect(page.locator('body')).toContainText(text)
const press = (page: Page, name: string) => page.getByRole('button', { name }).click()
const field = (page: Page) => page.getByRole('textbox')
const sampleOf = (name: string) => blocksOf(`docs/guide/${name}.md`)[0]?.text ?? ''

/** Page `a` has opened the sample, and `b` is blank. */
type Story = (a: Page, b: Page) => Promise<void>

/** The second page opens the link that the first one shows, or else the same address. */
async function follow(a: Page, b: Page, first: string, second: string | RegExp): Promise<void> {
  await shows(a, first)
  await b.goto(/Open (http\S+)/.exec(await a.locator('body').innerText())?.[1] ?? a.url())
  await shows(b, second)
}

async function typeInTurns(a: Page, b: Page): Promise<void> {
  await field(a).fill('Monday')
  await b.goto(Object.assign(new URL(a.url()), { search: 'invited' }).href)
  await expect(field(b)).toHaveValue('Monday')
  await field(b).fill('Friday')
  await expect(field(a)).toHaveValue('Friday')
}

const stories: Record<string, Story> = {
  async locks(a, b) {
    await follow(a, b, 'Save', 'Waiting')
    await field(a).fill('Monday')
    await press(a, 'Save')
    await shows(b, 'Save')
    await expect(field(b)).toHaveValue('Monday')
  },
  backups: (a, b) => follow(a, b, '1 written, 0 skipped', '1 written, 0 skipped'),
  ballots: (a, b) => follow(a, b, 'accepted. Votes: 1', 'accepted. Votes: 2'),
  barriers: (a, b) => follow(a, b, 'Waiting for a second', '2 are ready'),
  calendars: (a, b) => follow(a, b, 'Booked', 'in the way: 1'),
  async channels(a, b) {
    await follow(a, b, 'Clap', 'Clap')
    await press(b, 'Clap')
    await shows(a, '👏')
  },
  async elections(a, b) {
    await follow(a, b, 'This page hosts', 'Standing by')
    await a.reload()
    await shows(b, 'This page hosts')
  },
  async games(a, b) {
    await follow(a, b, '21 sticks. Your turn', '21 sticks. Wait')
    // The first page refuses a move until it has heard of the second seat.
    await expect(async () => {
      await press(a, 'Take 3')
      expect(await a.locator('p').innerText()).toContain('18 sticks')
    }).toPass({ timeout: 60_000 })
    await shows(b, '18 sticks. Your turn')
  },
  guests: (a, b) => follow(a, b, 'Open http', 'Our plans'),
  'hidden-cards': (a, b) => follow(a, b, 'Open http', /Your card is [1-9]/),
  async inspector(a, b) {
    await b.goto(a.url())
    await press(b, 'ready')
    await expect(b.getByText('webrtc').first()).toBeVisible()
  },
  interruptions: (a, b) => follow(a, b, 'Ready', 'Ready'),
  async mailbox(a, b) {
    await press(a, 'Take a ticket')
    const url = a.url()
    await shows(a, 'Ticket 1Saved')
    await a.goto('about:blank')
    await b.goto(url)
    await press(b, 'Take a ticket')
    await shows(b, 'Ticket 2Saved')
  },
  meeting: (a, b) => follow(a, b, 'pages: 1', 'pages: 2'),
  async offline(a, b) {
    await follow(a, b, 'Our notes', 'Our notes')
    const url = a.url()
    for (const page of [b, a]) await page.goto('about:blank')
    await b.goto(url)
    await expect(b.locator('body')).toHaveText('Our notes')
  },
  async pairing(a, b) {
    await follow(a, b, 'Open http', /^\S{80,}$/)
    await a.context().grantPermissions(['clipboard-read', 'clipboard-write'])
    await a.evaluate((answer) => navigator.clipboard.writeText(answer), await b.locator('body').innerText())
    await a.keyboard.press('ControlOrMeta+V')
    for (const page of [a, b]) await shows(page, 'Paired')
  },
  async presence(a, b) {
    await follow(a, b, '', 'Ann')
    await a.mouse.move(120, 80)
    await expect(b.getByText('Ann')).toHaveCSS('left', '120px')
  },
  'private-rooms': (a, b) => follow(a, b, 'Members: 1', 'Members: 2'),
  queues: (a, b) => follow(a, b, 'Results: 1', 'Results: 2'),
  async react(a, b) {
    await field(a).fill('Monday')
    await follow(a, b, 'Likes: 0', 'Likes: 0')
    await expect(field(b)).toHaveValue('Monday')
    await expect(field(b)).not.toBeEditable()
    for (const name of ['Likes', 'Finish']) for (const page of [a, b]) await press(page, name)
    for (const page of [a, b]) await shows(page, 'Likes: 2Finish item 2')
    await expect(field(b)).toBeEditable()
  },
  async reducer(a, b) {
    await press(a, 'Roll')
    await follow(a, b, 'Roll', /Fields: \d$/)
    await press(b, 'Roll')
    await shows(a, /Fields: \d,\d$/)
  },
  room: (a, b) => follow(a, b, 'Members: 1', 'Members: 2'),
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
  variables: typeInTurns,
  async yjs(a, b) {
    await field(a).fill('Monday')
    await follow(a, b, 'Monday', 'Monday')
  },
}

let app: Project
beforeAll(async () => {
  app = new Project()
  await copyReactStarter(app)
})
afterAll(() => app.remove())

it("each first sample passes the starter's type check, and that of the page on tests its `npm test`", async () => {
  const pages = docPages().filter((page) => page.startsWith('docs/guide/') && blocksOf(page).length > 0)
  expect(pages.map((page) => basename(page, '.md')).sort()).toEqual(
    [...Object.keys(stories), 'testing', 'tutorial'].sort(),
  )
  for (const name of Object.keys(stories)) app.write(`src/sample-${name}.tsx`, sampleOf(name))
  app.write('src/room.test.ts', sampleOf('testing'))
  await app.run('npm', 'exec', '--no', 'tsc')
  await app.run('npm', 'test')
})

// `test/recipes` runs each of these in the simulator too.
it('first samples work between two browsers', { timeout: 900_000 }, () =>
  atDesk(app.folder, async ({ a, b, start }) => {
    const { url } = await start('run', 'dev', '--', '--host', '127.0.0.1', '--port', String(await freePort()))
    const served = async () => (await fetch(new URL('/src/main.tsx', url))).text()
    for (const [name, story] of everyNth(Object.entries(stories), 8)) {
      for (const page of [a, b]) await page.goto('about:blank')
      app.write('src/main.tsx', `${sampleOf(name)}\ndocument.title = 'sample of ${name}'\n`)
      await expect.poll(served).toContain(`sample of ${name}`)
      // A sample that takes the starter's room gets a new one, whose link the address then shows.
      const takesRoom = sampleOf(name).includes('roomOptions')
      await a.goto(takesRoom ? `${url}#new` : url)
      if (takesRoom) await expect(a).not.toHaveURL(/#new$/)
      await story(a, b).catch((cause) => {
        throw new Error(`the first sample of ${name}.md has failed`, { cause })
      })
    }
  }),
)
