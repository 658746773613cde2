import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { describeStage, type Report, readReport } from '../scripts/test-reports.js'
import { root } from '../scripts/tree.js'
import { temporaryPath } from '../src/storage/lmdb/test-directories.js'

function read(report: object): Report | null {
  const file = join(temporaryPath(), 'report.json')
  writeFileSync(file, JSON.stringify(report))
  return readReport(file)
}

it("reads the counts and the files' times of Vitest", () => {
  const counts = { numPassedTests: 5, numFailedTests: 1, numPendingTests: 2, numTodoTests: 1 }
  const report = read({ ...counts, testResults: [{ name: 'a', startTime: 100, endTime: 350 }] })
  expect(report).toEqual({ passed: 5, failed: 1, skipped: 3, files: [{ path: 'a', ms: 250 }] })
})

it('adds up the tests of a file of Playwright, also those in groups', () => {
  const specs = [{ tests: [{ results: [{ duration: 20 }] }] }]
  const stats = { expected: 5, unexpected: 1, flaky: 1, skipped: 3 }
  const report = read({ stats, config: { rootDir: root }, suites: [{ file: 'a', specs, suites: [{ specs }] }] })
  expect(report).toEqual({ passed: 5, failed: 2, skipped: 3, files: [{ path: join(root, 'a'), ms: 40 }] })
})

it('has no report of a runner that wrote none', () => {
  expect(readReport(join(temporaryPath(), 'report.json'))).toBeNull()
})

it('lists the ten slowest files below the time of their stage', () => {
  const files = Array.from({ length: 12 }, (_, i) => ({ path: join(root, `test/${i}.ts`), ms: 1_000 * i }))
  const lines = describeStage('unit', 40_000, files)
    .split('\n')
    .map((line) => line.trim())
  expect(lines.slice(0, 2)).toEqual(['40.0 s  unit', '11.0 s  test/11.ts'])
  expect(lines.slice(10)).toEqual(['2.0 s  test/2.ts'])
})
