/** Two browsers load the demo once. Then they pair and play in a Wi-Fi with no route to any server. */
import { play } from '../../browser/demo.js'
import { expectPaired, paste, shownCode } from '../../browser/demo-pairing.js'
import type { HallOptions } from '../lab/hall.js'
import { type HomePage, origin, situation } from '../lab/index.js'

/**
 * `wifi`: a new hall; without it the browsers stay in the last one. `camera`: the pages that are told to allow it, since
 * they have no address or their names do not resolve.
 */
const cases: readonly { name: string; start: string; wifi?: HallOptions; camera: readonly string[] }[] = [
  { name: 'the static demo', start: '/static/game.html', wifi: {}, camera: [] },
  { name: 'the demo of npm start', start: '/game', camera: [] },
  { name: 'no default route', start: '/static/game.html', wifi: { defaultRoute: false }, camera: ['ann', 'bob'] },
  { name: 'no multicast', start: '/static/game.html', wifi: { multicast: false }, camera: ['ann'] },
]

/** Waits for the end of a step, and follows the dialog's advice if the step has failed. Returns whether it had. */
async function allowsCamera(page: HomePage): Promise<boolean> {
  const title = page.getByTestId('pairing-title').filter({ hasText: /^[^…]+$/ })
  if ((await title.innerText()) !== 'Not connected') return false
  console.log(`  ${page.label}: ${await page.getByTestId('pairing-problem').innerText()}`)
  await page.context().grantPermissions(['camera'])
  await page.getByTestId('pairing-allow').click()
  return true
}

/** Returns the pages that had to allow the camera. */
async function pair(ann: HomePage, bob: HomePage): Promise<string[]> {
  const allowed: string[] = []
  const follow = async (page: HomePage) => (await allowsCamera(page)) && allowed.push(page.label) > 0
  await ann.getByTestId('pair').click()
  await follow(ann)
  do {
    const link = await shownCode(ann, 'Pair a device')
    await bob.goto('about:blank')
    await bob.goto(link)
    await follow(bob)
    await paste(ann, await shownCode(bob, 'Show this answer'))
    await ann.getByTestId('pairing-other').waitFor({ state: 'hidden' })
  } while (allowed.length < 3 && (await follow(ann)))
  await expectPaired(ann, bob)
  return allowed
}

await situation(
  async ({ home, hall, expect }) => {
    const homes = await Promise.all([home('ann'), home('bob')])
    const visits: [HomePage, HomePage][] = []
    for (const { start } of cases) {
      // In rooms of their own: a Chromium that has used WebRTC on the cable answers for no `.local` name on the Wi-Fi.
      const pages = await Promise.all([homes[0].page(`${start}#ann`), homes[1].page(`${start}#bob`)])
      for (const page of pages) {
        await page.emulateMedia({ reducedMotion: 'reduce' })
        await page.waitForFunction(() => navigator.serviceWorker.controller !== null)
        await page.goto('about:blank')
      }
      visits.push(pages)
    }
    for (const [i, { name, start, wifi, camera }] of cases.entries()) {
      const [ann, bob] = visits[i] as [HomePage, HomePage]
      if (wifi) hall(homes, wifi)
      await ann.goto(`${origin}${start}#new`)
      const fetched = await ann.evaluate(() => fetch('/lab/').then(({ status }) => status, String))
      expect(typeof fetched === 'string', `${name}: the server is out of reach (${fetched})`)
      const allowed = await pair(ann, bob)
      await play([ann, bob], [1])
      expect(allowed.join() === camera.join(), `${name}: a turn is played. The camera was allowed on [${allowed}]`)
      await Promise.all([ann.close(), bob.close()])
    }
  },
  { demo: true, coturn: false, limitMs: 600_000 },
)
