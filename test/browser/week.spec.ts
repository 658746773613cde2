/** People who are not online together, each with a browser profile on the disk. */
import type { Waiting } from '../../src/index.js'
import { expect, onlyInAll, type PageJoinOptions, type Tab, unless, until } from './kit.js'
import { type Profile, test } from './profiles.js'
import { loadBuild } from './released.js'

declare global {
  interface Window {
    heard: Waiting[]
    errors: string[]
  }
}

const name = 'minutes'

/** Joins, and notes what the page hears. */
function join(tab: Tab, options: PageJoinOptions) {
  return tab.page.evaluate(
    async ({ name, options }) => {
      Object.assign(window, { heard: [], errors: [] })
      const joined = await window.kit.join(name, { ...options, onWaiting: (why) => window.heard.push(why) })
      if (joined.ok) window.kit.room.addEventListener('error', ({ detail }) => window.errors.push(detail.name))
      return joined
    },
    { name, options },
  )
}

async function visit(profile: Profile, options: PageJoinOptions): Promise<Tab> {
  const tab = await profile.open()
  const joined = await join(tab, options)
  expect(joined).toEqual({ ok: true, value: expect.any(String) })
  if (joined.ok) tab.peerId = String(joined.value)
  return tab
}

/** The guide's way to write. */
function save({ page }: Tab, key: string, text: string) {
  return page.evaluate(
    ({ key, text }) => window.kit.room.locks.request(key, (fence) => window.kit.room.store.set(key, text, { fence })),
    { key, text },
  )
}

function storeOf({ page }: Tab) {
  return page.evaluate(async () => {
    const entries = await window.kit.room.store.entries('', { consistency: 'local' })
    return Object.fromEntries(entries.map(({ key, value }) => [key, value]))
  })
}

function unmergedOf({ page }: Tab) {
  return page.evaluate(async () => {
    await window.kit.room.unmerged.loaded
    return window.kit.room.unmerged.current
  })
}

async function allHave(tabs: readonly Tab[], store: Record<string, string>) {
  for (const tab of tabs) await expect.poll(() => storeOf(tab), { timeout: 60_000, intervals: [100] }).toEqual(store)
}

const hears = ({ page }: Tab, why: unknown) => expect.poll(() => page.evaluate(() => window.heard)).toContainEqual(why)
const hasVoters = (tab: Tab, count: number) =>
  until(`${count} voters`, async () => (await tab.metrics()).voters.length === count)

/** Foundings are ordered by whole seconds. */
function nextSecond() {
  const second = Math.floor(Date.now() / 1_000)
  return until('the next second', async () => Date.now() / 1_000 >= second + 1)
}

/** CI runs each story with one of these, and `npm run test:all` with the others too. */
const settings = {
  pause: {},
  continue: { partition: 'continue' },
  defaults: { defaults: '2027-02' },
} as const

