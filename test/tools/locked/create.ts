/**
 * `comity create` with a committed lock file, so that no new release in the registry can fail CI. The tarball of Comity
 * is today's. `npm run test:tools` installs without a lock file, as users do. Needs a POSIX shell and a built `dist`.
 */
import { execFile } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import process from 'node:process'
import { promisify } from 'node:util'
import { root } from '../../../scripts/tree.js'
import { pack } from '../pack.js'
import { type Project, plainEnvironment } from '../project.js'
import { findDifferences, type Lock, toCommit, toInstall } from './lock.js'

const flagsOf = { team: ['--team'], cloudflare: ['--react', '--cloudflare'] } as const

/** The command wants an empty folder. So this stands before npm, and brings the lock file just before the install. */
const npmWithLock = `#!/bin/sh
PATH="\${PATH#*:}"
if [ "$1" = install ]; then cp "$COMITY_LOCK_FILE" package-lock.json || exit; fi
exec npm "$@"
`

const readJson = (...path: string[]) => JSON.parse(readFileSync(join(...path), 'utf8'))

/**
 * Makes the app in `folder` with the packed package's command. Rejects if its `package.json` and the lock file disagree.
 * With COMITY_RENEW_LOCK it installs the latest packages, and writes the lock file.
 */
export async function createLocked(maker: Project, app: keyof typeof flagsOf, folder: string): Promise<void> {
  const file = `test/tools/locked/${app}/package-lock.json`
  const command = await unpackCommand(maker)
  const create = (env: NodeJS.ProcessEnv) =>
    promisify(execFile)(process.execPath, [command, 'create', folder, ...flagsOf[app]], {
      env: { ...plainEnvironment(), npm_config_ignore_scripts: 'true', ...env },
    })
  if (process.env['COMITY_RENEW_LOCK']) {
    await create({})
    return writeFileSync(
      join(root, file),
      `${JSON.stringify(toCommit(readJson(folder, 'package-lock.json')), null, 2)}\n`,
    )
  }

  const lock: Lock = readJson(root, file)
  const comity = readJson(root, 'package.json')
  const bin = join(maker.folder, 'bin')
  maker.write('bin/lock.json', JSON.stringify(toInstall(lock, comity.version)))
  writeFileSync(join(bin, 'npm'), npmWithLock, { mode: 0o755 })
  const [created] = await Promise.allSettled([
    create({
      PATH: `${bin}${delimiter}${process.env['PATH']}`,
      COMITY_LOCK_FILE: join(bin, 'lock.json'),
      npm_config_prefer_offline: 'true',
    }),
  ])
  const isWritten = existsSync(join(folder, 'package.json'))
  const differences = isWritten ? findDifferences(lock, readJson(folder, 'package.json'), comity) : []
  if (differences.length > 0)
    throw new Error(
      `The starter's package.json and ${file} disagree:\n${differences.join('\n')}\n` +
        `Renew the lock file: COMITY_RENEW_LOCK=1 npm run test:package -- ${app}`,
    )
  if (created.status === 'rejected') throw created.reason
}

/** Returns the path of the packed command, which gets its dependencies from this repository. */
async function unpackCommand(maker: Project): Promise<string> {
  const folder = join(maker.folder, 'unpacked')
  mkdirSync(folder)
  await maker.run('tar', '-xzf', (await pack(maker.folder)).tarball, '-C', folder)
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
  return join(folder, 'package', readJson(folder, 'package/package.json').bin.comity)
}
