/**
 * Serves the pages of the browser tests, and the built library as `/src/index.ts`: `node --import ./scripts/resolve.ts test/browser/serve.ts PORT`. Each script is
 * bundled when it is first asked for, since a development server sends each new browser more than a hundred modules, and a test opens up to ten.
 * Below `/released/VERSION` the same pages run the build of that release.
 */
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { setTimeout } from 'node:timers/promises'
import { buildPackage } from '../../scripts/built-library.js'
import { buildSite } from '../../scripts/site.js'
import { root } from '../../scripts/tree.js'
import { buildRelease, releaseNames } from '../released/builds.js'

const present = await buildPackage()
/** By address: the bundle of each script that was asked for, and the chunks that belong to it. */
const scripts = new Map<string, Promise<Buffer | undefined>>()

async function bundle(path: string, file: string, dist?: string): Promise<Buffer | undefined> {
  const folder = await mkdtemp(join(root, 'node_modules/.cache/comity/page-'))
  try {
    await buildSite(folder, [file.slice(1)], dist)
    for (const name of await readdir(folder)) {
      const content = readFile(join(folder, name))
      await content
      scripts.set(`${dirname(path)}/${name}`, content)
    }
    return await scripts.get(path.replace(/\.ts$/, '.js'))
  } finally {
    await rm(folder, { recursive: true })
  }
}

async function answer(path: string): Promise<{ type: string; body: string | Buffer } | undefined> {
  const release = releaseNames.find((name) => path.startsWith(`/released/${name}/`))
  const file = release ? path.slice(`/released/${release}`.length) : path
  const dist = release && (await buildRelease(release))
  if (/^\/test\/browser\/.*\.html$/.test(file)) return { type: 'text/html', body: await readFile(join(root, file)) }
  // As a file: where a page may start no worker from a Blob, the library looks for it beside its own.
  if (path.endsWith('/worker.js') && !scripts.has(path)) scripts.set(path, readFile(join(dist ?? present, 'worker.js')))
  if (/^\/(test\/browser|src)\/.*\.ts$/.test(file) && !scripts.has(path)) scripts.set(path, bundle(path, file, dist))
  const body = await scripts.get(path)
  return body && { type: 'text/javascript', body }
}

/** The paths below `/flag/` that a page has posted to. A blocked page hears of other tabs only by synchronous requests. */
const flags = new Set<string>()

const server = createServer(async (request, response) => {
  const { pathname } = new URL(request.url ?? '/', 'http://pages')
  // A page that asks for this in a synchronous request stands still for so long, and takes no core from the others (`kit.block`).
  const [, ms] = /^\/blocked-for\/(\d+)$/.exec(pathname) ?? []
  if (ms !== undefined) {
    await setTimeout(Number(ms))
    response.end()
    return
  }
  if (pathname === '/logout') {
    response.writeHead(200, { 'clear-site-data': '"storage"', 'cache-control': 'no-store' }).end()
    return
  }
  if (pathname.startsWith('/flag/')) {
    if (request.method === 'POST') flags.add(pathname)
    response.writeHead(200, { 'cache-control': 'no-store' }).end(String(flags.has(pathname)))
    return
  }
  const answered = await answer(pathname).catch((error: unknown) => console.error(`${pathname}: ${error}`))
  if (answered) response.writeHead(200, { 'content-type': answered.type }).end(answered.body)
  else response.writeHead(404, { 'content-type': 'text/plain' }).end(`no page ${pathname}`)
})
server.listen(Number(process.argv[2]), '127.0.0.1')
