/** Tabs with code of other versions, beside those of today: what an update that is rolled out looks like. */
import type { Plugin } from 'esbuild'
import { bundleWorker } from '../../scripts/worker-bundle.js'
import { baseVersion } from '../../src/machine/version.js'
import {
  isBefore,
  isDue,
  oldestLive,
  previousRelease,
  type Release,
  releaseNames,
  releases,
  releasesFrom,
} from '../released/builds.js'
import { expect, onlyInAll, type Tab, test, unless } from './kit.js'
import { loadBuild } from './released.js'

/** The worker of a version that was never released: the same code, with other abilities. */
async function workerOf(abilities: string): Promise<string> {
  let isReplaced = false
  const otherAbilities: Plugin = {
    name: 'other-abilities',
    setup: ({ onLoad }) =>
      onLoad({ filter: /[\\/]wire[\\/]abilities\.ts$/ }, () => {
        isReplaced = true
        return { contents: abilities, loader: 'ts' }
      }),
  }
  const { code } = await bundleWorker({ minify: true, plugins: [otherAbilities] })
  expect(isReplaced, 'the file with the abilities was found').toBe(true)
  return code
}

const imports = `
  import { baseVersion, machineVersion, versionNeeded } from '../../machine/version.js'
  import { protocol } from './versions.js'
  export const foundingVersion = ({ canApply }) => Math.min(canApply, baseVersion)
  const [oldest, today] = [protocol[0], protocol.at(-1)]
`
/** The next one: it speaks one version more, and can apply one more. */
const newer = `${imports} export const productAbilities = {
  protocol: [...protocol, { ...today, version: today.version + 1 }], canApply: machineVersion + 1, versionNeeded,
}`
/** From before anything that is spoken today. */
const ancient = `${imports} export const productAbilities = {
  protocol: [{ ...oldest, version: oldest.version - 1 }], canApply: 1, versionNeeded,
}`

async function install(tab: Tab, abilities: string): Promise<void> {
  const code = await workerOf(abilities)
  await tab.page.evaluate((code) => {
    window.kit.workerCode = code
  }, code)
}

async function machineOf(tab: Tab): Promise<number> {
  return (await tab.metrics()).machineVersion
}

/** The machine version of a new room of that release. From 0.4.0 to 0.15.0 it rises only for a command that needs it. */
function foundedAt(release: Release): number {
  if (release === '0.16.0') return 8
  if (release === '0.17.0') return 9
  return releases[isBefore(release, '0.4.0') ? release : '0.3.0'].machineVersion
}

/** One lock goes round, and what each writes under it the others read. */
async function work(tabs: readonly Tab[]): Promise<void> {
  for (const [i, tab] of tabs.entries()) {
    expect(await tab.acquire('doc', { timeout: 10_000 })).toMatchObject({ ok: true })
    expect(await tab.set('text', `of ${i}`)).toMatchObject({ ok: true })
    for (const other of tabs) expect(await other.get('text')).toBe(`of ${i}`)
    await tab.release('doc')
  }
}

/** Each tab sets a variable, and all tabs show it. */
async function shareVariable(tabs: readonly Tab[]): Promise<void> {
  for (const { page, peerId } of tabs) {
    await page.evaluate((text) => window.kit.room.variable('author').set(text), peerId)
    for (const other of tabs)
      await expect.poll(() => other.page.evaluate(() => window.kit.room.variable('author').current)).toBe(peerId)
  }
}

