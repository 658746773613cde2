/** The demo's private rooms: their links, and what the server and a page without the secret learn of a game. */
import type { Page } from '@playwright/test'
import { roomBehind } from '../../demo/frame/room-link.js'
import { roomAddress } from '../../src/index.js'
import { test as base, enter, expect, play, smallTargets } from './demo.js'
import { onlyInAll } from './kit.js'
import { findIn, startWiretap, type Wiretap } from './wiretap.js'

const test = base.extend<{ tap: Wiretap; newBrowser: () => Promise<Page> }>({
  tap: async ({ demo }, use) => {
    const tap = await startWiretap(new URL('/', demo).href)
    await use(tap)
    tap.close()
  },
  newBrowser: async ({ browser }, use) => {
    const pages: Page[] = []
    await use(async () => {
      const page = await browser.newPage({ reducedMotion: 'reduce' })
      pages.push(page)
      return page
    })
    for (const page of pages) await page.close()
  },
})
test.use({ place: 'game', contextOptions: { reducedMotion: 'reduce' } })

const sdp = { fingerprint: 'a=fingerprint', password: 'ice-pwd', candidate: 'candidate:' }
const values = { match: 'splash/match', order: 'splash/order', color: 'color/1', board: 'fields' }

/** Presses "New room", and returns what the new link says. */
async function newRoom(page: Page): Promise<{ name: string; secret: string; fragment: string }> {
  const loaded = page.waitForEvent('load')
  await page.getByRole('button', { name: 'New room' }).click()
  await loaded
  await expect(page.getByTestId('access')).toHaveText('Private')
  const fragment = new URL(page.url()).hash
  expect(fragment).toMatch(/^#room=[\w-]+&secret=[0-9a-f]{40}$/)
  const [name = '', secret = ''] = new URLSearchParams(fragment.slice(1)).values()
  return { name, secret, fragment }
}

/** As between two strict NATs: no WebRTC connection of this page comes up. */
function wallIn(): void {
  window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor() {
      super({ iceTransportPolicy: 'relay' })
    }
  }
}

const nameOf = (page: Page): Promise<string> => page.locator('#me .chip-name').innerText()

test('[K6][K8] the server learns no name, SDP or value of a relayed game, and a page without the secret gets nothing', async ({
  tap,
  page: ann,
  newBrowser,
}) => {
  test.slow()
  await ann.goto(tap.url)
  const link = await newRoom(ann)
  await ann.getByRole('link', { name: 'A game' }).click()
  await expect(ann.getByTestId('status')).toHaveText('ready')
  const bob = await newBrowser()
  await bob.addInitScript(wallIn)
  await enter(bob, ann.url())
  await play([ann, bob], [1, 2])
  await expect(ann.getByTestId(/^member-/).getByText('via the server')).toBeVisible()

  const { name, secret = '' } = await roomBehind(link, 'splash/')
  const address = await roomAddress(name, secret)
  const seed = secret.slice(0, 32)
  const content = {
    ...values,
    ann: await nameOf(ann),
    bob: await nameOf(bob),
    seed,
    seedBytes: Buffer.from(seed, 'hex'),
  }
  expect(findIn(tap.recording, { address, name: link.name, page: 'splash/', ...sdp, ...content })).toEqual(['address'])
  for (const to of ['server', 'page']) {
    const seen = tap.recording.filter((recorded) => recorded.to === to)
    expect(findIn(seen, { signal: '"signal"' })).toEqual(['signal'])
    expect(seen.filter(({ kind }) => kind === 'binary')).not.toEqual([])
  }

  // The document's rooms have no prefix, so the server puts this page among the players.
  const stranger = await newBrowser()
  await stranger.goto(`${tap.url}document#${address}`)
  const greetings = () =>
    tap.recording.filter(({ bytes }) => bytes.includes('"entered"')).map(({ bytes }) => JSON.parse(String(bytes)))
  await expect.poll(() => greetings().map(({ peers }) => peers.length), { timeout: 60_000 }).toContain(2)
  // This tab shares Ann's disk, too.
  const namesake = await enter(await ann.context().newPage(), `${tap.url}game#${link.name}`)
  // The document goes on alone some time after it has given up.
  await expect(stranger.locator('#status-text')).toContainText(/No connection|No majority|No other member/, {
    timeout: 60_000,
  })
  await play([ann, bob], [3])
  await expect(namesake.getByTestId('access')).toHaveText('Public')
  await expect(namesake.getByTestId('turn')).toHaveText('Turn 1 of 12')
  await expect(namesake.getByTestId(/^member-/)).toHaveCount(1)
  await expect(stranger.getByTestId(/^member-/).filter({ hasNotText: 'this page' })).toHaveCount(0)
  await expect(ann.getByTestId(/^member-/)).toHaveCount(2)
  expect(findIn(tap.recording, content)).toEqual([])
})

