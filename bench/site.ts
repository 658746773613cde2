/** The pages of the benchmark. */
import { buildSite, type Site, serveSite } from '../scripts/site.js'
import { buildRelease, type Release } from '../test/released/builds.js'

/** Cross-origin isolation gives clocks a resolution of 5 µs instead of 100 µs. */
const isolated = { 'cross-origin-opener-policy': 'same-origin', 'cross-origin-embedder-policy': 'require-corp' }

/** Builds the pages into that folder and serves them on a free port. `release`: its build replaces today's library. */
export async function openSite(folder: string, release: Release | null = null): Promise<Site> {
  const dist = release === null ? undefined : await buildRelease(release)
  await buildSite(folder, ['bench/page/page.ts', 'bench/page/probe-worker.ts'], dist)
  return serveSite(folder, { title: 'bench', script: 'page.js', headers: isolated })
}
