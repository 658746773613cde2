/** Uses the app that `comity create` has made, as its README describes it. Servers listen on free ports of loopback. */
import type { Page } from '@playwright/test'
import { encodeQR } from 'qr'
import { freePort } from '../../scripts/port.js'
import { khatru, noteguard, proofOfWork, strfry } from '../../src/nostr/test-policies.js'
import { startRelay } from '../../src/nostr/test-relay.js'
import { atDesk, type Desk, expect } from '../tools/desk.js'
import type { Project } from '../tools/project.js'
import { enterAs, statusOf } from './bar.js'

/** Works for both templates. */
export async function useStarter(app: Project): Promise<void> {
  await developStarter(app)
  await publishStarter(app)
}

/** Runs `npm run dev`, `npm run lan` and `npm test`. */
export async function developStarter(app: Project): Promise<void> {
  await atDesk(app.folder, async (desk) => {
    const { a, b } = desk
    const dev = (...flags: string[]) => desk.start('run', 'dev', '--', '--host', '127.0.0.1', ...flags)
    const local = (await dev('--port', String(await freePort()))).url
    await inviteLater(desk, local)
    await share(desk, local)
    await b.reload()
    await expect(b.getByLabel('Note')).toHaveText('Ship it')
    await typeTogether(desk)
    await press(b, 'Menu')
    await b.getByRole('link', { name: 'For later' }).click()
    await expect(b.getByLabel('Note')).toHaveText('For later')

    const { url, output } = await desk.start('run', 'lan', '--', '--host', '127.0.0.1', '--port', '0')
    expect(url).toMatch(/^https:/)
    await expect.poll(output).toContain(encodeQR(url, 'ascii', { border: 4 }).trim())
    await inviteLater(desk, url)
    await showsCode(await a.context().newPage(), url)

    const oldScript = /assets\/index-.*?\.js/.exec(app.read('dist-lan/index.html'))?.[0]
    app.write(mainOf(app), `${app.read(mainOf(app))}document.title = 'Changed'\n`)
    await expect.poll(output).toContain('Built again')
    expect(app.read(`dist-lan/${oldScript}`)).toContain('microphone')
    // One write can start two builds, of which the first has read an empty file.
    await expect(async () => {
      await b.reload()
      await expect(b).toHaveTitle('Changed', { timeout: 20_000 })
    }).toPass({ timeout: 120_000 })
    expect(await b.evaluate(() => navigator.serviceWorker.getRegistrations())).toEqual([])
  })
  expect(await app.try('npm', 'test')).toMatchObject({ status: 0, text: expect.not.stringContaining('comity signal') })
}

/** Builds the app for a static host, with and without Nostr relays. */
export function publishStarter(app: Project): Promise<void> {
  return atDesk(app.folder, (desk) => publish(desk, app))
}

/** The path of the app's main file. */
export function mainOf(app: Project): string {
  return app.read('index.html').includes('main.tsx') ? 'src/main.tsx' : 'src/main.ts'
}

async function publish(desk: Desk, app: Project): Promise<void> {
  const { a, b } = desk
  const settings = app.read('.env.production')
  desk.defer(() => app.write('.env.production', settings))
  // A static host may have the app in a folder.
  const url = `${await app.serve('.')}dist/`
  const build = async (words: string, status = 0): Promise<void> => {
    for (const page of [a, b]) await page.goto('about:blank')
    expect(await app.try('npm', 'run', 'build')).toMatchObject({ status, text: expect.stringContaining(words) })
  }
  const nameRelays = (...urls: string[]): void => app.write('.env.production', `VITE_RELAYS=${urls.join(',')}`)

  app.write('.env.production', 'VITE_SIGNALING=')
  await build('Only tabs of one browser meet')
  const tab = await a.context().newPage()
  await share({ a, b: tab }, url, 'in one browser')
  await expect(a.locator('footer')).toContainText('Only tabs of one browser meet')
  await tab.close()

  nameRelays('no-url')
  await build('VITE_RELAYS: expected URLs that begin with wss://', 1)

  const relays = await Promise.all([noteguard(), khatru(), strfry()].map((policy) => startRelay(policy)))
  for (const relay of relays) desk.defer(relay.close)
  nameRelays(...relays.map((relay) => relay.url))
  await build(`Pages meet through the relay ${relays[0]?.url}`)
  await share(desk, url)
  for (const relay of relays) expect(relay.counts).toMatchObject({ refusals: 0, bans: 0, sockets: 2 })

  // An invitation waits while its room's only member is away.
  await makeRoom(a, url)
  const invitation = a.url()
  await a.goto('about:blank')
  await b.goto(invitation)
  await expect(statusOf(b)).toHaveText('Waiting for a person who has this room')
  await a.goto(invitation)
  await enterAs(b, 'Ben')
  await expect(b.locator('body')).toContainText('2 here')

  const [useless, dead] = [await startRelay(proofOfWork), await startRelay(strfry())]
  desk.defer(useless.close)
  await dead.close()
  nameRelays(useless.url, dead.url)
  await build(dead.url)
  await makeRoom(a, url)
  for (const words of ['Still looking for the others', 'pow: 28', useless.url, dead.url])
    await expect(statusOf(a)).toContainText(words)
  await expect(a.getByLabel('Note')).toBeEditable()
  expect(useless.counts).toMatchObject({ events: 1, sockets: 1 })
}

