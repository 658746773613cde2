/**
 * The recipes and examples of earlier releases, with their own tests, against today's sources. CI leaves this file
 * out. By itself it runs the recipes of the previous release.
 * For all of it: `COMITY_TEST=all npx vitest run test/released/programs.test.ts`.
 */
import { execFile } from 'node:child_process'
import { appendFile, readFile, rm, writeFile } from 'node:fs/promises'
import { join, relative } from 'node:path'
import process from 'node:process'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { JsonTestResults } from 'vitest/reporters'
import { root } from '../../scripts/tree.js'
import { isThorough } from '../thorough.js'
import { isBefore, isDue, isInHistory, previousRelease, type Release, releasesFrom } from './builds.js'
import { excused } from './excused.js'
import { mixTree } from './mixed-tree.js'
import { makeFolder, removeFolder } from './types/declarations.js'

const recipes = ['test/recipes']
const examples = ['test/snippets.test.ts', 'examples']
const inPlaywright = ['examples', 'sections', 'notes'].map((name) => `test/browser/${name}.spec.ts`)
const installed = ['cards', 'chess', 'quiz'].map((name) => `test/package/${name}.test.ts`)
const helpers = [
  'test/browser/examples.ts',
  'test/browser/notes.ts',
  'test/package/cards-party.ts',
  'test/package/quiz-party.ts',
]
/** Bound for one run of tests, ms. A busy machine takes ten times as long as a quiet one. */
const timeout = 3_600_000
/** From Node 25 on, Node's own `localStorage` hides that of jsdom, which the examples' tests up to 0.7.0 use. */
const noWebStorage = Number.parseInt(process.versions.node, 10) >= 25 && {
  NODE_OPTIONS: '--no-experimental-webstorage',
}

interface Outcome {
  readonly hasFailed: boolean
  readonly output: string
}

/** As `mixTree`, with the changes that the recipes of older releases need. */
async function mix(release: Release, paths: readonly string[], folder: string): Promise<string> {
  // From 0.7.0 on, tests of the recipes import files of their own release's starters.
  const tree = await mixTree(release, isBefore(release, '0.7.0') ? paths : [...paths, 'starter'], folder)
  // As today's harness does. Otherwise a test of the recipes counts the blocks that an earlier file has run.
  const harness = join(tree, 'test/recipes/harness.ts')
  const text = await readFile(harness, 'utf8')
  await writeFile(harness, text.replace(/^export function itRunsEveryBlock.*/m, '$&\n  ran.clear()'))
  if (isBefore(release, '0.6.0')) {
    // A test of the recipes imports this private module, from the place that it had in those releases.
    await writeFile(join(tree, 'src/client/page/ice-servers.ts'), "export * from './network/ice-servers.js'\n")
    // The stand-in for a browser has to keep all addresses from the answering side, as it does in today's test.
    const noCandidates = 'CalmConnection.prototype.addIceCandidate = async () => {}\n'
    await appendFile(join(tree, 'test/recipes/pairing.test.ts'), noCandidates)
  }
  return tree
}

/** Runs a package's program in the tree, without the settings of this run of tests. */
function run(tree: string, program: string, ...args: string[]): Promise<Outcome> {
  const inherited = Object.entries(process.env).filter(([name]) => !/^(VITEST|COMITY_|PLAYWRIGHT_JSON)/.test(name))
  // Other test files run meanwhile. The option `--maxWorkers` would not reach Vitest's projects.
  const env = { ...Object.fromEntries(inherited), NO_COLOR: '1', VITEST_MAX_WORKERS: '1', ...noWebStorage }
  const options = { cwd: tree, env, timeout, maxBuffer: 2 ** 28 }
  return new Promise((resolve) => {
    execFile(process.execPath, [join(root, 'node_modules', program), ...args], options, (error, stdout, stderr) =>
      resolve({ hasFailed: error !== null, output: stdout + stderr }),
    )
  })
}

