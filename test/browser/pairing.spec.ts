/** Browsers that meet by two codes, and through no server. */
import { setTimeout } from 'node:timers/promises'
import type { Page } from '@playwright/test'
import { findFirefox } from '../../scripts/firefox.js'
import { newSecret } from '../../src/shared/secret.js'
import { FirefoxTab, launchFirefox } from './firefox.js'
import { test as base, expect, onlyInAll, openTab, type PageJoinOptions, until } from './kit.js'
import { KitTab } from './kit-tab.js'

class ChromiumTab extends KitTab {
  readonly page: Page

  constructor(page: Page) {
    super()
    this.page = page
  }

  override evaluate<A extends unknown[], T>(run: (...args: A) => T, ...args: A): Promise<Awaited<T>> {
    return this.page.evaluate(`(${run})(...${JSON.stringify(args)})`)
  }

  override close(): Promise<void> {
    return this.page.context().close()
  }
}

const firefox = findFirefox()
const noFirefox = 'NO FIREFOX on this machine: apt-get install firefox-esr, or set FIREFOX_PATH'

const test = base.extend<{ chromium: () => Promise<ChromiumTab>; fox: () => Promise<KitTab>; hasMdns: boolean }>({
  hasMdns: [true, { option: true }],
  chromium: async ({ browser }, use) => {
    const tabs: ChromiumTab[] = []
    await use(async () => {
      const tab = new ChromiumTab((await openTab(await browser.newContext())).page)
      tabs.push(tab)
      return load(tab)
    })
    for (const tab of tabs) await tab.close()
  },
  fox: async ({ baseURL, hasMdns }, use) => {
    test.skip(firefox === null, noFirefox)
    // As a user has it. Without this, Firefox looks up none of the `.local` names in Chromium's codes.
    const preferences = { 'media.peerconnection.ice.obfuscate_host_addresses': hasMdns }
    const browser = await launchFirefox(firefox?.path ?? '', preferences)
    await use(async () => load(await FirefoxTab.open(browser, `${baseURL}/test/browser/pages/room.html`)))
    await browser.close()
  },
})

async function load<T extends KitTab>(tab: T): Promise<T> {
  await tab.evaluate(
    () =>
      new Promise<void>((resolve) => {
        const script = { type: 'module', src: './pairing.ts', onload: () => resolve() }
        document.head.append(Object.assign(document.createElement('script'), script))
      }),
  )
  return tab
}

async function join(tab: KitTab, options: PageJoinOptions = {}): Promise<void> {
  const joined = await tab.evaluate(
    (options) => window.kit.join('hall', { signaling: window.pairing, until: 'local', ...options }),
    options,
  )
  expect(joined).toMatchObject({ ok: true })
}

const invite = (tab: KitTab) =>
  tab.evaluate(async () => {
    const invitation = await window.pairing.invite()
    window.invitations[invitation.code] = invitation
    return invitation.code
  })
const answer = (tab: KitTab, code: string) => tab.evaluate((code) => window.pairing.answer(code), code)
const accept = (tab: KitTab, code: string, reply: string) =>
  tab.evaluate((code, reply) => window.kit.outcome(() => window.invitations[code]?.accept(reply)), code, reply)
const refusal = (reason: string) => ({ name: 'PairingError', details: { reason } })

/** `between` is the time between the two scans, ms. */
async function pair(host: KitTab, guest: KitTab, between = 0): Promise<void> {
  const code = await invite(host)
  const reply = await answer(guest, code)
  for (const one of [code, reply]) expect(one).toMatch(/^[\w-]{1,899}[A-Za-z0-9]$/)
  expect(Buffer.from(reply, 'base64url')[0], 'the version of a packed code').toBe(2)
  await setTimeout(between)
  expect
    .soft(await accept(host, code, reply), `${host.constructor.name} invites ${guest.constructor.name}`)
    .toMatchObject({ ok: true })
}

