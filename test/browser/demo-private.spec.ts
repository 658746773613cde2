/** The demo's links, and what the server learns of a game. */
import { appName } from '../../demo/frame/room-link.js'
import { createSecret, roomAddress } from '../../src/index.js'
import { test as base, enter, expect, nameOf, play, wallIn } from './demo.js'
import { findIn, startWiretap, type Wiretap } from './wiretap.js'

const test = base.extend<{ tap: Wiretap }>({
  tap: async ({ demo }, use) => {
    const tap = await startWiretap(new URL('/', demo).href)
    await use(tap)
    tap.close()
  },
})
test.use({ contextOptions: { reducedMotion: 'reduce' } })

const sdp = { fingerprint: 'a=fingerprint', password: 'ice-pwd', candidate: 'candidate:' }

test('[K6][K8] the server learns no name, SDP or value of a relayed game', async ({ tap, page: ann, device }) => {
  await enter(ann, `${tap.url}game`)
  const bob = await device()
  await bob.addInitScript(wallIn)
  await enter(bob, ann.url())
  await play([ann, bob], [1, 2])
  await expect(ann.getByTestId('member').getByText('via the server')).toBeVisible()

  const secret = new URL(ann.url()).hash.replace('#invite=', '')
  const [address, seed] = [await roomAddress(appName, secret), secret.slice(0, 32)]
  const names = { ann: await nameOf(ann), bob: await nameOf(bob) }
  const content = { match: 'reducer/splash', board: 'fields', ...names, seed, seedBytes: Buffer.from(seed, 'hex') }
  expect(findIn(tap.recording, { address, ...sdp, ...content })).toEqual(['address'])
  for (const to of ['server', 'page']) {
    const seen = tap.recording.filter((recorded) => recorded.to === to)
    expect(findIn(seen, { signal: '"signal"' })).toEqual(['signal'])
    expect(seen.filter(({ kind }) => kind === 'binary')).not.toEqual([])
  }
  // The search sees through encodings.
  for (const encoding of ['base64', 'base64url', 'hex'] as const) {
    const encoded = tap.recording.map(({ bytes }) => ({ bytes: Buffer.from(`a${bytes.toString(encoding)}`) }))
    expect(findIn(encoded, { address })).toEqual(['address'])
  }
})

test('[K12] a private link is kept between the pages, and a cut one says so and joins nothing', async ({
  tap,
  page,
}) => {
  const fragment = `#room=bay-12&secret=${await createSecret('bay-12')}`
  await page.goto(tap.url + fragment)
  await page.getByRole('link', { name: 'A to-do board' }).click()
  await page.getByTestId('add').fill('Milk')
  await page.getByTestId('add').press('Enter')
  await expect(page.getByTestId('text')).toHaveValue('Milk')
  for (const name of ['Document', 'Board']) {
    await page.getByRole('link', { name }).click()
    await expect(page).toHaveURL(tap.url + name.toLowerCase() + fragment)
  }
  await expect(page.getByTestId('text')).toHaveValue('Milk')

  await page.goto('about:blank')
  const before = tap.recording.length
  const invite = `#invite=${await createSecret(appName)}`
  for (const link of [`game${fragment.slice(0, -1)}`, 'board#room=bay-12', `document${invite.slice(0, -30)}`]) {
    await page.goto(tap.url + link)
    await expect(page.getByText('This invite link is incomplete')).toBeVisible()
  }
  expect(findIn(tap.recording.slice(before), { page: 'GET /game', socket: 'GET /signal\n' })).toEqual(['page'])
})
