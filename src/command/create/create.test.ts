import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { temporaryPath } from '../../storage/lmdb/test-directories.js'
import { create } from './create.js'
import { manifestOf } from './manifest.js'

it('refuses a folder that is not empty, a file and wrong arguments, and writes nothing', async () => {
  const folder = temporaryPath()
  const [file, app] = [join(folder, '.mine'), join(folder, 'app')]
  writeFileSync(file, '')
  for (const [args, words] of [
    [[folder], 'is not empty'],
    [[`${app}/..`], 'is not empty'],
    [[file], 'is a file'],
    [[], 'expected one folder'],
    [[''], 'expected one folder'],
    [[app, 'react'], 'expected one folder'],
    [[app, '--team', '--cloudflare'], 'does not go with --team'],
    [[app, '--vue'], "Unknown option '--vue'"],
  ] as const)
    await expect(create(args)).rejects.toMatchObject({ name: 'UsageError', message: expect.stringContaining(words) })
  expect(readdirSync(folder)).toEqual(['.mine'])
})

it.each([
  ['my-app', 'my-app'],
  ['_My "App" 2', 'my-app-2'],
  ['会议', 'app'],
])('gives the app in %s a name that npm accepts, and a version for each package', (folder, name) => {
  for (const template of ['plain', 'react', 'team'] as const) {
    const manifest = manifestOf(folder, template, 'vendor/comity.tgz')
    expect(manifest).toMatchObject({ name, dependencies: { comity: 'file:vendor/comity.tgz' } })
    expect(JSON.stringify(manifest)).not.toMatch(/\^\D/)
  }
})