async function allLinked(tabs: readonly KitTab[]): Promise<void> {
  const count = async (tab: KitTab) => (await tab.links()).filter((link) => link?.startsWith('webrtc')).length
  for (const tab of tabs) await until('direct links', async () => (await count(tab)) === tabs.length - 1, 60_000)
}

async function takeTurns(tabs: readonly KitTab[]): Promise<void> {
  for (const [i, tab] of tabs.entries()) {
    expect(await tab.acquire('turn')).toMatchObject({ ok: true })
    if (i > 0) expect(await tab.get('last')).toBe(`move ${i - 1}`)
    await tab.set('last', `move ${i}`)
    await tab.release('turn')
  }
}

test(
  'Chromium and Firefox pair, and further devices pair with either and meet all',
  onlyInAll,
  async ({ chromium, fox }) => {
    const secret = await newSecret('hall')
    const [ann, bob, cat, dan] = [await chromium(), await fox(), await chromium(), await chromium()]
    await join(ann, { secret })
    for (const tab of [bob, cat]) await join(tab, { secret, create: false })
    await pair(ann, bob)
    await takeTurns([ann, bob])
    await pair(bob, cat)
    // The newcomer may also invite, and may join after it has paired.
    await pair(dan, ann)
    await join(dan, { secret })
    await allLinked([ann, bob, cat, dan])
    await takeTurns([ann, bob, cat, dan])
  },
)

test.describe('a Firefox that resolves no `.local` name', () => {
  test.use({ hasMdns: false })

  test('answers and invites Chromium, with a pause between the scans', onlyInAll, async ({ chromium, fox }) => {
    const [ann, bob, cat] = [await chromium(), await fox(), await chromium()]
    await join(ann)
    await join(bob, { create: false })
    await Promise.all([pair(ann, bob, 15_000), pair(bob, cat, 15_000)])
    await allLinked([ann, bob])
    await takeTurns([ann, bob])
  })
})

test('a reloaded page says why it waits, and catches up after a new pairing', onlyInAll, async ({ chromium }) => {
  const [ann, bob] = [await chromium(), await chromium()]
  await join(ann)
  await join(bob, { create: false })
  await pair(ann, bob)
  await takeTurns([ann, bob])
  await bob.page.reload()
  await bob.page.waitForFunction(() => 'kit' in window)
  await load(bob)
  await bob.evaluate(() => {
    const onWaiting = ({ reason, message }: { reason: string; message?: string }) => {
      document.title = `${reason}: ${message}`
    }
    return window.kit.join('hall', { signaling: window.pairing, until: 'local', create: false, onWaiting })
  })
  await expect(bob.page).toHaveTitle(/^no-(quorum|member): pair this page .* A reload ends/)
  const written = ann.set('meanwhile', 'written')
  await pair(ann, bob)
  expect(await written).toMatchObject({ ok: true })
  expect(await bob.get('meanwhile')).toBe('written')
  await takeTurns([bob, ann])
})

test('the console names pairing, and no server, to a page that waits without onWaiting', async ({ chromium }) => {
  const bob = await chromium()
  const warned = bob.page.waitForEvent('console', (message) => message.text().includes('is not ready'))
  await bob.evaluate(() => void window.plainJoin('hall', { signaling: window.pairing, create: false }))
  const text = (await warned).text()
  expect(text).toContain('(no-member): pair this page')
  expect(text).not.toContain('server')
})

test('onChange counts the paired devices on both sides', async ({ chromium }) => {
  const [ann, bob, cat] = [await chromium(), await chromium(), await chromium()]
  const counts = (tab: KitTab) => expect.poll(() => tab.evaluate(() => window.deviceCounts))
  await pair(ann, bob)
  await pair(cat, ann)
  await counts(ann).toEqual([1, 2])
  await counts(bob).toEqual([1])
  await bob.evaluate(() => window.pairing.close())
  await counts(ann).toEqual([1, 2, 1])
  await counts(bob).toEqual([1, 0])
})