test(
  'the same recording of an open room shows its name and SDP, and its search sees through encodings',
  onlyInAll,
  async ({ tap, page, newBrowser }) => {
    const link = `${tap.url}game#overheard`
    await play([await enter(page, link), await enter(await newBrowser(), link)], [1])
    const needles = { name: 'splash/overheard', ...sdp }
    expect(findIn(tap.recording, needles)).toEqual(Object.keys(needles))
    for (const encoding of ['base64', 'base64url', 'hex'] as const) {
      const encoded = tap.recording.map(({ bytes }) => ({ bytes: Buffer.from(`a${bytes.toString(encoding)}`) }))
      expect(findIn(encoded, needles)).toEqual(Object.keys(needles))
    }
  },
)

test('[K12] a private link is kept between the pages and never stored; a cut one says so and joins nothing', async ({
  tap,
  page,
}) => {
  await page.setViewportSize({ width: 390, height: 844 })
  await enter(page, `${tap.url}board#kept`)
  await expect(page.getByTestId('access')).toHaveText('Public')
  const { name, secret, fragment } = await newRoom(page)
  await page.getByTestId('add').fill('Milk')
  await page.getByTestId('add').press('Enter')
  await expect(page.getByTestId('text')).toHaveValue('Milk')
  for (const [card, path] of Object.entries({ 'A document': 'document', 'A game': 'game', 'A to-do board': 'board' })) {
    await page.getByRole('link', { name: 'start page' }).click()
    await page.getByRole('link', { name: card }).click()
    await expect(page.getByTestId('status')).toHaveText('ready')
    await expect(page.getByTestId('access')).toHaveText('Private')
    await expect(page).toHaveURL(tap.url + path + fragment)
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390)
  }
  await expect(page.getByTestId('text')).toHaveValue('Milk')
  const stored = await page.evaluate(async () => {
    const requests = await Promise.all((await caches.keys()).map(async (name) => (await caches.open(name)).keys()))
    const urls = requests.flat().map(({ url }) => url)
    return JSON.stringify([
      localStorage,
      sessionStorage,
      urls,
      await indexedDB.databases(),
      await navigator.locks.query(),
    ])
  })
  const needles = { person: await nameOf(page), name, seed: secret.slice(0, 32) }
  expect(findIn([{ bytes: Buffer.from(stored) }], needles)).toEqual(['person'])

  await page.goto('about:blank')
  const before = tap.recording.length
  for (const [link, title] of [
    [`#room=${name}`, 'This link is cut off'],
    [`game${fragment.slice(0, -1)}`, 'This link is incomplete or mistyped'],
    [`board${fragment.replace('room=', 'room=x')}`, 'This link is incomplete or mistyped'],
    [`document#room=${name}&secret=`, 'This link is cut off'],
  ] as const) {
    await page.goto(tap.url + link)
    await expect(page.getByRole('heading')).toHaveText([title])
  }
  expect(findIn(tap.recording.slice(before), { page: 'GET /game', socket: 'GET /signal\n' })).toEqual(['page'])
  await newRoom(page)
  await expect(page.getByTestId('status')).toHaveText('ready')
  expect(await smallTargets(page)).toEqual([])

  await page.goto(`${tap.url}game#room=7`)
  await page.getByRole('link', { name: 'Open it' }).click()
  await expect(page.locator('#room-name')).toHaveText('room=7')
  await expect(page.getByTestId('access')).toHaveText('Public')
})