for (const setting of ['pause', 'continue', 'defaults'] as const) {
  test.describe(`with ${setting}`, () => {
    const chosen = settings[setting]

    test(
      '[N4] [N5] newcomers write while the founder is away',
      unless(setting === 'defaults'),
      async ({ profile, server }) => {
        const options = { ...chosen, signaling: server.url }
        const [ann, bob, cat] = [profile(), profile(), profile()]
        let a = await visit(ann, options)
        await save(a, 'title', 'of Ann')
        await save(a, 'p1', 'of Ann')
        await Promise.all([ann.quit(), nextSecond()])
        let c = await visit(cat, options)
        await save(c, 'title', 'of Cat')
        await save(c, 'p3', 'of Cat')
        const b = await visit(bob, options)
        await save(b, 'p2', 'of Bob')
        a = await visit(ann, options)
        await allHave([a, b, c], { title: 'of Ann', p1: 'of Ann', p2: 'of Bob', p3: 'of Cat' })
        await cat.quit()
        c = await visit(cat, options)
        expect(await unmergedOf(c)).toMatchObject([{ kind: 'key', key: 'title', value: 'of Cat', reason: 'changed' }])
        const second = await visit(cat, options)
        expect(await unmergedOf(second)).toHaveLength(1)
        await second.page.evaluate(() => window.kit.room.dismiss(window.kit.room.unmerged.current.map(({ id }) => id)))
        await expect.poll(() => unmergedOf(c)).toEqual([])
      },
    )

    test('[N6] [R2] the first to leave returns alone', unless(setting === 'defaults'), async ({ profile, server }) => {
      const options = { ...chosen, signaling: server.url }
      const [ann, bob] = [profile(), profile()]
      let a = await visit(ann, options)
      let b = await visit(bob, options)
      await hasVoters(b, 2)
      await save(b, 'p2', 'of Bob')
      await b.close()
      await bob.quit()
      await save(a, 'p1', 'of Ann')
      await ann.quit()

      b = await visit(bob, { ...options, until: 'local' })
      expect(await storeOf(b)).toEqual({ p2: 'of Bob' })
      await loadBuild(b, 'present')
      const saved = join(b, options).then(() => save(b, 'p2', 'of the morning'))
      // With `defaults` the room can reopen before the wait is long enough to be reported.
      if (setting !== 'defaults') await hears(b, { reason: 'no-quorum', missing: [a.peerId] })
      if (setting !== 'pause') await saved
      a = await visit(ann, options)
      await saved
      await allHave([a, b], { p1: 'of Ann', p2: 'of the morning' })
      expect([await unmergedOf(a), await unmergedOf(b)]).toEqual([[], []])
    })

    test('[N6] the leader of two ends without a goodbye', unless(setting === 'pause'), async ({ profile, server }) => {
      const options = { ...chosen, signaling: server.url, timing: { lease: 3_000 } }
      const browsers = [profile(), profile()] as const
      const tabs = [await visit(browsers[0], options), await visit(browsers[1], options)] as const
      await hasVoters(tabs[1], 2)
      await save(tabs[0], 'p1', 'together')
      const [leads, follows] = (await tabs[0].leader()) === tabs[0].peerId ? ([0, 1] as const) : ([1, 0] as const)
      const left = tabs[follows]
      await tabs[leads].crash()
      await browsers[leads].quit()
      const saved = save(left, 'p2', 'alone')
      await hears(left, { reason: 'no-quorum', missing: [tabs[leads].peerId] })
      if (setting === 'continue') await saved
      const back = await visit(browsers[leads], options)
      await saved
      await allHave([back, left], { p1: 'together', p2: 'alone' })
    })

    // The other stories are about the result of a `join` that waits for the room, which it does not with `defaults`.
    if (setting === 'defaults') return

    test(
      'a browser that can go on alone joins while signaling is down',
      unless(setting === 'pause'),
      async ({ profile, server }) => {
        const options = { ...chosen, signaling: server.url }
        const ann = profile()
        await save(await visit(ann, options), 'p1', 'of Ann')
        await server.close()
        const joinsWithError = async () => {
          const tab = await visit(ann, options)
          expect(await tab.get('p1')).toBe('of Ann')
          await expect.poll(() => tab.page.evaluate(() => window.errors)).toEqual(['SignalingError'])
          return tab
        }
        await joinsWithError()
        await hasVoters(await joinsWithError(), 3)
        await ann.quit()
        await joinsWithError()
        const newcomer = await join(await profile().open(), options)
        expect(newcomer).toMatchObject(setting === 'continue' ? { ok: true } : { name: 'SignalingError' })
      },
    )

    // CI runs both settings, since one refuses the page and the other merges its writes.
    test('[N1] a page asks for memory after it has left the room on its disk', async ({ profile }) => {
      const ann = profile()
      const tab = await visit(ann, chosen)
      await save(tab, 'title', 'on disk')
      await Promise.all([tab.page.evaluate(() => window.kit.room.leave()), nextSecond()])
      const joined = await join(tab, { ...chosen, storage: 'memory' })
      if (setting === 'pause') {
        expect(joined).toMatchObject({ name: 'OptionsMismatchError', message: expect.stringContaining('on its disk') })
        await visit(ann, chosen)
        await tab.join(name, { storage: 'memory' })
        expect(await tab.get('title')).toBe('on disk')
        return
      }
      await save(tab, 'title', 'in memory')
      await save(tab, 'p1', 'in memory')
      await allHave([await visit(ann, chosen), tab], { title: 'on disk', p1: 'in memory' })
      await expect.poll(() => unmergedOf(tab)).toMatchObject([{ value: 'in memory', reason: 'changed' }])
    })
  })
}

test('[N6] an invited page hears that no member is there, and then that it cannot reach one', async ({
  profile,
  server,
}) => {
  const guest = await profile().open()
  await guest.page.evaluate(() => window.kit.wallIn(true))
  await join(guest, { signaling: server.url, create: false, until: 'local', serverRelay: false })
  await hears(guest, { reason: 'no-member', missing: [] })
  const host = await visit(profile(), { signaling: server.url })
  await hears(guest, { reason: 'unreachable', missing: [host.peerId], cause: 'blocked', message: expect.any(String) })
})

test(
  "[N6] a page with 'continue' whose worker starts late looks for the others before it goes on",
  onlyInAll,
  async ({ profile, server }) => {
    const options = { signaling: server.url, partition: 'continue' } as const
    await (await visit(profile(), options)).acquire('p1')
    const late = await profile().open()
    // A slow line: the worker comes after the 3 s of 'continue', and signaling answers after the page's next look.
    await late.page.routeWebSocket(/^ws:/, (socket) => {
      socket.connectToServer().onMessage((message) => setTimeout(() => socket.send(message), 500))
    })
    await loadBuild(late, 'present')
    await late.page.evaluate(() => {
      window.kit.prelude = 'await new Promise((resolve) => setTimeout(resolve, 3_000))'
    })
    await late.join(name, options)
    expect(await late.acquire('p1', { ifAvailable: true })).toEqual({ ok: true, value: null })
  },
)

