/** When `scripts/prepare.mjs` builds. A build empties `dist`, which package tests read side by side. */
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { expect, it, onTestFinished } from 'vitest'
import { root } from '../scripts/tree.js'

it.each([
  { command: 'ci', hasBuild: false, builds: false },
  { command: 'install', hasBuild: false, builds: true },
  { command: 'install', hasBuild: true, builds: false },
  { command: 'pack', hasBuild: true, builds: true },
  { command: 'publish', hasBuild: true, builds: true },
])('prepare builds only when the command needs it: %j', ({ command, hasBuild, builds }) => {
  const folder = mkdtempSync(join(tmpdir(), 'comity-prepare-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const script = join(folder, 'scripts/prepare.mjs')
  cpSync(join(root, 'scripts/prepare.mjs'), script)
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'), 'junction')
  writeFileSync(join(folder, 'scripts/resolve.ts'), '')
  writeFileSync(join(folder, 'scripts/build.ts'), 'process.stdout.write(process.argv[2])')
  mkdirSync(join(folder, 'dist'))
  if (hasBuild) writeFileSync(join(folder, 'dist/index.js'), '')
  const env = { ...process.env, npm_command: command }
  expect(execFileSync(process.execPath, [script], { env, encoding: 'utf8' })).toBe(builds ? '--unchecked' : '')
})
