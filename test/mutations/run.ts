/**
 * `npm run mutations`: plants each bug of `lists.ts` into a copy of the sources.
 * The core's own tests, or those that the mutant names, have to see it: `*.test.ts` by Vitest, `*.spec.ts` by Playwright in a real browser.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import { readOptions } from '../../scripts/command-line.js'
import { onlyInAllFiles } from '../parts.js'
import { isHarmful } from './harm.js'
import { lists } from './lists.js'
import type { RoomMutant } from './room-mutants.js'
import { findStale } from './stale.js'

type Verdict =
  | { readonly kind: 'caught'; readonly by: string }
  | { readonly kind: 'survived' }
  | { readonly kind: 'error'; readonly why: string }

/** What is read of the report that Vitest writes. */
interface Report {
  readonly testResults: readonly {
    readonly name: string
    readonly status: string
    readonly message: string
    readonly assertionResults: readonly { readonly title: string; readonly status: string }[]
  }[]
}

/** What is read of the report that Playwright writes. */
interface Suite {
  readonly specs?: readonly { readonly title: string; readonly ok: boolean }[]
  readonly suites?: readonly Suite[]
}

const usage = `npm run mutations                    all of them
npm run mutations -- --only vote     those whose name contains "vote"; may be repeated
npm run mutations -- --rule M3,M4    those that violate one of these rules
npm run mutations -- --of room       those of one list: ${Object.keys(lists).join(', ')}
npm run mutations -- --tenth 3       each tenth, from that one on; 3 and 13 choose the same
npm run mutations -- --stale         plants nothing, and lists those that no longer fit the sources (in a second)`

const { values } = readOptions({
  usage,
  options: {
    only: { type: 'string', multiple: true, default: [''] },
    rule: { type: 'string' },
    of: { type: 'string' },
    tenth: { type: 'string' },
    stale: { type: 'boolean', default: false },
  },
})
const root = fileURLToPath(new URL('../..', import.meta.url))
// Outside node_modules, where Node and Playwright run no TypeScript; with the process id, because two may run at once.
const copy = join(realpathSync(tmpdir()), `comity-mutations.${process.pid}`)
/** What the copy has: the tests that run in it, and all that they import. */
const copied = [
  ...['src', 'scripts', 'test', 'bench', 'demo', 'docs', 'examples'],
  ...['package.json', 'tsconfig.json', 'tsconfig.build.json', 'playwright.config.ts', 'vite.config.ts'],
]
const report = join(copy, 'report.json')
/** The tests take some ten seconds: what needs so long hangs. */
const patienceMs = 180_000

/** One worker, which stops at the first failure. */
const vitestConfig = `
import { BaseSequencer } from 'vitest/node'
import { comityWorkerSource } from './scripts/worker-bundle.js'

/**
 * The tests of one rule first, then what fills their gaps, then chaos: it finds nearly everything, and says least.
 * Among the first, the file that caught a bug last leads, because the bugs are listed by topic.
 */
class Sequencer extends BaseSequencer {
  async sort(files) {
    const rank = ({ moduleId }) => (moduleId.includes('chaos') ? 2 : moduleId.includes('gaps') ? 1 : 0)
    const catchers = JSON.parse(process.env.COMITY_CATCHERS)
    const lastCatch = ({ moduleId }) => catchers.lastIndexOf(moduleId)
    return [...files].sort((a, b) => rank(a) - rank(b) || lastCatch(b) - lastCatch(a) || (a.moduleId < b.moduleId ? -1 : 1))
  }
}

export default {
  // In jsdom, Vite resolves each import, also those of the worker's sources.
  plugins: [comityWorkerSource()],
  cacheDir: './cache',
  test: {
    include: ['{src,demo}/**/*.test.ts', 'test/{node,recipes,scenario,simulation,variables}/*.test.ts'],
    // Other runs each time: what they find today may survive tomorrow.
    exclude: ['src/raft/**/fuzz*.test.ts', ...(process.env.COMITY_TEST ? [] : ${JSON.stringify(onlyInAllFiles)})],
    setupFiles: 'test/seed.ts',
    testTimeout: 60_000,
    maxWorkers: 1,
    // Nothing in them outlives a test.
    isolate: false,
    sequence: { sequencer: Sequencer },
  },
}
`

/** Checks the types of `file` in src. A mutant that does not compile would fail every test, and show nothing. */
const tsconfigOf = (file: string) => ({
  extends: './tsconfig.json',
  // `guests` and `signaling` both declare members of `ServedRoom`, and neither imports the other.
  include: [`src/${file}`, 'src/**/*.d.ts', 'src/signaling/server/served-room.ts', 'src/guests/member/types.ts'],
})

