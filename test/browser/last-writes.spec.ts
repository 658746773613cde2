/** [S26] Writes whose tab ends before the room has them, in pages of `openRoom` and `join` without options. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Page } from '@playwright/test'
import { Keepers } from '../../src/command/test-keeper.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { test as base, expect, onlyInAll, Tab } from './kit.js'
import { TunnelLine } from './tunnel.js'

interface Visits {
  /** Returns a function that opens a tab of a new browser, with a bound form. The first tab makes the room. */
  browser(): Promise<(server: string, beforeScript?: (page: Page) => Promise<void>) => Promise<Page>>
}

const test = base.extend<{ visits: Visits; mailboxServer: string }>({
  visits: async ({ browser }, use) => {
    let invite = ''
    const closes: (() => Promise<void>)[] = []
    await use({
      async browser() {
        const context = await browser.newContext()
        closes.push(() => context.close())
        return async (server, beforeScript) => {
          const page = await context.newPage()
          page.on('dialog', (dialog) => dialog.accept())
          let loadScript = (): void => {}
          const typed = new Promise<void>((resolve) => {
            loadScript = resolve
          })
          await page.route('**/pages/merging.ts*', (route) => typed.then(() => route.continue()))
          await page.goto(`/test/browser/pages/merging.html?server=${server}${invite}`, { waitUntil: 'commit' })
          await beforeScript?.(page)
          loadScript()
          await page.waitForFunction(() => window.forms, null, slowly)
          invite = new URL(page.url()).hash
          return page
        }
      },
    })
    for (const close of closes) await close()
  },
  // biome-ignore lint/correctness/noEmptyPattern: Playwright reads the fixtures that are needed from the pattern.
  mailboxServer: async ({}, use) => {
    const directory = mkdtempSync(join(tmpdir(), 'comity-last-writes-'))
    const server = await createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0, mailbox: { directory } })
    await use(server.url)
    await server.close()
    rmSync(directory, { recursive: true, force: true })
  },
})

const slowly = { timeout: 60_000 }
const status = (page: Page) => page.locator('[part=status]')
const read = (page: Page, key: string) =>
  page.evaluate(async (key) => (await window.forms.room.store.get(key))?.value, key)
const listed = (page: Page) =>
  page.evaluate(async () => {
    await window.forms.room.unmerged.loaded
    return window.forms.room.unmerged.current.map(({ key, value }) => [key, value])
  })

test('[S26] a save in pagehide or visibilitychange is there after a reload, and a logout deletes it', async ({
  meet,
}) => {
  const meadow = await meet('one browser')
  const tab = await meadow.open()
  const saveAtTheEnd = (text: string) =>
    tab.page.evaluate((text) => {
      const { store } = window.kit.room
      addEventListener('pagehide', () => void store.set('pagehide', text))
      document.addEventListener('visibilitychange', () => void store.set('hidden', text))
    }, text)
  const marks = () =>
    tab.page.evaluate(() => Object.keys(localStorage).filter((key) => key.startsWith('comity:unsent:')))
  for (const text of ['first', 'second']) {
    await saveAtTheEnd(text)
    await tab.reload(meadow.room)
    await expect.poll(async () => [await tab.get('pagehide'), await tab.get('hidden')]).toEqual([text, text])
    await expect.poll(marks).toEqual([])
  }

  await saveAtTheEnd('third')
  await tab.page.reload()
  await tab.page.addScriptTag({ type: 'module', url: '/test/browser/pages/unsent.ts' })
  await tab.page.evaluate((room) => window.unsent.forget(room, { acceptDataLoss: true }), meadow.room)
  expect(await marks()).toEqual([])
  await tab.join(meadow.room)
  expect(await tab.get('pagehide')).toBeUndefined()
})

test('[S26] a page of openRoom saves while its tab closes', onlyInAll, async ({ visits, mailboxServer }) => {
  const open = await visits.browser()
  const first = await open(mailboxServer)
  await expect(status(first)).toHaveText('Saved', slowly)
  await first.evaluate(async () => {
    const { store } = window.forms.room
    await store.set('list', ['tea'])
    addEventListener('pagehide', () => void store.update<string[]>('list', (list = []) => [...list, 'jam']))
    document.addEventListener('visibilitychange', () => void store.set('draft', 'last words'))
  })
  await new Tab(first).close()

  const next = await open(mailboxServer)
  await expect(status(next)).toHaveText('Saved', slowly)
  expect([await read(next, 'list'), await read(next, 'draft'), await listed(next)]).toEqual([
    ['tea', 'jam'],
    'last words',
    [],
  ])
})

