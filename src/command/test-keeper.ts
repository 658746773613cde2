import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildSync } from 'esbuild'
import { freePort } from '../../scripts/port.js'

// For tests: keepers as processes of the program `comity`. COMITY_PROGRAM names an installed one instead.

export interface KeeperProcess {
  /** Its first line of output: the URL of a server. Empty if it ended without one. */
  readonly line: string
  readonly errors: () => string
  readonly exited: Promise<number | null>
  stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<number | null>
}

let script = process.env['COMITY_PROGRAM']

/** Bundles the program once for each process, below node_modules, where Node finds the native packages. */
function program(): string {
  if (script) return script
  const cache = fileURLToPath(new URL('../../node_modules/.cache/comity/', import.meta.url))
  mkdirSync(cache, { recursive: true })
  const folder = mkdtempSync(join(cache, 'keeper-'))
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }))
  const outfile = join(folder, 'comity.mjs')
  const entryPoints = [fileURLToPath(new URL('./bin.ts', import.meta.url))]
  const external = ['*worker-source.js']
  buildSync({ entryPoints, outfile, bundle: true, platform: 'node', format: 'esm', packages: 'external', external })
  script = outfile
  return script
}

/** The processes and files of one test. */
export class Keepers {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'comity-keeper-'))
  readonly directory: string = join(this.folder, 'rooms')
  readonly #children = new Map<ChildProcess, Promise<unknown>>()

  /** Resolves with the first line of output, or with the exit. */
  async run(...args: readonly string[]): Promise<KeeperProcess> {
    const child = spawn(process.execPath, [program(), ...args], {
      cwd: this.folder,
      env: {},
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    const exited = once(child, 'close').then(([code]) => code as number | null)
    this.#children.set(child, exited)
    let errors = ''
    child.stderr.on('data', (chunk) => {
      errors += chunk
    })
    const line = await Promise.race([once(child.stdout, 'data').then(String), exited.then(() => '')])
    const stop = (signal: NodeJS.Signals) => {
      child.kill(signal)
      return exited
    }
    return { line: line.trim(), errors: () => errors, exited, stop }
  }

  /** `comity signal --keep` on loopback, with a state file. Give it the URL of an earlier run to restart that. */
  async signal(url: string | null, ...args: readonly string[]): Promise<KeeperProcess> {
    const where = ['--host', '127.0.0.1', '--port', url ? new URL(url).port : String(await freePort())]
    return this.run('signal', ...where, '--state', join(this.folder, 'state'), '--keep', this.directory, ...args)
  }

  async dispose(): Promise<void> {
    for (const child of this.#children.keys()) child.kill('SIGKILL')
    await Promise.all(this.#children.values())
    rmSync(this.folder, { recursive: true, force: true })
  }
}
