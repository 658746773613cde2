/** The main job with the package as users get it: packed, installed and bundled by Vite. `package.test.ts` has the details. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { chromium } from '@playwright/test'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { chromiumArgs, ensureChromium } from '../../scripts/chromium.js'
import { shareLock } from '../tools/main-job.js'
import { pack } from '../tools/pack.js'
import { ours, Project } from '../tools/project.js'

/** Bound for what takes some ten seconds on a quiet machine, ms. */
const busy = 300_000

const folder = mkdtempSync(join(tmpdir(), 'comity-installed-'))
let consumer: Project

beforeAll(async () => {
  const { tarball } = await pack(folder)
  consumer = new Project()
  await consumer.install(tarball)
}, busy)

afterAll(async () => {
  await consumer?.remove()
  rmSync(folder, { recursive: true, force: true })
})

it('two browsers share a lock in the newest Vite: development server and build', { timeout: busy }, async () => {
  const browser = await chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })
  onTestFinished(() => browser.close())
  await shareLock(browser, await consumer.viteDev(ours('vite')))
  await consumer.run(ours('vite'), 'build')
  await shareLock(browser, await consumer.serve('dist'))
})

it.each([
  'comity',
  'comity/app',
  'comity/forms',
  'comity/records',
  'comity/versions',
  'comity/signaling',
  'comity/inspector',
  'comity/raft',
  'comity/testing',
  'comity/node',
  'comity/guests',
  'comity/vite',
])('%s can be imported in Node', async (name) => {
  const imported = await consumer.node(
    `const module = await import('${name}'); console.log(Object.keys(module).length)`,
  )
  expect(imported.status, imported.text).toBe(0)
  expect(Number(imported.stdout)).toBeGreaterThan(0)
})
