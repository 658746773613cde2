/** `npm run soak -- --sweeps`: the seeds, instants and sizes of the unit tests that CI leaves out. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { npmCommand } from '../../scripts/processes.js'
import { root } from '../../scripts/tree.js'
import { findTestFiles } from '../parts.js'

/** Runs each unit test file that uses `thorough.ts` and has `only` in its path. Returns whether all have passed. */
export function runFullSweeps(only: string): boolean {
  const files = findTestFiles().filter((file) => file.includes(only) && isSwept(file))
  if (files.length === 0) {
    console.error(`no unit test file with "${only}" in its path has seeds, instants or sizes that CI leaves out`)
    return false
  }
  const env = { ...process.env, COMITY_TEST: 'full', COMITY_PART: '' }
  const command = npmCommand(['run', '--silent', 'test:unit', '--', ...files])
  return spawnSync(...command, { cwd: root, env, stdio: 'inherit' }).status === 0
}

/** The files of the days get their seeds from `in-ci.ts`. */
function isSwept(file: string): boolean {
  return (
    !/^test\/(package|browser)\//.test(file) && /\/(thorough|in-ci)\.js'/.test(readFileSync(join(root, file), 'utf8'))
  )
}
