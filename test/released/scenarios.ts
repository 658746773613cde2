/**
 * Runs the previous release's own scenario tests against today's sources. A test that was changed along with the code
 * hides a break, and its released text does not.
 *
 *   npm run test:previous -- [--edited] [PART OF A PATH ...]
 *
 * `--edited` runs only the test files that were changed, moved or deleted since the release. The tests of `excused.ts` are skipped.
 */
import { spawnSync } from 'node:child_process'
import { mkdtemp, realpath, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { parseArgs } from 'node:util'
import { root } from '../../scripts/tree.js'
import { isInHistory, previousRelease, releases } from './builds.js'
import { excused } from './excused.js'
import { gitLines, mixTree } from './mixed-tree.js'

/** The tests that mostly use public calls, and their helpers. `programs.test.ts` runs the recipes and the examples. */
const scenarios = [
  /^test\/(scenario|node)\//,
  /^test\/variables\/results\.test\.ts$/,
  /^src\/(guests|keeper|node|react|reducer|testing|versions)\/(.*\.test|(.*\/)?test-[^/]*)\.ts$/,
  // Some of them join with this helper's options, which have changed since.
  /^src\/mailbox\/test-trip\.ts$/,
]

function refuse(message: string): never {
  console.error(message)
  process.exit(2)
}

const { values, positionals } = parseArgs({ options: { edited: { type: 'boolean' } }, allowPositionals: true })
if (!isInHistory(previousRelease)) refuse(`this clone lacks release ${previousRelease}: run git fetch --unshallow`)
const { commit } = releases[previousRelease]
const files = gitLines('ls-tree', '-r', '--name-only', commit).filter((file) => scenarios.some((one) => one.test(file)))
const edited = gitLines('diff', '--name-only', '--no-renames', commit)
const tests = files
  .filter((file) => file.endsWith('.test.ts') && (!values.edited || edited.includes(file)))
  .filter((file) => positionals.length === 0 || positionals.some((part) => file.includes(part)))
if (tests.length === 0) refuse(`no scenario test of release ${previousRelease} matches these arguments`)

console.log(`${tests.length} test files of release ${previousRelease}, with today's sources`)
const folder = await realpath(await mkdtemp(join(tmpdir(), 'comity-previous-')))
try {
  const tree = await mixTree(previousRelease, files, folder)
  const vitest = join(root, 'node_modules/vitest/vitest.mjs')
  const options = { cwd: tree, env: { ...process.env, COMITY_PART: '' }, stdio: 'inherit' } as const
  const titles = Object.keys(excused[previousRelease] ?? {})
    .filter((name) => tests.some((file) => name.startsWith(`${file}: `)))
    .map((name) => name.replace(/^.*?: /, '').replace(/\W/g, '\\$&'))
  const others = titles.length > 0 ? ['-t', `^(?!.*(${titles.join('|')})$)`] : []
  process.exitCode = spawnSync(process.execPath, [vitest, 'run', ...tests, ...others], options).status ?? 1
} finally {
  await rm(folder, { recursive: true, force: true })
}
