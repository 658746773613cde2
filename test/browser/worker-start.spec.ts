/** Pages in which a worker starts only in a certain way, or not at all: then the error says what helps. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, type Page, test } from '@playwright/test'
import { bundleClassicScript } from './classic-bundle.js'

test.describe.configure({ mode: 'serial' })

declare const comity: typeof import('../../src/index.js')

let page: Page
let script: string
test.beforeAll(async ({ browser, baseURL }) => {
  const context = await browser.newContext(baseURL === undefined ? {} : { baseURL })
  page = await context.newPage()
  script = await bundleClassicScript()
})
test.afterAll(() => page.context().close())

interface Start {
  readonly policy: string
  /** The page is in a frame with this `sandbox` attribute. */
  readonly sandbox?: string
  /** The script of its own worker. */
  readonly worker?: string
}

/** Opens a page with that policy, and joins in it: the state of a lock that it then holds, or the error. */
async function joinUnder({ policy, sandbox, worker }: Start): Promise<unknown> {
  const headers = { 'content-security-policy': policy, 'content-type': 'text/html' }
  await page.unrouteAll()
  await page.route('**/under-policy', (route) => route.fulfill({ headers, body: '<!doctype html><title>x</title>' }))
  await page.route('**/around', (route) =>
    route.fulfill({ contentType: 'text/html', body: `<iframe src="/under-policy" sandbox="${sandbox}"></iframe>` }),
  )
  await page.goto(sandbox === undefined ? '/under-policy' : '/around')
  const frame = page.frames().at(-1) ?? page.mainFrame()
  // Modules need an origin to be loaded from the same one.
  if (sandbox !== undefined) await frame.evaluate(`${script}; globalThis.comity = comity`)
  return frame.evaluate(async (worker) => {
    const isClassic = 'comity' in globalThis
    const { join }: typeof comity = isClassic ? comity : await import('/src/index.ts' as string)
    const make = worker === undefined ? {} : { worker: () => new Worker(worker) }
    try {
      const room = await join('worker-start', { storage: 'memory', until: 'local', linger: 0, ...make })
      // An export needs the worker's second script.
      await room.export()
      await room.leave()
      return 'joined'
    } catch (error) {
      const { name, message, directive } = error as Error & { directive?: string }
      return { name, message, directive }
    }
  }, worker)
}

const blocked = (directive: string, advice: string) => ({
  ...{ name: 'WorkerBlockedError', directive },
  message: expect.stringContaining(advice),
})

/** The development server's modules, and what the library needs. */
const scripts = "script-src 'self'"

test('a policy that allows no Blob: the worker is started from its file', async () => {
  expect(await joinUnder({ policy: `${scripts}; worker-src 'self'` })).toBe('joined')
})

test('a policy that allows a worker from a Blob and no script from one: the worker starts whole', async () => {
  expect(await joinUnder({ policy: `${scripts}; worker-src blob:` })).toBe('joined')
})

test('a policy that allows no worker is named, with what to allow', async () => {
  const refused = await joinUnder({ policy: `${scripts}; worker-src 'none'` })
  expect(refused).toEqual(blocked('worker-src', "worker-src 'self' blob:"))
})

test('Trusted Types: it starts by a policy named comity, and the error asks for that', async () => {
  const required = `${scripts}; worker-src blob:; require-trusted-types-for 'script'`
  expect(await joinUnder({ policy: required })).toBe('joined')
  expect(await joinUnder({ policy: `${required}; trusted-types app comity` })).toBe('joined')
  const refused = await joinUnder({ policy: `${required}; trusted-types app` })
  expect(refused).toEqual(blocked('trusted-types', '"trusted-types comity"'))
  const fromFile = `${scripts}; worker-src 'self'; require-trusted-types-for 'script'; trusted-types comity`
  expect(await joinUnder({ policy: fromFile })).toEqual(blocked('worker-src', "worker-src 'self' blob:"))
})

test('a sandboxed frame needs allow-same-origin', async () => {
  expect(await joinUnder({ policy: '', sandbox: 'allow-scripts allow-same-origin' })).toBe('joined')
  const refused = await joinUnder({ policy: '', sandbox: 'allow-scripts' })
  expect(refused).toEqual(blocked('sandbox', 'allow-same-origin'))
})

test('a worker of the page that is not there is not blamed on a policy', async () => {
  const refused = await joinUnder({ policy: '', worker: '/not-there.js' })
  expect(refused).toEqual(blocked('', 'join({ worker })'))
})

test('two pages from files share a lock, by BroadcastChannel and by WebRTC', async ({ browser }) => {
  const folder = await mkdtemp(join(tmpdir(), 'comity-files-'))
  const context = await browser.newContext()
  try {
    await writeFile(join(folder, 'comity.js'), script)
    await writeFile(join(folder, 'index.html'), '<!doctype html><script src="comity.js"></script>')
    const [a, b] = [await context.newPage(), await context.newPage()]
    for (const tab of [a, b]) await tab.goto(pathToFileURL(join(folder, 'index.html')).href)
    for (const links of ['auto', 'webrtc'] as const) {
      const acquire = (tab: Page) =>
        tab.evaluate(async (links) => {
          const room = await comity.join(`files by ${links}`, { links })
          await room.export()
          const lock = await room.locks.acquire('paragraph')
          Object.assign(globalThis, { lock })
          return lock.token
        }, links)
      const first = await acquire(a)
      const second = acquire(b)
      await a.waitForFunction(async (links) => {
        const room = await comity.join(`files by ${links}`)
        return (await room.locks.query()).pending?.length === 1
      }, links)
      await a.evaluate('lock.release()')
      expect(await second).toBeGreaterThan(first)
    }
  } finally {
    await context.close()
    await rm(folder, { recursive: true, force: true })
  }
})

test('a stack trace from the worker names its methods, also the private ones', async ({ page }) => {
  await page.goto('/test/browser/pages/room.html')
  const started = page.waitForEvent('worker')
  const room = await page.evaluateHandle(async () => {
    const { join }: typeof comity = await import('/src/index.ts' as string)
    return join('stack')
  })
  const worker = await started
  const stacks = await worker.evaluateHandle(() => {
    const all: unknown[] = []
    const { transaction } = IDBDatabase.prototype
    IDBDatabase.prototype.transaction = function (...args) {
      all.push(new Error().stack)
      return transaction.apply(this, args)
    }
    return all
  })
  await room.evaluate(({ store }) => store.set('key', 1))
  expect(await stacks.evaluate((all) => all.join('\n'))).toMatch(/#transact .*#unlessFailed .*#write /s)
})
