import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { within } from '../signaling/test-kit.js'

// For tests: the program `comity` as a file that Node runs, and its processes.

/** What `comity signal` has printed to stderr, without the line about mailboxes that each start has. */
export function warningsIn({ stderr }: { readonly stderr: string }): string {
  return stderr.replace(/^comity signal: Mailboxes are .*\n/m, '')
}

export interface Program {
  /** For files of the test. */
  readonly folder: string
  /** Runs it in a new working folder. `launcher`: a command that starts Node, with its arguments. */
  run(
    args: readonly string[],
    environment?: Record<string, string>,
    launcher?: readonly string[],
  ): ReturnType<typeof start>
  runIn(cwd: string, args: readonly string[], environment?: Record<string, string>): ReturnType<typeof start>
  killAll(): void
  remove(): Promise<void>
}

/** `entry`: another program than `comity`. It finds the optional packages until `node_modules` is removed from its folder. */
export async function buildProgram(entry: URL = new URL('./bin.ts', import.meta.url)): Promise<Program> {
  const folder = await mkdtemp(join(tmpdir(), 'comity-command-'))
  const script = join(folder, 'comity.mjs')
  const children: ChildProcess[] = []
  await symlink(fileURLToPath(new URL('../../node_modules', import.meta.url)), join(folder, 'node_modules'), 'junction')
  await build({
    entryPoints: [fileURLToPath(entry)],
    outfile: script,
    bundle: true,
    platform: 'node',
    format: 'esm',
    // Exists only in a build: no browser worker is started here.
    external: ['*worker-source.js', 'lmdb', 'node-datachannel', 'qr', 'selfsigned'],
    // ws is CommonJS and requires Node's own modules.
    banner: { js: "const require = (await import('node:module')).createRequire(import.meta.url)" },
  })
  return {
    folder,
    run: (args, environment = {}, launcher = []) =>
      start([...launcher, process.execPath, script, ...args], environment, children, mkdtempSync(join(folder, 'cwd-'))),
    runIn: (cwd, args, environment = {}) => start([process.execPath, script, ...args], environment, children, cwd),
    killAll: () => {
      for (const child of children.splice(0)) child.kill('SIGKILL')
    },
    remove: () => rm(folder, { recursive: true, maxRetries: 5 }),
  }
}

function start(
  [command = '', ...args]: readonly string[],
  env: Record<string, string>,
  children: ChildProcess[],
  cwd: string,
) {
  const child = spawn(command, args, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] })
  children.push(child)
  const output = { stdout: '', stderr: '' }
  let onLine = () => {}
  const firstLine = new Promise<void>((resolve) => {
    onLine = resolve
  })
  child.stdout.on('data', (chunk) => {
    output.stdout += chunk
    if (output.stdout.includes('\n')) onLine()
  })
  child.stderr.on('data', (chunk) => {
    output.stderr += chunk
  })
  const exited = new Promise<number | null>((resolve) => child.on('close', (code) => resolve(code)))
  return { child, output, firstLine: () => within(firstLine, 'a line'), exited: () => within(exited, 'the exit') }
}