/** The message of each failure, by `FILE: TITLE`, or by `FILE` if the file fails as a whole. */
function failuresIn(tree: string, { testResults }: JsonTestResults): Map<string, string> {
  const failures = new Map<string, string>()
  for (const { name, status, message, assertionResults } of testResults) {
    const file = relative(tree, name).replaceAll('\\', '/')
    const failed = assertionResults.filter((test) => test.status === 'failed')
    if (status === 'failed' && (message || failed.length === 0)) failures.set(file, message)
    for (const { title, failureMessages } of failed) failures.set(`${file}: ${title}`, `${failureMessages}`)
  }
  return failures
}

/** Runs Vitest for these paths, and expects that exactly the excused tests among them fail. */
async function expectToPass(release: Release, tree: string, paths: readonly string[]): Promise<void> {
  const report = join(tree, 'report.json')
  await rm(report, { force: true })
  const options = ['--reporter=dot', '--reporter=json', `--outputFile.json=${report}`]
  // Vitest takes a path for a part of a file's name.
  const { output } = await run(tree, 'vitest/vitest.mjs', 'run', ...options, ...paths.map((path) => join(tree, path)))
  const results = JSON.parse(await readFile(report, 'utf8').catch(() => expect.fail(output))) as JsonTestResults
  const failures = failuresIn(tree, results)
  const known = Object.keys(excused[release] ?? {}).filter((name) => paths.some((path) => name.startsWith(path)))
  const unexcused = [...failures].filter(([name]) => !known.includes(name))
  expect.soft(Object.fromEntries(unexcused), 'tests that fail').toEqual({})
  const needless = known.filter((name) => !failures.has(name))
  expect.soft(needless, 'excused tests that do not fail').toEqual([])
  // The report lacks the errors that were thrown outside of a test.
  expect.soft(/Unhandled Errors.*/s.exec(output)?.[0]).toBeUndefined()
  const passed = results.testResults.filter((file) => file.assertionResults.some(({ status }) => status === 'passed'))
  const idle = paths.filter((path) => !passed.some(({ name }) => join(name).startsWith(join(tree, path))))
  expect(idle, 'paths without a test that has passed').toEqual([])
}

for (const release of releasesFrom('0.4.0').filter(isDue)) {
  // Browsers take long, so only the examples of the previous release run in them.
  const isPrevious = release === previousRelease

  describe.runIf(isInHistory(release))(`with today's sources, release ${release}`, { timeout }, () => {
    let folder: string
    let tree: string
    beforeAll(async () => {
      folder = await makeFolder()
      const inBrowsers = isPrevious ? [...inPlaywright, ...installed, ...helpers] : []
      tree = await mix(release, ['README.md', 'docs', ...recipes, ...examples, ...inBrowsers], folder)
    }, timeout)
    afterAll(() => removeFolder(folder), timeout)

    it('passes the tests of its recipes', () => expectToPass(release, tree, recipes))

    if (!isThorough) return

    it('compiles its examples', async () => {
      const config = { extends: './tsconfig.json', include: ['examples', 'src/**/*.d.ts'] }
      await writeFile(join(tree, 'tsconfig.examples.json'), JSON.stringify(config))
      for (const project of ['tsconfig.examples.json', 'examples/tsconfig.notes.json'])
        expect(await run(tree, 'typescript/bin/tsc', '-p', project)).toEqual({ hasFailed: false, output: '' })
    })

    it('passes the tests of its samples and examples in Node', () => expectToPass(release, tree, examples))

    if (!isPrevious) return

    it('passes the tests of its examples in Chromium', async () => {
      const { hasFailed, output } = await run(tree, '@playwright/test/cli.js', 'test', ...inPlaywright)
      expect(hasFailed, output).toBe(false)
    })

    it('plays its games with the installed package', () => expectToPass(release, tree, installed))
  })
}
