/** What the React starter gives to its visitors, and to its developer. `test/cloudflare` opens a route with wrangler. */
import { once } from 'node:events'
import { cpSync, readdirSync, renameSync, rmSync, utimesSync } from 'node:fs'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import process from 'node:process'
import type { Page } from '@playwright/test'
import { afterAll, beforeAll, it, onTestFinished } from 'vitest'
import { ensureChromium } from '../../scripts/chromium.js'
import { freePort } from '../../scripts/port.js'
import { serveFiles } from '../../src/command/serve/files.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { isThorough } from '../thorough.js'
import { expect } from '../tools/desk.js'
import { ours, Project } from '../tools/project.js'
import { enterAs, statusOf } from './bar.js'
import { comityOf, copyReactStarter } from './offline-starter.js'
import { Visitor } from './visitors.js'

let app: Project
beforeAll(async () => {
  app = new Project()
  await copyReactStarter(app)
  // A chunk that a page loads only when the test asks for it.
  app.write('src/late.ts', '')
  app.write('src/main.tsx', `window.loadLate = () => import('./late.ts')\n${app.read('src/main.tsx')}`)
}, 300_000)
afterAll(() => app.remove())

/** A file of `public/`, whose name looks as if it had a hash. */
const ownFile = 'assets/my-settings.js'

/**
 * Replaces the folder `app` of the site, and gives all files one date, as a buildpack does. `version` is the page's
 * title, and the text of its late chunk and of `ownFile`. Resolves with the build's output.
 */
async function deploy(settings: string, version: string): Promise<string> {
  app.write('.env.production', settings)
  app.write('index.html', app.read('index.html').replace(/<title>.*</, `<title>${version}<`))
  app.write('src/late.ts', `export default '${version}'`)
  app.write(`public/${ownFile}`, version)
  const { status, text } = await app.try(ours('vite'), 'build', '--outDir', 'site/app')
  expect(status, text).toBe(0)
  const folder = join(app.folder, 'site/app')
  for (const file of readdirSync(folder, { recursive: true, encoding: 'utf8' })) utimesSync(join(folder, file), 1, 1)
  return text
}

