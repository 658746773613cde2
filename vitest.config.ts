import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { normalizePath } from 'vite'
import { configDefaults, defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { cacheSimplePeer, simplePeerInVite } from './scripts/simple-peer-bundle.js'
import { entryAliases, root } from './scripts/tree.js'
import { comityWorkerSource } from './scripts/worker-bundle.js'
import { chosenPart, filesOutside, findTestFiles } from './test/parts.js'
import { isThorough } from './test/thorough.js'
import { findWaiting } from './test/waiting.js'

// A test that hangs ends after this, ms. A busy machine takes ten times as long as a quiet one, so it is far above what any test needs.
const testTimeout = 180_000

// The seed of all tests that use fast-check (`test/seed.ts` sets it): always the same in `npm test`, a new one in each `npm run test:all`.
if (process.env['COMITY_SEED'] === undefined) {
  process.env['COMITY_SEED'] = String(isThorough ? Math.floor(Math.random() * 2 ** 31) : 1)
  if (isThorough) console.log(`fast-check draws from COMITY_SEED=${process.env['COMITY_SEED']}`)
}

const testFiles = findTestFiles()
const library = new Map(
  testFiles
    .filter((file) => /^(src|test\/(recipes|scenario))\/.*\.test\.ts$/.test(file))
    .map((file) => [file, readFileSync(join(root, file), 'utf8')]),
)

/** The tests of the library whose text matches. */
function findTests(pattern: RegExp): string[] {
  return [...library].filter(([, text]) => pattern.test(text)).map(([file]) => file)
}

/** Tests that replace modules or spy on their exports, which only Vitest's own runner allows. */
const mocking = findTests(/\bvi\.(mock|resetModules)\(|import \* as (\w+) from '\..*vi\.spyOn\(\2,/s)
/**
 * Tests that replace globals which a module may keep. They share nothing with others, which may have loaded the real ones.
 * A new process has to optimize the simulator again, which takes seconds. So `reportError`, which each call looks up,
 * and the windows of `planVisits`, which end with their test, need none.
 */
const isolated = [
  ...findTests(/^(?!.*\bplanVisits\().*\bvi\.stubGlobal\((?!'reportError')|\buseQuickTime\(/s),
  // The files of one worker share jsdom's page.
  ...findTests(/@vitest-environment.*\bdocument\.body\b/s),
  // A full collection of garbage takes seconds in a worker that has run hundreds of files.
  'src/client/variables/collected.test.ts',
  'test/released/stored-app.test.ts',
  'test/released/stored-passes.test.ts',
]

/** Files that other projects or runners have. */
const elsewhere = /^(test\/(package|browser|examples)|examples\/(cards|gates|notes|rock-paper-scissors))\//
const unit = testFiles.filter((file) => !elsewhere.test(file) && !mocking.includes(file) && !isolated.includes(file))
const waiting = findWaiting(unit)

const inJsdom = findTests(/@vitest-environment jsdom/).map((file) => normalizePath(join(root, file)))

/** The settings of a project in which Node loads `src` and the random runs, except for tests and their helpers: see `test/native.ts`. */
const native = {
  setupFiles: ['test/native.ts'],
  env: { COMITY_SIMPLE_PEER: await cacheSimplePeer() },
  server: {
    deps: {
      external: [
        new RegExp(`^${normalizePath(join(root, 'src')).replace(/\W/g, '\\$&')}(?!.*/test-)/.*(?<!\\.test)\\.ts$`),
        /\/test\/simulation\/((checkers|doubles|faults|linearizability|nights|users)\/[\w-]+|index|plan|run)\.ts$/,
      ],
    },
  },
}

const part = chosenPart()
const cores = availableParallelism()
/** One worker more than cores uses the time in which a test waits. Vitest runs its groups one after another. */
const inRealTime = (groupOrder: number) => ({ maxWorkers: cores + 1, sequence: { groupOrder } })

/** Vitest starts the largest files first. These are small and take longest, so one would end up running alone. */
const longFiles =
  /\/(package\/(team|cloudflare|cards|gaps|git)|simulation\/(simulation|planted|days\/days-\d)|node\/heap)\.test\.ts$/

class LongFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    // The files in jsdom follow each other, since a change of the environment ends a worker.
    const rank = ({ moduleId }: TestSpecification): number =>
      longFiles.test(moduleId) ? 0 : inJsdom.includes(moduleId) ? 1 : 2
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b))
  }
}

export default defineConfig({
  plugins: [comityWorkerSource(), simplePeerInVite],
  test: {
    maxWorkers: cores,
    // On a shared server, a module that one project leaves to Node can be left to Node in `mocking` too.
    sharedViteServer: false,
    // The simulator makes many short-lived objects. With four times Node 20's young generation, fewer of them get copied.
    execArgv: ['--max-semi-space-size=64'],
    sequence: { sequencer: LongFirst },
    // A list, so that a project adds to it. A project's string would replace a string.
    setupFiles: ['test/seed.ts'],
    hookTimeout: testTimeout,
    // On a busy machine a socket or a disk can need more than the default of one second.
    expect: { poll: { timeout: 30_000 } },
    // Each project adds its own to these.
    exclude: [...configDefaults.exclude, ...filesOutside(part)],
    projects: [
      {
        extends: true,
        test: {
          ...native,
          name: 'unit',
          include: unit.filter((file) => !waiting.includes(file)),
          testTimeout,
          // Test files of one worker share their modules: each is loaded and compiled once.
          isolate: false,
        },
      },
      {
        extends: true,
        test: { ...native, ...inRealTime(1), name: 'waiting', include: waiting, testTimeout, isolate: false },
      },
      {
        extends: true,
        test: { ...native, ...inRealTime(1), name: 'isolated', include: isolated, exclude: mocking, testTimeout },
      },
      { extends: true, test: { ...inRealTime(1), name: 'mocking', include: mocking, testTimeout } },
      {
        extends: true,
        resolve: { alias: entryAliases },
        test: {
          ...native,
          name: 'notes',
          include: [
            'test/examples/*.test.{ts,tsx}',
            'examples/notes/src/*.test.tsx',
            'examples/cards/src/*.test.ts',
            'examples/{gates,rock-paper-scissors}/*.test.ts',
          ],
          environment: 'jsdom',
          testTimeout,
        },
      },
      {
        // What users get: the packed tarball in their bundlers, in a real browser.
        extends: true,
        test: {
          name: 'package',
          include: ['test/package/**/*.test.ts'],
          globalSetup: 'test/package/setup.ts',
          testTimeout,
          hookTimeout: testTimeout,
          ...inRealTime(2),
        },
      },
    ],
  },
})
