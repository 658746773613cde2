import { readdirSync, readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { normalizePath } from 'vite'
import { configDefaults, defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { cacheSimplePeer, simplePeerInVite } from './scripts/simple-peer-bundle.js'
import { entryAliases, root } from './scripts/tree.js'
import { comityWorkerSource } from './scripts/worker-bundle.js'
import { chosenPart, filesOutside } from './test/parts.js'
import { isThorough } from './test/thorough.js'

// A test that hangs ends after this, ms. A busy machine takes ten times as long as a quiet one, so it is far above what any test needs.
const testTimeout = 180_000

// The seed of all tests that use fast-check (`test/seed.ts` sets it): always the same in `npm test`, a new one in each `npm run test:all`.
if (process.env['COMITY_SEED'] === undefined) {
  process.env['COMITY_SEED'] = String(isThorough ? Math.floor(Math.random() * 2 ** 31) : 1)
  if (isThorough) console.log(`fast-check draws from COMITY_SEED=${process.env['COMITY_SEED']}`)
}

/** The tests of the library whose text matches. */
function findTests(pattern: RegExp): string[] {
  const files = ['src', 'test/recipes', 'test/scenario'].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) => `${folder}/${file}`),
  )
  const tests = files.filter((file) => file.endsWith('.test.ts')).map((file) => file.replaceAll('\\', '/'))
  return tests.filter((file) => pattern.test(readFileSync(join(root, file), 'utf8')))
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
/**
 * One worker more than cores uses the time in which a test waits for a socket, a disk or a process. In `npm test` the
 * package test uses that time.
 */
const unitWorkers = part === 'main' ? cores : cores + 1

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
    maxWorkers: unitWorkers,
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
          include: ['{src,demo,bench,examples}/**/*.test.ts', 'test/**/*.test.ts'],
          exclude: [
            'test/{package,browser,examples}/**',
            'examples/{cards,gates,rock-paper-scissors}/**',
            ...mocking,
            ...isolated,
          ],
          testTimeout,
          // Test files of one worker share their modules: each is loaded and compiled once.
          isolate: false,
        },
      },
      { extends: true, test: { ...native, name: 'isolated', include: isolated, exclude: mocking, testTimeout } },
      { extends: true, test: { name: 'mocking', include: mocking, testTimeout } },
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
          // A browser often waits for a lease or a server. Vitest wants a group of its own for another number of workers.
          maxWorkers: cores + 1,
          sequence: { groupOrder: 1 },
        },
      },
    ],
  },
})