test('[N4] a reload during a carry loses no key and writes none twice', async ({ profile, server }) => {
  const [a, c] = [await visit(profile(), {}), await profile().open()]
  const from = await save(a, 'title', 'of Ann')
  await nextSecond()
  await c.join(name, { signaling: server.url })
  const keys = Array.from({ length: 80 }, (_, i) => `page ${i}`)
  await c.page.evaluate(
    (keys) => Promise.all(keys.map((key) => window.kit.room.store.set(key, key.padEnd(40_000)))),
    keys,
  )
  await a.reload(name, { signaling: server.url })
  const changesUntil = (last: string) =>
    a.page.evaluate(
      async ({ from, last }) => {
        const seen: string[] = []
        for await (const change of window.kit.room.store.watch('', { from })) {
          seen.push(change.type === 'set' ? change.key : change.type)
          if (seen.at(-1) === last) break
        }
        return seen
      },
      { from, last },
    )
  await changesUntil('page 0')
  await c.reload(name, { signaling: server.url })
  await save(c, 'end', 'of Cat')
  expect([await changesUntil('end'), await unmergedOf(c)]).toEqual([[...keys, 'end'], []])
})

test('[N4] a room that release 0.2.0 has stored takes the writes of a newcomer', async ({ profile, server }) => {
  const options = { signaling: server.url }
  const a = await profile().open()
  await loadBuild(a, '0.2.0')
  await a.join(name, options)
  await save(a, 'p1', 'of Ann')
  await Promise.all([loadBuild(a, 'present'), nextSecond()])
  const c = await visit(profile(), options)
  await save(c, 'p3', 'of Cat')
  await a.join(name, options)
  await allHave([a, c], { p1: 'of Ann', p3: 'of Cat' })
})

test('forget is refused under an open tab, then deletes this room alone, and an export restores it', async ({
  profile,
}) => {
  const ann = profile()
  const [tab, other] = [await visit(ann, {}), await visit(ann, {})]
  await save(tab, 'p1', 'of Ann')
  const backup = await tab.page.evaluateHandle(async () => {
    await window.kit.room.variable('theme').set('dark')
    return window.kit.room.export()
  })
  const forget = () =>
    tab.page.evaluate(
      (name) => window.kit.outcome(() => window.kit.comity.forget(name, { acceptDataLoss: true })),
      name,
    )
  const leave = () => tab.page.evaluate(() => window.kit.room.leave())
  expect(await forget()).toMatchObject({ code: 'conflict' })
  await leave()
  expect(await forget()).toMatchObject({ code: 'conflict' })
  expect(await other.get('p1')).toBe('of Ann')
  await other.reload(`${name}:2`)
  await save(other, 'p1', 'of another room')
  await tab.join(name)
  await tab.page.evaluate(async () => {
    const { room, comity } = window.kit
    await room.leave()
    await comity.forget(room.name, { acceptDataLoss: true })
  })
  expect(await forget()).toMatchObject({ ok: true })
  const remains = await tab.page.evaluate(async () => [
    ...(await indexedDB.databases()).map((database) => String(database.name)),
    ...Object.keys({ ...localStorage, ...sessionStorage }),
  ])
  expect(remains.filter((one) => one.includes(name) && !one.includes(`${name}:2:`))).toEqual([])
  expect(await other.get('p1')).toBe('of another room')
  await tab.join(name)
  expect(await tab.page.evaluate((data) => window.kit.room.import(data), backup)).toEqual({ written: 2, skipped: [] })
  expect(await storeOf(tab)).toEqual({ p1: 'of Ann' })
})

test('[N8] the room goes on after the browser that left last has called forget', async ({ profile, server }) => {
  const options = { signaling: server.url, linger: 0 }
  const [ann, bob] = [profile(), profile()]
  const [a, b] = [await visit(ann, options), await visit(bob, options)]
  await hasVoters(b, 2)
  await save(a, 'p1', 'of Ann')
  await a.page.evaluate(() => window.kit.room.leave())
  await hasVoters(b, 1)
  await save(b, 'p2', 'of Bob')
  await b.page.evaluate(async (name) => {
    await window.kit.room.leave()
    await window.kit.comity.forget(name, { acceptDataLoss: true })
  }, name)
  const registry = await b.page.evaluate(async () => {
    const resultOf = <T>(request: IDBRequest<T>) =>
      new Promise<T>((resolve) => request.addEventListener('success', () => resolve(request.result)))
    const database = await resultOf(indexedDB.open('comity'))
    const stores = [...database.objectStoreNames].map((store) => database.transaction(store).objectStore(store))
    const all = await Promise.all(stores.flatMap((store) => [resultOf(store.getAllKeys()), resultOf(store.getAll())]))
    database.close()
    return JSON.stringify(all)
  })
  expect(registry).toContain(`"voters":["${b.peerId}"]`)
  expect(registry).not.toContain(name)
  await join(a, { ...options, until: 'local' })
  await hears(a, { reason: 'no-quorum', missing: [b.peerId] })
  const back = await visit(bob, { ...options, user: 'another' })
  await save(back, 'p3', 'of another')
  await allHave([a, back], { p1: 'of Ann', p3: 'of another' })
})
