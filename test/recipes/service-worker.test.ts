/** What the offline guide's service worker answers to a reload. `test/network/situations/venue.ts` runs it in Chromium. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { runInNewContext } from 'node:vm'
import { expect, it, onTestFinished, vi } from 'vitest'
import { root } from '../../scripts/tree.js'

const [, options] = /generateSW(\(.*?^\}\))/ms.exec(readFileSync(join(root, 'docs/guide/offline.md'), 'utf8')) ?? []

it.each([
  ['is silent', 'stored', () => new Promise(() => {})],
  ['refuses', 'stored', () => Promise.reject(new TypeError('Failed to fetch'))],
  ['is stopped behind a proxy', 'stored', async () => ({ status: 502, page: 'error' })],
  ['has a new build', 'new', async () => ({ status: 200, page: 'new' })],
  ['redirects to a login', 'login', async () => ({ status: 0, page: 'login' })],
])('if the server %s, the %s page opens', async (_server, page, fetch) => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const caches = { match: async () => ({ page: 'stored' }) }
  const opened = vi.fn()
  runInNewContext(String(options), { caches, fetch, setTimeout }).runtimeCaching[0].handler({}).then(opened)
  await vi.advanceTimersByTimeAsync(3_000)
  expect(opened.mock.calls).toMatchObject([[{ page }]])
})
