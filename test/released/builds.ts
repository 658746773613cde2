/** Builds earlier releases from the repository's history, each with its own build script and the packages that are installed now. */

import { execFile, spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { cp, mkdtemp, readFile, realpath, rename, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { promisify } from 'node:util'
import { withLock } from '../../scripts/lock.js'
import { npmCommand } from '../../scripts/processes.js'
import { root } from '../../scripts/tree.js'
import { isThorough } from '../thorough.js'

const run = promisify(execFile)

/**
 * By commit, since a clone may lack the tags. `machineVersion`: the highest one that the release can apply. `wire`: the
 * newest protocol version that it speaks.
 */
export const releases = {
  '0.1.0': { commit: 'd51882b6041db68de37746f6750a97c58701c2ec', machineVersion: 2, wire: 3 },
  '0.2.0': { commit: '5cc2781965f695c9ffab6730bb877e680b831ce3', machineVersion: 3, wire: 4 },
  '0.3.0': { commit: 'a9f63b730c3a3873e3967246831a4fdcf23de9c5', machineVersion: 4, wire: 5 },
  '0.4.0': { commit: '7acf4540aa0dfe083f697e5c2ce4183929bd8d32', machineVersion: 5, wire: 6 },
  '0.5.0': { commit: 'dba39a7fe6d48ceae9861fa80b432eda77d775c2', machineVersion: 6, wire: 7 },
  '0.6.0': { commit: 'f34aeffb65420ab824e6d1ab063b6b6abd697838', machineVersion: 6, wire: 7 },
  '0.7.0': { commit: '17bdf35c9ba886502d20636721ce6c888b1f7eb0', machineVersion: 6, wire: 7 },
  '0.8.0': { commit: '3431cf3b7120042f973a85aac5053e0262ff91be', machineVersion: 6, wire: 7 },
  '0.9.0': { commit: 'd673b514e9815f9fe0d87ca3303aec079a10b2f0', machineVersion: 7, wire: 7 },
  '0.10.0': { commit: 'c3dbe2c442d4519638e74e648a111ec3670b51fb', machineVersion: 7, wire: 7 },
  '0.11.0': { commit: 'f41d03ae7c16807640795ef96f08c59c67c2bbd0', machineVersion: 7, wire: 7 },
  '0.12.0': { commit: 'b6e99acb404f060b176bd11632841f239850347d', machineVersion: 7, wire: 7 },
  '0.13.0': { commit: 'fbef7891879406060a01be3a4dd0480a07e8f539', machineVersion: 8, wire: 7 },
  '0.14.0': { commit: '81a6370a57fdd8c1232d914931170541eab8fd6d', machineVersion: 8, wire: 7 },
  '0.15.0': { commit: '6a139a4eb4b55db59fb37e40815c1edc75ffcab6', machineVersion: 8, wire: 7 },
  '0.16.0': { commit: 'e1400803f848d470cf9c1d4b7f9b4935c049acd5', machineVersion: 9, wire: 7 },
  '0.17.0': { commit: 'f806b4cefa1df4752136c6a232dace749c7c2043', machineVersion: 10, wire: 7 },
} as const

export type Release = keyof typeof releases

export const releaseNames = Object.keys(releases) as readonly Release[]

export const previousRelease = releaseNames.at(-1) as Release

/** The oldest release that the handshake cannot tell from the previous one. Peers before it are refused. */
export const oldestLive: Release = '0.17.0'

/** The releases from this one on, the oldest first. */
export function releasesFrom(first: Release): Release[] {
  return releaseNames.slice(releaseNames.indexOf(first))
}

/** For a slow test that repeats for each release: it runs the previous one, and the others only in `npm run test:all`. */
export function isDue(release: Release): boolean {
  return isThorough || release === previousRelease
}

/** Whether the release is older than the other one. Null stands for today's code. */
export function isBefore(release: Release | null, other: Release): boolean {
  return release !== null && releaseNames.indexOf(release) < releaseNames.indexOf(other)
}

/** False in a shallow clone, in an archive of the sources, and without git. */
export function isInHistory(release: Release): boolean {
  return spawnSync('git', ['cat-file', '-e', releases[release].commit], { cwd: root }).status === 0
}

/** Writes the files of the release into that folder, which must exist. */
export async function checkOut(release: Release, folder: string): Promise<void> {
  // An index of its own leaves that of the checkout alone.
  const options = { cwd: root, env: { ...process.env, GIT_INDEX_FILE: join(folder, 'index') } }
  await run('git', ['read-tree', releases[release].commit], options)
  await run('git', ['checkout-index', '--all', `--prefix=${folder}/`], options)
}

/** Outlives `npm ci`. Git, the linters and Vitest's runner all pass over a folder with this name. */
const cache = join(root, '.cache/node_modules')

/** Resolves with the path of the release's `dist` folder, which is cached until the lock file changes. */
export async function buildRelease(release: Release): Promise<string> {
  const builds = join(cache, releases[release].commit)
  const dist = join(builds, hash('sha1', await readFile(join(root, 'package-lock.json'))))
  if (!existsSync(dist)) await withLock(`${builds}.lock`, () => buildInto(dist, release))
  return dist
}

async function buildInto(dist: string, release: Release): Promise<void> {
  if (existsSync(dist)) return
  await rm(dirname(dist), { recursive: true, force: true })
  // Outside node_modules, where the compiler would take the sources for a library.
  const folder = await realpath(await mkdtemp(join(tmpdir(), 'comity-release-')))
  const partial = `${dist}.${process.pid}`
  try {
    await checkOut(release, folder)
    await symlink(join(root, 'node_modules'), join(folder, 'node_modules'), 'junction')
    // A release does not fit the types of later packages.
    const config = join(folder, 'tsconfig.build.json')
    await writeFile(config, (await readFile(config, 'utf8')).replace('"compilerOptions": {', '$& "noCheck": true,'))
    await run(...npmCommand(['run', 'build', '--', '--unchecked']), { cwd: folder })
    await cp(join(folder, 'dist'), partial, { recursive: true })
    // Two processes can take over the lock of a killed one at once.
    if (!existsSync(dist)) await rename(partial, dist)
  } finally {
    for (const path of [folder, partial]) await rm(path, { recursive: true, force: true })
  }
}
