/** The demo on a static host, in a subfolder, and its dialog "Pair a device". */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Browser, Page } from '@playwright/test'
import send from 'send'
import { chromiumArgs, ensureChromium } from '../../scripts/chromium.js'
import { root } from '../../scripts/tree.js'
import { test as base, enter, expect, expectFitsPhone, play, phone as small } from './demo.js'
import { expectPaired, expectStep, film, invite, openInvitation, pair, paste, shownCode } from './demo-pairing.js'
import { onlyInAll } from './kit.js'

interface Host {
  /** The demo's folder. */
  readonly url: string
  /** The requests that had no file. */
  readonly missed: readonly string[]
  stop(): void
}

interface Fixtures {
  host: Host
  /** A browser whose camera shows `file`. */
  filming: { readonly browser: Browser; readonly file: string }
}

const phone = { ...small, deviceScaleFactor: 2 }

const test = base.extend<Fixtures, { site: string }>({
  site: [
    // biome-ignore lint/correctness/noEmptyPattern: Playwright reads the fixtures that are needed from the pattern.
    async ({}, use) => {
      const folder = await mkdtemp(join(tmpdir(), 'comity-site-'))
      await promisify(execFile)('npm', ['run', 'build:demo', '--', '--out', join(folder, 'apps/demo')], { cwd: root })
      await use(folder)
      await rm(folder, { recursive: true })
    },
    { scope: 'worker' },
  ],
  host: async ({ site }, use) => {
    const missed: string[] = []
    const server = createServer((request, response) => {
      const { pathname } = new URL(request.url ?? '', 'http://localhost')
      response.on('finish', () => response.statusCode >= 400 && missed.push(pathname))
      send(request, pathname, { root: site }).pipe(response)
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const stop = () => void server.close().closeAllConnections()
    await use({ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/apps/demo/`, missed, stop })
    stop()
  },
  filming: async ({ playwright }, use, testInfo) => {
    const file = testInfo.outputPath('camera.y4m')
    const args = [...chromiumArgs, '--use-fake-device-for-media-stream', `--use-file-for-fake-video-capture=${file}`]
    const browser = await playwright.chromium.launch({ executablePath: ensureChromium().path, args })
    await use({ browser, file })
    await browser.close()
  },
})

const problemOf = (page: Page) => page.getByTestId('pairing-problem')
const expectMembers = async (pages: readonly Page[]) => {
  for (const page of pages) await expect(page.getByTestId('member').getByText('WebRTC')).toHaveCount(pages.length - 1)
}

/** Opens the start page and waits until the service worker has stored the demo. */
async function visit(page: Page, url: string): Promise<void> {
  await page.goto(url)
  await page.waitForFunction(() => navigator.serviceWorker.controller !== null)
}

test(
  'on a static host all pages open from a subfolder, also without the host, and none asks for a server',
  onlyInAll,
  async ({ host, page }) => {
    const complaints: string[] = []
    page.on('websocket', (socket) => complaints.push(socket.url()))
    page.on('console', (message) => /warning|error/.test(message.type()) && complaints.push(message.text()))
    page.on('pageerror', (error) => complaints.push(error.message))
    await visit(page, host.url)
    for (const isHosted of [true, false]) {
      if (!isHosted) host.stop()
      for (const [name, file] of Object.entries({
        'A document': 'document',
        'A game': 'game',
        'A to-do board': 'board',
      })) {
        await page.getByRole('link', { name }).click()
        await expect(page.getByTestId('status')).toHaveText('ready')
        expect(page.url()).toContain(`${host.url}${file}.html#invite=`)
        expect(await page.locator('body').innerText()).not.toMatch(/server|npm start|view-only/i)
        await page.getByRole('link', { name: 'start page' }).click()
        await expect(page).toHaveURL(/demo\/#invite=/)
      }
    }
    await page.goto(`${host.url}view.html#guest1`)
    await expect(page.getByRole('heading')).toHaveText('No view-only links here')
    expect([...host.missed, ...complaints]).toEqual([])
  },
)

test('with the host gone, a laptop scans a phone’s answer, and the two play', async ({ host, device, filming }) => {
  const laptop = await filming.browser.newPage({ reducedMotion: 'reduce', permissions: ['camera'] })
  const mobile = await device(phone)
  const loaded: string[] = []
  laptop.on('request', (request) => loaded.push(request.url()))
  for (const page of [laptop, mobile]) await visit(page, host.url)
  host.stop()
  await laptop.getByRole('link', { name: 'A game' }).click()
  await expect(laptop.getByTestId('status')).toHaveText('ready')

  await openInvitation(mobile, await invite(laptop))
  await expect(mobile).toHaveURL(laptop.url())
  await expect(mobile.getByTestId('pairing-code')).toBeInViewport({ ratio: 1 })
  await expectFitsPhone(mobile)
  await film(mobile, filming.file)
  expect(loaded.join()).not.toContain('scanner')
  await laptop.getByTestId('pairing-scan').click()
  await expectPaired(laptop, mobile)
  expect(loaded.join()).toContain('scanner')
  const cameraState = (video: HTMLVideoElement) => (video.srcObject as MediaStream).getTracks()[0]?.readyState
  expect(await laptop.locator('video').evaluate(cameraState)).toBe('ended')
  await play([laptop, mobile], [1, 2])
})

test(
  'the scanner also reads an invitation, and leads to its page and room',
  onlyInAll,
  async ({ host, device, filming }) => {
    const ann = await enter(await device(), `${host.url}board.html#trip`)
    await ann.getByTestId('add').fill('Milk')
    await ann.getByTestId('add').press('Enter')
    const bob = await enter(await filming.browser.newPage({ permissions: ['camera'] }), `${host.url}document.html`)
    await invite(ann)
    await film(ann, filming.file)
    await invite(bob)
    await bob.getByTestId('pairing-scan').click()
    await expect(bob).toHaveURL(ann.url())
    await paste(ann, await shownCode(bob, 'Show this answer'))
    await expectPaired(ann, bob)
    await expect(bob.getByTestId('text')).toHaveValue('Milk')
  },
)

test(
  'after a refused camera the codes are copied and pasted, between two pages that each began the room',
  onlyInAll,
  async ({ host, device, filming }) => {
    const ann = await enter(await filming.browser.newPage({ permissions: [] }), `${host.url}game.html#hall`)
    const bob = await enter(
      await device({ permissions: ['clipboard-read', 'clipboard-write'] }),
      `${host.url}game.html#hall`,
    )
    const link = await invite(ann)
    await film(ann, filming.file)
    await ann.getByTestId('pairing-scan').click()
    await expect(problemOf(ann)).toContainText(/camera is not allowed.*paste/)
    await invite(bob)
    await paste(bob, link)
    await expectStep(bob, 'Show this answer')
    await bob.getByTestId('pairing-copy').click()
    await expect(bob.getByTestId('pairing-copy')).toHaveText('Copied')
    await paste(ann, await bob.evaluate(() => navigator.clipboard.readText()))
    await expectPaired(ann, bob)
    await expectMembers([ann, bob])
    await play([ann, bob], [1])
  },
)

test('each bad code gets its own words, and a wrapped one works', onlyInAll, async ({ host, device }) => {
  const ann = await enter(await device(), `${host.url}document.html#minutes`)
  const [bob, cat] = [await device(), await device()]
  const wrapped = (text: string) => `> ${text.replace(/.{72}/g, '$&\r\n> ')}\n`
  const altered = (text: string) => `${text.slice(0, -50)}${text.at(-50) === 'A' ? 'B' : 'A'}${text.slice(-49)}`
  const link = await invite(ann)
  for (const bad of [link.slice(0, -9), altered(link), link.replace(/pair=.*/, 'pair=')]) {
    await bob.goto('about:blank')
    await bob.goto(bad)
    await expect(problemOf(bob)).toContainText('cut off or altered')
  }
  await paste(bob, `[14:03] Ann: "${wrapped(link)}".`)
  const answer = await shownCode(bob, 'Show this answer')
  const late = await openInvitation(cat, wrapped(link).slice(2))

  for (const [text, words] of [
    [answer.slice(0, -9), 'cut off or altered'],
    [link, 'meant for the other device'],
    [altered(answer), 'cut off or altered'],
    [link.replace(/.*pair=/, ''), 'meant for the other device'],
    ['<b>hello</b>', 'no pairing code'],
    [ann.url(), 'link has no invitation'],
    [link.slice(0, -9), 'cut off or altered'],
    [link.replace(/pair=.*/, `pair=${answer}`), 'meant for the other device'],
  ] as const) {
    await paste(ann, text)
    await expect(problemOf(ann)).toContainText(words)
    expect(await shownCode(ann, 'Pair a device')).toBe(link)
  }
  await paste(ann, `Ann wrote:\n${wrapped(link)}\nBob: “${wrapped(answer)}”.`)
  await expectPaired(ann, bob)
  await expectMembers([ann, bob])

  await bob.goto(link)
  await expect(problemOf(bob)).toContainText('used already')
  await expectMembers([ann, bob])
  await invite(ann)
  for (const old of [answer, late]) {
    await paste(ann, old)
    await expect(problemOf(ann)).toContainText('belongs to another invitation')
  }
})

test(
  'an expired invitation leaves the screen, and a device that is gone is named as unreachable',
  onlyInAll,
  async ({ host, device }) => {
    const [ann, bob] = [await device(), await device()]
    await ann.clock.install()
    await enter(ann, `${host.url}board.html`)
    const old = await openInvitation(bob, await invite(ann))
    await ann.clock.fastForward('10:01')
    await expect(problemOf(ann)).toContainText('has expired')
    await expect(ann.getByTestId('pairing-code')).toBeHidden()
    await paste(ann, old)
    await expect(problemOf(ann)).toContainText('has expired')

    await ann.getByTestId('pairing-new').click()
    const link = await shownCode(ann, 'Pair a device')
    await bob.goto('about:blank')
    const answer = await openInvitation(bob, link)
    await bob.goto('about:blank')
    await paste(ann, answer)
    await expectStep(ann, 'Not connected')
    await expect(problemOf(ann)).toContainText('do not reach each other')
    await ann.getByTestId('pairing-retry').click()
    expect(await shownCode(ann, 'Pair a device')).not.toBe(link)
  },
)

test(
  'on a phone the dialog shows the invitation and “Scan its code” without scrolling',
  onlyInAll,
  async ({ host, device }) => {
    const page = await enter(await device(phone), `${host.url}board.html`)
    await invite(page)
    for (const [width, height] of [
      [390, 664],
      [375, 553],
      [320, 480],
      [750, 342],
    ] as const) {
      await page.setViewportSize({ width, height })
      for (const id of ['pairing-close', 'pairing-code', 'pairing-scan'])
        await expect(page.getByTestId(id), `${id} at ${width} × ${height}`).toBeInViewport({ ratio: 1 })
    }
  },
)

test.describe('under npm start', onlyInAll, () => {
  test.use({ place: 'game' })

  test('the dialog leads with --lan, and shows a code for localhost only on demand', async ({ demo, device }) => {
    const page = await enter(await device(), demo)
    await invite(page)
    await expect(page.getByTestId('pairing')).toContainText('npm run lan', { useInnerText: true })
    await expect(page.getByTestId('pairing-code')).toBeHidden()
    await page.getByRole('button', { name: 'QR code' }).click()
    await expect(page.getByTestId('pairing-code')).toBeInViewport({ ratio: 1 })
  })

  test('a device without the room invites one that has it, while the server is stopped', async ({ demo, device }) => {
    const [ann, bob] = [await device(), await enter(await device(), demo)]
    await play([bob], [1])
    await fetch(new URL('/signaling/stop', demo), { method: 'POST' })
    await ann.goto(bob.url())
    await expect(ann.getByTestId('closed')).toContainText('cannot be reached')
    await pair(ann, bob)
    await expectMembers([ann, bob])
    await play([ann, bob], [2])
  })
})
