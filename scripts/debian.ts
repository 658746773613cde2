/** Installs the browsers and the Redis of the tests from Debian's packages. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync } from 'node:fs'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'

/** How long one call of apt-get may take, ms: enough for 200 MB over a slow line. */
const callTimeout = 900_000

/** The pause between two tries while another process has apt's lock, ms. A try costs about as much. */
const lockPause = 1_000

/** How often to try for the lock: ten minutes at least, which outlasts the upgrades after a machine's first boot. */
const lockTries = 600

export interface Apt {
  /** Runs apt-get. Returns null if it succeeded, or else its error output. */
  run(args: readonly string[]): string | null
  /** Waits before the next try for the lock. */
  pause(): Promise<void>
  log(line: string): void
}

const systemApt: Apt = {
  run(args) {
    const { status, signal, stderr, error } = spawnSync('apt-get', args, {
      stdio: ['ignore', 'ignore', 'pipe'],
      encoding: 'utf8',
      timeout: callTimeout,
      // In English, because a held lock is recognized by its message.
      env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive', LC_ALL: 'C' },
    })
    return status === 0 ? null : `${stderr ?? ''}${error?.message ?? `apt-get ended with ${status ?? signal}`}`
  },
  pause: () => sleep(lockPause),
  log: console.log,
}

/** Whether this process is root on a system with apt. */
export function canInstallPackages(): boolean {
  return process.getuid?.() === 0 && existsSync('/usr/bin/apt-get')
}

/** Installs the packages, and waits while another process uses apt. If that fails, it prints apt's errors and returns false. */
export async function installPackages(packages: readonly string[], apt: Apt = systemApt): Promise<boolean> {
  const install = ['install', '-y', '--no-install-recommends', ...packages]
  // Without the package lists, or with old ones, the first try fails.
  let error = await runWhenFree(apt, install)
  if (error !== null && !isLocked(error)) {
    // One source that is down fails the update, although the others may have the packages.
    const updateError = await runWhenFree(apt, ['update'])
    if (updateError !== null) apt.log(updateError)
    error = await runWhenFree(apt, install)
  }
  if (error !== null) apt.log(error)
  return error === null
}

/** Installs the libraries of a package, and unpacks the package itself into `folder`, so that it starts no service. */
export async function unpackPackage(name: string, folder: string): Promise<void> {
  mkdirSync(folder, { recursive: true })
  const download = (): boolean => spawnSync('apt-get', ['download', name], { cwd: folder }).status === 0
  // Without the package lists, or with old ones, the first try fails.
  if (!download()) {
    await runWhenFree(systemApt, ['update'])
    if (!download()) return
  }
  const { stdout } = spawnSync('apt-cache', ['depends', name], { encoding: 'utf8', env: { LC_ALL: 'C' } })
  const libraries = [...(stdout ?? '').matchAll(/^ +Depends: (z?lib\S+)$/gm)].flatMap(([, library]) => library ?? [])
  await installPackages(['--no-upgrade', ...libraries])
  for (const file of readdirSync(folder))
    if (file.endsWith('.deb')) spawnSync('dpkg', ['-x', file, '.'], { cwd: folder })
}

/** Apt's own option, `DPkg::Lock::Timeout`, does not cover the locks of the lists and of the downloads. */
async function runWhenFree(apt: Apt, args: readonly string[]): Promise<string | null> {
  apt.log(`apt-get ${args.join(' ')}`)
  for (let tries = 1; ; tries++) {
    const error = apt.run(args)
    if (error === null || !isLocked(error) || tries === lockTries) return error
    if (tries === 1) apt.log(`waiting for the package manager: ${error.split('\n').find(isLocked)}`)
    await apt.pause()
  }
}

function isLocked(error: string): boolean {
  return error.includes('Could not get lock')
}
