/**
 * The Node for the unit stage of `npm run test:more`. Node 24 runs the simulator faster than Node 20, and has the
 * `node:sqlite` that the tests of released Durable Object tables need.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, symlinkSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import process from 'node:process'
import { removeTree } from '../src/command/trees.js'

/** The major version to install. It has long-term support. */
const major = 24
/** An install that takes longer is given up, ms. From a near mirror it takes a few seconds. */
const installWithin = 180_000

export interface ChosenNode {
  /** Added to the environment of the stage. It is empty for the machine's Node. */
  readonly env: Readonly<Record<string, string>>
  /** Says which Node the stage gets, and why. */
  readonly line: string
}

/** Installs Node 24 from conda-forge into `folder`, unless it is there already or the machine's Node is as new. */
export function chooseFastNode(
  folder: string,
  { PATH = '' }: NodeJS.ProcessEnv = process.env,
  machineVersion: string = process.versions.node,
): ChosenNode {
  const machine = `The unit tests run on this machine's Node ${machineVersion}`
  if (Number.parseInt(machineVersion, 10) >= major) return { env: {}, line: `${machine}.` }
  // This folder has only `node`. The package's own `bin` would also replace the machine's npm and openssl.
  const bin = join(folder, 'bin')
  const failure = versionIn(bin) ? null : install(folder, PATH)
  const version = versionIn(bin)
  if (!version)
    return { env: {}, line: `${machine}, since ${failure ?? `the installed Node ${major} does not start`}.` }
  return { env: { PATH: `${bin}${delimiter}${PATH}` }, line: `The unit tests run on Node ${version} from conda-forge.` }
}

function versionIn(bin: string): string | undefined {
  return spawnSync(join(bin, 'node'), ['--version'], { encoding: 'utf8' }).stdout?.match(/^v(\S+)/)?.[1]
}

/** Returns why it has failed, or null. The link comes last, so an install that was cut off is not used. */
function install(folder: string, PATH: string): string | null {
  if (process.platform === 'win32') return `Node ${major} is not installed for them on Windows`
  const prefix = join(folder, 'conda')
  removeTree(folder)
  const args = ['create', '-y', '-q', '-p', prefix, '--override-channels', '-c', 'conda-forge', `nodejs=${major}`]
  const options = { env: { ...process.env, PATH }, encoding: 'utf8', timeout: installWithin } as const
  const { error, status, stderr } = spawnSync('micromamba', args, options)
  if (error && 'code' in error && error.code === 'ENOENT') return `Node ${major} needs micromamba, which is not in PATH`
  if (status !== 0)
    return `micromamba did not install Node ${major}: ${error?.message ?? stderr.trim().split('\n').at(-1)}`
  mkdirSync(join(folder, 'bin'), { recursive: true })
  symlinkSync('../conda/bin/node', join(folder, 'bin/node'))
  return null
}
