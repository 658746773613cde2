/** The starter without a download. `test/tools/starter.ts` installs it as a user does. */
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { expect, inject } from 'vitest'
import { withLock } from '../../scripts/lock.js'
import { root } from '../../scripts/tree.js'
import { pack } from '../tools/pack.js'
import { Project, plainEnvironment } from '../tools/project.js'

/** Runs `comity create` of `consumer` while npm is offline. The app then gets its own tarball, and this repository's tools. */
export async function createOffline(consumer: Project, app: Project, ...flags: string[]): Promise<void> {
  writeApp(consumer, app, flags)
  await addPackages(app)
}

/** Makes `app` a React starter of its own. `comity create --react` runs once for all files of a test run. */
export async function copyReactStarter(app: Project): Promise<void> {
  const original = join(inject('sharedFolder'), 'react-starter')
  await withLock(`${original}.lock`, async () => {
    if (existsSync(original)) return
    const [maker, made] = [new Project(), new Project()]
    try {
      await maker.install((await pack(maker.folder)).tarball)
      writeApp(maker, made, ['--react'])
      renameSync(made.folder, original)
    } finally {
      await Promise.all([maker.remove(), made.remove()])
    }
  })
  rmSync(app.folder, { recursive: true })
  cpSync(original, app.folder, { recursive: true })
  await addPackages(app)
}

function writeApp(consumer: Project, app: Project, flags: readonly string[]): void {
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
}

async function addPackages(app: Project): Promise<void> {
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
  linkTools(app)
}

/** The script of the app's `comity`. An offline app has the `.bin` of this repository, where npx does not find it. */
export function comityOf(app: Project): string {
  return join(app.folder, 'node_modules/comity', JSON.parse(app.read('node_modules/comity/package.json')).bin.comity)
}

/** Gives `app` the packages of this repository. */
export function linkTools(app: Project): void {
  for (const name of readdirSync(join(root, 'node_modules'))) {
    if (name === '.bin' || !name.startsWith('.'))
      symlinkSync(join(root, 'node_modules', name), join(app.folder, 'node_modules', name), 'junction')
  }
}
