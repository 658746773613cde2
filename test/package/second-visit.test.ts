/**
 * The React starter at its second visit, with the tutorial's applause. CI runs the first story under `npm run dev`, and
 * the others in `test/scenario/reopen.test.ts`. `SCREENSHOTS=FOLDER` saves what a waiting person sees.
 */
import process from 'node:process'
import { afterAll, beforeAll, describe, it } from 'vitest'
import { freePort } from '../../scripts/port.js'
import type { Room } from '../../src/index.js'
import { strfry } from '../../src/nostr/test-policies.js'
import { startRelay } from '../../src/nostr/test-relay.js'
import { everyNth, isThorough } from '../thorough.js'
import { expect } from '../tools/desk.js'
import { Project } from '../tools/project.js'
import { enterAs } from './bar.js'
import { applause, exposeRoom } from './exposed-room.js'
import { copyReactStarter } from './offline-starter.js'
import { Visitor } from './visitors.js'

/** The page's own, which the test's copy of the app makes global. */
declare const room: Room

/** Its folder holds the visitors' browser profiles. */
let maker: Project
let app: Project
beforeAll(async () => {
  ;[maker, app] = [new Project(), new Project()]
  await copyReactStarter(app)
  exposeRoom(app, applause)
})
afterAll(() => Promise.all([maker.remove(), app.remove()]))

async function photograph({ page }: Visitor, name: string): Promise<void> {
  const folder = process.env['SCREENSHOTS']
  if (!folder) return
  for (const width of [375, 800]) {
    await page.setViewportSize({ width, height: 720 })
    await page.screenshot({ path: `${folder}/${name}-${width}.png` })
  }
}

const hostings = everyNth(['npm run dev', 'a static build with a Nostr relay'], 2)

