import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { temporaryPath } from '../../storage/lmdb/test-directories.js'
import { tryPackages } from './trial.js'

/** An app whose SQLite runs `onOpen`. The real package also loads its binary only when a database opens. */
function appWithSqlite(onOpen: string): string {
  const app = temporaryPath()
  const folder = join(app, 'node_modules/better-sqlite3')
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'index.js'), `module.exports = class { constructor() { ${onOpen} } close() {} }`)
  return app
}

it('accepts packages that load', () => {
  expect(() => tryPackages(appWithSqlite(''), ['better-sqlite3', '@types/node'])).not.toThrow()
})

it.each([
  ['has no binary', "throw new Error('no bindings')", /better-sqlite3 does not load in Node .*no bindings/],
  ['crashes', "process.kill(process.pid, 'SIGKILL')", /better-sqlite3 does not load/],
  ['is missing', '', /lmdb does not load/],
])('names the package that %s', (_, onOpen, words) => {
  expect(() => tryPackages(appWithSqlite(onOpen), ['better-sqlite3', 'lmdb'])).toThrow(words)
})
