/** Guests in browsers of their own, and the members that serve them. */
import { createHash } from 'node:crypto'
import type { BrowserContext, Page } from '@playwright/test'
import { findFirefox } from '../../scripts/firefox.js'
import { guestAddress, type InviteOptions } from '../../src/guests/index.js'
import { httpStorage } from '../../src/mailbox/storage/http.js'
import { askForPass } from '../../src/mailbox/storage/pass.js'
import { roomAddress, visit } from '../../src/node/index.js'
import { newSecret } from '../../src/shared/secret.js'
import { proofOf } from '../../src/shared/secret-proof.js'
import { createSignalingServer, type SignalingServer } from '../../src/signaling/index.js'
import { launchFirefox } from './firefox.js'
import { test as base, expect, onlyInAll, Tab, until } from './kit.js'
import type { Meeting } from './pages/guests.js'

const path = '/test/browser/pages/guests.html'

interface Stage {
  readonly server: SignalingServer
  readonly secret: string
  member(meeting?: Partial<Meeting>): Promise<Page>
  /** `prepare` runs in the page before its scripts. */
  guest(ticket: string, meeting?: Partial<Meeting>, prepare?: () => void): Promise<Page>
}

const test = base.extend<{ stage: Stage }>({
  stage: async ({ browser }, use) => {
    const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })
    const secret = await newSecret('minutes')
    const contexts: BrowserContext[] = []
    const open = async (prepare = () => {}) => {
      const context = await browser.newContext()
      contexts.push(context)
      await context.addInitScript(prepare)
      const page = await context.newPage()
      await page.goto(path)
      return page
    }
    await use({
      server,
      secret,
      async member(meeting) {
        const page = await open()
        await page.evaluate(([secret, meeting]) => window.serve(secret, meeting), [
          secret,
          { signaling: server.url, ...meeting },
        ] as const)
        return page
      },
      async guest(ticket, meeting, prepare) {
        const page = await open(prepare)
        await enter(page, ticket, { signaling: server.url, ...meeting })
        return page
      },
    })
    for (const context of contexts) await context.close()
    await server.close()
  },
})

const enter = (page: Page, ticket: string, meeting: Meeting) =>
  page.evaluate(([ticket, meeting]) => window.enter(ticket, meeting), [ticket, meeting] as const)
const invite = (member: Page, options: InviteOptions = {}) =>
  member.evaluate((options) => window.stage.guests.invite(options), options)
const setTitle = (member: Page, title: string) =>
  member.evaluate((title) => void window.stage.room.variable('title').set(title), title)
/** For each guest of this member, whether its link is a data channel. */
const linksOf = (member: Page): Promise<boolean[]> =>
  member.evaluate(() =>
    Reflect.get(window.stage.guests, 'inspection').links.map(({ isDirect }: { isDirect: boolean }) => isDirect),
  )
const textOf = (page: Page) => page.evaluate(() => window.stage.text.toString())
const editorOf = (page: Page) => page.locator('.cm-content')

test('[U1] a second browser follows each change without a worker or a server, until its ticket is revoked', async ({
  stage,
}) => {
  const ann = await stage.member()
  const ticket = await invite(ann)
  await setTitle(ann, 'Draft')
  const eve = await stage.guest(ticket)
  await expect(eve).toHaveTitle('Draft')
  const user = await eve.evaluate(() => window.stage.table.user)

  await eve.reload()
  await enter(eve, ticket, { signaling: stage.server.url })
  await expect
    .poll(() => ann.evaluate(() => window.stage.guests.online.current))
    .toMatchObject([{ user, role: 'guest' }])
  // The member has one socket for the room, and one for guests.
  await until('the guest has left the server', async () => stage.server.metrics().connections === 2)
  await stage.server.close()
  await setTitle(ann, 'Final')
  await expect(eve).toHaveTitle('Final')
  expect([eve.workers(), await eve.evaluate(() => indexedDB.databases())]).toEqual([[], []])

  await ann.evaluate((ticket) => window.stage.guests.revoke(ticket), ticket)
  await setTitle(ann, 'Secret')
  await expect
    .poll(() => eve.evaluate(() => [window.stage.table.status, ...window.stage.errors]))
    .toEqual(['failed', 'TicketError revoked'])
  await expect(eve).toHaveTitle('Final')
})

test("[U5] a member with a replaced link serves guests, who cannot lock the guests' address", async ({ stage }) => {
  const directory = test.info().outputPath('mailbox')
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1', mailbox: { directory } })
  const [url, pass, guestPass] = [server.url, 'a'.repeat(32), 'b'.repeat(32)]
  expect(
    await askForPass({
      url,
      room: await roomAddress('minutes', stage.secret),
      token: '',
      next: pass,
      proof: await proofOf('minutes', stage.secret),
    }),
  ).toBe('fits')
  const ann = await stage.member({ signaling: url, pass })
  const ticket = await invite(ann)
  await setTitle(ann, 'Draft')
  const address = await guestAddress(ticket)
  const bytes = new Uint8Array(1)
  await httpStorage({ url, address }).put('b'.repeat(32), createHash('sha256').update(bytes).digest('hex'), bytes, [])
  for (const [token, next] of [
    ['', guestPass],
    [guestPass, null],
  ] as const) {
    await expect(askForPass({ url, room: address, token, next })).rejects.toMatchObject({ reason: 'denied' })
    await expect(await stage.guest(ticket, { signaling: url })).toHaveTitle('Draft')
  }
  expect(await ann.evaluate(() => window.stage.errors)).toEqual([])
  await server.close()
})

