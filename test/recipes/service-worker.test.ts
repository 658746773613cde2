/** What the offline guide's service worker answers to a reload. `test/network/situations/venue.ts` runs it in Chromium. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { runInNewContext } from 'node:vm'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { root } from '../../scripts/tree.js'

const [, options] =
  /generateSW(\(.*?^\}\))/ms.exec(readFileSync(join(root, 'docs/reference/service-worker.md'), 'utf8')) ?? []
function openPageOf(file: string): string {
  const [, body] = /function openPage.*?\n(.*?)^\}/ms.exec(readFileSync(join(root, 'starter', file), 'utf8')) ?? []
  return `async ({ request, url }) => {${body?.replaceAll('<Response>', '')}}`
}
const handlers = {
  guide: `${options}.runtimeCaching[0].handler`,
  'team app': openPageOf('team/vite.config.ts'),
  starter: openPageOf('common/pwa.ts'),
}

const location = new URL('https://app.example/sw.js')
/** What a service worker has. Its `setTimeout` is the present one, which may be a fake. */
const scope = { location, URL, setTimeout: (...args: Parameters<typeof setTimeout>) => setTimeout(...args) }

function answer(page: string, body: BodyInit, status = 200, type = 'text/html; charset=utf-8') {
  return Object.assign(new Response(body, { status, headers: { 'content-type': type } }), { page })
}

describe.each(Object.entries(handlers))('the service worker of the %s', (_name, handler) => {
  it.each([
    ['is silent', 'stored', () => new Promise(() => {})],
    ['is silent after the headers', 'stored', async () => answer('half', new ReadableStream())],
    ['breaks off', 'stored', async () => answer('half', new ReadableStream({ pull: (body) => body.error() }))],
    ['refuses', 'stored', () => Promise.reject(new TypeError('Failed to fetch'))],
    ['is stopped behind a proxy', 'stored', async () => answer('error', '', 502)],
    ['has a new build', 'new', async () => answer('new', '<p>')],
    ['sends a long download', 'PDF', async () => answer('PDF', new ReadableStream(), 200, 'application/pdf')],
    ['redirects to a login', 'login', async () => ({ status: 0, headers: new Headers(), page: 'login' })],
  ])('if the server %s, the %s page opens', async (_server, page, fetch) => {
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const caches = { match: async () => ({ page: 'stored' }) }
    const opened = vi.fn()
    runInNewContext(handler, { ...scope, caches, fetch })({ url: new URL('/', location) }).then(opened)
    await vi.advanceTimersByTimeAsync(3_000)
    expect(opened.mock.calls.map(([response]) => response.page)).toEqual([page])
  })
})

describe.each([
  ['guide', handlers.guide],
  ['starter', handlers.starter],
])('the service worker of the %s, at an address that takes 4 s', (_name, handler) => {
  it.each([
    ["sends the app's page", '/report', 'slow', async () => answer('app', '<p>')],
    ["sends the app's page to another request", '/', 'stored', async () => answer('app', '<p>')],
    ['is silent', '/user/ann.lee', 'stored', () => new Promise(() => {})],
    ['is silent after the headers', '/board/7', 'stored', async () => answer('half', new ReadableStream())],
    ['is stopped behind a proxy', '/board/7', 'stored', async () => answer('error', '', 502)],
  ])('if the server %s, %s opens the %s page', async (_server, path, page, fetchApp) => {
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const [request, opened] = [{}, vi.fn()]
    const fetch = (asked: unknown) =>
      asked === request ? new Promise((resolve) => setTimeout(resolve, 4_000, answer('slow', '<p>'))) : fetchApp()
    const caches = { match: async () => ({ page: 'stored' }) }
    runInNewContext(handler, { ...scope, caches, fetch })({ request, url: new URL(path, location) }).then(opened)
    await vi.advanceTimersByTimeAsync(4_000)
    expect(opened.mock.calls.map(([response]) => response.page)).toEqual([page])
  })
})

it("the guide's service worker leaves the server's own routes to the browser", () => {
  const [{ urlPattern }] = runInNewContext(String(options)).runtimeCaching
  const isHandled = (pathname: string): boolean => urlPattern({ request: { mode: 'navigate' }, url: { pathname } })
  expect(['/', '/notes/7', '/apiary', '/api/report'].filter(isHandled)).toEqual(['/', '/notes/7', '/apiary'])
})
