/** The time until a newcomer with an empty cache and a slow line sees a shared value, beside y-webrtc and Trystero. */
import { type Browser, chromium } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import { startRelay } from '../src/nostr/test-relay.js'
import { createSignalingServer } from '../src/signaling/index.js'
import { type App, openApp, phoneLine, visit } from './apps.js'
import type { Part } from './result.js'
import { rerouteWebRtc } from './rtc-line.js'
import { median } from './samples.js'
import { SlowLine } from './slow-line.js'
import { reasonOf, sleep } from './waiting.js'
import { openYjsSignaling } from './yjs-signaling.js'

/** How long the first page is open before the newcomer comes, ms: each library has reached its server by then. */
const headStart = 2_000

interface Server {
  readonly url: string
  close(): Promise<void>
}

interface Library {
  readonly id: string
  readonly app: App
  readonly server: Server
  readonly samples: number[]
  /** What the last newcomer has downloaded, gzipped. */
  bytes: number
}

const servers: Readonly<Record<string, () => Promise<Server>>> = {
  comity: () => createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0 }),
  'y-webrtc': openYjsSignaling,
  trystero: () => startRelay(),
}

/** `rounds`: the newcomers of each library, which take turns. `folder`: where the apps are built. */
export async function benchColdStart(folder: string, rounds: number): Promise<Part> {
  const libraries: Library[] = []
  const problems: string[] = []
  const browser = await chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })
  try {
    for (const [id, open] of Object.entries(servers))
      libraries.push({ id, app: await openApp(folder, id), server: await open(), samples: [], bytes: 0 })
    for (let round = 0; round < rounds; round++)
      for (const library of libraries)
        await measure(browser, library, `${library.id}-${round}`).catch((error) => problems.push(reasonOf(error)))
  } finally {
    await browser.close()
    for (const { app } of libraries) app.close()
    await Promise.all(libraries.map(({ server }) => server.close()))
  }
  const yardstick = median(libraries.find(({ id }) => id === 'y-webrtc')?.samples ?? [])
  const ratios = libraries.map(({ id, samples, bytes }) => [
    id,
    (median(samples) / yardstick).toFixed(2),
    bytes.toLocaleString('en'),
  ])
  return {
    id: 'cold-start',
    title: 'A newcomer with an empty cache sees a shared value: 1.6 Mbit/s, 150 ms',
    rows: libraries.map(({ id, samples }) => ({ id, label: id, samples })),
    tables: [{ head: ['library', 'p50 / that of y-webrtc', 'bytes asked for by then, gzipped'], rows: ratios }],
    notes: ['the line carries the files, the signaling and WebRTC'],
    problems,
  }
}

async function measure(browser: Browser, library: Library, room: string): Promise<void> {
  const { app, server } = library
  const shares = `the value of ${room}`
  const first = await visit(browser, app.url, { room, server: server.url, shares }, rerouteWebRtc)
  const line = new SlowLine(phoneLine)
  try {
    await sleep(headStart)
    const before = app.served.length
    const query = { room, server: await line.to(server.url) }
    const newcomer = await visit(browser, await line.to(app.url), query, (context) => rerouteWebRtc(context, line))
    await newcomer.close()
    if (newcomer.result !== shares) throw new Error(`the newcomer in ${room} saw ${JSON.stringify(newcomer.result)}`)
    if (line.datagrams === 0) throw new Error(`the line has carried no WebRTC in ${room}`)
    library.samples.push(newcomer.after)
    const asked = app.served.slice(before).filter(({ at }) => at <= newcomer.origin + newcomer.after)
    library.bytes = asked.reduce((sum, { bytes }) => sum + bytes, 0)
  } finally {
    line.close()
    await first.close()
  }
}
