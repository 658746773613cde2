import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect, it, onTestFinished } from 'vitest'
import { root } from '../../scripts/tree.js'
import { pack } from '../tools/pack.js'
import { builtModule, chunksOf, weigh } from './app-chunks.js'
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

it('a store app with a secret, signaling and a mailbox is within its budget', async () => {
  const app = `
import { join } from ${builtModule('index.js')}
import { mailbox } from ${builtModule('mailbox/index.js')}
const secret = location.hash.slice(1)
const room = await join('room', { defaults: '2027-01', secret, signaling: '/signal', mailbox: mailbox('/signal') })
await room.store.set('key', 'value')
`
  const bytes = weigh(await chunksOf(app))
  console.log(`a store app with a mailbox: ${bytes} of ${budgets.storeApp} bytes gzipped`)
  expect(bytes).toBeLessThanOrEqual(budgets.storeApp)
})

it('the tarball is within its budget', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'comity-packed-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const { tarball } = await pack(folder)
  const bytes = gzippedBytes([gunzipSync(readFileSync(tarball))])
  console.log(`the tarball: ${bytes} of ${budgets.tarball} bytes gzipped`)
  expect(bytes).toBeLessThanOrEqual(budgets.tarball)
})
