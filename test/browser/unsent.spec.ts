/** The places of unsent work in a real browser's IndexedDB, `localStorage` and Web Locks. */
import { createSecret } from '../../src/client/secret.js'
import { expect, type Tab, test } from './kit.js'
import type { Copies } from './pages/released-mailbox.js'
import type {} from './pages/unsent.js'
import { loadBuild } from './released.js'

/** A private room whose box passes from one visit to the next. */
async function planTrip(server: { url: string } | null | undefined) {
  const given = { signaling: String(server?.url), secret: await createSecret('trip') }
  let copies: Copies = {}
  async function reload(tab: Tab) {
    await loadBuild(tab, 'present')
    await tab.page.addScriptTag({ type: 'module', url: '/test/browser/pages/unsent.ts' })
  }
  return {
    reload,
    async enter(tab: Tab, isRefused = false) {
      await reload(tab)
      await tab.page.evaluate((trip) => window.unsent.enter(trip), { ...given, copies, isRefused })
    },
    async reach({ page }: Tab, saving: RegExp) {
      await expect.poll(() => page.evaluate(() => window.unsent.saving())).toMatch(saving)
      copies = await page.evaluate(() => window.unsent.copies)
    },
    leave: ({ page }: Tab) => page.evaluate(() => window.unsent.room.leave()),
    logOut: ({ page }: Tab) => page.evaluate((secret) => window.unsent.logOut(secret), given.secret),
  }
}

test('[X8] a logout keeps a listed conflict, and then a stored action', async ({ meet }) => {
  const meadow = await meet('three browsers')
  const [ann, ben] = [await meadow.open(), await meadow.open()]
  const { enter, reach, leave, reload, logOut } = await planTrip(meadow.signaling)
  for (const [tab, text, isRefused] of [
    [ann, 'first', false],
    [ann, 'of Ann', true],
    [ben, 'of Ben', false],
  ] as const) {
    await enter(tab, isRefused)
    await tab.page.evaluate((text) => window.unsent.room.store.set('text', text), text)
    await reach(tab, isRefused ? /^local/ : /^saved$/)
    await leave(tab)
  }
  await enter(ann)
  await reach(ann, /^local: .*conflict/)
  await reload(ann)
  expect(await logOut(ann)).toEqual([true, expect.stringMatching(/^UnsentWorkError: .*conflict/)])

  await enter(ann)
  await ann.page.evaluate(async () => {
    const { room } = window.unsent
    await room.unmerged.loaded
    await room.dismiss(room.unmerged.current.map(({ id }) => id))
    const game = window.unsent.game()
    await game.loaded
    addEventListener('pagehide', () => void game.dispatch(1))
  })
  await reach(ann, /^saved$/)
  await enter(ann)
  await reach(ann, /^local: .*replicate/)
  await leave(ann)
  expect(await logOut(ann)).toEqual([true, expect.stringMatching(/^UnsentWorkError: .*replicate/)])

  await enter(ann)
  await ann.page.evaluate(() => void window.unsent.game())
  await reach(ann, /^saved$/)
  expect(await ann.page.evaluate(() => window.unsent.game().current)).toBe(1)
  await leave(ann)
  expect(await logOut(ann)).toEqual([false, 'deleted'])
})

test("[X8] marks and a logout use the browser's locks after the app has replaced navigator.locks", async ({ meet }) => {
  const meadow = await meet('three browsers')
  const ann = await meadow.open()
  const { enter, reach, leave, logOut } = await planTrip(meadow.signaling)
  await enter(ann)
  await reach(ann, /^saved$/)
  const held = await ann.page.evaluate(async () => {
    const { room } = window.unsent
    Object.defineProperty(navigator, 'locks', { value: room.locks, configurable: true })
    // A page that runs again takes a new lock for its mark.
    for (const type of ['freeze', 'resume']) document.dispatchEvent(new Event(type))
    await room.store.set('text', 'first')
    return (await room.locks.query()).held.map(({ name }) => name)
  })
  expect(held).toEqual([])
  await reach(ann, /^saved$/)
  await leave(ann)
  expect(await logOut(ann)).toEqual([false, 'deleted'])
})

test('[X8] a page shows by a lock that it runs, and hears when another tab has taken its mark', async ({ meet }) => {
  const meadow = await meet('one browser')
  const [{ page: first }, { page: second }] = [await meadow.open(), await meadow.open()]
  for (const page of [first, second]) await page.addScriptTag({ type: 'module', url: '/test/browser/pages/unsent.ts' })
  const key = await first.evaluate(async () => {
    const { unsent } = window
    let key = ''
    unsent.lost = new Promise((resolve) => {
      key = unsent.marks.claim(resolve)
    })
    await unsent.marks.write([[key, { documents: [], peerId: 'first', history: undefined }]])
    return key
  })
  const isOrphan = () => second.evaluate(async () => (await window.unsent.marks.read()).marks[0]?.isOrphan)
  const isAwake = () =>
    second.evaluate(
      async (key) => (await navigator.locks.query()).held?.some(({ name }) => name?.endsWith(`${key}:awake`)),
      key,
    )
  const call = (name: 'ask' | 'takeIfSilent') =>
    second.evaluate(({ name, key }) => window.unsent.marks[name](key), { name, key })
  await call('ask')
  await first.evaluate(() => navigator.locks.query())
  await expect.poll(isAwake).toBe(true)
  await call('takeIfSilent')
  expect(await isOrphan()).toBe(false)

  // The debugger stops the page without an event.
  const session = await first.context().newCDPSession(first)
  await session.send('Debugger.enable')
  const paused = new Promise((resolve) => session.once('Debugger.paused', resolve))
  await first.evaluate(() => void setTimeout('debugger'))
  await paused
  await call('ask')
  await expect.poll(isAwake).toBe(false)
  await call('takeIfSilent')
  await expect.poll(isOrphan).toBe(true)
  await session.send('Debugger.resume')
  await first.evaluate(() => window.unsent.lost)
})

test('[X10] a write and a lasting vote that wait offline outlast their page', async ({ meet }) => {
  const meadow = await meet('three browsers')
  const ann = await meadow.open()
  const { page } = ann
  const { enter, reach, leave, logOut } = await planTrip(meadow.signaling)
  const waiting = () => page.evaluate(() => window.unsent.waiting())
  await enter(ann)
  await page.evaluate(() => window.unsent.room.store.set('text', 'first'))
  await reach(ann, /^saved$/)
  await page.context().setOffline(true)
  await page.waitForFunction(() => !navigator.onLine)
  await page.evaluate(() => window.unsent.room.store.set('other', 1))
  await reach(ann, /^local/)
  await page.evaluate(() => {
    const { room, match } = window.unsent
    void Promise.allSettled([
      match().wait({ value: 'rock' }),
      room.store.compareAndSet('text', { value: 'first' }, 'decided'),
      room.store.update('text', (text) => `${text} and more`),
    ])
  })
  await expect.poll(waiting).toEqual([1, 1])
  const url = page.url()
  await page.goto('about:blank')
  await page.context().setOffline(false)
  await page.goto(url)

  await enter(ann)
  await reach(ann, /^saved$/)
  const found = await page.evaluate(async () => {
    const [{ room }, view] = [window.unsent, window.unsent.match().observe()]
    await view.loaded
    return [(await room.store.get('text'))?.value, view.current.parties.map(({ state }) => state)]
  })
  expect(found).toEqual(['first and more', ['arrived']])
  await leave(ann)
  expect(await logOut(ann)).toEqual([false, 'deleted'])
})
