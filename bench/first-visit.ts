/** An invited person with a slow phone waits for a room's first text. */
import { once } from 'node:events'
import { mkdtempSync, readdirSync, statSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { chromium } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import { type Certificate, keptCertificate } from '../src/command/serve/certificate.js'
import { serveFiles } from '../src/command/serve/files.js'
import { libraryFolder } from '../src/signaling/files/library.js'
import { createSignalingServer } from '../src/signaling/index.js'
import { phoneLine } from './apps.js'
import type { BenchArguments, CaseName } from './arguments.js'
import { buildSmallApp, buildStarter, writeOneFile } from './first-visit-apps.js'
import { type Arrival, arrive, type Goal, type Phone, type Story } from './first-visitor.js'
import { hocuspocusVersion } from './hocuspocus.js'
import type { Part, Row } from './result.js'
import { median } from './samples.js'
import { hocuspocusFolder, hocuspocusSide } from './serving-sides.js'
import { hasVirtualTime } from './virtual-time.js'
import { reasonOf, until } from './waiting.js'
import { openWebHost, trustFlag } from './web-host.js'

/** How many times slower the page's thread runs: Lighthouse's figure for a phone. */
const slowdown = 4
/** The longest wait for a host's brotli, ms: ten times what it takes on a quiet machine. */
const patience = 60_000
/** Round trips are counted on a line without a limit of bytes. A page's timers fit into one of its trips. */
const countingLine = { bitsPerSecond: Number.POSITIVE_INFINITY, roundTrip: 300 }

export interface Setup extends Story {
  readonly label: string
  readonly group: CaseName
  /** Default: that of `phoneLine`. */
  readonly bitsPerSecond?: number
  /** The label of the setup that this one is compared with, and the aim as a multiple of its time. */
  readonly beside?: readonly [label: string, aim?: number]
}

interface Host {
  /** The folder of the build. */
  readonly dist: string
  /** If true, the host sends no brotli. */
  readonly isGzip?: boolean
  /** Set if the page imports `comity.js`. `named`: its answer names the first chunk, as that of `comity serve` does. */
  readonly library?: 'named' | 'unnamed'
  /** The address of a server that is not Comity's. */
  readonly server?: string
}

interface Series extends Setup {
  readonly url: string
  counted?: Arrival
  virtual?: Arrival
  readonly slowed: Arrival[]
}

export type Closers = (() => unknown)[]

type Other = readonly [label: string, app: string, aim?: number, more?: Partial<Story>]

/** The setup of Hocuspocus, and those that are compared with it. */
function beside(group: CaseName, name: string, common: Partial<Setup>, ...others: Other[]): Setup[] {
  const app = common.knows === 'room' ? 'first-hocuspocus-stored' : 'first-hocuspocus'
  const theirs = { group, bytes: 2_000, ...common, label: `Hocuspocus${name}`, app }
  const ours = ([label, app, aim, more]: Other): Setup => ({
    ...{ ...theirs, ...more, label: label + name, app },
    beside: aim ? [theirs.label, aim] : [theirs.label],
  })
  return [theirs, ...others.map(ours)]
}

export const setups: readonly Setup[] = [
  ...beside(
    'invited',
    '',
    {},
    ['store', 'first-store', 0.75],
    ['store beside a friend', 'first-store', 0.75, { hasFriend: true }],
    ['bound form', 'first-form', 0.75],
    ["README's sample", 'first-sample', 0.75],
    ['Yjs text', 'first-yjs', 0.85],
    ['variable', 'first-variable', 0.85],
    ['game', 'first-game', 0.85],
    ['roomsOf', 'first-list', 0.85],
    ['plain starter', 'starter'],
  ),
  { group: 'file', label: 'Vite build', app: 'first-sample', bytes: 2_000 },
  { group: 'file', label: 'HTML file from comity serve', app: 'file', bytes: 2_000 },
  { group: 'file', label: 'HTML file from another host', app: 'hosted-file', bytes: 2_000 },
  ...beside('known', ', another room', { knows: 'app' }, ['store', 'first-store']),
  ...beside('known', ', a return', { knows: 'room' }, ['store', 'first-store', 0.75]),
  ...beside('known', ', a return to 2 MB', { knows: 'room', bytes: 2_000_000 }, ['store', 'first-store', 1]),
  ...beside('large', ', 100 KB', { bytes: 100_000 }, ['store', 'first-store']),
  ...beside('large', ', 2 MB', { bytes: 2_000_000 }, ['store', 'first-store']),
  ...beside(
    'breaking',
    ', 100 KB at 24 KB/s with breaks',
    { bytes: 100_000, bitsPerSecond: 192_000, breaksEvery: 15_000 },
    ['store', 'first-store'],
  ),
]

/** The `virtual` case has two visits for each setup, and `slowed` a third of `rounds`. `folder` takes the apps and the servers' data. */
export async function benchFirstVisit(
  folder: string,
  { rounds, cases }: Pick<BenchArguments, 'rounds' | 'cases'>,
  all: readonly Setup[] = setups,
): Promise<Part> {
  const data = (): string => mkdtempSync(join(folder, 'first-visit-'))
  const named = all.filter(({ group }) => cases.includes(group))
  const isOn = (mode: CaseName, other: CaseName): boolean => cases.includes(mode) || !cases.includes(other)
  const certificate = await keptCertificate(join(data(), 'certificate.pem'), [], console.warn)
  const [closers, problems, series]: [Closers, string[], Series[]] = [[], [], []]
  try {
    const hocuspocus = await (await hocuspocusSide(folder, data())).start()
    closers.push(hocuspocus.stop)
    const serve = async (app: string): Promise<string> => {
      if (app.endsWith('file')) {
        const host = {
          dist: await writeOneFile(data(), 'first-sample'),
          library: app === 'file' ? 'named' : 'unnamed',
        } as const
        return publish(host, certificate, data(), closers)
      }
      const packages = app.includes('hocuspocus') ? hocuspocusFolder(folder) : undefined
      const dist = await (app === 'starter'
        ? buildStarter(data())
        : buildSmallApp(data(), app, packages, ['first-page', 'first-room']))
      return publish({ dist, ...(packages && { server: hocuspocus.url }) }, certificate, data(), closers)
    }
    for (const setup of named.length > 0 ? named : all)
      series.push({
        ...setup,
        url: series.find(({ app }) => app === setup.app)?.url ?? (await serve(setup.app)),
        slowed: [],
      })
    const args = [...chromiumArgs, trustFlag(certificate)]
    const browser = await chromium.launch({ executablePath: ensureChromium().path, args })
    closers.push(() => browser.close())
    const visit = (one: Series, more?: Partial<Phone>): Promise<Arrival> =>
      arrive(browser, one.url, one, {
        ...phoneLine,
        bitsPerSecond: one.bitsPerSecond ?? phoneLine.bitsPerSecond,
        ...more,
      }).catch((error) => {
        problems.push(`${one.label}: ${reasonOf(error)}`)
        return {}
      })
    for (const one of hasVirtualTime && isOn('virtual', 'slowed') ? series : []) {
      if (!one.breaksEvery) one.counted = await visit(one, countingLine)
      one.virtual = await visit(one)
    }
    for (let round = 0; round < rounds / 3 && isOn('slowed', 'virtual'); round++)
      for (const one of series) one.slowed.push(await visit(one, { slowdown }))
  } finally {
    for (const close of closers.reverse()) await close()
  }
  const head = ['in virtual time', 'round trips', 'KB', 'ms', 'times Hocuspocus']
  return {
    id: 'first-visit',
    title: `A first visit until the first text: 1.6 Mbit/s, 150 ms, a page that is ${slowdown} times slower`,
    rows: series.flatMap((one) => rowsOf(one, series)),
    tables: [{ head, rows: series.flatMap((one) => virtualRowsOf(one, series)) }],
    notes: [`Hocuspocus is ${hocuspocusVersion}`],
    problems,
  }
}

const goals: readonly Goal[] = ['question', 'text', 'lock']
const labelOf = ({ label }: Setup, goal: Goal): string => (goal === 'text' ? label : `${label}: ${goal}`)
const theirsOf = ({ beside }: Setup, series: readonly Series[]) => series.find(({ label }) => label === beside?.[0])

function rowsOf(one: Series, series: readonly Series[]): Row[] {
  const samplesOf = ({ slowed }: Series, goal: Goal): number[] => slowed.flatMap((arrival) => arrival[goal]?.ms ?? [])
  return goals.flatMap((goal) => {
    const [label, samples, theirs] = [
      labelOf(one, goal),
      samplesOf(one, goal),
      goal !== 'lock' && theirsOf(one, series),
    ]
    const limit = theirs && { limit: { formula: theirs.label, ms: median(samplesOf(theirs, 'text')) } }
    const aim = theirs && one.beside?.[1] && { aim: { timesLimit: one.beside[1] } }
    return samples.length > 0 ? { id: label, label, samples, ...limit, ...aim } : []
  })
}

function virtualRowsOf(one: Series, series: readonly Series[]): string[][] {
  return goals.flatMap((goal) => {
    const [counted, timed, theirs] = [one.counted?.[goal], one.virtual?.[goal], theirsOf(one, series)?.virtual?.text]
    if (!timed) return []
    const trips = counted ? String(Math.floor(counted.ms / countingLine.roundTrip + 0.05)) : ''
    const times = theirs && goal !== 'lock' ? (timed.ms / theirs.ms).toFixed(2) : ''
    return [[labelOf(one, goal), trips, (timed.bytes / 1_000).toFixed(0), timed.ms.toFixed(0), times]]
  })
}

/** Serves a build as `comity serve` does. Resolves with its address when the host has made its brotli. */
export async function publish(
  setup: Host,
  certificate: Certificate,
  directory: string,
  closers: Closers,
): Promise<string> {
  const serve = await serveFiles(setup.dist, setup.library === 'named' ? { signalPath: '/signal' } : {})
  const server = createServer((request, response) => {
    if (setup.isGzip) request.headers['accept-encoding'] = 'gzip'
    serve(request, response)
  })
  const signaling = await createSignalingServer({ server, mailbox: { directory } })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  closers.push(() => server.close().closeAllConnections())
  closers.push(() => signaling.close())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
  const [folder, base] = setup.library ? [libraryFolder(), 'signal'] : [join(setup.dist, 'assets'), 'assets']
  const scripts = setup.isGzip ? [] : readdirSync(folder).filter((file) => !file.endsWith('.txt'))
  for (const file of scripts.filter((file) => statSync(join(folder, file)).size >= 1_024)) {
    const path = `${base}/${file}`
    const ask = () => fetch(url + path, { method: 'HEAD', headers: { 'accept-encoding': 'br' } })
    await until(`brotli for ${path}`, async () => (await ask()).headers.get('content-encoding'), patience)
  }
  const host = await openWebHost(certificate, url, setup.server ?? url)
  closers.push(host.close)
  return host.url
}
