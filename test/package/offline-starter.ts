/** The starter without a download. `test/tools/starter.ts` installs it as a user does. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { expect } from 'vitest'
import { root } from '../../scripts/tree.js'
import { type Project, plainEnvironment } from '../tools/project.js'

/** Runs `comity create` of `consumer` while npm is offline. The app then gets its own tarball, and this repository's tools. */
export async function createOffline(consumer: Project, app: Project, ...flags: string[]): Promise<void> {
  rmSync(app.folder, { recursive: true })
  const env = {
    ...plainEnvironment(),
    npm_config_offline: 'true',
    npm_config_cache: join(consumer.folder, '.no-cache'),
  }
  const made = spawnSync(process.execPath, [consumer.own('comity'), 'create', app.folder, ...flags], {
    env,
    encoding: 'utf8',
  })
  expect(made).toMatchObject({ status: 1, stderr: expect.stringContaining('The app is written: run npm install') })

  const { dependencies } = JSON.parse(app.read('package.json'))
  expect(dependencies.comity).toMatch(/^file:vendor\/comity-.*\.tgz$/)
  mkdirSync(join(app.folder, 'node_modules/comity'), { recursive: true })
  await app.run(
    'tar',
    '-xzf',
    dependencies.comity.slice('file:'.length),
    '--strip-components=1',
    '-C',
    'node_modules/comity',
  )
  for (const name of readdirSync(join(root, 'node_modules'))) {
    if (name === '.bin' || !name.startsWith('.'))
      symlinkSync(join(root, 'node_modules', name), join(app.folder, 'node_modules', name), 'junction')
  }
}
