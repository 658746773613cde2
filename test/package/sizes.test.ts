import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect, it, onTestFinished } from 'vitest'
import { root } from '../../scripts/tree.js'
import { pack } from '../tools/pack.js'
import { budgets, gzippedBytes } from './budgets.js'
import { firstLockBytes } from './first-lock.js'

it('the download until the first lock is within its budget', async () => {
  const bytes = await firstLockBytes()
  for (const where of ['among tabs', 'with signaling'] as const) {
    console.log(`until the first lock ${where}: ${bytes[where]} of ${budgets.firstLock[where]} bytes gzipped`)
    expect.soft(bytes[where], where).toBeLessThanOrEqual(budgets.firstLock[where])
  }
})

it("the worker's second script is within its budget", () => {
  const bytes = gzippedBytes([readFileSync(join(root, 'dist/bridge/late-worker-source.js'))])
  console.log(`the worker's second script: ${bytes} of ${budgets.secondScript} bytes gzipped`)
  expect(bytes).toBeLessThanOrEqual(budgets.secondScript)
})

it('the tarball is within its budget', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'comity-packed-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const { tarball } = await pack(folder)
  const bytes = gzippedBytes([gunzipSync(readFileSync(tarball))])
  console.log(`the tarball: ${bytes} of ${budgets.tarball} bytes gzipped`)
  expect(bytes).toBeLessThanOrEqual(budgets.tarball)
})
