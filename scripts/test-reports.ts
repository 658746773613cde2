/** Reads the JSON reports of Vitest and Playwright, and says where the time of a stage went. */
import { existsSync, readFileSync } from 'node:fs'
import { relative, resolve } from 'node:path'
import type { JSONReport, JSONReportSuite } from '@playwright/test/reporter'
import type { JsonTestResults } from 'vitest/node'
import { root } from './tree.js'

export interface FileTime {
  /** An absolute path. */
  readonly path: string
  /** The time of its tests. The reports leave out the file's imports and its first `beforeAll`. */
  readonly ms: number
}

export interface Report {
  readonly passed: number
  readonly failed: number
  readonly skipped: number
  readonly files: readonly FileTime[]
}

/** How many files are listed for a stage: all stages then fit on one screen. */
const slowestCount = 10

/** Null when the runner died before it wrote the file. */
export function readReport(file: string): Report | null {
  if (!existsSync(file)) return null
  const report = JSON.parse(readFileSync(file, 'utf8')) as JSONReport | JsonTestResults
  return 'stats' in report ? ofPlaywright(report) : ofVitest(report)
}

/** A line with the time of the stage, and one for each of its slowest files. */
export function describeStage(name: string, ms: number, files: readonly FileTime[]): string {
  const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`.padStart(9)
  const slowest = [...files].sort((a, b) => b.ms - a.ms).slice(0, slowestCount)
  const lines = slowest.map(({ path, ms }) => `    ${seconds(ms)}  ${relative(root, path).replaceAll('\\', '/')}`)
  return [`${seconds(ms)}  ${name}`, ...lines].join('\n')
}

function ofVitest(report: JsonTestResults): Report {
  return {
    passed: report.numPassedTests,
    failed: report.numFailedTests,
    skipped: report.numPendingTests + report.numTodoTests,
    files: report.testResults.map(({ name, startTime, endTime }) => ({ path: name, ms: endTime - startTime })),
  }
}

function ofPlaywright({ stats, suites, config }: JSONReport): Report {
  return {
    passed: stats.expected,
    failed: stats.unexpected + stats.flaky,
    skipped: stats.skipped,
    files: suites.map((suite) => ({ path: resolve(config.rootDir, suite.file), ms: timeOf(suite) })),
  }
}

function timeOf({ specs, suites = [] }: JSONReportSuite): number {
  const results = specs.flatMap(({ tests }) => tests).flatMap(({ results }) => results)
  return [...results.map(({ duration }) => duration), ...suites.map(timeOf)].reduce((sum, ms) => sum + ms, 0)
}
