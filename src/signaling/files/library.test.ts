import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { buildPackage } from '../../../scripts/built-library.js'
import { createSignalingServer, type SignalingServerOptions } from '../index.js'
import { libraryFolder } from './library.js'

let names: string[]
let worker: string
beforeAll(async () => {
  await buildPackage()
  names = readdirSync(libraryFolder())
  worker = names.find((name) => name.startsWith('comity-worker-')) ?? ''
}, 300_000)

/** Resolves with the server's origin. */
async function start(options: SignalingServerOptions = {}): Promise<string> {
  const server = await createSignalingServer({ ...(!options.server && { port: 0, host: '127.0.0.1' }), ...options })
  onTestFinished(() => server.close())
  return `http://${new URL(server.url).host}`
}

/** The same on an app's server, which answers each request with `app`. */
async function startShared(options: SignalingServerOptions = {}): Promise<string> {
  const server = createServer((_, response) => response.end('app'))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return start({ server, ...options })
}

const textAt = async (url: string, init?: RequestInit): Promise<string> => (await fetch(url, init)).text()
const textOf = (name: string): string => readFileSync(join(libraryFolder(), name), 'utf8')

it('offers each file of the folder to a page of any origin, without a token', async () => {
  const origin = await start({ origins: ['https://app.example'], authorize: () => false })
  for (const name of names) {
    const response = await fetch(`${origin}/signal/${name}`, { headers: { origin: 'https://other.example' } })
    expect(response.headers.get('access-control-allow-origin')).toBe('*')
    expect(response.headers.get('content-type')).toContain(name.endsWith('.js') ? 'text/javascript' : 'text/plain')
    expect((await response.text()) === textOf(name), name).toBe(true)
  }
})

it.for(['gzip', 'identity'])('a browser keeps chunks, and asks whether an entry is current: %s', async (encoding) => {
  const origin = await start()
  const get = (name: string, more = {}) =>
    fetch(`${origin}/signal/${name}`, { headers: { 'accept-encoding': encoding, ...more } })
  const { headers } = await get(worker)
  expect(headers.get('cache-control')).toBe('public, max-age=31536000, immutable')
  expect(headers.get('content-encoding') ?? 'identity').toBe(encoding)
  for (const name of ['comity.js', 'records.js']) {
    const { headers } = await get(name)
    expect(headers.get('cache-control')).toBe('no-cache')
    expect((await get(name, { 'if-none-match': headers.get('etag') })).status).toBe(304)
    expect((await get(name, { 'if-none-match': '"of-another-release"' })).status).toBe(200)
  }
})

it('no cache keeps the 404 for a chunk of another release', async () => {
  const { status, headers } = await fetch(`${await startShared()}/signal/comity-rest-00000000.js`)
  expect([status, headers.get('cache-control')]).toEqual([404, 'no-store'])
})

it("leaves all other requests to the app's server", async () => {
  const origin = await startShared({ path: '/rooms' })
  expect(await textAt(`${origin}/rooms/comity.js?v=1`)).toBe(textOf('comity.js'))
  const others = ['/signal/comity.js', '/comity.js', '/rooms/own.js', '/rooms/a/comity.js', '/rooms/..%2Fworker.js']
  for (const path of others) expect(await textAt(origin + path), path).toBe('app')
  expect(await textAt(`${origin}/rooms/comity.js`, { method: 'POST' })).toBe('app')
  expect(await textAt(`${await startShared({ path: '/' })}/records.js`)).toBe('app')
})