/** Serves the site, and mailboxes at `/signal`. `paths` has the requests for files. `takes` may answer one itself. */
async function host(
  takes = (_path: string, _response: ServerResponse): unknown => false,
): Promise<{ url: string; paths: string[]; stop(): Promise<void> }> {
  const [serve, paths] = [await serveFiles(join(app.folder, 'site')), [] as string[]]
  const server = createServer((request, response) => {
    paths.push(request.url ?? '')
    if (!takes(request.url ?? '', response)) serve(request, response)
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

/** Runs a server's script in the app, on a free port. Resolves with its address. */
async function start(...command: readonly string[]): Promise<string> {
  const port = String(await freePort())
  return app.start(process.execPath, [...command, '--host', '127.0.0.1', '--port', port], `http://127.0.0.1:${port}/`)
}

/** Only Nostr signs with Schnorr's scheme. */
function hasNostr(): boolean {
  const files = readdirSync(join(app.folder, 'site/app/assets'))
  return files.some((file) => app.read(`site/app/assets/${file}`).includes('BIP0340'))
}

const loadLate = (page: Page): Promise<string> => page.evaluate('loadLate().then((late) => late.default)')
const read = (page: Page, file: string): Promise<string> =>
  page.evaluate(async (file) => (await fetch(file)).text(), file)
const readRange = (page: Page, file: string, range: string): Promise<unknown[]> =>
  page.evaluate(
    async ({ file, range }) => {
      const response = await fetch(file, { headers: { range: `bytes=${range}` } })
      return [response.status, response.headers.get('content-range'), await response.text()]
    },
    { file, range },
  )

it.runIf(isThorough)(
  'has the code of Nostr if it names relays, and says what a static host lacks',
  { timeout: 300_000 },
  async () => {
    const settings = app.read('.env.production').replace('VITE_RELAYS=', '$&wss://relay.example.org')
    expect(await deploy(settings, 'with relays')).toContain('A static host has no /signal')
    expect(hasNostr()).toBe(true)
  },
)

it.runIf(isThorough)(
  'in a folder of its host, can be installed, follows a deploy and opens offline',
  { timeout: 600_000 },
  async () => {
    const large = 'x'.repeat(3_000_000)
    app.write('public/assets/large.bin', large)
    onTestFinished(() => rmSync(join(app.folder, 'public/assets/large.bin')))
    app.write('src/clip.mp4', '0123456789'.repeat(1_000))
    app.write('src/main.tsx', `import clip from './clip.mp4'\nwindow.clip = clip\n${app.read('src/main.tsx')}`)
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
    expect([await read(old, ownFile), (await read(old, 'assets/large.bin')).length]).toEqual(['first', large.length])
    await old.context().setOffline(false)

    await deploy('VITE_SIGNALING=/signal', 'later')
    expect(hasNostr()).toBe(false)
    for (const address of [`${url}index.html`, url]) {
      await ann.open(address)
      expect([await ann.page.title(), await read(ann.page, ownFile)]).toEqual(['later', 'later'])
    }
    await expect
      .poll(() => ann.page.evaluate(async () => (await navigator.serviceWorker.ready).waiting?.state))
      .toBe('installed')
    await stop()
    expect([await loadLate(old), await loadLate(ann.page)]).toEqual(['first', 'later'])

    await ann.quit()
    await ann.open(url)
    await expect(ann.page.getByLabel('Note')).toHaveText('Ship it')
    expect([await ann.page.title(), await loadLate(ann.page)]).toEqual(['later', 'later'])
    expect(await read(ann.page, ownFile)).toBe('later')
    expect(await readRange(ann.page, ownFile, '0-1')).toEqual([206, 'bytes 0-1/5', 'la'])
    expect(await readRange(ann.page, await ann.page.evaluate('clip'), '9997-')).toEqual([
      206,
      'bytes 9997-9999/10000',
      '789',
    ])
    await ann.page.getByLabel('Note').fill('Ship it today')
    await expect(statusOf(ann.page)).toContainText('Only on this device')
  },
)

it.runIf(isThorough)('leaves a slow download and an app in a subfolder alone', { timeout: 300_000 }, async () => {
  await deploy('VITE_SIGNALING=/signal', 'first')
  cpSync(join(app.folder, 'site/app'), join(app.folder, 'site/other'), { recursive: true })
  renameSync(join(app.folder, 'site/other'), join(app.folder, 'site/app/other'))
  const { url, stop } = await host((path, response) => {
    const send = () => response.writeHead(200, { 'content-disposition': 'attachment; filename=report.csv' }).end('1,2')
    // Longer than the service worker waits for a page.
    return path.endsWith('/report') && setTimeout(send, 4_000)
  })
  const ann = new Visitor(app.folder)
  await ann.open(`${url}other/`)
  await enterAs(ann.page, 'Ann')
  await ann.page.waitForFunction(() => navigator.serviceWorker.controller)
  const other = ann.page
  await ann.open(url)
  await ann.page.waitForFunction(() => navigator.serviceWorker.controller?.state === 'activated')

  const outcomes = [
    ann.page.waitForEvent('download').then(() => 'download'),
    ann.page.waitForEvent('load').then(() => 'app'),
  ]
  await ann.page.evaluate(() => location.assign('report'))
  expect(await Promise.race(outcomes)).toBe('download')

  await stop()
  await other.reload()
  await expect(other.getByLabel('Note')).toBeVisible()
})

it.runIf(isThorough)(
  "with the base '/', opens at a route of comity serve and of vite preview, also offline",
  {
    timeout: 300_000,
  },
  async () => {
    const config = app.read('vite.config.ts')
    onTestFinished(() => app.write('vite.config.ts', config))
    onTestFinished(() => app.stopServers())
    app.write('vite.config.ts', config.replace("base: './'", "base: '/'"))
    await deploy('VITE_SIGNALING=/signal', 'first')
    for (const command of [
      [comityOf(app), 'serve', 'site/app', '--http', '--state', ''],
      [ours('vite'), 'preview', '--outDir', 'site/app'],
    ]) {
      const url = await start(...command)
      const ann = new Visitor(app.folder)
      await ann.open(`${url}board/7`)
      await enterAs(ann.page, 'Ann')
      await ann.page.getByLabel('Note').fill('Ship it')
      await ann.page.waitForFunction(() => navigator.serviceWorker.controller)
      await expect(statusOf(ann.page)).toHaveText('Saved')
      await app.stopServers()
      await ann.page.goto(`${url}user/ann.lee${new URL(ann.page.url()).hash}`)
      await expect(ann.page.getByLabel('Note')).toHaveText('Ship it')
      await ann.quit()
    }
  },
)

it('under npm run dev, shows a changed component without a reload, and refuses other origins', {
  timeout: 300_000,
}, async () => {
  const source = app.read('src/app.tsx')
  onTestFinished(() => app.write('src/app.tsx', source))
  onTestFinished(() => app.stopServers())
  const ann = new Visitor(app.folder)
  await ann.open(await start('dev.js'))
  await enterAs(ann.page, 'Ann')
  await ann.page.getByLabel('Note').fill('Ship it')
  await ann.press('Speak')
  await ann.sees('You speak')
  const loaded = await ann.page.evaluate(() => performance.timeOrigin)
  app.write('src/app.tsx', source.replace('<h2>Microphone', '<h2>Megaphone'))
  await ann.sees('Megaphone')
  expect(await ann.page.evaluate(() => performance.timeOrigin)).toBe(loaded)
  await expect(ann.page.getByRole('button', { name: 'Done' })).toBeVisible()
  await expect(ann.page.getByLabel('Note')).toHaveText('Ship it')

  // A sandboxed frame has an origin of its own.
  const signal = new URL('/signal', ann.page.url()).href
  const html = '<iframe sandbox="allow-scripts" srcdoc="other"></iframe>'
  await ann.page.evaluate((html) => document.body.insertAdjacentHTML('beforeend', html), html)
  const frame = ann.page.frameLocator('iframe').getByText('other')
  const outcomes = await frame.evaluate((_, signal) => {
    const socket = new WebSocket(signal.replace('http', 'ws'))
    return Promise.all([
      new Promise((resolve) => (socket.onopen = socket.onerror = ({ type }) => resolve(type))),
      fetch(`${signal}?comity-mailbox=1`, { method: 'POST' }).then(
        () => 'answer',
        () => 'error',
      ),
    ])
  }, signal)
  expect(outcomes).toEqual(['error', 'error'])
})

it.runIf(isThorough)(
  'shows the text before the editor, whose failed load it tries again',
  { timeout: 300_000 },
  async () => {
    await deploy('VITE_SIGNALING=/signal', 'first')
    let losesEditor = false
    const { url } = await host((path, response) => losesEditor && path.includes('/editor-') && response.destroy())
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
  },
)