for (const meeting of ['one browser', 'three browsers'] as const) {
  test.describe(`[F5] in ${meeting}`, () => {
    for (const release of releasesFrom(oldestLive))
      test(
        `tabs of ${release} and of today share a room, also after the older one has left`,
        unless(meeting === 'three browsers' && isDue(release)),
        async ({ meet }) => {
          const meadow = await meet(meeting)
          const tabs = [await meadow.open((tab) => loadBuild(tab, release)), await meadow.open(), await meadow.open()]
          for (const isLedByOld of [true, false]) {
            if (!isLedByOld) for (const tab of tabs) await expect.poll(() => machineOf(tab)).toBe(baseVersion)
            await work(tabs)
            await shareVariable(tabs)
            await tabs.shift()?.close()
          }
        },
      )

    for (const release of [previousRelease] as const)
      test(
        `updates compete with the swaps of a leader of ${release}, and none is lost`,
        unless(meeting === 'three browsers' && isDue(release)),
        async ({ meet }) => {
          const meadow = await meet(meeting)
          const old = await meadow.open((tab) => loadBuild(tab, release))
          const tabs = [await meadow.open(), await meadow.open()]
          const swapping = old.page.evaluate(async () => {
            const { store } = window.kit.room
            for (let done = 0; done < 10;) {
              const { value = 0, revision = 0 } = (await store.get<number>('count')) ?? {}
              if (await store.compareAndSet('count', { revision }, value + 1)) done++
            }
          })
          const updating = tabs.map(({ page }) =>
            page.evaluate(async () => {
              for (let i = 0; i < 10; i++) await window.kit.room.store.update<number>('count', (count = 0) => count + 1)
            }),
          )
          await Promise.all([swapping, ...updating])
          for (const tab of [old, ...tabs]) expect(await tab.get('count')).toBe(30)
        },
      )

    for (const release of releasesFrom(oldestLive))
      test(
        `a tab of ${release} joins a room that was founded today`,
        unless(meeting === 'three browsers' && isDue(release)),
        async ({ meet }) => {
          const meadow = await meet(meeting)
          await work([await meadow.open(), await meadow.open((tab) => loadBuild(tab, release))])
        },
      )

    for (const release of ['0.16.0'] as const)
      for (const [founding, coming] of [
        [release, 'present'],
        ['present', release],
      ] as const)
        test(
          `[F1] a tab of ${coming} is refused by a room of ${founding}, and both are told`,
          unless(meeting === 'three browsers' && isDue(release)),
          async ({ meet }) => {
            const meadow = await meet(meeting)
            const member = await meadow.open((tab) => loadBuild(tab, founding))
            const errors = await member.page.evaluateHandle(() => {
              const names: string[] = []
              window.kit.room.addEventListener('error', ({ detail }) => names.push(detail.name))
              return names
            })
            const joining = meadow.open((tab) => loadBuild(tab, coming))
            await expect(joining).rejects.toThrow(/join: IncompatiblePeerError.*version/)
            await expect.poll(() => errors.jsonValue()).toContain('IncompatiblePeerError')
            await work([member])
          },
        )

    test(
      'a tab of a newer version does not take the room away from those of today',
      unless(meeting === 'three browsers'),
      async ({ meet }) => {
        const meadow = await meet(meeting)
        const tabs = [await meadow.open(), await meadow.open((tab) => install(tab, newer)), await meadow.open()]
        await work(tabs)
        for (const tab of tabs) expect(await machineOf(tab)).toBe(baseVersion)
      },
    )
  })
}

for (const release of releaseNames) {
  test(
    `[F5] a page of ${release} reloads with today's code, and has its identity and data`,
    unless(isDue(release)),
    async ({ meet }) => {
      const meadow = await meet('one browser')
      const tab = await meadow.open((tab) => loadBuild(tab, release))
      const { peerId } = tab
      const hasVariables = release !== '0.1.0'
      expect(await machineOf(tab)).toBe(foundedAt(release))
      const before = await tab.page.evaluate(async (hasVariables) => {
        const { room } = window.kit
        const fence = await room.locks.acquire('doc')
        await room.store.set('kept', 'by the release', { fence })
        await room.counter('visits').add(3)
        if (hasVariables) await room.variable('title', { initial: '' }).set('a title')
        return fence.token
      }, hasVariables)

      await loadBuild(tab, 'present')
      expect(await tab.join(meadow.room)).toBe(peerId)
      expect(await tab.get('kept')).toBe('by the release')
      const { token, ...rest } = await tab.page.evaluate(async () => {
        const { room } = window.kit
        const title = room.variable('title', { initial: '' })
        await title.loaded
        const { token } = await room.locks.acquire('doc')
        return { token, visits: await room.counter('visits').add(1), title: title.current }
      })
      expect(rest).toEqual({ visits: 4, title: hasVariables ? 'a title' : '' })
      expect(token).toBeGreaterThan(before)
      await expect.poll(() => machineOf(tab)).toBe(baseVersion)
    },
  )
}

for (const release of releasesFrom(oldestLive))
  test(
    `[F5] a page of ${release} takes over an identity that today's code has stored`,
    unless(isDue(release)),
    async ({ meet }) => {
      const meadow = await meet('one browser')
      const tab = await meadow.open()
      const { peerId } = tab
      expect(await tab.set('kept', 'by today')).toMatchObject({ ok: true })
      await loadBuild(tab, release)
      expect(await tab.join(meadow.room)).toBe(peerId)
      expect(await (await meadow.open()).get('kept')).toBe('by today')
    },
  )

test(
  '[F1] a tab that is too old is refused with an error of its type, and harms no other tab',
  onlyInAll,
  async ({ meet }) => {
    const meadow = await meet('three browsers')
    const tabs = [await meadow.open(), await meadow.open()]
    await expect(meadow.open((tab) => install(tab, ancient))).rejects.toThrow('IncompatiblePeerError')
    await work(tabs)
    for (const tab of tabs) expect([await tab.status(), await tab.failure()]).toEqual(['ready', null])
  },
)