async function makeRoom(page: Page, url: string): Promise<void> {
  await page.goto('about:blank')
  await page.goto(`${url}#new`)
  await enterAs(page, 'Ada')
}

/** The first page makes a room and invites the second. They share the note, and take turns at the microphone. */
async function share({ a, b }: Pick<Desk, 'a' | 'b'>, url: string, where?: 'in one browser'): Promise<void> {
  await makeRoom(a, url)
  await a.getByLabel('Note').fill('Ship it')
  await press(a, 'Invite')
  await b.goto(await a.getByLabel('Invite link', { exact: true }).inputValue())
  if (!where) await enterAs(b, 'Ben')
  await expect(b.getByLabel('Note')).toHaveText('Ship it')
  for (const [page, button, words] of [
    [a, 'Speak', 'Ada speaks'],
    [b, 'Speak', 'Ada speaks, 1 waiting'],
    [b, 'Cancel', 'Ada speaks'],
    [b, 'Speak', 'Ada speaks, 1 waiting'],
    [a, 'Done', 'You speak'],
  ] as const) {
    await press(page, button)
    await expect(b.locator('#microphone')).toHaveText(words)
  }
}

/** The second page opens an invitation after the first has left. */
async function inviteLater({ a, b }: Desk, url: string): Promise<void> {
  await a.goto(url)
  await enterAs(a, 'Ada')
  await expect(statusOf(a)).toHaveText('Saved')
  // Polling from outside could miss so short a notice.
  const saving = a.waitForFunction(
    (status) => status?.textContent?.includes('Saving…') && document.body.innerText.includes('For later'),
    await statusOf(a).elementHandle(),
  )
  await Promise.all([saving, a.getByLabel('Note').fill('For later')])
  await expect(statusOf(a)).toHaveText('Saved')
  const invitation = a.url()
  await a.goto('about:blank')
  await b.goto(invitation)
  await enterAs(b, 'Ben')
  await expect(b.getByLabel('Note')).toHaveText('For later')
  await expect(statusOf(b)).toHaveText('Saved')
}

/** The page has no QR code at 127.0.0.1, so this one gets there by a name. */
async function showsCode(page: Page, url: string): Promise<void> {
  await makeRoom(page, url.replace('127.0.0.1', 'laptop.localhost'))
  const code = async () => decodeURIComponent((await page.getByRole('img').getAttribute('src')) ?? '')
  expect(await code()).toContain(encodeQR(page.url(), 'svg', { border: 4 }))
  await expect(statusOf(page)).toHaveText('Saved')
  for (const name of ['Menu', 'Replace the link', 'Replace it']) await press(page, name)
  await page.getByText('This is the new link.').waitFor()
  await expect.poll(code).toContain(encodeQR(page.url(), 'svg', { border: 4 }))
  await page.close()
}

/** Both pages type at once, one at each end of the note. Each keeps its letters and its caret. */
async function typeTogether({ a, b }: Desk): Promise<void> {
  await a.getByLabel('Note').press('Home')
  await b.getByLabel('Note').press('End')
  await Promise.all([a.keyboard.type('Ada says: '), b.keyboard.type(' on Friday')])
  for (const page of [a, b]) await expect(page.getByLabel('Note')).toHaveText('Ada says: Ship it on Friday')
}

function press(page: Page, name: string): Promise<void> {
  return page.getByRole('button', { name }).click()
}
