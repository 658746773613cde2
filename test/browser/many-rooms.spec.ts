/** The rooms of one page share a worker, and do not touch each other. */
import type { BrowserContext, Page, Route, Worker } from '@playwright/test'
import type { JoinOptions, Lock, Room } from '../../src/index.js'
import { expect, onlyInAll, openTab, test, until } from './kit.js'
import { PlainChromium } from './plain-chromium.js'

/** What a worker has open. */
interface Open {
  readonly channels: Set<unknown>
  readonly databases: Set<IDBDatabase>
  readonly timers: Set<unknown>
}

declare global {
  interface Window {
    rooms: Record<string, Room>
    locks: Record<string, Lock>
    /** In a worker. */
    opened: Open
  }
}

/** Runs in the worker before the library, and keeps `opened` up to date. */
function countOpen(): void {
  const opened: Open = { channels: new Set(), databases: new Set(), timers: new Set() }
  self.opened = opened
  self.BroadcastChannel = class extends BroadcastChannel {
    constructor(name: string) {
      super(name)
      opened.channels.add(this)
    }
    override close(): void {
      opened.channels.delete(this)
      super.close()
    }
  }
  const { open } = IDBFactory.prototype
  IDBFactory.prototype.open = function (...parts) {
    const request = open.apply(this, parts)
    request.addEventListener('success', () => opened.databases.add(request.result))
    return request
  }
  const { close } = IDBDatabase.prototype
  IDBDatabase.prototype.close = function () {
    opened.databases.delete(this)
    close.call(this)
  }
  const [set, clear] = [setTimeout, clearTimeout]
  const setCounted = (run: () => void, ms: number): unknown => {
    const timer = set(() => {
      opened.timers.delete(timer)
      run()
    }, ms)
    opened.timers.add(timer)
    return timer
  }
  const clearCounted = (timer: number): void => {
    opened.timers.delete(timer)
    clear(timer)
  }
  Object.assign(self, { setTimeout: setCounted, clearTimeout: clearCounted })
}

async function openPage(context: BrowserContext): Promise<Page> {
  const { page } = await openTab(context)
  await page.evaluate((prelude) => Object.assign(window.kit, { prelude }) && null, `(${countOpen})()`)
  return page
}

function join(page: Page, names: readonly string[], options: Pick<JoinOptions, 'signaling'> = {}): Promise<void> {
  return page.evaluate(
    async ({ names, options }) => {
      window.rooms ??= {}
      const enter = async (name: string): Promise<void> => {
        window.rooms[name] = await window.kit.comity.join(name, { ...options, linger: 0 })
      }
      await Promise.all(names.map(enter))
    },
    { names, options },
  )
}

/** Takes the lock `doc` of that room. */
function hold(page: Page, name: string): Promise<void> {
  return page.evaluate(async (name) => {
    const lock = await (window.rooms[name] as Room).locks.acquire('doc')
    window.locks = { ...window.locks, [name]: lock }
  }, name)
}

const leave = (page: Page, name: string): Promise<void> => page.evaluate((name) => window.rooms[name]?.leave(), name)
const stateOf = (page: Page, name: string): Promise<unknown> => page.evaluate((name) => window.locks[name]?.state, name)

function workerOf(page: Page): Worker {
  expect(page.workers()).toHaveLength(1)
  return page.workers()[0] as Worker
}

/** A room opens the database of its variables after `join`, when the worker has its second script. */
function variablesLoaded(page: Page, name: string): Promise<void> {
  return page.evaluate((name) => (window.rooms[name] as Room).variable('theme').loaded, name)
}

/** The origin's Web Locks, and the channels and databases of the page's worker. */
async function resourcesOf(page: Page) {
  return workerOf(page).evaluate(async () => {
    const { held = [], pending = [] } = await navigator.locks.query()
    const channels = self.opened.channels.size
    const databases = [...self.opened.databases].map(({ name }) => name).sort()
    return { held: held.map(({ name }) => name).sort(), pending: pending.length, channels, databases }
  })
}

