/**
 * The samples of the latest release's manual, run by that release's own tests against today's sources. A test file that
 * is today's, with the same pages, does not run again. CI leaves this file out, since few samples differ.
 */
import { execFile } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join, relative } from 'node:path'
import process from 'node:process'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { JsonTestResults } from 'vitest/node'
import { root } from '../../../scripts/tree.js'
import { isInHistory, previousRelease } from '../builds.js'
import { makeFolder, removeFolder } from '../types/declarations.js'
import { breaks, movedHelpers, outdatedTests } from './breaks.js'
import { mixTree } from './mixed-tree.js'

const [recipes, snippets] = ['test/recipes', 'test/snippets.test.ts']
/** Bound for one run of tests, ms. A busy machine takes ten times as long as a quiet one. */
const timeout = 3_600_000

/** Resolves with the output of Vitest in the tree, which runs without the settings of this run of tests. */
function runVitest(tree: string, ...args: string[]): Promise<string> {
  const inherited = Object.entries(process.env).filter(([name]) => !/^(VITEST|COMITY_)/.test(name))
  // Other test files run meanwhile. The option `--maxWorkers` would not reach Vitest's projects.
  const env = { ...Object.fromEntries(inherited), NO_COLOR: '1', VITEST_MAX_WORKERS: '1' }
  const options = { cwd: tree, env, timeout, maxBuffer: 2 ** 28 }
  return new Promise((resolve) => {
    const vitest = join(root, 'node_modules/vitest/vitest.mjs')
    execFile(process.execPath, [vitest, 'run', ...args], options, (_error, stdout, stderr) => resolve(stdout + stderr))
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

/** Whether today's checkout has this file of the tree, and the same helpers and pages for it. One that reads a starter never counts. */
function isSameToday(tree: string, file: string, seen = new Set<string>()): boolean {
  if (seen.has(file)) return true
  seen.add(file)
  const [old, today] = [tree, root]
    .map((folder) => join(folder, file))
    .map((path) => existsSync(path) && readFileSync(path, 'utf8'))
  if (old !== today) return false
  if (!old || file.endsWith('.md')) return true
  const helpers = [...old.matchAll(/'\.\/([\w-]+)\.js'/g)].map(([, name]) => `${recipes}/${name}.ts`)
  const pages = old.match(/[\w/-]+\.md\b/g) ?? []
  return !/['/]starter\b/.test(old) && [...helpers, ...pages].every((one) => isSameToday(tree, one, seen))
}

/** Runs Vitest for these files of that path, and expects that exactly the tests of the listed breaks fail. */
async function expectToPass(tree: string, path: string, files = [path]): Promise<void> {
  const report = join(tree, 'report.json')
  await rm(report, { force: true })
  const options = ['--reporter=dot', '--reporter=json', `--outputFile.json=${report}`]
  const output = await runVitest(tree, ...options, ...files.map((file) => join(tree, file)))
  const results = JSON.parse(await readFile(report, 'utf8').catch(() => expect.fail(output))) as JsonTestResults
  const failures = failuresIn(tree, results)
  const listed = [...breaks.flatMap(({ samples = [] }) => samples), ...outdatedTests].filter((name) =>
    name.startsWith(path),
  )
  const unlisted = [...failures].filter(([name]) => !listed.includes(name))
  expect.soft(Object.fromEntries(unlisted), 'tests that fail, and that breaks.ts lacks').toEqual({})
  const needless = listed.filter((name) => !failures.has(name))
  expect.soft(needless, 'tests of breaks.ts that do not fail').toEqual([])
  // The report lacks the errors that were thrown outside of a test.
  expect.soft(/Unhandled Errors.*/s.exec(output)?.[0]).toBeUndefined()
  expect(results.numTotalTests).toBeGreaterThan(0)
}

describe.runIf(isInHistory(previousRelease))(`the samples of ${previousRelease}`, { timeout }, () => {
  let folder: string
  let tree: string
  beforeAll(async () => {
    folder = await makeFolder()
    // Tests of the recipes import files of their own release's starters and examples.
    tree = await mixTree(previousRelease, ['README.md', 'docs', 'starter', 'examples/nim', recipes, snippets], folder)
    for (const [file, before, after] of [...movedHelpers, ...breaks.flatMap(({ edits = [] }) => edits)]) {
      const text = await readFile(join(tree, file), 'utf8')
      expect(text, file).toContain(before)
      await writeFile(
        join(tree, file),
        text.replace(before, () => after),
      )
    }
  }, timeout)
  afterAll(() => removeFolder(folder), timeout)

  it("compile with today's sources", () => expectToPass(tree, snippets))

  it("run with today's sources", async ({ skip }) => {
    const changed = readdirSync(join(tree, recipes))
      .map((name) => `${recipes}/${name}`)
      .filter((file) => file.endsWith('.test.ts') && !isSameToday(tree, file))
    skip(changed.length === 0, "each test file is today's")
    await expectToPass(tree, recipes, changed)
  })
})
