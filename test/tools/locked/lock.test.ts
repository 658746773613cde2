import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { findDifferences, type Lock, toCommit, toInstall } from './lock.js'

const comity = { dependencies: { ws: '^8.0.0' } }
const app = { dependencies: { comity: 'file:vendor/comity-2.0.0.tgz', yjs: '^13.0.0' } }
const lock: Lock = {
  packages: {
    '': { dependencies: { yjs: '^13.0.0' } },
    'node_modules/comity': comity,
    'node_modules/yjs/node_modules/@a/b': { version: '1.2.3', integrity: 'sha512-x' },
  },
}

it("an install gets today's tarball and each address, and a commit has neither", () => {
  const installed = toInstall(lock, '2.0.0')
  expect(installed.packages).toMatchObject({
    '': app,
    'node_modules/comity': { version: '2.0.0', resolved: app.dependencies.comity },
    'node_modules/yjs/node_modules/@a/b': { resolved: 'https://registry.npmjs.org/@a/b/-/b-1.2.3.tgz' },
  })
  expect(toCommit(installed)).toEqual(lock)
})

it('names each package that is changed, new or gone', () => {
  expect(findDifferences(lock, app, comity)).toEqual([])
  expect(findDifferences(lock, { dependencies: { yjs: '^14.0.0' }, devDependencies: { vite: '^8.0.0' } }, {})).toEqual([
    "yjs in the app's dependencies: ^14.0.0, and ^13.0.0 in the lock file",
    "vite in the app's devDependencies: ^8.0.0, and none in the lock file",
    "ws in Comity's dependencies: none, and ^8.0.0 in the lock file",
  ])
})

it.each(['team', 'cloudflare'])('the lock file of the %s app has no address of a package, and no path', (name) => {
  expect(readFileSync(new URL(`${name}/package-lock.json`, import.meta.url), 'utf8')).not.toMatch(/"resolved"|"file:/)
})