test(
  '20 rooms have one worker and, when idle, one timer in it; the worker ends with the last room',
  onlyInAll,
  async ({ context }) => {
    const page = await openPage(context)
    const names = Array.from({ length: 20 }, (_, i) => `document ${i}`)
    await join(page, names)
    const worker = workerOf(page)
    await Promise.all(names.map((name) => hold(page, name)))
    await page.evaluate(() => Promise.all(Object.values(window.locks).map((lock) => lock.release())))
    await until('one timer', () => worker.evaluate(() => self.opened.timers.size === 1), 40_000)
    for (const name of names.slice(1)) await leave(page, name)
    expect(workerOf(page)).toBe(worker)
    await Promise.all([worker.waitForEvent('close'), leave(page, 'document 0')])
    await expect.poll(() => page.evaluate(() => navigator.locks.query())).toEqual({ held: [], pending: [] })
  },
)

test('a room that is left, given up while it starts, failed or forgotten leaves nothing, and its neighbour keeps its lock', async ({
  context,
}) => {
  const [page, other] = [await openPage(context), await openPage(context)]
  const errors: string[] = []
  page.on('pageerror', ({ message }) => errors.push(message))
  await join(page, ['neighbour'])
  await hold(page, 'neighbour')
  await variablesLoaded(page, 'neighbour')
  const before = await resourcesOf(page)
  const nothingIsLeft = () => expect.poll(() => resourcesOf(page)).toEqual(before)

  await test.step('left, with another tab in it', async () => {
    await join(page, ['guest'])
    await join(other, ['guest'])
    await hold(page, 'guest')
    await Promise.all([hold(other, 'guest'), leave(page, 'guest')])
    await leave(other, 'guest')
    await nothingIsLeft()
  })
  await test.step('given up at any step of its start', async () => {
    await page.evaluate(async () => {
      for (const ms of [0, 1, 2, 4, 8, 16, 32, 64]) {
        const joining = window.kit.comity.join(`hasty ${ms}`, { linger: 0, signal: AbortSignal.timeout(ms) })
        await joining.then(
          (room) => room.leave(),
          () => {},
        )
      }
    })
    await nothingIsLeft()
  })
  await test.step('failed, since its database is deleted', async () => {
    await join(page, ['doomed'])
    await page.evaluate(() => void indexedDB.deleteDatabase(`comity:doomed:${window.rooms['doomed']?.peerId}`))
    await until('its failure', () => page.evaluate(() => window.rooms['doomed']?.status === 'failed'))
    await nothingIsLeft()
  })
  await test.step('joined again, and forgotten', async () => {
    await join(page, ['guest'])
    await hold(page, 'guest')
    await leave(page, 'guest')
    await page.evaluate(() => window.kit.comity.forget('guest', { acceptDataLoss: true }))
    await nothingIsLeft()
  })
  expect(await stateOf(page, 'neighbour')).toBe('held')
  expect(errors).toEqual([])
})

test('a room that is left before the second script arrives opens no database afterwards', async ({ context }) => {
  const page = await openPage(context)
  const requested = new Promise<Route>((resolve) => void page.route(/\/late-worker-source[^/]*\.js/, resolve))
  await join(page, ['neighbour', 'guest'])
  await leave(page, 'guest')
  await (await requested).continue()
  await variablesLoaded(page, 'neighbour')
  const peerId = await page.evaluate(() => window.rooms['neighbour']?.peerId)
  const expected = ['comity', `comity:neighbour:${peerId}`, 'comity:neighbour:variables'].sort()
  await expect.poll(async () => (await resourcesOf(page)).databases).toEqual(expected)
  const stored = await page.evaluate(async () => (await indexedDB.databases()).map(({ name }) => name))
  expect(stored).not.toContain('comity:guest:variables')
})

test('an exception in the code of one room begins a new life of that room alone', async ({ context }) => {
  const page = await openPage(context)
  await join(page, ['neighbour', 'faulty'])
  for (const name of ['neighbour', 'faulty']) await hold(page, name)
  const worker = workerOf(page)
  await worker.evaluate(() => {
    const channels = [...self.opened.channels] as BroadcastChannel[]
    const channel = channels.find(({ name }) => name.includes('faulty') && !name.includes('record'))
    const get = (): never => {
      throw new Error('planted')
    }
    channel?.dispatchEvent(Object.defineProperty(new MessageEvent('message'), 'data', { get }))
  })
  await until('its loss', async () => (await stateOf(page, 'faulty')) === 'lost')
  await hold(page, 'faulty')
  expect(await stateOf(page, 'neighbour')).toBe('held')
  expect(workerOf(page)).toBe(worker)
})