/** The path of the test file that caught each bug so far, in order. */
const catchers: string[] = []
let child: ChildProcess | null = null
process.on('exit', () => {
  kill(child)
  rmSync(copy, { recursive: true, force: true })
})
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => process.exit(1))

process.exitCode = (await main()) ? 0 : 1

async function main(): Promise<boolean> {
  const rules = values.rule?.split(',')
  const listed = Object.entries(lists).flatMap(([name, list]) => ((values.of ?? name) === name ? list : []))
  const chosen = listed.filter(({ name, cites }, index) => {
    if (values.tenth !== undefined && index % 10 !== Number(values.tenth) % 10) return false
    return values.only.some((part) => name.includes(part)) && (!rules || cites.some((id) => rules.includes(id)))
  })
  if (chosen.length === 0) {
    console.error('no such mutant')
    return false
  }
  const stale = findStale(chosen)
  for (const sentence of stale) console.error(`STALE ${sentence}`)
  if (values.stale) {
    console.log(`${stale.length} of ${chosen.length} planted bugs are stale`)
    return stale.length === 0
  }
  layOutCopy()
  return (await judgeAll(chosen)) && stale.length === 0
}

async function judgeAll(chosen: readonly RoomMutant[]): Promise<boolean> {
  const width = Math.max(...chosen.map(({ name }) => name.length))
  const widthOfIds = Math.max(...chosen.map(({ cites }) => cites.join(' ').length))
  const sound = new Map<string, Verdict>()
  let caught = 0
  for (const mutant of chosen) {
    const tests = JSON.stringify([mutant.tests, isHarmful(mutant)])
    const before = sound.get(tests) ?? (await judge(mutant))
    sound.set(tests, before)
    if (before.kind !== 'survived') {
      console.error(
        `${mutant.name}: without the bug ${mutant.tests.files.join(' ')} does not pass: ${sentenceOf(before)}`,
      )
      continue
    }
    const start = performance.now()
    const verdict = await plant(mutant)
    if (verdict.kind === 'caught') caught++
    const seconds = ((performance.now() - start) / 1000).toFixed(1).padStart(5)
    const ids = mutant.cites.join(' ').padEnd(widthOfIds)
    console.log(`${mutant.name.padEnd(width)}  ${ids}  ${seconds} s  ${sentenceOf(verdict)}`)
  }
  console.log(`${caught} of ${chosen.length} caught`)
  return caught === chosen.length
}

async function plant(mutant: RoomMutant): Promise<Verdict> {
  const { file, find, replace } = mutant
  const path = join(copy, 'src', file)
  const source = readFileSync(path, 'utf8')
  const [before, after, ...more] = source.split(find)
  if (before === undefined || after === undefined || more.length > 0) {
    return { kind: 'error', why: `its snippet stands ${source.split(find).length - 1} times in ${file}` }
  }
  writeFileSync(path, before + replace + after)
  try {
    const tsconfig = join(copy, 'tsconfig.mutant.json')
    writeFileSync(tsconfig, JSON.stringify(tsconfigOf(file)))
    const compiled = await run('node_modules/typescript/bin/tsc', ['-p', tsconfig])
    if (compiled.code !== 0) return { kind: 'error', why: `it does not compile: ${firstLineOf(compiled.output)}` }
    return await judge(mutant)
  } finally {
    writeFileSync(path, source)
  }
}

/** With packages that are links, except for what Vite keeps of its own: the repository's may be in use. */
function layOutCopy(): void {
  const packages = join(copy, 'node_modules')
  mkdirSync(packages, { recursive: true })
  for (const name of readdirSync(join(root, 'node_modules')))
    if (name !== '.vite' && name !== '.cache') symlinkSync(join(root, 'node_modules', name), join(packages, name))
  for (const path of copied) cpSync(join(root, path), join(copy, path), { recursive: true })
  writeFileSync(join(copy, 'vitest.config.mjs'), vitestConfig)
}

/** A bug of access or lost data meets only the tests of CI. Any other meets all their settings and random runs. */
function depthOf(mutant: RoomMutant): Record<string, string> {
  return { COMITY_TEST: isHarmful(mutant) ? '' : 'full', COMITY_PART: '', COMITY_SEED: '1' }
}

