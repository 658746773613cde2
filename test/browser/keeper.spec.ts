/** People who are not online together, with a keeper: `comity signal --keep`, as a process. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type KeeperProcess, Keepers } from '../../src/command/test-keeper.js'
import { newSecret } from '../../src/shared/secret.js'
import { previousRelease, type Release } from '../released/builds.js'
import { expect, onlyInAll, type PageJoinOptions, type Tab, until } from './kit.js'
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

  async visit(profile: Profile, options: PageJoinOptions = {}, build?: Release): Promise<Tab> {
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

async function timed(run: () => Promise<unknown>): Promise<number> {
  const began = performance.now()
  await run()
  return Math.round(performance.now() - began)
}

async function goHome(profile: Profile, tab: Tab): Promise<void> {
  await tab.close()
  await profile.quit()
}

test.describe('[M7] private room', () => {
  test.beforeEach(({ week }) => week.begin(true))

  test('a newcomer has what the founder wrote the day before', async ({ profile, week }) => {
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
  })
})

test(
  `[M7] pages of ${previousRelease} share a kept room with those of today, and a page of 0.16.0 is told`,
  onlyInAll,
  async ({ profile, week }) => {
    await week.begin(false)
    const ann = profile()
    const a = await week.visit(ann, {}, previousRelease)
    await until('two voters', async () => (await a.metrics()).voters.length === 2)
    await save(a, 'p1', 'of Ann')
    await goHome(ann, a)
    const bob = profile()
    const b = await week.visit(bob, {}, previousRelease)
    expect(await storeOf(b)).toEqual({ p1: 'of Ann' })
    await goHome(bob, b)
    await save(await week.visit(profile()), 'p2', 'of Cat')
    await expect(week.visit(profile(), {}, '0.16.0')).rejects.toThrow(/IncompatiblePeerError/)
  },
)
