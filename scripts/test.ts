/**
 * `npm test`: the checks in stages, stopping after the first stage in which a step fails. The last line sums up what the
 * test runners reported: `N passed, N failed, N skipped`. A step that fails without a report, such as the lint, counts
 * as one failure.
 * `npm run test:more` gives `--more`: the other part of the tests (`test/parts.ts`), without types and lint.
 * `npm run test:all` gives `--all`: both parts, in which the random tests run in full, and browser tests in every combination.
 */
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { npmCommand } from './processes.js'
import { type Program, runTogether } from './steps.js'
import { root } from './tree.js'

interface Step {
  readonly name: string
  /** An npm script of package.json, and what is appended to it. */
  readonly script: string
  readonly args?: readonly string[]
  readonly env?: Readonly<Record<string, string>>
  /** Where the step leaves its JSON report. */
  readonly report?: string
}

interface Count {
  readonly passed: number
  readonly failed: number
  readonly skipped: number
}

const isThorough = process.argv.includes('--all')
const isMore = process.argv.includes('--more')
const part = isMore ? 'more' : 'main'
const choice = isThorough ? { COMITY_TEST: 'all', COMITY_PART: '' } : { COMITY_PART: part }
const reports = join(root, 'node_modules/.cache/comity/reports', isThorough ? 'all' : part)
const unitReport = join(reports, 'unit.json')
const packageReport = join(reports, 'package.json')
const browserReport = join(reports, 'browser.json')

const install: Step = { name: 'browsers', script: 'browsers' }
const types: Step = { name: 'types', script: 'types' }
const lint: Step = { name: 'lint', script: 'lint' }
const build: Step = { name: 'build', script: 'build' }
const unit: Step = {
  name: 'unit and simulation tests',
  script: 'test:unit',
  args: vitestReport(unitReport),
  report: unitReport,
}
const packaged: Step = {
  name: 'package test',
  script: 'test:package',
  args: vitestReport(packageReport),
  env: { COMITY_BUILT: '1' },
  report: packageReport,
}
const browser: Step = {
  name: 'browser tests',
  script: 'test:browser',
  env: { PLAYWRIGHT_JSON_OUTPUT_FILE: browserReport },
  report: browserReport,
}

rmSync(reports, { recursive: true, force: true })
mkdirSync(reports, { recursive: true })
let passed = 0
let failed = 0
let skipped = 0
for (const stage of stages()) {
  const results = await runTogether(stage.map(programOf))
  for (const [index, step] of stage.entries()) {
    const ok = results[index]
    const count = step.report === undefined ? null : readReport(step.report)
    passed += count?.passed ?? 0
    failed += ok ? (count?.failed ?? 0) : Math.max(1, count?.failed ?? 0)
    skipped += count?.skipped ?? 0
    if (!ok) console.log(`\n${step.name}: failed (npm run ${step.script})`)
  }
  if (!results.includes(false)) continue
  process.exitCode = 1
  break
}
console.log(`\n${passed} passed, ${failed} failed, ${skipped} skipped`)

/**
 * The steps of one stage run side by side. The package test reads `dist`, so it comes after the build. Tests that
 * depend on time in a browser run alone: the browser tests, and the games among the package tests of `test:more`.
 */
function stages(): Step[][] {
  if (isThorough) return [[install], [types, lint, build], [unit], [packaged], [browser]]
  if (isMore) return [[install], [unit, build], [packaged], [browser]]
  return [[install], [types, lint, build], [unit, packaged], [browser]]
}

function programOf({ name, script, args = [], env }: Step): Program {
  return { name, command: npmCommand(['run', '--silent', script, '--', ...args]), env: { ...choice, ...env } }
}

function vitestReport(file: string): string[] {
  return ['--reporter=default', '--reporter=json', `--outputFile.json=${file}`]
}

/** Vitest's and Playwright's reports say it in different words. Null when the step died before it wrote one. */
function readReport(file: string): Count | null {
  if (!existsSync(file)) return null
  const report = JSON.parse(readFileSync(file, 'utf8')) as {
    numPassedTests?: number
    numFailedTests?: number
    numPendingTests?: number
    numTodoTests?: number
    stats?: { expected: number; unexpected: number; flaky: number; skipped: number }
  }
  if (report.stats !== undefined) {
    const { expected, unexpected, flaky, skipped } = report.stats
    return { passed: expected, failed: unexpected + flaky, skipped }
  }
  const { numPassedTests = 0, numFailedTests = 0, numPendingTests = 0, numTodoTests = 0 } = report
  return { passed: numPassedTests, failed: numFailedTests, skipped: numPendingTests + numTodoTests }
}
