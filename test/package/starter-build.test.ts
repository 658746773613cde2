/** What a build of the starter gives to its visitors. `test/cloudflare` opens a route such as /game/7 offline. */
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import type { Page } from '@playwright/test'
import { afterAll, beforeAll, it, onTestFinished } from 'vitest'
import { ensureChromium } from '../../scripts/chromium.js'
import { serveFiles } from '../../src/command/serve/files.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { expect } from '../tools/desk.js'
import { ours, Project } from '../tools/project.js'
import { enterAs, statusOf } from './bar.js'
import { copyReactStarter } from './offline-starter.js'
import { Visitor } from './visitors.js'

let app: Project
beforeAll(async () => {
  app = new Project()
  await copyReactStarter(app)
  // A chunk that a page loads only when the test asks for it.
  app.write('src/main.tsx', `window.loadLate = () => import('./late.ts')\n${app.read('src/main.tsx')}`)
}, 300_000)
afterAll(() => app.remove())

/** Replaces the folder `app` of the site, as a deploy does. `version` is the page's title and the text of its late chunk. */
async function deploy(settings: string, version: string): Promise<void> {
  app.write('.env.production', settings)
  app.write('index.html', app.read('index.html').replace(/<title>.*</, `<title>${version}<`))
  app.write('src/late.ts', `export default '${version}'`)
  await app.run(ours('vite'), 'build', '--outDir', 'site/app')
}

/** Serves the site, and mailboxes at `/signal`. `paths` has the requests for files. Those that `isLost` picks fail. */
async function host(
  isLost = (_path: string) => false,
): Promise<{ url: string; paths: string[]; stop(): Promise<void> }> {
  const [serve, paths] = [await serveFiles(join(app.folder, 'site')), [] as string[]]
  const server = createServer((request, response) => {
    paths.push(request.url ?? '')
    if (isLost(request.url ?? '')) response.destroy()
    else serve(request, response)
  })
  const signaling = await createSignalingServer({ server, mailbox: { directory: join(app.folder, '.mailbox') } })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  async function stop(): Promise<void> {
    await signaling.close()
    server.close().closeAllConnections()
  }
  onTestFinished(stop)
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/app/`, paths, stop }
}

/** Only Nostr signs with Schnorr's scheme. */
function hasNostr(): boolean {
  const files = readdirSync(join(app.folder, 'site/app/assets'))
  return files.some((file) => app.read(`site/app/assets/${file}`).includes('BIP0340'))
}

const loadLate = (page: Page): Promise<string> => page.evaluate('loadLate().then((late) => late.default)')

it('has the code of Nostr if it names relays', { timeout: 300_000 }, async () => {
  await deploy('VITE_RELAYS=wss://relay.example.org', 'with relays')
  expect(hasNostr()).toBe(true)
})

it('in a folder of its host, can be installed, follows a deploy and opens offline', { timeout: 600_000 }, async () => {
  await deploy('VITE_RELAYS=\nVITE_SIGNALING=/signal', 'first')
  expect(hasNostr()).toBe(false)
  const { url, paths, stop } = await host()
  // The headless shell installs no app.
  const ann = new Visitor(app.folder, ensureChromium().path)
  await ann.open(url)
  const old = ann.page
  await old.getByLabel('Your name').waitFor()
  expect(paths).not.toContain('/app/sw.js')
  await enterAs(old, 'Ann')
  await old.waitForFunction(() => navigator.serviceWorker.controller)
  const session = await old.context().newCDPSession(old)
  expect(await session.send('Page.getInstallabilityErrors')).toEqual({ installabilityErrors: [] })
  const icon = await old.locator('link[rel=apple-touch-icon]').getAttribute('href')
  expect((await fetch(new URL(icon ?? '', url))).headers.get('content-type')).toBe('image/png')

  const [saved] = await Promise.all([old.waitForResponse(/comity-mailbox/), old.getByLabel('Note').fill('Ship it')])
  expect(saved.fromServiceWorker()).toBe(false)
  await expect(statusOf(old)).toHaveText('Saved')

  await old.context().setOffline(true)
  paths.length = 0
  await old.reload()
  await expect(old.getByLabel('Note')).toHaveText('Ship it')
  expect(paths).not.toContain('/app/')
  await old.context().setOffline(false)

  await deploy('VITE_SIGNALING=/signal', 'second')
  expect(hasNostr()).toBe(false)
  for (const address of [`${url}index.html`, url]) {
    await ann.open(address)
    expect(await ann.page.title()).toBe('second')
  }
  await expect
    .poll(() => ann.page.evaluate(async () => (await navigator.serviceWorker.ready).waiting?.state))
    .toBe('installed')
  await stop()
  expect([await loadLate(old), await loadLate(ann.page)]).toEqual(['first', 'second'])

  await ann.quit()
  await ann.open(url)
  await expect(ann.page.getByLabel('Note')).toHaveText('Ship it')
  expect([await ann.page.title(), await loadLate(ann.page)]).toEqual(['second', 'second'])
  await ann.page.getByLabel('Note').fill('Ship it today')
  await expect(statusOf(ann.page)).toContainText('Only on this device')
})

it('shows the text before the editor, whose failed load it tries again', { timeout: 300_000 }, async () => {
  await deploy('VITE_SIGNALING=/signal', 'first')
  let losesEditor = false
  const { url } = await host((path) => losesEditor && path.includes('/editor-'))
  const [ann, ben] = [new Visitor(app.folder), new Visitor(app.folder)]
  const text = `Ship it\n\n${'A line that is longer than the note is wide. '.repeat(4)}\n  indented\n`
  await ann.open(url)
  await enterAs(ann.page, 'Ann')
  await ann.page.getByLabel('Note').fill(text)
  await ann.page.waitForFunction(() => navigator.serviceWorker.controller)

  losesEditor = true
  await ben.open(ann.page.url())
  await ben.page.getByLabel('Your name').fill('Ben')
  await ben.press('Join')
  const preview = ben.page.locator('#note .preview')
  await expect.poll(() => preview.textContent()).toBe(text)
  await ben.sees('The editor has not loaded')
  await preview.click()
  const box = await preview.boundingBox()

  losesEditor = false
  await expect(ben.page.getByLabel('Note')).toBeFocused()
  expect(await ben.page.getByLabel('Note').boundingBox()).toEqual(box)
  await expect(ben.page.getByText('The editor has not loaded')).toBeHidden()
  await ben.page.keyboard.type('Done')
  await expect(ann.page.getByLabel('Note')).toContainText('indentedDone')
})
