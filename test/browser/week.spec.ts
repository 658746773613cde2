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

test('[N4] [N5] newcomers write while the founder is away', onlyInAll, async ({ profile, server }) => {
  const options = { defaults: '2027-02', signaling: server.url } as const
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
})

test('a browser that can go on alone joins while signaling is down', onlyInAll, async ({ profile, server }) => {
  const options = { signaling: server.url }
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
  expect(newcomer).toMatchObject({ name: 'SignalingError' })
})

// One setting refuses the page, and the other merges its writes.
for (const partition of ['pause', 'continue'] as const)
  test(
    `[N1] with ${partition}, a page asks for memory after it has left the room on its disk`,
    unless(partition === 'continue'),
    async ({ profile }) => {
      const ann = profile()
      const tab = await visit(ann, { partition })
      await save(tab, 'title', 'on disk')
      await Promise.all([tab.page.evaluate(() => window.kit.room.leave()), nextSecond()])
      const joined = await join(tab, { partition, storage: 'memory' })
      if (partition === 'pause') {
        expect(joined).toMatchObject({ name: 'OptionsMismatchError', message: expect.stringContaining('on its disk') })
        await visit(ann, { partition })
        await tab.join(name, { storage: 'memory' })
        expect(await tab.get('title')).toBe('on disk')
        return
      }
      await save(tab, 'title', 'in memory')
      await save(tab, 'p1', 'in memory')
      await allHave([await visit(ann, { partition }), tab], { title: 'on disk', p1: 'in memory' })
      await expect.poll(() => unmergedOf(tab)).toMatchObject([{ value: 'in memory', reason: 'changed' }])
    },
  )

test(
  '[N4] a room that release 0.2.0 has stored takes the writes of a newcomer',
  onlyInAll,
  async ({ profile, server }) => {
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
  },
)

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

test(
  '[N8] the room goes on after the browser that left last has called forget',
  onlyInAll,
  async ({ profile, server }) => {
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
  },
)
