/** Keeps the tables of errors in docs/reference/errors-and-limits.md complete for every entry of the package. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { root } from '../../scripts/tree.js'
import * as comity from '../../src/index.js'
import { codeIn, docPages, tableOf } from './blocks.js'

type ErrorClass = new (...parts: unknown[]) => Error

const page = 'docs/reference/errors-and-limits.md'
const heading = 'Errors of other entries'
/** The errors of JavaScript and of browsers that the manual names. */
const platformErrors = ['AbortError', 'RangeError', 'TimeoutError', 'TypeError']

const read = (file: string): string => readFileSync(join(root, file), 'utf8')

/** The folders of the entries other than `comity`. The worker's entry is a script, and exports nothing. */
function otherEntries(): string[] {
  const { exports } = JSON.parse(read('package.json')) as { exports: Record<string, unknown> }
  const paths = Object.keys(exports).filter((path) => !['.', './worker', './package.json'].includes(path))
  return paths.map((path) => path.slice('./'.length))
}

/** The error classes that an entry exports and `comity` does not, as the rows that they need. */
async function rowsOf(entry: string): Promise<object[]> {
  const exported = Object.values<unknown>(await import(join(root, 'src', entry, 'index.ts')))
  const own = exported.filter((one) => !Object.values<unknown>(comity).includes(one))
  const classes = own.filter((one) => typeof one === 'function' && one.prototype instanceof Error) as ErrorClass[]
  return classes.map((Class) => {
    // Each constructor takes an empty array for any of its arguments.
    const error: Partial<comity.ComityError> = new Class([], [], [])
    const { name, code, retryable: _retryable, outcomeUnknown: _unknown, ...fields } = error
    return { name, entry: `comity/${entry}`, code, fields: Object.keys(fields) }
  })
}

it('has each error class that another entry exports, with its entry, code and fields', async () => {
  const exported = (await Promise.all(otherEntries().map(rowsOf))).flat()
  expect(exported).not.toEqual([])
  const rows = tableOf(page, heading).flatMap(([name, entries, code, fields]) =>
    codeIn(entries).map((entry) => ({ name: codeIn(name)[0], entry, code: codeIn(code)[0], fields: codeIn(fields) })),
  )
  expect(new Set(rows)).toEqual(new Set(exported))
})

it('has each error that a page of the manual names, also one that no entry exports', () => {
  const listed = ['Errors', heading].flatMap((one) => tableOf(page, one)).flatMap(([name]) => codeIn(name))
  const named = new Set(docPages().flatMap((one) => read(one).match(/(?<=`)[A-Z]\w+Error\b/g) ?? []))
  expect(named).toContain('NoQuorumError')
  expect([...named].filter((name) => ![...listed, ...platformErrors].includes(name))).toEqual([])
})