/** What the mutant's tests say of the copy as it stands. */
async function judge(mutant: RoomMutant): Promise<Verdict> {
  const { files, title } = mutant.tests
  rmSync(report, { force: true })
  const [file = ''] = files
  if (file.endsWith('.spec.ts')) return judgeInBrowser(file, depthOf(mutant), title)
  const config = ['--root', copy, '--config', join(copy, 'vitest.config.mjs')]
  const args = [
    ...['run', ...config, '--bail', '1', '--reporter', 'json', '--outputFile', report],
    ...(title === undefined ? [] : ['--testNamePattern', patternOf(title)]),
    ...files,
  ]
  const env = { ...depthOf(mutant), COMITY_CATCHERS: JSON.stringify(catchers) }
  const tested = await run('node_modules/vitest/vitest.mjs', args, { env })
  if (tested.code === null) return { kind: 'error', why: `no end within ${patienceMs / 1000} s` }
  return verdictOf(tested)
}

async function judgeInBrowser(file: string, depth: Record<string, string>, title = ''): Promise<Verdict> {
  const args = ['test', file, '--grep', patternOf(title), '--max-failures', '1']
  const env = { ...depth, PLAYWRIGHT_JSON_OUTPUT_FILE: report }
  const tested = await run('node_modules/@playwright/test/cli.js', args, { cwd: copy, env })
  if (tested.code === null) return { kind: 'error', why: `no end within ${patienceMs / 1000} s` }
  let suite: Suite
  try {
    suite = JSON.parse(readFileSync(report, 'utf8')) as Suite
  } catch {
    return { kind: 'error', why: `no report: ${firstLineOf(tested.output)}` }
  }
  const specs = specsOf(suite)
  const failed = specs.find(({ ok }) => !ok)
  if (failed) return { kind: 'caught', by: `${file.replace(/^.*\/|\.ts$/g, '')}: ${failed.title}` }
  if (tested.code === 0 && specs.length > 0) return { kind: 'survived' }
  return { kind: 'error', why: `no test failed, yet: ${firstLineOf(tested.output)}` }
}

function specsOf({ specs = [], suites = [] }: Suite): NonNullable<Suite['specs']> {
  return [...specs, ...suites.flatMap(specsOf)]
}

function patternOf(title: string): string {
  return title.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')
}

function verdictOf(tested: { readonly code: number | null; readonly output: string }): Verdict {
  let results: Report['testResults']
  try {
    results = (JSON.parse(readFileSync(report, 'utf8')) as Report).testResults
  } catch {
    return { kind: 'error', why: `no report: ${firstLineOf(tested.output)}` }
  }
  for (const { name, status, message, assertionResults } of results) {
    const failed = assertionResults.find((one) => one.status === 'failed')
    const file = name.replace(/^.*[\\/]/, '').replace('.test.ts', '')
    if (failed) {
      catchers.push(name)
      return { kind: 'caught', by: `${file}: ${failed.title}` }
    }
    if (status === 'failed' && assertionResults.length === 0) {
      return { kind: 'error', why: `${file} does not load: ${firstLineOf(message)}` }
    }
  }
  const ran = results.some(({ assertionResults }) => assertionResults.some(({ status }) => status === 'passed'))
  if (tested.code === 0) return ran ? { kind: 'survived' } : { kind: 'error', why: 'each of its tests was skipped' }
  return { kind: 'error', why: `no test failed, yet: ${firstLineOf(tested.output)}` }
}

interface Run {
  readonly code: number | null
  readonly output: string
}

function run(program: string, args: readonly string[], { cwd = root, env: more = {} } = {}): Promise<Run> {
  return new Promise((resolve, reject) => {
    // Its own environment: a run inside of Vitest must not take this one for its worker.
    const { VITEST: _, ...rest } = process.env
    // Its own process group, so that its workers die with it.
    const env = { ...rest, ...more }
    const started = spawn(process.execPath, [join(cwd, program), ...args], { cwd, env, detached: true })
    const timer = setTimeout(() => kill(started), patienceMs)
    let output = ''
    const keep = (chunk: Buffer) => {
      output += chunk.toString()
    }
    started.stdout.on('data', keep)
    started.stderr.on('data', keep)
    started.on('error', reject)
    started.on('close', (code) => {
      clearTimeout(timer)
      child = null
      resolve({ code, output })
    })
    child = started
  })
}

function kill(group: ChildProcess | null): void {
  if (group?.pid === undefined) return
  try {
    process.kill(-group.pid, 'SIGKILL')
  } catch {
    // It has just ended.
  }
}

function firstLineOf(text: string): string {
  return text.split('\n').find((line) => line.trim() !== '') ?? 'nothing was said'
}

function sentenceOf(verdict: Verdict): string {
  switch (verdict.kind) {
    case 'caught':
      return verdict.by
    case 'survived':
      return 'SURVIVED'
    case 'error':
      return `ERROR ${verdict.why}`
  }
}
