import type { BrowserContext } from '@playwright/test'
import { expect, onlyInAll, openTab, type Tab, test, until } from './kit.js'

async function enter(context: BrowserContext, room: string): Promise<Tab> {
  const tab = await openTab(context)
  await tab.join(room)
  return tab
}

test('a stored log with a hole is refused, and not repaired', async ({ context }) => {
  const tab = await enter(context, 'torn')
  for (const value of ['a', 'b', 'c']) expect((await tab.set('key', value)).ok).toBe(true)
  await tab.close()
  const again = await openTab(context)
  await again.page.evaluate(async (peerId) => {
    const database = await new Promise<IDBDatabase>((resolve, reject) => {
      const request = indexedDB.open(`comity:torn:${peerId}`)
      request.onsuccess = () => resolve(request.result)
      request.onerror = () => reject(request.error)
    })
    const transaction = database.transaction('journal', 'readwrite')
    const journal = transaction.objectStore('journal')
    const read = journal.openCursor()
    read.onsuccess = () => {
      const cursor = read.result
      if (!cursor) return
      for (const { entries } of (cursor.value as { groups?: { entries: { index: number }[] }[] }).groups ?? []) {
        const third = entries.findIndex(({ index }) => index === 3)
        if (third >= 0) entries.splice(third, 1)
      }
      cursor.update(cursor.value)
      cursor.continue()
    }
    await new Promise((resolve) => transaction.addEventListener('complete', resolve))
    database.close()
  }, tab.peerId)
  const outcome = await again.page.evaluate(() => window.kit.join('torn'))
  expect(outcome).toMatchObject({ ok: false, name: 'StorageError', code: 'storage' })
  expect(JSON.stringify(outcome)).toContain('gap after 2')
})

test(
  '[L3][M1] a page that was put aside loses its locks, gives them free, and comes back as a new life',
  onlyInAll,
  async ({ context }) => {
    const other = await enter(context, 'cached')
    const tab = await enter(context, 'cached')
    expect((await tab.acquire('paragraph')).ok).toBe(true)
    // The events of the back/forward cache without its freeze: what the browser does in between is not under test.
    const turn = (type: 'pagehide' | 'pageshow') =>
      tab.page.evaluate((type) => void dispatchEvent(new PageTransitionEvent(type, { persisted: true })), type)
    await turn('pagehide')
    expect(await tab.lockState('paragraph')).toBe('lost')
    expect(await tab.status()).toBe('suspended')
    expect((await other.acquire('paragraph', { timeout: 5_000 })).ok).toBe(true)
    const waiting = tab.acquire('paragraph', {}, 'again')
    await turn('pageshow')
    // Asked at once, it waits for the new life.
    expect(await tab.set('early', 'asked')).toMatchObject({ ok: true })
    await until('it is ready again', async () => (await tab.status()) === 'ready')
    expect(await tab.set('text', 'back again')).toMatchObject({ ok: true })
    expect(await other.get('text')).toBe('back again')
    await other.release('paragraph')
    expect((await waiting).ok).toBe(true)
  },
)

/** Another page of the origin takes a lock of that tab away, as no page of ours does: the browser rejects its holder's promise. */
async function takeAway(thief: Tab, kind: 'life' | 'identity', victim: Tab): Promise<void> {
  const taken = await thief.page.evaluate(
    async ({ kind, peerId }) => {
      const { held = [] } = await navigator.locks.query()
      const names = held.flatMap(({ name = '' }) => (name.startsWith(`comity:${kind}:`) ? [name] : []))
      const ours = names.filter((name) => name.includes(peerId))
      for (const name of ours) await navigator.locks.request(name, { steal: true }, () => {})
      return ours.length
    },
    { kind, peerId: victim.peerId },
  )
  expect(taken).toBe(1)
}

test('[L3] a page whose life lock the browser takes away holds nothing any more, and comes back as a new life', async ({
  context,
}) => {
  const other = await enter(context, 'life lock')
  const tab = await enter(context, 'life lock')
  expect((await tab.acquire('paragraph')).ok).toBe(true)
  await takeAway(other, 'life', tab)
  await until('its lock is lost', async () => (await tab.lockState('paragraph')) === 'lost')
  expect((await other.acquire('paragraph', { timeout: 5_000 })).ok).toBe(true)
  await until('it is ready again', async () => (await tab.status()) === 'ready')
  expect(await tab.set('text', 'a new life')).toMatchObject({ ok: true })
  expect((await tab.acquire('next')).ok).toBe(true)
  // The new life is watched as the first one was: its death is proven, not waited for.
  await tab.crash()
  expect((await other.acquire('next', { timeout: 5_000 })).ok).toBe(true)
})

test('[L3] a peer whose identity lock the browser takes away promises nothing any more, and comes back as a new life', async ({
  context,
}) => {
  const other = await enter(context, 'identity lock')
  const tab = await enter(context, 'identity lock')
  expect((await tab.acquire('paragraph')).ok).toBe(true)
  await takeAway(other, 'identity', tab)
  await until('its lock is lost', async () => (await tab.lockState('paragraph')) === 'lost')
  expect((await other.acquire('paragraph', { timeout: 5_000 })).ok).toBe(true)
  await until('it is ready again', async () => (await tab.status()) === 'ready')
  expect(await tab.set('text', 'a new life')).toMatchObject({ ok: true })
  expect(await other.get('text')).toBe('a new life')
})

/** The browser ends the next write of this tab's log, as a phone does when it puts an app to sleep. */
async function abortNextWrite(tab: Tab): Promise<void> {
  const worker = tab.page.workers().at(-1)
  if (!worker) throw new Error('a page with a worker')
  await worker.evaluate(() => {
    const { commit } = IDBTransaction.prototype
    IDBTransaction.prototype.commit = function () {
      IDBTransaction.prototype.commit = commit
      this.abort()
    }
  })
}

test('a write that the browser ends: the tab comes back by itself, a second one at once is a broken disk', async ({
  context,
}) => {
  const [a, b] = [await enter(context, 'asleep'), await enter(context, 'asleep')]
  const { peerId } = a
  expect((await a.set('text', 'before')).ok).toBe(true)
  await abortNextWrite(a)
  expect((await b.set('text', 'after')).ok).toBe(true)
  await until('it is back', async () => (await a.status()) === 'ready' && (await a.get('text')) === 'after')
  expect(await a.page.evaluate(() => window.kit.room.peerId)).toBe(peerId)
  await abortNextWrite(a)
  await b.set('text', 'at once')
  await until('it has failed', async () => (await a.status()) === 'failed')
  expect(await a.failure()).toMatchObject({ name: 'StorageError', reason: 'failed' })
  expect((await b.set('text', 'alone')).ok).toBe(true)
})