test('all rooms of a dead worker lose their locks and go on in a new one, with their identities and data', async ({
  context,
}) => {
  const page = await openPage(context)
  const names = ['one', 'two']
  await join(page, names)
  for (const name of names) await hold(page, name)
  const read = () =>
    page.evaluate(() =>
      Promise.all(Object.values(window.rooms).map(async (room) => [(await room.store.get('key'))?.value, room.peerId])),
    )
  await page.evaluate(() => Promise.all(Object.values(window.rooms).map((room) => room.store.set('key', room.name))))
  const before = await read()
  await page.evaluate(() => window.kit.endWorkers())
  for (const name of names) await until('its loss', async () => (await stateOf(page, name)) === 'lost')
  for (const name of names) await hold(page, name)
  expect(await read()).toEqual(before)
  await expect.poll(() => page.workers().length).toBe(1)
})

test('rooms share the worker of one `worker` function, and another function is called for its own', async ({
  page,
}) => {
  await page.goto('/test/browser/pages/room.html')
  await page.waitForFunction(() => 'kit' in window)
  const made = await page.evaluate(async () => {
    const made: string[] = []
    const maker = (name: string) => () => {
      made.push(name)
      return new Worker('/src/worker.js')
    }
    const worker = maker('shared')
    await Promise.all(['a', 'b'].map((name) => window.kit.comity.join(name, { worker })))
    await window.kit.comity.join('c', { worker })
    await window.kit.comity.join('d', { worker: maker('own') })
    return made
  })
  expect(made).toEqual(['shared', 'own'])
})

test('a busy room that sends a large snapshot does not cost its neighbour a lock', onlyInAll, async ({ meet }) => {
  const meadow = await meet('three browsers')
  const [{ page }, { page: other }] = [await meadow.open(), await meadow.open()]
  const options = { signaling: meadow.options.signaling as string }
  const [quiet, busy] = [`${meadow.room} quiet`, `${meadow.room} busy`]
  await join(page, [quiet, busy], options)
  await join(other, [quiet], options)
  await hold(page, quiet)
  const states = await page.evaluateHandle((quiet) => {
    const states = new Set<unknown>()
    setInterval(() => states.add(window.locks[quiet]?.state), 20)
    return states
  }, quiet)
  await page.evaluate(async (busy) => {
    const { store } = window.rooms[busy] as Room
    for (let round = 0; round < 40; round += 1) {
      const keys = Array.from({ length: 100 }, (_, i) => `key ${(round * 100 + i) % 1_000}`)
      await Promise.all(keys.map((key) => store.set(key, crypto.getRandomValues(new Uint8Array(7_000)))))
    }
  }, busy)
  await join(other, [busy], options)
  expect(await other.evaluate(async (busy) => Boolean(await window.rooms[busy]?.store.get('key 999')), busy)).toBe(true)
  expect(await states.evaluate((states) => [...states])).toEqual(['held'])
})

test(
  '[L3] a page with several rooms goes into the back/forward cache, and all come back',
  onlyInAll,
  async ({ launchOptions, baseURL, meet }) => {
    const { signaling } = (await meet('three browsers')).options
    const browser = await PlainChromium.start(launchOptions)
    try {
      const tab = await browser.open(`${baseURL}/test/browser/pages/storage.html`)
      await tab.evaluate(`(async () => {
      addEventListener('pageshow', ({ persisted }) => { window.persisted = persisted })
      const { join } = await import('/src/index.ts')
      window.rooms = await Promise.all(['a', 'b', 'c'].map((name) => join(name, ${JSON.stringify({ signaling })})))
    })()`)
      await tab.go(`${baseURL}/test/browser/pages/storage.html?next`)
      await expect.poll(() => tab.evaluate('navigator.locks.query()')).toEqual({ held: [], pending: [] })
      await tab.goBack()
      expect(await tab.evaluate('window.persisted')).toBe(true)
      const states = `Promise.all(rooms.map(async (room) => (await room.locks.acquire('doc')).state))`
      expect(await tab.evaluate(states)).toEqual(['held', 'held', 'held'])
    } finally {
      await browser.close()
    }
  },
)
