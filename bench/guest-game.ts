/** The time from a guest's dispatch to its view, with a round trip of 150 ms between any two pages. */
import { chromium, type Page } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import { createSecret } from '../src/node/index.js'
import { createSignalingServer } from '../src/signaling/index.js'
import { openApp, visit } from './apps.js'
import type { Part, Row } from './result.js'
import { rerouteWebRtc } from './rtc-line.js'
import { SlowLine } from './slow-line.js'
import { reasonOf, until } from './waiting.js'

/** In ms: that of a slow mobile connection. */
const roundTrip = 150
/** All pages share one line, so it is wide enough that they do not wait for each other. */
const bitsPerSecond = 100_000_000
/** The longest wait until all members vote, ms. A newcomer has to keep up for some seconds first. */
const votesWithin = 60_000

const alone = { members: 1, atLeader: true }
const atLeader = { members: 3, atLeader: true }
const atFollower = { members: 3, atLeader: false }

/** `rate`: the moves in a second of a guest that awaits no result, or 0 for single moves. */
const cases = [
  { id: 'guest-move-1', label: 'one member', ...alone, rate: 0, timesLimit: 1.2 },
  { id: 'guest-stream-10', label: 'one member, 10 moves a second', ...alone, rate: 10, timesLimit: 1.5 },
  { id: 'guest-stream-20', label: 'one member, 20 moves a second', ...alone, rate: 20, timesLimit: 1.5 },
  { id: 'guest-move-leader', label: 'three members, at the leader', ...atLeader, rate: 0, timesLimit: 2.2 },
  { id: 'guest-move-follower', label: 'three members, at a follower', ...atFollower, rate: 0, timesLimit: 2.2 },
  { id: 'guest-stream-follower', label: 'at a follower, 20 moves a second', ...atFollower, rate: 20, timesLimit: 2.5 },
] as const

/** `folder`: where the apps are built. */
export async function benchGuestGame(folder: string): Promise<Part> {
  const [dealerApp, playerApp] = [await openApp(folder, 'dealer'), await openApp(folder, 'player')]
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0 })
  const browser = await chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })
  const line = new SlowLine({ roundTrip, bitsPerSecond })
  const joining = ['table', server.url, await createSecret('table')] as const
  const pages: Page[] = []
  const rows: Row[] = []
  const problems: string[] = []
  let serving: { readonly member: Page; readonly ticket: string } | undefined
  try {
    for (const { id, label, members, atLeader, rate, timesLimit } of cases) {
      while (pages.length < members) {
        const context = await browser.newContext()
        await rerouteWebRtc(context, line)
        const page = await context.newPage()
        await page.goto(dealerApp.url)
        await page.evaluate((args) => dealer.join(...args), joining)
        pages.push(page)
      }
      const allVote = async (): Promise<true | null> =>
        (await pages[0]?.evaluate(() => dealer.voters())) === members || null
      await until('a vote for each member', allVote, votesWithin)
      const leads = await Promise.all(pages.map((page) => page.evaluate(() => dealer.leads())))
      const member = pages[leads.indexOf(atLeader)] as Page
      if (serving?.member !== member) {
        await serving?.member.evaluate(() => dealer.stop())
        serving = { member, ticket: await member.evaluate(() => dealer.serve()) }
      }
      const query = { room: label, server: server.url, ticket: serving.ticket, rate: String(rate) }
      const guest = await visit(browser, playerApp.url, query, (context) => rerouteWebRtc(context, line))
      await guest.close()
      rows.push({
        id,
        label,
        samples: guest.result as number[],
        limit: { formula: 'a round trip', ms: roundTrip },
        aim: { timesLimit },
      })
    }
  } catch (error) {
    problems.push(reasonOf(error))
  }
  await browser.close()
  for (const open of [line, dealerApp, playerApp, server]) await open.close()
  const files = new Map(playerApp.served.map(({ path, bytes }) => [path, bytes]))
  const bytes = [...files.values()].reduce((sum, one) => sum + one, 0)
  const notes = [`a guest with a game downloads ${bytes.toLocaleString('en')} bytes gzipped`]
  return { id: 'guest-game', title: "From a guest's dispatch to its view: 150 ms", rows, tables: [], notes, problems }
}
