/** `comity create` under a name that is not ASCII, with the flags as PowerShell passes them. */

import { spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { expect, it } from 'vitest'
import { resolveFlag } from '../../../scripts/tree.js'
import { temporaryPath } from '../../storage/lmdb/test-directories.js'
import { packageRoot, readOwnManifest } from './own-package.js'

/** npm only packs, and the package needs no `dist`. */
const stubs = `
const fs = require('node:fs')
const { join } = require('node:path')
const { readFileSync } = fs
fs.readFileSync = (path, options) => {
  const text = readFileSync(path, options)
  return path === ${JSON.stringify(join(packageRoot, 'package.json'))} ? JSON.stringify({ ...JSON.parse(text), files: ['starter'] }) : text
}
require('node:child_process').spawnSync = (command, { cwd }) => {
  if (command.startsWith('npm pack')) fs.writeFileSync(join(cwd, 'comity-${readOwnManifest().version}.tgz'), fs.readdirSync(cwd).join())
  return { status: 0 }
}
require('node:module').syncBuiltinESMExports()
`

it('makes a React app under the name José, although npm has taken --react for itself', { timeout: 120_000 }, () => {
  const home = join(temporaryPath(), 'José')
  const [app, temporary, script] = [join(home, 'app'), join(home, 'temp'), join(home, 'stubs.cjs')]
  mkdirSync(temporary, { recursive: true })
  writeFileSync(script, stubs)
  const env = { ...process.env, TMPDIR: temporary, TEMP: temporary, npm_config_react: 'true' }

  const args = ['--require', script, resolveFlag, 'src/command/bin.ts', 'create', app]
  const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: packageRoot, env, encoding: 'utf8' })

  expect(stdout, stderr).toContain('The app is ready')
  expect.soft(stdout).toContain('npm run lan')
  expect.soft(readFileSync(join(app, 'package.json'), 'utf8')).toContain('"react-dom"')
  expect.soft(readdirSync(temporary)).toEqual([])
  expect(readdirSync(join(app, 'src'))).toEqual(expect.arrayContaining(['room.ts', 'main.tsx']))
  expect(readFileSync(join(app, `vendor/comity-${readOwnManifest().version}.tgz`), 'utf8')).toContain('starter')
})