test('a second tab, which has paired with no device, takes part', onlyInAll, async ({ chromium }) => {
  const [ann, bob] = [await chromium(), await chromium()]
  await join(ann)
  await join(bob, { create: false })
  await pair(ann, bob)
  await takeTurns([ann, bob])
  const tabs = [ann, bob]
  for (const { page } of [ann, bob]) {
    const second = await load(new ChromiumTab((await openTab(page.context())).page))
    await join(second)
    tabs.push(second)
  }
  await takeTurns(tabs)
})

test('wrong codes get their reason, and leave the invitation usable', async ({ chromium }) => {
  const [ann, bob, cat] = [await chromium(), await chromium(), await chromium()]
  const refused = (tab: KitTab, code: string) =>
    tab.evaluate((code) => window.kit.outcome(() => window.pairing.answer(code)), code)
  const [code, other] = [await invite(ann), await invite(ann)]
  const late = await answer(cat, code)
  const reply = await answer(bob, `> ${code.replace(/.{72}/g, '$&\r\n> ')}\n`)
  expect(await answer(bob, code)).toBe(reply)
  expect(await refused(bob, code.slice(0, -8))).toMatchObject(refusal('damaged'))
  expect(await refused(bob, reply)).toMatchObject(refusal('direction'))
  expect(await refused(ann, code)).toMatchObject(refusal('direction'))
  expect(await accept(ann, code, code)).toMatchObject(refusal('direction'))
  expect(await accept(ann, code, reply.slice(4))).toMatchObject(refusal('damaged'))
  expect(await accept(ann, other, reply)).toMatchObject(refusal('mismatch'))
  for (const _ of ['first', 'again']) expect(await accept(ann, code, reply)).toMatchObject({ ok: true })
  expect(await accept(ann, code, late)).toMatchObject(refusal('used'))
  await expect.poll(() => refused(bob, code)).toMatchObject(refusal('used'))
})

test('invitations end by their time, their signal, their number and close()', async ({ chromium }) => {
  const [ann, bob] = [await chromium(), await chromium()]
  await ann.page.clock.install()
  const old = await invite(ann)
  await ann.page.clock.fastForward('10:01')
  expect(await accept(ann, old, await answer(bob, old))).toMatchObject(refusal('expired'))

  const aborted = await ann.evaluate(async () => {
    const controller = new AbortController()
    const invitation = await window.pairing.invite({ signal: controller.signal })
    window.invitations[invitation.code] = invitation
    controller.abort()
    return invitation.code
  })
  expect(await accept(ann, aborted, await answer(bob, aborted))).toMatchObject({ name: 'AbortError' })

  const first = await invite(ann)
  for (let i = 0; i < 20; i++) await invite(ann)
  const open = () => ann.evaluate(() => window.kit.connectionStates.filter((state) => state !== 'closed').length)
  expect(await open()).toBe(16)
  expect(await accept(ann, first, await answer(bob, first))).toMatchObject(refusal('expired'))

  const last = await invite(ann)
  const reply = await answer(bob, last)
  await bob.evaluate(() => window.pairing.close())
  const accepted = accept(ann, last, reply)
  await until('the answer is taken', () =>
    ann.evaluate(() => Boolean(window.kit.connections.at(-1)?.remoteDescription)),
  )
  await ann.page.clock.fastForward(20_000)
  expect(await accepted).toMatchObject(refusal('unreachable'))

  await ann.evaluate(() => window.pairing.close())
  expect(await open()).toBe(0)
  expect(await ann.evaluate(() => window.kit.outcome(() => window.pairing.invite()))).toMatchObject(refusal('closed'))
})

test('a minute passes between the two scans, for each pair of browsers', onlyInAll, async ({ chromium, fox }) => {
  const [ann, bob, cat, dan] = [await chromium(), await chromium(), await fox(), await fox()]
  await join(ann)
  await join(cat, { create: false })
  await Promise.all([pair(ann, bob, 60_000), pair(ann, cat, 60_000), pair(cat, bob, 60_000), pair(cat, dan, 60_000)])
  await until('ready', async () => (await cat.status()) === 'ready')
  await takeTurns([ann, cat])
})