for (const end of ['close', 'crash'] as const)
  test(
    `[S26] an invited person types on a silent line, and her tab ends by a ${end}`,
    onlyInAll,
    async ({ visits, mailboxServer }) => {
      const ann = await (await visits.browser())(mailboxServer)
      await ann.locator('[name=phone]').fill('555 0199')
      await ann.locator('[name=phone]').blur()
      await expect(status(ann)).toHaveText('Saved', slowly)
      const line = await TunnelLine.to(Number(new URL(mailboxServer).port))
      const server = mailboxServer.replace(/:\d+/, `:${new URL(line.url).port}`)
      await line.enter()
      const open = await visits.browser()
      const first = await open(server, async (page) => {
        await page.locator('[name=phone]').fill('of Ben')
        await page.locator('[name=notes]').fill('of')
      })
      await first.keyboard.type(' Ben')
      if (end === 'crash') await expect.poll(() => storedWrites(first)).toBe(2)
      expect(await first.evaluate(() => window.forms.room.status)).not.toBe('ready')
      await new Tab(first)[end]()
      await line.leave()

      const next = await open(server)
      await expect(ann.locator('[name=notes]')).toHaveValue('of Ben', slowly)
      await expect.poll(() => listed(next), slowly).toEqual([['f/phone', 'of Ben']])
      await expect(ann.locator('[name=phone]')).toHaveValue('555 0199')
      line.close()
    },
  )

for (const signal of ['SIGKILL', 'SIGTERM'] as const)
  test(
    `[S26] while the only voter is away after ${signal}, no lock is granted, and a write outlasts its tab`,
    onlyInAll,
    async ({ visits }) => {
      const keepers = new Keepers()
      try {
        const secrets = join(keepers.folder, 'secrets')
        const flags = ['--voters', 'keepers', '--secrets', secrets]
        const open = await visits.browser()
        writeFileSync(secrets, '')
        const keeper = await keepers.signal(null, ...flags)
        const first = await open(keeper.line)
        writeFileSync(secrets, `${new URL(first.url()).hash.split('=')[1]} merging\n`)
        await first.reload()
        const votes = () =>
          first.evaluate(() =>
            window.forms?.room.members.current.flatMap(({ role, keeper }) => (role === 'voter' ? Boolean(keeper) : [])),
          )
        await expect.poll(votes, slowly).toEqual([true])
        await keeper.stop(signal)
        // After a goodbye of the keeper, the page writes a draft.
        const outcomes = { set: signal === 'SIGTERM' ? 'resolved' : 'waits', lock: 'LockTimeoutError' }
        expect(await writeAndLock(first, 'title')).toEqual(outcomes)
        await new Tab(first).crash()
        const second = await open(keeper.line)
        expect(await writeAndLock(second, 'second')).toEqual(outcomes)
        await new Tab(second).crash()

        await keepers.signal(keeper.line, ...flags)
        const next = await open(keeper.line)
        await expect(status(next)).toHaveText('Saved', slowly)
        const ben = await (await visits.browser())(keeper.line)
        expect([await read(ben, 'title'), await read(ben, 'second'), await listed(next)]).toEqual([
          'of Ann',
          'of Ann',
          [],
        ])
      } finally {
        await keepers.dispose()
      }
    },
  )

/** What has become of a write and of a request for a lock after 20 s. */
function writeAndLock(page: Page, key: string) {
  return page.evaluate(async (key) => {
    const { store, locks } = window.forms.room
    let set = 'waits'
    void store.set(key, 'of Ann').then(() => {
      set = 'resolved'
    })
    const lock = await locks.acquire('desk', { timeout: 20_000 }).then(
      () => 'granted',
      ({ name }) => name,
    )
    return { set, lock }
  }, key)
}

/** The number of writes in the browser's marks. */
function storedWrites(page: Page): Promise<number> {
  return page.evaluate(async () => {
    const resultOf = <T>(request: IDBRequest<T>) =>
      new Promise<T>((resolve) => request.addEventListener('success', () => resolve(request.result)))
    const { name = '' } = (await indexedDB.databases()).find(({ name }) => name?.startsWith('comity-mailbox:')) ?? {}
    const database = await resultOf(indexedDB.open(name))
    const marks: { waiting?: { writes: unknown[] } }[] = await resultOf(
      database.transaction('copies').objectStore('copies').getAll(),
    )
    database.close()
    return marks.flatMap(({ waiting }) => waiting?.writes ?? []).length
  })
}
