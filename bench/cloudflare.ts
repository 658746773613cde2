/** What the starter uses of Cloudflare's quotas, on local workerd. `cloudflare-closed.ts` measures it. */

import { join } from 'node:path'
import { runClosed, whyNoNamespace } from '../scripts/namespace.js'
import { resolveFlag } from '../scripts/tree.js'
import { createApp } from '../test/cloudflare/app.js'
import { build } from '../test/tools/pack.js'
import { Project } from '../test/tools/project.js'
import type { Part } from './result.js'

/** Watches each kind of use for `seconds`. Installs an app with wrangler from npm's registry. */
export async function benchCloudflare(seconds: number): Promise<Part> {
  const part = { id: 'cloudflare', title: 'comity/cloudflare on local workerd', rows: [], notes: [], problems: [] }
  const reason = whyNoNamespace()
  if (reason) return { ...part, notes: [`skipped: ${reason}`] }
  await build()
  const maker = new Project()
  try {
    const args = [resolveFlag, 'bench/cloudflare-closed.ts', String(seconds), join(maker.folder, 'tables.json')]
    const code = await runClosed(args, await createApp(maker))
    if (code !== 0) return { ...part, problems: [`the measurement ended with the code ${code}`] }
    return { ...part, tables: JSON.parse(maker.read('tables.json')) }
  } finally {
    await maker.remove()
  }
}
