/** The small apps of `apps/`: each is built by Vite from the package, served gzipped, and visited with an empty cache. */
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join, relative } from 'node:path'
import { gzipSync } from 'node:zlib'
import type { Browser, BrowserContext } from '@playwright/test'
import { build, normalizePath } from 'vite'
import { buildPackage } from '../scripts/built-library.js'
import { root } from '../scripts/tree.js'
import type { LineOptions } from './slow-line.js'
import { clock, within } from './waiting.js'

/** A slow mobile connection, as Lighthouse defines it. */
export const phoneLine: LineOptions = { bitsPerSecond: 1_600_000, roundTrip: 150 }

/** The longest wait for an app's goal, ms: ten times what the slowest takes on a quiet machine. */
const goalWithin = 40_000

/** A file that the server has sent. */
export interface Served {
  readonly path: string
  /** Gzipped, without headers. */
  readonly bytes: number
  /** When the request came, by `clock()`. */
  readonly at: number
}

export interface App {
  readonly url: string
  /** Grows with each request. */
  readonly served: readonly Served[]
  close(): void
}

/** What `apps/visit.ts` reads from the page's address. */
export interface Query {
  readonly room: string
  readonly server?: string
  readonly shares?: string
  readonly ticket?: string
  /** If present, a guest does without the server's relay. */
  readonly direct?: ''
  /** If present, a member begins on the server's relay. */
  readonly relayFirst?: ''
}

/** A page that has reached its goal, and is still open. */
export interface Visit {
  readonly result: unknown
  /** The beginning of the navigation, on the scale of `clock()`. */
  readonly origin: number
  /** From then until the goal, ms. */
  readonly after: number
  /** Reloads the page with its cache and storage. Resolves with the ms from that navigation until the goal. */
  reload(): Promise<number>
  close(): Promise<void>
}

/** Builds `apps/NAME.ts` below that folder with Vite's defaults, and serves it on a free port. `packages` has the folders of further imports. */
export async function openApp(folder: string, name: string, packages: Record<string, string> = {}): Promise<App> {
  await buildPackage()
  const project = join(folder, `app-${name}`)
  const script = normalizePath(relative(project, join(root, `bench/apps/${name}.ts`)))
  mkdirSync(project, { recursive: true })
  const page = `<!doctype html><meta charset="utf-8"><link rel="icon" href="data:,"><script type="module" src="${script}"></script>`
  writeFileSync(join(project, 'index.html'), page)
  const alias = {
    'comity/reducer': join(root, 'dist/reducer/index.js'),
    'comity/guests': join(root, 'dist/guests/index.js'),
    'comity/mailbox': join(root, 'dist/mailbox/index.js'),
    'comity/yjs': join(root, 'dist/yjs/index.js'),
    'comity/react': join(root, 'dist/react/index.js'),
    ...packages,
    comity: join(root, 'dist/index.js'),
  }
  await build({ root: project, configFile: false, logLevel: 'error', resolve: { alias } })
  return serve(join(project, 'dist'))
}

async function serve(dist: string): Promise<App> {
  const gzipped = (file: string): Buffer => gzipSync(readFileSync(join(dist, file)), { level: 9 })
  const files = new Map([['/', gzipped('index.html')]])
  for (const file of readdirSync(join(dist, 'assets'))) files.set(`/assets/${file}`, gzipped(`assets/${file}`))
  const served: Served[] = []
  const server = createServer((request, response) => {
    const [path = ''] = (request.url ?? '').split('?')
    const body = files.get(path)
    if (!body) return void response.writeHead(404).end()
    served.push({ path, bytes: body.length, at: clock() })
    response.writeHead(200, {
      'content-type': path === '/' ? 'text/html' : 'text/javascript',
      'content-encoding': 'gzip',
      'content-length': body.length,
      'cache-control': 'max-age=3600',
    })
    response.end(body)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    served,
    close: () => server.close().closeAllConnections(),
  }
}

/** Opens the app with empty cache and storage. Rejects if the page throws, or does not reach its goal. */
export async function visit(
  browser: Browser,
  url: string,
  query: Query,
  prepare?: (context: BrowserContext) => Promise<void>,
): Promise<Visit> {
  const context = await browser.newContext()
  try {
    await prepare?.(context)
    const page = await context.newPage()
    const reach = async (navigate: () => Promise<unknown>) => {
      const reported = new Promise<Omit<Visit, 'close' | 'reload'>>((resolve, reject) => {
        page.on('console', (message) => message.text().startsWith('{"result"') && resolve(JSON.parse(message.text())))
        page.on('pageerror', reject)
      })
      const [report] = await within(goalWithin, `the app in room ${query.room}`, Promise.all([reported, navigate()]))
      return report
    }
    const report = await reach(() => page.goto(`${url}?${new URLSearchParams({ ...query })}`, { waitUntil: 'commit' }))
    const reload = async () => (await reach(() => page.reload({ waitUntil: 'commit' }))).after
    return { ...report, reload, close: () => context.close() }
  } catch (error) {
    await context.close()
    throw error
  }
}
