/**
 * `npm test`: the checks in stages. Each stage runs, also after a failure. The last line sums up what the test runners
 * reported: `N passed, N failed, N skipped`. A step that fails without a report, such as the lint, counts as one failure.
 * Above that line are the time of each stage with its ten slowest files, and the steps that have failed.
 * `npm run test:more` gives `--more`: the other part of the tests (`test/parts.ts`), without types and lint.
 * `npm run test:all` gives `--all`: both parts, in which the random tests run in full, and browser tests in every combination.
 * Each takes names of stages, and then runs only those: `npm run test:more -- unit`.
 */
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { readOptions } from './command-line.js'
import { npmCommand } from './processes.js'
import { type Program, runTogether } from './steps.js'
import { describeStage, type FileTime, readReport } from './test-reports.js'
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

const usage = `npm test, npm run test:more and npm run test:all take the stages to run, as in: npm run test:more -- unit

checks    types, lint and stale planted bugs, which test:more leaves to npm test
unit      unit and simulation tests
package   the build and the installed package
browser   browser tests`

const isMore = process.argv.includes('--more')
const { values, names } = readOptions({
  usage,
  options: { all: { type: 'boolean' }, more: { type: 'boolean' } },
  names: [...(isMore ? [] : ['checks']), 'unit', 'package', 'browser'],
})
const isThorough = values.all
const part = isMore ? 'more' : 'main'
const choice = isThorough ? { COMITY_TEST: 'all', COMITY_PART: '' } : { COMITY_PART: part }
const reports = join(root, 'node_modules/.cache/comity/reports', isThorough ? 'all' : part)
const unitReport = join(reports, 'unit.json')
const packageReport = join(reports, 'package.json')
const browserReport = join(reports, 'browser.json')

const install: Step = { name: 'browsers', script: 'browsers' }
const types: Step = { name: 'types', script: 'types' }
const lint: Step = { name: 'lint', script: 'lint' }
const planted: Step = { name: 'planted bugs', script: 'mutations', args: ['--stale'] }
const build: Step = { name: 'build', script: 'build', args: ['--if-stale'] }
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
  report: packageReport,
}
const browser: Step = {
  name: 'browser tests',
  script: 'test:browser',
  env: { PLAYWRIGHT_JSON_OUTPUT_FILE: browserReport },
  report: browserReport,
}

/** The steps that each name on the command line stands for. Some unit tests need Redis or mosquitto. */
const stepsOf: Readonly<Record<string, readonly Step[]>> = {
  checks: [types, lint, planted],
  unit: [install, unit],
  package: [install, build, packaged],
  browser: [install, build, browser],
}
const isChosen = (step: Step): boolean => names.length === 0 || names.some((name) => stepsOf[name]?.includes(step))

/**
 * The steps of one stage run side by side. The package test reads `dist`, so it comes after the build. Each runner has
 * tests that depend on real time, and so has the machine to itself.
 */
const stages = [[install], isMore ? [build] : [types, lint, planted, build], [unit], [packaged], [browser]]

mkdirSync(reports, { recursive: true })
let passed = 0
let failed = 0
let skipped = 0
const times: string[] = []
const failures: string[] = []
for (const stage of stages.map((steps) => steps.filter(isChosen))) {
  if (stage.length === 0) continue
  for (const { report } of stage) if (report) rmSync(report, { recursive: true, force: true })
  const started = performance.now()
  const files: FileTime[] = []
  const results = await runTogether(stage.map(programOf))
  for (const [index, step] of stage.entries()) {
    const ok = results[index]
    const report = step.report === undefined ? null : readReport(step.report)
    files.push(...(report?.files ?? []))
    passed += report?.passed ?? 0
    failed += ok ? (report?.failed ?? 0) : Math.max(1, report?.failed ?? 0)
    skipped += report?.skipped ?? 0
    if (!ok) failures.push(`${step.name}: failed (npm run ${step.script})`)
  }
  times.push(describeStage(stage.map(({ name }) => name).join(', '), performance.now() - started, files))
}
console.log(`\n── times ──\n${times.join('\n')}`)
if (failures.length > 0) {
  console.log(`\n${failures.join('\n')}`)
  process.exitCode = 1
}
console.log(`\n${passed} passed, ${failed} failed, ${skipped} skipped`)

function programOf(step: Step): Program {
  const { name, script, args = [], env } = step
  return { name, command: npmCommand(['run', '--silent', script, '--', ...args]), env: { ...choice, ...env } }
}

function vitestReport(file: string): string[] {
  return ['--reporter=default', '--reporter=json', `--outputFile.json=${file}`]
}
