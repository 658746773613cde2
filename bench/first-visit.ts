/** An invited person with an empty cache and a slow phone waits for a room's first text. */
import { once } from 'node:events'
import { mkdtempSync, readdirSync, statSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { type Browser, type BrowserContext, chromium, type Page } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import { type Certificate, keptCertificate } from '../src/command/serve/certificate.js'
import { serveFiles } from '../src/command/serve/files.js'
import { createSignalingServer } from '../src/signaling/index.js'
import { enterAs, statusOf } from '../test/package/bar.js'
import { phoneLine } from './apps.js'
import { buildSmallApp, buildStarter } from './first-visit-apps.js'
import { hocuspocusVersion } from './hocuspocus.js'
import type { Part, Row } from './result.js'
import { rerouteWebRtc } from './rtc-line.js'
import { median } from './samples.js'
import { hocuspocusFolder, hocuspocusSide } from './serving-sides.js'
import { SlowLine } from './slow-line.js'
import { reasonOf, until, within } from './waiting.js'
import { openWebHost, trustFlag } from './web-host.js'

/** How many times slower the page's thread runs: Lighthouse's figure for a phone. */
const slowdown = 4
/** The longest wait for a visit or for a host's brotli, ms: ten times what they take on a quiet machine. */
const patience = 60_000
const text = 'Ship it on Friday'

interface Setup {
  readonly label: string
  /** The folder of the build. */
  readonly dist: string
  readonly isStarter?: boolean
  /** If true, her inviter stays. */
  readonly hasFriend?: boolean
  /** If true, the host sends no brotli. */
  readonly isGzip?: boolean
  /** If true, the browser speaks plain HTTP/1.1, as with `comity serve --http`. */
  readonly isPlain?: boolean
  /** The address of a server that is not Comity's. */
  readonly server?: string
  /** The label of the setup that this one is compared with, and the aim as a multiple of its time. */
  readonly beside?: readonly [label: string, aim?: number]
}

/** The times are ms since the navigation. */
interface Arrival {
  /** The app's script has drawn something. */
  readonly started: number
  /** The field for her name shows. 0 in an app that asks for none. */
  readonly asked: number
  readonly shown: number
  /** The field takes typing. */
  readonly editable: number
  /** Of the scripts that have come until the text shows, compressed. */
  readonly bytes: number
}

export type Closers = (() => unknown)[]

/** Each setup has `rounds` visits, and they take turns. `folder` takes the apps and the servers' data. */
export async function benchFirstVisit(folder: string, rounds: number): Promise<Part> {
  const data = (): string => mkdtempSync(join(folder, 'first-visit-'))
  const certificate = await keptCertificate(join(data(), 'certificate.pem'), [], console.warn)
  const [closers, problems]: [Closers, string[]] = [[], []]
  const series: (Setup & { url: string; arrivals: Arrival[] })[] = []
  try {
    const hocuspocus = await (await hocuspocusSide(folder, data())).start()
    closers.push(hocuspocus.stop)
    for (const setup of await buildSetups(data, hocuspocusFolder(folder), hocuspocus.url))
      series.push({ ...setup, url: await publish(setup, certificate, data(), closers), arrivals: [] })
    const args = [...chromiumArgs, trustFlag(certificate)]
    const browser = await chromium.launch({ executablePath: ensureChromium().path, args })
    closers.push(() => browser.close())
    for (let round = 0; round < rounds; round++)
      for (const { label, url, isStarter = false, hasFriend = false, arrivals } of series) {
        const inviter = await browser.newContext({ serviceWorkers: 'block' })
        try {
          const page = await invite(inviter, url, isStarter)
          const link = page.url()
          if (!hasFriend) await page.goto('about:blank').then(() => inviter.close())
          arrivals.push(await visit(browser, link))
        } catch (error) {
          problems.push(`${label}: ${reasonOf(error)}`)
        } finally {
          await inviter.close()
        }
      }
  } finally {
    for (const close of closers.reverse()) await close()
  }
  const samplesOf = (label: string, key: keyof Arrival): number[] =>
    series.find((one) => one.label === label)?.arrivals.map((arrival) => arrival[key]) ?? []
  const rows = series.map(
    ({ label, beside }): Row => ({
      id: label,
      label,
      samples: samplesOf(label, 'shown'),
      ...(beside && { limit: { formula: beside[0], ms: median(samplesOf(beside[0], 'shown')) } }),
      ...(beside?.[1] && { aim: { timesLimit: beside[1] } }),
    }),
  )
  const keys = ['started', 'asked', 'shown', 'editable', 'bytes'] as const
  const medians = series.map(({ label }) => [label, ...keys.map((key) => median(samplesOf(label, key)).toFixed(0))])
  return {
    id: 'first-visit',
    title: `A first visit until the first text: 1.6 Mbit/s, 150 ms, a page that is ${slowdown} times slower`,
    rows,
    tables: [
      {
        head: ['p50', 'script runs, ms', 'question, ms', 'text, ms', 'field, ms', 'bytes until the text'],
        rows: medians,
      },
    ],
    notes: [`Hocuspocus is ${hocuspocusVersion}`],
    problems,
  }
}

async function buildSetups(data: () => string, packages: string, server: string): Promise<Setup[]> {
  const theirs = await buildSmallApp(data(), 'first-hocuspocus', packages)
  const store = await buildSmallApp(data(), 'first-store')
  return [
    { label: 'Hocuspocus', dist: theirs, server },
    { label: 'store', dist: store, beside: ['Hocuspocus', 1.75] },
    { label: 'store, beside a friend', dist: store, hasFriend: true, beside: ['Hocuspocus'] },
    { label: 'store, gzip', dist: store, isGzip: true, beside: ['Hocuspocus'] },
    { label: 'store, http', dist: store, isPlain: true },
    { label: 'starter', dist: await buildStarter(data()), isStarter: true },
  ]
}

/** Serves a build as `comity serve` does. Resolves with its address when the host has made its brotli. */
export async function publish(
  setup: Omit<Setup, 'label'>,
  certificate: Certificate,
  directory: string,
  closers: Closers,
): Promise<string> {
  const serve = await serveFiles(setup.dist)
  const server = createServer((request, response) => {
    if (setup.isGzip) request.headers['accept-encoding'] = 'gzip'
    serve(request, response)
  })
  const signaling = await createSignalingServer({ server, mailbox: { directory } })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  closers.push(() => server.close().closeAllConnections())
  closers.push(() => signaling.close())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
  const scripts = setup.isGzip ? [] : readdirSync(join(setup.dist, 'assets')).map((file) => `assets/${file}`)
  for (const path of scripts.filter((path) => statSync(join(setup.dist, path)).size >= 1_024)) {
    const ask = () => fetch(url + path, { method: 'HEAD', headers: { 'accept-encoding': 'br' } })
    await until(`brotli for ${path}`, async () => (await ask()).headers.get('content-encoding'), patience)
  }
  if (setup.isPlain) return url
  const host = await openWebHost(certificate, url, setup.server ?? url)
  closers.push(host.close)
  return host.url
}

/** Makes a room with the text, and resolves with its page. */
async function invite(context: BrowserContext, url: string, isStarter: boolean): Promise<Page> {
  await rerouteWebRtc(context)
  const page = await context.newPage()
  await page.goto(`${url}#new`)
  if (isStarter) await enterAs(page, 'Ann')
  const whenSaved = (): Promise<unknown> =>
    isStarter
      ? statusOf(page).getByText('Saved', { exact: true }).waitFor()
      : page.waitForFunction((text) => document.title === 'saved' && document.body.innerText.includes(text), text)
  if (isStarter) await whenSaved()
  const sent = isStarter && page.waitForResponse(/comity-mailbox/)
  await Promise.all([sent, page.getByLabel('Note', { exact: true }).fill(text)])
  await whenSaved()
  return page
}

async function visit(browser: Browser, link: string): Promise<Arrival> {
  const [context, line] = [await browser.newContext(), new SlowLine({ ...phoneLine, hasHandshake: true })]
  try {
    await rerouteWebRtc(context, line)
    const page = await context.newPage()
    const arrived = new Promise<Arrival>((resolve, reject) => {
      page.on('console', (message) => message.text().startsWith('{"started"') && resolve(JSON.parse(message.text())))
      page.on('pageerror', reject)
    })
    await page.addInitScript(watch, text)
    await (await context.newCDPSession(page)).send('Emulation.setCPUThrottlingRate', { rate: slowdown })
    const opened = page.goto(await line.to(link), { waitUntil: 'commit' })
    return (await within(patience, 'the first text', Promise.all([arrived, opened])))[0]
  } finally {
    await context.close()
    line.close()
  }
}

/** Runs in the visitor's page. It answers the starter's question for a name at once, and logs the `Arrival`. */
function watch(text: string): void {
  let [started, shown, editable, bytes, asked] = [0, 0, 0, 0, 0]
  const timer = setInterval(() => {
    const bar = document.querySelector('[data-comity-bar]')?.shadowRoot
    const name = bar?.querySelector<HTMLInputElement>('[autocomplete=nickname]')
    if (name && !asked) {
      asked = performance.now()
      Object.assign(name, { value: 'Ben' }).form?.requestSubmit()
    }
    if (document.querySelector('h1, input, [data-comity-bar]')) started ||= performance.now()
    if (document.querySelector('[aria-label=Note]')) editable ||= performance.now()
    if (!shown && document.body?.textContent?.includes(text)) {
      shown = performance.now()
      for (const entry of performance.getEntriesByType('resource') as PerformanceResourceTiming[])
        if (entry.name.endsWith('.js')) bytes += entry.encodedBodySize
    }
    if (!shown || !editable) return
    clearInterval(timer)
    console.log(JSON.stringify({ started, asked, shown, editable, bytes }))
  }, 10)
}
