/** The stories of `week.spec.ts` with a keeper: `comity signal --keep`, as a process. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type KeeperProcess, Keepers } from '../../src/command/test-keeper.js'
import { newSecret } from '../../src/shared/secret.js'
import { expect, onlyInAll, type PageJoinOptions, type Tab, unless, until } from './kit.js'
import { type Profile, test as withProfiles } from './profiles.js'
import { loadBuild } from './released.js'

const name = 'minutes'

class Week {
  readonly keepers = new Keepers()
  keeper: KeeperProcess | null = null
  #options: PageJoinOptions = {}
  #flags: string[] = []

  async begin(isPrivate: boolean): Promise<void> {
    if (isPrivate) {
      const [secret, file] = [await newSecret(name), join(this.keepers.folder, 'secrets')]
      writeFileSync(file, `${secret} ${name}\n`)
      this.#options = { secret }
      this.#flags = ['--secrets', file]
    }
    await this.start()
  }

  async start(url: string | null = this.keeper?.line ?? null): Promise<void> {
    this.keeper = await this.keepers.signal(url, ...this.#flags)
    this.#options = { ...this.#options, signaling: this.keeper.line }
  }

  /** The server restarts, so it has only what is on its disk. */
  async night(): Promise<void> {
    expect(await this.keeper?.stop('SIGTERM')).toBe(0)
    await this.start(null)
  }

  async visit(profile: Profile, options: PageJoinOptions = {}, build?: '0.12.0' | '0.15.0'): Promise<Tab> {
    const tab = await profile.open()
    if (build) await loadBuild(tab, build)
    await this.enter(tab, options)
    return tab
  }

  enter(tab: Tab, options: PageJoinOptions = {}): Promise<string> {
    return tab.join(name, { ...this.#options, ...options })
  }
}

const test = withProfiles.extend<{ week: Week }>({
  // biome-ignore lint/correctness/noEmptyPattern: Playwright reads the fixtures that are needed from the pattern.
  week: async ({}, use) => {
    const week = new Week()
    await use(week)
    await week.keepers.dispose()
  },
})

function save({ page }: Tab, key: string, text: string) {
  return page.evaluate(
    ({ key, text }) => window.kit.room.locks.request(key, (fence) => window.kit.room.store.set(key, text, { fence })),
    { key, text },
  )
}

function storeOf({ page }: Tab, consistency: 'local' | 'linearizable' = 'linearizable') {
  return page.evaluate(async (consistency) => {
    const entries = await window.kit.room.store.entries('', { consistency })
    return Object.fromEntries(entries.map(({ key, value }) => [key, value]))
  }, consistency)
}

function themeOf({ page }: Tab) {
  return page.evaluate(async () => {
    const theme = window.kit.room.variable('theme')
    await theme.synced
    return theme.current
  })
}

const setTheme = ({ page }: Tab) =>
  page.evaluate(async () => void (await window.kit.room.variable('theme').set('dark')))

/** Waits until a keeper leads so many voters, and all their links are direct. */
const isKept = ({ page }: Tab, voters: number) =>
  until(`a keeper that leads ${voters} voters`, () =>
    page.evaluate((count) => {
      const { members, leader } = window.kit.room
      const direct = members.current.filter(
        ({ role, self, link }) => role === 'voter' && (self || link?.startsWith('webrtc')),
      )
      return direct.length === count && direct.some(({ keeper, peerId }) => keeper && peerId === leader)
    }, voters),
  )

async function timed(run: () => Promise<unknown>): Promise<number> {
  const began = performance.now()
  await run()
  return Math.round(performance.now() - began)
}

async function goHome(profile: Profile, tab: Tab): Promise<void> {
  await tab.close()
  await profile.quit()
}

for (const kind of ['open', 'private'] as const) {
  test.describe(`[M7] ${kind} room`, () => {
    test.beforeEach(({ week }) => week.begin(kind === 'private'))

    test(
      'a newcomer has what the founder wrote the day before',
      unless(kind === 'private'),
      async ({ profile, week }) => {
        const ann = profile()
        const a = await ann.open()
        const founding = await timed(() => week.enter(a))
        await setTheme(a)
        await save(a, 'title', 'of Ann')
        await a.close()
        const c = await profile().open()
        await ann.quit()
        await week.night()
        const reading = await timed(async () => {
          await week.enter(c)
          expect(await Promise.all([storeOf(c), themeOf(c)])).toEqual([{ title: 'of Ann' }, 'dark'])
        })
        console.log(`the founder joined in ${founding} ms; the newcomer had keys and variables in ${reading} ms`)
        await save(c, 'title', 'of Cat')
      },
    )

    test('the first to leave returns alone', onlyInAll, async ({ profile, week }) => {
      const [ann, bob] = [profile(), profile()]
      const [a, b] = [await week.visit(ann), await week.visit(bob)]
      await isKept(b, 3)
      await save(b, 'p2', 'of Bob')
      await goHome(bob, b)
      await save(a, 'p1', 'of Ann')
      await goHome(ann, a)
      const back = await week.visit(bob)
      await save(back, 'p2', 'of the morning')
      expect(await storeOf(back)).toEqual({ p1: 'of Ann', p2: 'of the morning' })
    })

    test('browsers end without a goodbye, one after the other', onlyInAll, async ({ profile, week }) => {
      const a = await week.visit(profile(), { timing: { lease: 3_000 } })
      const b = await week.visit(profile())
      await isKept(b, 3)
      await save(a, 'p1', 'of Ann')
      await a.crash()
      await until('two voters', async () => (await b.metrics()).voters.length === 2)
      await save(b, 'p2', 'of Bob')
      await b.crash()
      const c = await week.visit(profile())
      await save(c, 'p3', 'of Cat')
      expect(await storeOf(c)).toEqual({ p1: 'of Ann', p2: 'of Bob', p3: 'of Cat' })
    })

    for (const partition of ['pause', 'continue'] as const)
      test(`all browsers end at once, and a newcomer has '${partition}'`, onlyInAll, async ({ profile, week }) => {
        const ann = profile()
        const [a, b] = [await week.visit(ann, { timing: { lease: 3_000 } }), await week.visit(profile())]
        await isKept(b, 3)
        await setTheme(a)
        await save(a, 'p1', 'of Ann')
        await Promise.all([a.crash(), b.crash()])
        const c = await week.visit(profile(), { until: 'local', partition })
        await expect.poll(() => storeOf(c, 'local').catch(() => null)).toEqual({ p1: 'of Ann' })
        expect(await themeOf(c)).toBe('dark')
        const saved = save(c, 'p3', 'of Cat')
        if (partition === 'continue') await saved
        const back = await week.visit(ann)
        await saved
        expect(await storeOf(back)).toEqual({ p1: 'of Ann', p3: 'of Cat' })
      })

    for (const end of ['stopped', 'killed', 'wiped'] as const)
      test(
        `the keeper is ${end} while two browsers work`,
        unless(kind === 'private' && end === 'wiped'),
        async ({ profile, week }) => {
          const [ann, bob] = [profile(), profile()]
          const [a, b] = [await week.visit(ann, { timing: { lease: 3_000 } }), await week.visit(bob)]
          await Promise.all([isKept(a, 3), isKept(b, 3)])
          await save(a, 'p1', 'of Ann')
          await week.keeper?.stop(end === 'stopped' ? 'SIGTERM' : 'SIGKILL')
          await save(b, 'p2', 'of Bob')
          if (end === 'wiped') rmSync(week.keepers.directory, { recursive: true })
          await week.start()
          await isKept(a, 3)
          await goHome(bob, b)
          await save(a, 'p1', 'of the evening')
          await goHome(ann, a)
          expect(await storeOf(await week.visit(profile()))).toEqual({ p1: 'of the evening', p2: 'of Bob' })
        },
      )
  })
}

test(
  '[M7] pages of 0.15.0 share a kept room with those of today, and a page of 0.12.0 is told',
  onlyInAll,
  async ({ profile, week }) => {
    await week.begin(false)
    const ann = profile()
    const a = await week.visit(ann, {}, '0.15.0')
    await until('two voters', async () => (await a.metrics()).voters.length === 2)
    await save(a, 'p1', 'of Ann')
    await goHome(ann, a)
    const bob = profile()
    const b = await week.visit(bob, {}, '0.15.0')
    expect(await storeOf(b)).toEqual({ p1: 'of Ann' })
    await goHome(bob, b)
    await save(await week.visit(profile()), 'p2', 'of Cat')
    await expect(week.visit(profile(), {}, '0.12.0')).rejects.toThrow(/IncompatiblePeerError/)
  },
)

test(
  'a full keeper serves its part of a Yjs document, and says so after a restart',
  onlyInAll,
  async ({ profile, week }) => {
    test.slow()
    await week.begin(false)
    // One file fits into the keeper. Two fit neither there nor into one message.
    const size = 17 * 2 ** 20
    const open = async (browser: Profile) => {
      const tab = await week.visit(browser)
      await tab.page.addScriptTag({ type: 'module', url: '/test/browser/pages/yjs.ts' })
      await tab.page.evaluate(() => window.openNotes('user', { persist: false }))
      return tab
    }
    const add = ({ page }: Tab) =>
      page.evaluate((size) => {
        window.notes.doc.getArray('files').push([new Uint8Array(size)])
        return window.notes.provider.flush()
      }, size)
    const whenSynced = ({ page }: Tab) =>
      page.evaluate(async () => {
        const { provider, doc, errors } = window.notes
        await new Promise((resolve) => provider.once('synced', resolve))
        return { files: doc.getArray('files').length, error: errors[0] }
      })
    const error = expect.stringContaining('LimitExceededError')
    const [ann, bob] = [profile(), profile()]
    const a = await open(ann)
    await add(a)
    await expect(add(a)).rejects.toThrow('documentBytes')
    const b = await open(bob)
    expect(await whenSynced(b)).toEqual({ files: 2, error })
    expect((await b.metrics()).bytesReceived).toBeLessThan(2.5 * size)
    await goHome(bob, b)
    await goHome(ann, a)
    await week.night()
    expect(await whenSynced(await open(profile()))).toEqual({ files: 1, error })
  },
)