test('[U8] a reader and an author have the text and the cursors, also after their member has closed or crashed', async ({
  stage,
}) => {
  const ann = await stage.member()
  const [reader, author] = [
    await stage.guest(await invite(ann)),
    await stage.guest(await invite(ann, { role: 'author' })),
  ]
  const [bob, cy] = [await stage.member(), await stage.member()]

  await editorOf(ann).pressSequentially('Minutes')
  await expect(editorOf(author)).toContainText('Minutes')
  await editorOf(author).press('End')
  await editorOf(author).pressSequentially(' of May')
  for (const page of [reader, bob]) {
    await expect(page.locator('.cm-ySelectionInfo')).toHaveText(['Member', 'author'])
    await expect(editorOf(page)).toContainText('of May')
  }
  await expect(editorOf(reader)).toHaveAttribute('contenteditable', 'false')

  await new Tab(ann).close()
  await editorOf(author).pressSequentially(', day 2')
  await expect.poll(() => textOf(reader)).toBe('Minutes of May, day 2')
  const [crashing, last] = (await linksOf(bob)).length > 0 ? [bob, cy] : [cy, bob]
  await new Tab(crashing).crash()
  await editorOf(author).pressSequentially(', noon')

  for (const page of [reader, last]) await expect.poll(() => textOf(page)).toBe('Minutes of May, day 2, noon')
  for (const page of [reader, author]) expect(await page.evaluate(() => window.stage.errors)).toEqual([])
})

test('[U8] a guest writes on while its only member is away, and closes', onlyInAll, async ({ stage }) => {
  const ann = await stage.member()
  const ticket = await invite(ann, { role: 'author' })
  const first = await stage.guest(ticket)
  await editorOf(ann).pressSequentially('Minutes')
  await expect(editorOf(first)).toContainText('Minutes')
  await ann.reload()
  await first.waitForFunction(() => window.stage.table.status === 'waiting')
  await editorOf(first).press('End')
  await editorOf(first).pressSequentially(' of May')
  await new Tab(first).close()

  const signaling = stage.server.url
  await ann.evaluate(([secret, signaling]) => window.serve(secret, { signaling }), [stage.secret, signaling] as const)
  const next = await first.context().newPage()
  await next.goto(path)
  await enter(next, ticket, { signaling })
  for (const page of [next, ann]) await expect.poll(() => textOf(page)).toBe('Minutes of May')
  await expect
    .poll(() => next.evaluate(() => Object.keys(localStorage).filter((key) => key.includes('/edits/'))))
    .toEqual([])
})

test(
  '[U5] a guest without WebRTC stays on the relay, one without the relay links directly, and one with neither is told',
  onlyInAll,
  async ({ stage }) => {
    const ann = await stage.member()
    const ticket = await invite(ann)
    const withoutWebRtc = () => void Reflect.deleteProperty(window, 'RTCPeerConnection')
    const guests = [await stage.guest(ticket, {}, withoutWebRtc), await stage.guest(ticket, { serverRelay: false })]
    const node = await visit(ticket, { signaling: stage.server.url, webrtc: true })

    await setTitle(ann, 'For all')

    for (const guest of guests) await expect(guest).toHaveTitle('For all')
    await expect.poll(() => node.observe('title').current).toBe('For all')
    await expect.poll(() => linksOf(ann)).toEqual([false, true, true])
    node.leave()
    const [relayed] = guests as [Page]
    enter(relayed, ticket, { signaling: stage.server.url, serverRelay: false }).catch(() => {})
    await expect.poll(() => relayed.evaluate(() => window.stage.waits)).toContain('unreachable')
  },
)

test('a guest in Firefox links directly with a member in Chromium', onlyInAll, async ({ stage, baseURL }) => {
  const firefox = findFirefox()
  test.skip(firefox === null, 'NO FIREFOX on this machine: apt-get install firefox-esr, or set FIREFOX_PATH')
  const ann = await stage.member()
  await setTitle(ann, 'For Firefox')
  const browser = await launchFirefox(firefox?.path ?? '')
  try {
    const page = await browser.newPage()
    await page.goto(`${baseURL}${path}`)

    await page.evaluate((ticket, signaling) => window.enter(ticket, { signaling }), await invite(ann), stage.server.url)

    await expect.poll(() => page.title()).toBe('For Firefox')
    await expect.poll(() => linksOf(ann)).toEqual([true])
  } finally {
    await browser.close()
  }
})
