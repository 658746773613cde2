/** The copy that a page of a release has cached in IndexedDB, in today's page. */
import { createSecret } from '../../src/client/secret.js'
import { isDue, type Release, releasesFrom } from '../released/builds.js'
import { expect, test, unless } from './kit.js'
import type { Copies } from './pages/released-mailbox.js'
import { loadBuild } from './released.js'

for (const release of releasesFrom('0.11.0'))
  test(
    `a browser downloads no copy that ${release} has cached, and the reverse`,
    unless(isDue(release)),
    async ({ meet }) => {
      const meadow = await meet('three browsers')
      const [ann, ben] = [await meadow.open(), await meadow.open()]
      const given = { signaling: String(meadow.signaling?.url), secret: await createSecret('trip') }
      let copies: Copies = {}
      const visit = async (tab: typeof ann, build: Release | 'present') => {
        await loadBuild(tab, build)
        const prefix = build === 'present' ? '' : `/released/${build}`
        await tab.page.addScriptTag({ type: 'module', url: `${prefix}/test/browser/pages/released-mailbox.ts` })
        const { copies: after, ...result } = await tab.page.evaluate((options) => window.countVisit(options), {
          ...given,
          copies,
        })
        copies = after
        return result
      }

      expect(await visit(ann, release)).toEqual({ visits: 1, downloads: 0 })
      expect(await visit(ann, 'present')).toEqual({ visits: 2, downloads: 0 })
      expect(await visit(ann, release)).toEqual({ visits: 3, downloads: 0 })
      expect(await visit(ben, 'present')).toEqual({ visits: 4, downloads: 1 })
    },
  )
