/** The team app reads a `.env` of any editor. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildSync } from 'esbuild'
import { expect, it } from 'vitest'
import { root } from '../../scripts/tree.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'

function readSettings(file: string, env = {}): string {
  const cwd = temporaryPath()
  mkdirSync(cwd, { recursive: true })
  writeFileSync(join(cwd, '.env'), file)
  buildSync({ entryPoints: [join(root, 'starter/team/server/settings.ts')], outfile: join(cwd, 'settings.mjs') })
  const script = "import('./settings.mjs').then(({ host, port }) => console.log(host, port))"
  return execFileSync(process.execPath, ['-e', script], { cwd, env, encoding: 'utf8', stdio: 'pipe' })
}

it.each(['\n', '\r\n', '\r'])('reads each setting if lines end with %j', (end) => {
  expect(readSettings(['# settings', 'PORT=4000', '  ', 'HOST=localhost', ''].join(end))).toBe('localhost 4000\n')
})

it('makes no data folder whose name has the quotes that docker --env-file leaves', () => {
  expect(() => readSettings('', { DATA: '"data"' })).toThrow('DATA: expected a folder without a space or quote')
})
