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

interface Contender {
  readonly id: string
  /** The names of the apps of the first page and of the newcomer. Default: `id`. */
  readonly apps?: readonly [first: string, newcomer: string]
  /** The newcomer is a guest, with the ticket that the first page reports. */
  readonly guest?: 'relayed' | 'direct'
  /** Both members begin on the server's relay. */
  readonly relayFirst?: true
  open(): Promise<Server>
}

interface Library extends Contender {
  readonly firstApp: App
  readonly app: App
  readonly server: Server
  readonly samples: number[]
  /** What the last newcomer has downloaded, gzipped. */
  bytes: number
}

const openSignaling = (): Promise<Server> => createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0 })
const yWebrtc: Contender = { id: 'y-webrtc', open: openYjsSignaling }

/** `rounds`: the newcomers of each library, which take turns. `folder`: where the apps are built. */
export async function benchColdStart(folder: string, rounds: number): Promise<Part> {
  const trystero = { id: 'trystero', open: () => startRelay() }
  const relayed: Contender = {
    id: 'comity with relayFirst',
    apps: ['comity', 'comity'],
    relayFirst: true,
    open: openSignaling,
  }
  return withAim(
    await compare(folder, rounds, [{ id: 'comity', open: openSignaling }, relayed, yWebrtc, trystero]),
    relayed.id,
  )
}

/** Gives the row of that id its aim beside y-webrtc. */
function withAim(part: Part, id: string): Part {
  const limit = { formula: yWebrtc.id, ms: median(part.rows.find((row) => row.id === yWebrtc.id)?.samples ?? []) }
  return { ...part, rows: part.rows.map((row) => (row.id === id ? { ...row, limit, aim: { timesLimit: 1.1 } } : row)) }
}

/** The same for a guest: with its default options, and without the server's relay. */
export async function benchGuestStart(folder: string, rounds: number): Promise<Part> {
  const common = { apps: ['member', 'guest'], open: openSignaling } as const
  const part = await compare(folder, rounds, [
    { ...common, id: 'guest', guest: 'relayed' },
    { ...common, id: 'guest without the relay', guest: 'direct' },
    yWebrtc,
  ])
  return {
    ...withAim(part, 'guest'),
    id: 'guest-start',
    title: 'A guest with an empty cache sees a shared value: 1.6 Mbit/s, 150 ms',
  }
}

async function compare(folder: string, rounds: number, contenders: readonly Contender[]): Promise<Part> {
  const apps = new Map<string, App>()
  const appOf = async (name: string): Promise<App> => {
    const app = apps.get(name) ?? (await openApp(folder, name))
    apps.set(name, app)
    return app
  }
  const libraries: Library[] = []
  const problems: string[] = []
  const browser = await chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })
  try {
    for (const contender of contenders) {
      const [first, newcomer] = contender.apps ?? [contender.id, contender.id]
      const [firstApp, app] = [await appOf(first), await appOf(newcomer)]
      libraries.push({ ...contender, firstApp, app, server: await contender.open(), samples: [], bytes: 0 })
    }
    for (let round = 0; round < rounds; round++)
      for (const library of libraries)
        await measure(browser, library, `${library.id}-${round}`).catch((error) => problems.push(reasonOf(error)))
  } finally {
    await browser.close()
    for (const app of apps.values()) app.close()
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
  const { firstApp, app, server, guest, relayFirst } = library
  const common = { room, ...(relayFirst && { relayFirst: '' as const }) }
  const shares = `the value of ${room}`
  const first = await visit(browser, firstApp.url, { ...common, server: server.url, shares }, rerouteWebRtc)
  const line = new SlowLine(phoneLine)
  try {
    await sleep(headStart)
    const before = app.served.length
    const query = {
      ...common,
      server: await line.to(server.url),
      ...(guest && { ticket: String(first.result) }),
      ...(guest === 'direct' && { direct: '' as const }),
    }
    const newcomer = await visit(browser, await line.to(app.url), query, (context) => rerouteWebRtc(context, line))
    await newcomer.close()
    if (newcomer.result !== shares) throw new Error(`the newcomer in ${room} saw ${JSON.stringify(newcomer.result)}`)
    if (line.datagrams === 0 && guest !== 'relayed' && !relayFirst)
      throw new Error(`the line has carried no WebRTC in ${room}`)
    library.samples.push(newcomer.after)
    const asked = app.served.slice(before).filter(({ at }) => at <= newcomer.origin + newcomer.after)
    library.bytes = asked.reduce((sum, { bytes }) => sum + bytes, 0)
  } finally {
    line.close()
    await first.close()
  }
}
