/** The team app reads a `.env` of any editor. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildSync } from 'esbuild'
import { expect, it } from 'vitest'
import { root } from '../../scripts/tree.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'

it.each(['\n', '\r\n', '\r'])('reads each setting if lines end with %j', (end) => {
  const cwd = temporaryPath()
  mkdirSync(cwd, { recursive: true })
  writeFileSync(join(cwd, '.env'), ['# settings', 'PORT=4000', '  ', 'HOST=localhost', ''].join(end))
  buildSync({ entryPoints: [join(root, 'starter/team/server/settings.ts')], outfile: join(cwd, 'settings.mjs') })
  const script = "import('./settings.mjs').then(({ host, port }) => console.log(host, port))"
  expect(execFileSync(process.execPath, ['-e', script], { cwd, env: {}, encoding: 'utf8' })).toBe('localhost 4000\n')
})