describe.skipIf(process.platform === 'win32').each(hostings)('[N12] with %s', { timeout: 600_000 }, (hosting) => {
  let url: string
  beforeAll(async () => {
    if (hosting === 'npm run dev') {
      const port = String(await freePort())
      // The script of `npm run dev` itself, since npm passes no signal on.
      url = await app.start(
        process.execPath,
        ['dev.js', '--host', '127.0.0.1', '--port', port],
        `http://127.0.0.1:${port}/`,
      )
      return
    }
    const relay = await startRelay(strfry())
    app.write('.env.production', `VITE_RELAYS=${relay.url}`)
    expect(await app.try('npm', 'run', 'build')).toMatchObject({
      status: 0,
      text: expect.not.stringContaining('chunks are larger'),
    })
    url = await app.serve('dist')
    return relay.close
  })

  /** Bob founds a room and leads it. Ann follows his link, votes too, and claps once. */
  async function meet() {
    const [ann, bob] = [new Visitor(maker.folder), new Visitor(maker.folder)]
    await bob.open(url)
    await enterAs(bob.page, 'Bob')
    const link = bob.page.url()
    await ann.open(link)
    await enterAs(ann.page, 'Ann')
    await ann.sees('2 here')
    await ann.page.waitForFunction(() => room.members.current.every(({ role }) => role === 'voter'))
    await ann.press('Applause')
    for (const one of [ann, bob]) await one.sees('Applause: 1')
    return { ann, bob, link }
  }

  /** The first click is made at once. */
  async function returnAlone(visitor: Visitor, link: string): Promise<void> {
    await visitor.open(link)
    await visitor.press('Speak')
    const clicked = performance.now()
    await visitor.page.waitForFunction(() => document.body.textContent?.includes('You speak'))
    console.log(`${hosting}: the lock came ${Math.round(performance.now() - clicked)} ms after the click`)
  }

  it('a person returns alone, keeps her lock when the last leaver comes, and no clap is lost', async () => {
    const { ann, bob, link } = await meet()
    // With a mailbox, the two would not work apart.
    for (const one of [ann, bob]) await one.cutMailbox('missing')
    await ann.close()
    for (let claps = 0; claps < 3; claps++) await bob.press('Applause')
    await bob.page.evaluate(() => Promise.all(['title', 'place'].map((key) => room.store.set(key, 'of Bob'))))
    await bob.sees('Applause: 4')
    await bob.close()

    await returnAlone(ann, link)
    for (let claps = 0; claps < 2; claps++) await ann.press('Applause')
    await ann.page.evaluate(() => Promise.all(['title', 'place'].map((key) => room.store.set(key, 'of Ann'))))
    await ann.sees('Applause: 3')
    await ann.sees('Only on this device')
    await photograph(ann, 'alone')

    await bob.open(link)
    await bob.page.waitForFunction(() => 'room' in window)
    const first = bob.page.evaluate(() => room.store.set('first', 1))
    await bob.press('Speak')
    await first
    await ann.sees('You speak, 1 waiting')
    for (const one of [ann, bob]) await one.sees('Applause: 6')

    const conflict = bob.page.getByRole('alert')
    let answered = 'no key yet'
    for (let count = 0; count < 2; count++) {
      await expect(conflict).not.toContainText(answered)
      await expect(conflict.getByRole('definition')).toHaveText(['of Ann', 'of Bob'])
      await photograph(bob, 'conflict')
      answered = (await conflict.innerText()).includes('“title”') ? '“title”' : '“place”'
      await bob.press(answered === '“title”' ? 'Use the unsaved value' : 'Keep the current value')
    }
    await expect(bob.page.getByRole('alert')).toHaveCount(0)
    const stored = await ann.page.evaluate(() =>
      Promise.all(['title', 'place', 'first'].map((key) => room.store.get(key))),
    )
    expect(stored).toMatchObject([{ value: 'of Bob' }, { value: 'of Ann' }, { value: 1 }])
    await bob.page.context().setOffline(true)
    await bob.sees('You are offline')
  })

  if (!isThorough) return

  it('two browsers quit, and then three friends add and tick cards on different days', async () => {
    const { ann, bob, link } = await meet()
    for (const one of [ann, bob]) await one.quit()
    await returnAlone(ann, link)
    await ann.sees('Applause: 1')
    const cy = new Visitor(maker.folder)
    await cy.open(link)
    await enterAs(cy.page, 'Cy')
    await cy.sees('2 here')
    for (const one of [ann, cy]) await one.close()
    const days = [[bob], [ann], [cy, bob], [ann], [cy]]
    let cards = 0
    for (const present of days) {
      for (const one of present) {
        await one.open(link)
        await one.page.waitForFunction(() => 'room' in window)
        await one.page.evaluate(async (key) => {
          await room.store.compareAndSet(key, { revision: 0 }, 'open')
          await room.store.update(key, () => 'ticked')
        }, `card/${cards++}`)
      }
      for (const one of present) await one.close()
    }
    await Promise.all([ann, bob, cy].map((one) => one.open(link)))
    for (const one of [ann, bob, cy]) await one.sees('3 here')
    const board = await ann.page.evaluate(() => room.store.entries('card/'))
    expect(board.map(({ value }) => value)).toEqual(Array(cards).fill('ticked'))
  })

  it("a holder's network fails for 25 s, and the lock has one holder", async () => {
    const { ann, bob } = await meet()
    await ann.press('Speak')
    await ann.sees('You speak')
    await bob.press('Speak')
    await ann.loseNetwork()
    const end = performance.now() + 25_000
    await bob.sees('You speak')
    const speaks = ann.page.getByText('You speak').waitFor({ timeout: Math.max(1_000, end - performance.now()) })
    await expect(speaks).rejects.toThrow('Timeout')
    ann.mend()
    await ann.sees('Bob speaks')
    await bob.sees('You speak')
  })

  it("her only partner's lid closes: she goes on, without a server after one click", async () => {
    const { ann, bob } = await meet()
    await bob.closeLid()
    for (const button of ['Applause', 'Speak']) await ann.press(button)
    if (hosting !== 'npm run dev') {
      for (const text of ['Saving… · Waiting for the others', 'Not available', 'go on alone']) await ann.sees(text)
      await photograph(ann, 'waiting')
      await ann.press('Go on without them')
    }
    for (const text of ['You speak', 'Applause: 2']) await ann.sees(text)
    bob.mend()
    for (const text of ['Ann speaks', 'Applause: 2']) await bob.sees(text)
    await ann.sees('You speak')
  })

  it("a developer clears the site's data: her room comes from the mailbox, or one click starts it again", async () => {
    const ann = new Visitor(maker.folder)
    await ann.open(url)
    await enterAs(ann.page, 'Ann')
    const hasMailbox = hosting === 'npm run dev'
    await ann.press('Applause')
    await ann.sees('Applause: 1')
    await expect(ann.page.getByText('Saving…')).toBeHidden()
    const link = ann.page.url()
    await ann.page.goto('about:blank')
    const session = await ann.page.context().newCDPSession(ann.page)
    await session.send('Storage.clearDataForOrigin', { origin: new URL(url).origin, storageTypes: 'all' })
    await ann.open(link)
    await ann.sees(hasMailbox ? 'I am Ann' : 'You can begin with an empty room')
    await photograph(ann, hasMailbox ? 'restored' : 'no-member')
    await ann.press(hasMailbox ? 'I am Ann' : 'Start this room again')
    if (hasMailbox) await ann.sees('Applause: 1')
    else await enterAs(ann.page, 'Ann')
    await ann.press('Speak')
    await ann.sees('You speak')
    await ann.close()
    await returnAlone(ann, link)
  })
})
