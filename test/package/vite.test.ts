/** README's lines in a project like those of `npm create vite`. `test/tools/create-vite.ts` uses the real templates. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { root } from '../../scripts/tree.js'
import { pack } from '../tools/pack.js'
import { Project } from '../tools/project.js'
import { shareAtEachServer, writeApp } from '../tools/readme-app.js'

/** Bound for what takes half a minute on a quiet machine, ms. */
const busy = 600_000

const { devDependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))

it('a plain app shares a room at each of its servers, in Chromium', { timeout: busy }, async () => {
  const app = new Project()
  onTestFinished(() => app.remove())
  writeApp(app)
  await app.install((await pack(app.folder)).tarball, `vite@${devDependencies.vite}`)
  await shareAtEachServer(app, 'Chromium')
  const { text } = await app.node(`import { createServer } from 'vite'
    await (await createServer({ server: { middlewareMode: true, ws: false } })).close()`)
  expect(text).toContain('npx --no comity signal')
})
