import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import process from 'node:process'
import { expect, it } from 'vitest'
import { beginStamp, isBuilt } from '../scripts/build-stamp.js'
import { withLock } from '../scripts/lock.js'
import { temporaryPath } from '../src/storage/lmdb/test-directories.js'

it('a build is stale after a change of a source or of dist, also one during the build', () => {
  const root = temporaryPath()
  for (const folder of ['src', 'dist']) mkdirSync(join(root, folder))
  const write = (path: string) => () => writeFileSync(join(root, path), path)
  const isBuiltAfter = (change: () => void) => {
    beginStamp(root)()
    change()
    return isBuilt(root)
  }
  expect(isBuilt(root)).toBe(false)
  expect(isBuiltAfter(write('src/a.test.ts'))).toBe(true)
  for (const path of ['src/a.ts', 'package.json', 'dist/a.js']) expect(isBuiltAfter(write(path)), path).toBe(false)
  expect(isBuiltAfter(() => rmSync(join(root, 'dist/a.js')))).toBe(false)
  const stamp = beginStamp(root)
  write('src/b.ts')()
  stamp()
  expect(isBuilt(root)).toBe(false)
})

it('a checked build counts as an unchecked one, but not the reverse', () => {
  const root = temporaryPath()
  const kinds = () => [isBuilt(root, 'checked'), isBuilt(root, 'unchecked')]
  beginStamp(root, 'unchecked')()
  expect(kinds()).toEqual([false, true])
  writeFileSync(join(root, 'package.json'), '{}')
  expect(kinds()).toEqual([false, false])
  beginStamp(root, 'checked')()
  expect(kinds()).toEqual([true, true])
})

it('two callers under one lock build once', async () => {
  const built = join(temporaryPath(), 'built')
  let builds = 0
  const build = async () => void (await stat(built).catch(() => writeFile(built, String(++builds))))
  await Promise.all([withLock(`${built}.lock`, build), withLock(`${built}.lock`, build)])
  expect(builds).toBe(1)
})

it('the lock of a dead process is taken over, and a failed build frees it', async () => {
  const lock = join(temporaryPath(), 'lock')
  writeFileSync(lock, String(spawnSync(process.execPath, ['--version']).pid))
  await expect(withLock(lock, () => Promise.reject(new Error('failed')))).rejects.toThrow('failed')
  expect(existsSync(lock)).toBe(false)
})
