/** What a move adds to a room's traffic, in the simulator, and the packets of a lone idle page beside Hocuspocus's. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { chromium } from '@playwright/test'
import WebSocket from 'ws'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import { createSignalingServer } from '../src/signaling/index.js'
import { measureMoves, moveAfterCrash, seatFour } from '../test/scenario/moves.js'
import { openApp } from './apps.js'
import { hocuspocusVersion, loadHocuspocus } from './hocuspocus.js'
import type { Part, Table } from './result.js'
import { hocuspocusFolder, hocuspocusSide } from './serving-sides.js'
import { sleep } from './waiting.js'

/** How long a new page is left alone, ms. By then its idle connections for HTTP have closed. */
const settleMs = 15_000

/** Watches each idle page for `seconds`. It needs Linux's `ss`, and installs Hocuspocus from npm's registry. */
export async function benchTraffic(folder: string, seconds: number): Promise<Part> {
  return {
    id: 'traffic',
    title: 'A move among four, and a lone idle page',
    rows: [],
    tables: [await tableOfMoves(), await tableOfIdlePages(folder, seconds)],
    notes: ['packets are the TCP segments of the open connections to the server, in both directions'],
    problems: [],
  }
}

async function tableOfMoves(): Promise<Table> {
  const seatings = { 'direct links': null, 'a follower on the relay': 3, 'the leader on the relay': 0 }
  const rows: string[][] = []
  for (const [label, onRelay] of Object.entries(seatings)) {
    const table = await seatFour(onRelay)
    const { frames, relayed } = await measureMoves(table)
    rows.push([label, ...[frames, relayed, await moveAfterCrash(table, 1_000)].map((one) => one.toFixed(0))])
  }
  return { head: ['simulated at 60 ms', 'frames a move', 'on the relay', 'a move 2 s after a crash, ms'], rows }
}

async function tableOfIdlePages(folder: string, seconds: number): Promise<Table> {
  const data = (): string => mkdtempSync(join(folder, 'traffic-'))
  const theirs = await (await hocuspocusSide(folder, data())).start()
  const { HocuspocusProvider } = await loadHocuspocus(hocuspocusFolder(folder))
  const provider = new HocuspocusProvider({ url: theirs.url, name: 'idle', WebSocketPolyfill: WebSocket })
  const ours = await createSignalingServer({ host: '127.0.0.1', port: 0, mailbox: { directory: data() } })
  const app = await openApp(folder, 'lone')
  const browser = await chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })
  try {
    const page = await browser.newPage()
    await page.goto(`${app.url}#${ours.url}`)
    await page.waitForFunction(() => document.title === 'saved')
    await sleep(settleMs)
    const servers = { Comity: ours.url, [`Hocuspocus ${hocuspocusVersion}`]: theirs.url }
    const watched = Object.entries(servers).map(([label, url]) => ({ label, url, before: packetsAt(url) }))
    await sleep(seconds * 1_000)
    const rows = watched.map(({ label, url, before }) => [
      label,
      (((packetsAt(url) - before) * 60) / seconds).toFixed(0),
    ])
    return { head: [`a lone idle page, for ${seconds} s`, 'packets a minute'], rows }
  } finally {
    provider.destroy()
    for (const close of [() => browser.close(), app.close, () => ours.close(), theirs.stop]) await close()
  }
}

function packetsAt(url: string): number {
  const sockets = execFileSync('ss', ['-tiH', `sport = :${new URL(url).port}`], { encoding: 'utf8' })
  return [...sockets.matchAll(/ segs_(?:in|out):(\d+)/g)].reduce((sum, [, count]) => sum + Number(count), 0)
}
