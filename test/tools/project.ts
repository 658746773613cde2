/** A user's project in a temporary folder: it has Comity from npm or git, a page that uses it, and knows nothing of this repository. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { tmpdir } from 'node:os'
import { basename, dirname, extname, join } from 'node:path'
import process from 'node:process'
import { freePort } from '../../scripts/port.js'
import { killGroup, npmCommand } from '../../scripts/processes.js'
import { root } from '../../scripts/tree.js'

export interface Output {
  readonly status: number | null
  readonly stdout: string
  /** All that the program said, on both streams. */
  readonly text: string
}

/** How long a program may take, ms: npm and a first build on a busy machine. */
const programWithin = 300_000
/** How long a development server may take until it answers, ms. */
const serverWithin = 60_000

/** A program that this repository has installed, such as the newest Vite. */
export function ours(name: string): string {
  return programOf(root, name)
}

/** The file behind `node_modules/.bin/NAME`. On Windows that is a batch file, which needs a shell. */
function programOf(folder: string, name: string): string {
  const { packages } = JSON.parse(readFileSync(join(folder, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { bin?: Record<string, string> }>
  }
  for (const [path, { bin }] of Object.entries(packages)) {
    const file = bin?.[name]
    if (file !== undefined && path.lastIndexOf('node_modules/') === 0) return join(folder, path, file)
  }
  throw new Error(`no package in ${folder} has the program ${name}`)
}

/** Starts npm and the scripts of packages through Node, since Windows does not read `#!` lines. */
function commandOf(program: string, args: readonly string[]): [program: string, args: string[]] {
  if (program === 'npm') return npmCommand(args)
  const isScript = program.includes('node_modules') && /^#!.*node/.test(readFileSync(program, 'latin1'))
  return isScript ? [process.execPath, [program, ...args]] : [program, [...args]]
}

export class Project {
  readonly folder: string
  readonly #stops: (() => Promise<void> | void)[] = []

  /** A new folder in `parent`, with the page and the script of `app/`. */
  constructor(parent: string = tmpdir()) {
    this.folder = mkdtempSync(join(parent, 'comity-project-'))
    this.write('package.json', JSON.stringify({ name: 'project', version: '1.0.0', private: true, type: 'module' }))
    cpSync(join(root, 'test/tools/app'), this.folder, { recursive: true })
  }

  /** `npm install` of packages, tarballs or git URLs. */
  async install(...packages: readonly string[]): Promise<void> {
    const options = ['--package-lock', '--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error']
    if (packages.some((name) => name.startsWith('git+'))) options.push('--allow-git=root')
    await this.run('npm', 'install', ...packages, ...options)
  }

  write(file: string, text: string): void {
    const path = join(this.folder, file)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text)
  }

  read(file: string): string {
    return readFileSync(join(this.folder, file), 'utf8')
  }

  /** A program that the project has installed. */
  own(name: string): string {
    return programOf(this.folder, name)
  }

  /** Runs a program in the project. Throws with what it said if it fails. */
  async run(program: string, ...args: readonly string[]): Promise<void> {
    const { status, text } = await this.try(program, ...args)
    if (status !== 0) throw new Error(`${[basename(program), ...args].join(' ')} failed:\n${text}`)
  }

  try(program: string, ...args: readonly string[]): Promise<Output> {
    return run(this.folder, program, args)
  }

  node(source: string): Promise<Output> {
    return run(this.folder, process.execPath, ['--input-type=module', '--eval', source])
  }

  /** The development server of this Vite, without any configuration. Gives its address once it answers. */
  async viteDev(vite: string): Promise<string> {
    const port = await freePort()
    // `--force`: another version may have left its prepared dependencies in this folder.
    const args = ['--host', '127.0.0.1', '--port', String(port), '--strictPort', '--force']
    return this.start(vite, args, `http://127.0.0.1:${port}/`)
  }

  /** Starts a server that runs until the project is removed. Gives `url` once that answers. */
  async start(program: string, args: readonly string[], url: string): Promise<string> {
    const child = spawn(...commandOf(program, args), {
      cwd: this.folder,
      env: plainEnvironment(),
      stdio: ['ignore', 'pipe', 'pipe'],
      // A server's own children, such as the Vite of a starter's `dev.js`, would go on writing into the folder.
      detached: true,
    })
    this.#stops.push(() => stopped(child))
    await answering(url, child)
    return url
  }

  /** Serves a folder of the project as any static host would. */
  async serve(folder: string): Promise<string> {
    const server = createServer((request, response) => {
      const path = new URL(request.url ?? '/', 'http://localhost').pathname
      const file = join(this.folder, folder, path.endsWith('/') ? `${path}index.html` : path)
      try {
        const body = readFileSync(file)
        response.setHeader('content-type', contentTypes[extname(file)] ?? 'application/octet-stream')
        response.end(body)
      } catch {
        response.statusCode = 404
        response.end()
      }
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    this.#stops.push(() => closed(server))
    const address = server.address()
    if (address === null || typeof address === 'string') throw new Error('a TCP server without a port')
    return `http://127.0.0.1:${address.port}/`
  }

  async stopServers(): Promise<void> {
    for (const stop of this.#stops.splice(0)) await stop()
    unlockVite(this.folder)
  }

  async remove(): Promise<void> {
    await this.stopServers()
    rmSync(this.folder, { recursive: true, force: true })
  }
}

const contentTypes: Readonly<Record<string, string>> = {
  '.css': 'text/css',
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.mjs': 'text/javascript',
  '.json': 'application/json',
}

export function run(cwd: string, command: string, args: readonly string[]): Promise<Output> {
  const options = { cwd, env: plainEnvironment(), timeout: programWithin, maxBuffer: Number.POSITIVE_INFINITY }
  return new Promise((resolve) => {
    const child = execFile(...commandOf(command, args), options, (error, stdout, stderr) => {
      const notStarted = error !== null && typeof error.code !== 'number' ? error.message : ''
      resolve({ status: child.exitCode, stdout, text: `${stdout}${stderr}${notStarted}` })
    })
    child.stdin?.end()
  })
}

/** A user's shell: without what npm and the test runner set for their children, and without reports to a tool's makers. */
export function plainEnvironment(): NodeJS.ProcessEnv {
  const set = /^(VITEST.*|VITE_.*|NODE_ENV|TEST|DEV|PROD|SSR|MODE|BASE_URL|INIT_CWD|npm_(command|lifecycle|package).*)$/
  const inherited = Object.entries(process.env).filter(([name]) => !set.test(name))
  return {
    ...Object.fromEntries(inherited),
    NEXT_TELEMETRY_DISABLED: '1',
    DO_NOT_TRACK: '1',
    DENO_NO_UPDATE_CHECK: '1',
  }
}

async function answering(url: string, child: ChildProcess): Promise<void> {
  let text = ''
  child.stdout?.on('data', (chunk: Buffer) => (text += chunk.toString()))
  child.stderr?.on('data', (chunk: Buffer) => (text += chunk.toString()))
  child.on('error', (error) => (text += error.message))
  const until = performance.now() + serverWithin
  while (performance.now() < until && child.exitCode === null) {
    const response = await fetch(url).catch(() => null)
    if (response?.ok) return
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
  throw new Error(`no answer from ${url}:\n${text}`)
}

async function stopped(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null) return killGroup(child)
  await new Promise<void>((resolve) => {
    // The children share its pipes, so those close after the last of them has ended.
    child.once('close', () => resolve())
    killGroup(child)
  })
}

/** A killed Vite leaves its lock, and the next one refuses to start until the system has reaped that process. */
export function unlockVite(folder: string): void {
  rmSync(join(folder, 'node_modules/.vite/lock'), { recursive: true, force: true })
}

async function closed(server: Server): Promise<void> {
  server.closeAllConnections()
  await new Promise<void>((resolve) => server.close(() => resolve()))
}
