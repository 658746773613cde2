/** The copies and marks that a page of a release has put into IndexedDB, in today's page. */
import { createSecret } from '../../src/client/secret.js'
import { isBefore, isDue, oldestLive, type Release, releasesFrom } from '../released/builds.js'
import { expect, onlyInAll, type Tab, test, unless } from './kit.js'
import type { Copies, Plan } from './pages/released-mailbox.js'
import { loadBuild } from './released.js'

type Build = Release | 'present'

/** A release before `oldestLive` cannot read what today's code has stored, so today's takes its later turns. */
const liveOr = (build: Build): Build => (build !== 'present' && isBefore(build, oldestLive) ? 'present' : build)

async function load(tab: Tab, build: Build): Promise<void> {
  await loadBuild(tab, build)
  const prefix = build === 'present' ? '' : `/released/${build}`
  await tab.page.addScriptTag({ type: 'module', url: `${prefix}/test/browser/pages/released-mailbox.ts` })
}

/** A private room whose box passes from one visit to the next. Each visit and each question is a new page load. */
async function planTrip(server: { url: string } | null | undefined) {
  const given = { signaling: String(server?.url), secret: await createSecret('trip') }
  let copies: Copies = {}
  return {
    versions: () => Object.values(copies).map(([version]) => version),
    async visit(tab: Tab, build: Build, plan?: Plan) {
      await load(tab, build)
      const options = { ...given, copies, plan }
      const { copies: after, ...result } = await tab.page.evaluate((options) => window.countVisit(options), options)
      copies = after
      return result
    },
    async hasUnsentWork(tab: Tab, build: Build) {
      await load(tab, build)
      return tab.page.evaluate((secret) => window.hasUnsentWork(secret), given.secret)
    },
  }
}

for (const release of releasesFrom('0.11.0'))
  test(`a browser downloads no copy that ${release} has cached`, unless(isDue(release)), async ({ meet }) => {
    const meadow = await meet('three browsers')
    const [ann, ben, { visit }] = [await meadow.open(), await meadow.open(), await planTrip(meadow.signaling)]
    expect(await visit(ann, release)).toEqual({ visits: 1, downloads: 0 })
    expect(await visit(ann, 'present')).toEqual({ visits: 2, downloads: 0 })
    expect(await visit(ann, liveOr(release))).toEqual({ visits: 3, downloads: 0 })
    expect(await visit(ben, 'present')).toEqual({ visits: 4, downloads: 1 })
  })

for (const release of releasesFrom('0.12.0')) {
  test(`[X11] a browser downloads no layer that ${release} has cached`, unless(isDue(release)), async ({ meet }) => {
    const meadow = await meet('three browsers')
    const [ann, { visit, versions }] = [await meadow.open(), await planTrip(meadow.signaling)]
    await visit(ann, release, { addsPhoto: true })
    for (const [i, build] of ([release, 'present', liveOr(release)] as const).entries()) {
      expect(await visit(ann, build, {})).toEqual({ visits: i + 2, downloads: 0 })
      expect(versions().filter((version) => version === 2).length).toBeGreaterThan(1)
    }
  })

  for (const [writer, sender] of [
    [release, 'present'],
    ...(isBefore(release, oldestLive) ? [] : [['present', release] as const]),
  ] as const)
    test(
      `[X8] the ${sender} page reads the marks of the ${writer} page, and sends the document that they name`,
      unless(writer === release && isDue(release)),
      async ({ meet }) => {
        const meadow = await meet('three browsers')
        const [ann, ben] = [await meadow.open(), await meadow.open()]
        const { visit, hasUnsentWork } = await planTrip(meadow.signaling)
        await visit(ann, writer, {})
        expect(await hasUnsentWork(ann, sender)).toBe(false)
        await visit(ann, writer, { types: 'Pack boots', isRefused: true })
        expect(await hasUnsentWork(ann, sender)).toBe(true)
        await visit(ann, sender, {})
        expect(await hasUnsentWork(ann, liveOr(writer))).toBe(false)
        expect(await visit(ben, sender, { types: '' })).toMatchObject({ visits: 4, text: 'Pack boots' })
      },
    )
}

test(
  '[X8] a browser without a list of databases, as Firefox before 126, saves and sends earlier work',
  onlyInAll,
  async ({ meet }) => {
    const meadow = await meet('three browsers')
    const [ann, ben] = [await meadow.open(), await meadow.open()]
    const { visit, hasUnsentWork } = await planTrip(meadow.signaling)
    await ann.page.addInitScript(() => Reflect.deleteProperty(IDBFactory.prototype, 'databases'))
    expect(await hasUnsentWork(ann, 'present')).toBe(false)
    await visit(ann, 'present', {})
    await visit(ann, 'present', { types: 'Pack boots', isRefused: true })
    expect(await hasUnsentWork(ann, 'present')).toBe(true)
    await visit(ann, 'present', {})
    expect(await hasUnsentWork(ann, 'present')).toBe(false)
    expect(await visit(ben, 'present', { types: '' })).toMatchObject({ visits: 4, text: 'Pack boots' })
  },
)
