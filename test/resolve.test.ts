import { spawnSync } from 'node:child_process'
import process from 'node:process'
import { expect, it } from 'vitest'
import { resolveFlag, root } from '../scripts/tree.js'

const run = (file: string) => spawnSync(process.execPath, [resolveFlag, file], { cwd: root, encoding: 'utf8' })

it('runs a program that imports sources by the ending .js, without a warning', () => {
  const { status, stdout, stderr } = run('examples/raft-groups/main.ts')
  expect(stderr).toBe('')
  expect(stdout).not.toBe('')
  expect(status).toBe(0)
})

it('finds the source of an entry of the package', () => {
  expect(run('examples/training/worker.ts').stderr).toMatch(/^usage: /)
})
