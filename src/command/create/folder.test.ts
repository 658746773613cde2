/** Which folders `comity create` takes for empty. npm does not run. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { expect, it, vi } from 'vitest'
import { temporaryPath } from '../../storage/lmdb/test-directories.js'
import { create } from './create.js'

vi.mock('./npm.js')
vi.mock('./trial.js')
vi.mock('./own-package.js', async (original) => ({ ...(await original()), packInto: () => 'comity.tgz' }))
vi.spyOn(process.stdout, 'write').mockReturnValue(true)

function folderWith(...files: string[]): string {
  const folder = temporaryPath()
  for (const file of files) {
    mkdirSync(dirname(join(folder, file)), { recursive: true })
    writeFileSync(join(folder, file), 'mine')
  }
  return folder
}

it.each(['.git/HEAD', '.git', '.DS_Store', '.vscode/settings.json'])('writes the app beside %s', async (file) => {
  const folder = folderWith(file)
  await create([folder])
  expect(readFileSync(join(folder, 'package.json'), 'utf8')).toContain('vendor/comity.tgz')
  expect(readFileSync(join(folder, file), 'utf8')).toBe('mine')
})

it.each(['app', 'a'.repeat(80)])('gives two Cloudflare apps in folders %s a Worker each', async (name) => {
  const workers = new Set<string>()
  for (const folder of [join(temporaryPath(), name), join(temporaryPath(), name)]) {
    await create([folder, '--cloudflare'])
    workers.add(JSON.parse(readFileSync(join(folder, 'wrangler.jsonc'), 'utf8')).name)
  }
  expect(workers.size).toBe(2)
  for (const worker of workers) expect(worker).toMatch(/^(?=.{1,54}$)a[ap]+-[\da-z]+$/)
})

it('names the file for which it refuses a repository, and keeps that file', async () => {
  const folder = folderWith('.git/HEAD', '.gitignore')
  await expect(create([folder])).rejects.toThrow('is not empty, since it has ".gitignore"')
  expect(readFileSync(join(folder, '.gitignore'), 'utf8')).toBe('mine')
})
