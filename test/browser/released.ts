/** Pages that run the build of an earlier release. */
import { buildRelease, isInHistory, type Release } from '../released/builds.js'
import { type Tab, test } from './kit.js'

/**
 * Loads the test page with that release in the tab, or with today's code for `'present'`. All have one origin, so they
 * share the browser's storage. The page has not joined yet. Skips the test if git lacks the release's commit.
 *
 * @example const old = await meadow.open((tab) => loadBuild(tab, previousRelease))
 */
export async function loadBuild({ page }: Tab, build: Release | 'present'): Promise<void> {
  if (build !== 'present') {
    const isMissing = !isInHistory(build)
    const reason = `NO HISTORY: git lacks the commit of release ${build}. Use a full clone (git fetch --unshallow).`
    // The list reporter does not print why a test is skipped.
    if (isMissing) console.warn(reason)
    test.skip(isMissing, reason)
    await buildRelease(build)
  }
  const prefix = build === 'present' ? '' : `/released/${build}`
  await page.goto(new URL(`${prefix}/test/browser/pages/room.html`, page.url()).href)
  await page.waitForFunction(() => 'kit' in window)
}
