/**
 * `npm test`: every check in order, stopping at the first step that fails. The last line sums up what the test runners
 * reported: `N passed, N failed, N skipped`. A step that fails without a report, such as the lint, counts as one failure.
 * `npm run test:more` gives `--more`: the other part of the tests (`test/parts.ts`), without types and lint.
 * `npm run test:all` gives `--all`: both parts, in which the random tests run in full, and browser tests in every combination.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { npmCommand } from './processes.js'
import { root } from './tree.js'

interface Step {
  readonly name: string
  /** An npm script of package.json, and what is appended to it. */
  readonly script: string
  readonly args?: readonly string[]
  readonly env?: Readonly<Record<string, string>>
  /** Where the step leaves its JSON report. */
  readonly report?: string
  /** `npm run test:more` leaves it out. */
  readonly isMainOnly?: boolean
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
const unit = join(reports, 'unit.json')
const packaged = join(reports, 'package.json')
const browser = join(reports, 'browser.json')

const steps: readonly Step[] = [
  { name: 'browsers', script: 'browsers' },
  { name: 'types', script: 'types', isMainOnly: true },
  { name: 'lint', script: 'lint', isMainOnly: true },
  { name: 'unit and simulation tests', script: 'test:unit', args: vitestReport(unit), report: unit },
  { name: 'build', script: 'build' },
  {
    name: 'package test',
    script: 'test:package',
    args: vitestReport(packaged),
    env: { COMITY_BUILT: '1' },
    report: packaged,
  },
  { name: 'browser tests', script: 'test:browser', env: { PLAYWRIGHT_JSON_OUTPUT_FILE: browser }, report: browser },
]

rmSync(reports, { recursive: true, force: true })
mkdirSync(reports, { recursive: true })
let passed = 0
let failed = 0
let skipped = 0
for (const step of steps.filter(({ isMainOnly }) => !(isMore && isMainOnly))) {
  const ok = run(step)
  const count = step.report === undefined ? null : readReport(step.report)
  passed += count?.passed ?? 0
  failed += ok ? (count?.failed ?? 0) : Math.max(1, count?.failed ?? 0)
  skipped += count?.skipped ?? 0
  if (ok) continue
  console.log(`\n${step.name}: failed (npm run ${step.script})`)
  process.exitCode = 1
  break
}
console.log(`\n${passed} passed, ${failed} failed, ${skipped} skipped`)

function run({ name, script, args = [], env = {} }: Step): boolean {
  console.log(`\n── ${name} ──`)
  const started = performance.now()
  const command = npmCommand(['run', '--silent', script, '--', ...args])
  const { status, error } = spawnSync(...command, {
    cwd: root,
    stdio: ['ignore', 'inherit', 'inherit'],
    env: { ...process.env, ...choice, ...env },
  })
  if (error) console.error(`npm did not start: ${error.message}`)
  console.log(`── ${name}: ${status === 0 ? 'ok' : 'failed'}, ${((performance.now() - started) / 1000).toFixed(1)} s`)
  return status === 0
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
