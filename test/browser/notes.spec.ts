/** examples/notes, built with the library's sources. */
import { mkdtemp, rm } from 'node:fs/promises'
import type { Server } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test as base, expect } from '@playwright/test'
import { build, type InlineConfig, preview } from 'vite'
import { entryAliases, root } from '../../scripts/tree.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { openPages, removeAndRestore, writeTogether } from './notes.js'

// biome-ignore lint/correctness/noEmptyPattern: Playwright reads the fixtures that are needed from the pattern.
async function serve({}, use: (url: string) => Promise<void>): Promise<void> {
  const outDir = await mkdtemp(join(tmpdir(), 'comity-notes-'))
  const config: InlineConfig = {
    root: join(root, 'examples/notes'),
    configFile: join(root, 'vite.config.ts'),
    logLevel: 'error',
    resolve: { alias: entryAliases },
    build: { outDir, reportCompressedSize: false },
    preview: { host: '127.0.0.1', port: 0 },
  }
  // Vite sets NODE_ENV, which the programs of later tests would inherit.
  const hasMode = 'NODE_ENV' in process.env
  await build(config)
  const site = await preview(config)
  if (!hasMode) delete process.env['NODE_ENV']
  const mailbox = { directory: await mkdtemp(join(tmpdir(), 'comity-mailbox-')) }
  const signaling = await createSignalingServer({ server: site.httpServer as Server, settleMs: 0, mailbox })
  await use(site.resolvedUrls?.local[0] ?? '')
  await signaling.close()
  await site.close()
  for (const folder of [outDir, mailbox.directory]) await rm(folder, { recursive: true })
}

const test = base.extend<{ url: string }>({ url: serve })

test('two browsers use each feature of the notes example', async ({ browser, url }) => {
  const people = await openPages(browser, browser)
  try {
    await writeTogether(people, url)
    await removeAndRestore(people)
    expect(people.errors).toEqual([])
  } finally {
    for (const page of [people.ann, people.ben]) await page.close()
  }
})
