import { execFile } from 'node:child_process'
import process from 'node:process'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { resolveFlag, root } from '../../scripts/tree.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { isThorough } from '../thorough.js'

it('a room that has closed leaves less than 10 KB in the heap', { timeout: 1_800_000 }, async () => {
  // Without compilers and their feedback the heap has only the program's data after a few rounds.
  const flags = ['--expose-gc', '--no-opt', '--no-maglev', '--no-flush-bytecode', '--no-lazy-feedback-allocation']
  const program = [resolveFlag, 'test/node/heap.ts', temporaryPath(), isThorough ? '300' : '20']
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, ...program], { cwd: root })
  const growth = Object.entries<number>(JSON.parse(stdout))
  expect(growth).toHaveLength(3)
  expect(growth.filter(([, bytes]) => bytes >= 10_000)).toEqual([])
})
