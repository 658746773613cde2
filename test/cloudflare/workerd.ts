/** The app's own workerd, which runs a bundle of `wrangler deploy --dry-run` inside `probe.js`. */

import { type ChildProcess, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { freePort } from '../../scripts/port.js'
import { prefixOf } from '../../src/signaling/mailbox/store.js'
import { inApp } from './app.js'

/** Sums since the start of the process, and the timers that are set now. */
export type Counts = Record<'requests' | 'messages' | 'rowsWritten' | 'rowsRead' | 'timers', number>

export interface WorkerdOptions {
  /** The folder of the app that has `wrangler.jsonc` and `bundle`. Default: the app itself. */
  readonly project?: string
  /** Options that are added to the bundle's call of `createServerObject`, or replace its own. */
  readonly options?: object
  /** The secret `TOKEN_KEY`. */
  readonly key?: string
  readonly compatibilityDate?: string
}

export class Workerd {
  /** What the runtime has printed. */
  log = ''
  readonly #folder = mkdtempSync(inApp('.workerd-'))
  readonly #bundle: string
  #port = 0
  #child: ChildProcess | null = null

  constructor({ project = '.', options = {}, key = '', compatibilityDate }: WorkerdOptions = {}) {
    const settings = JSON.parse(readFileSync(inApp(project, 'wrangler.jsonc'), 'utf8'))
    const [{ name, class_name }] = settings.durable_objects.bindings
    this.#bundle = readFileSync(inApp(project, 'bundle/worker.js'), 'utf8')
    this.setOptions(options)
    copyFileSync(join(import.meta.dirname, 'probe.js'), join(this.#folder, 'probe.js'))
    mkdirSync(join(this.#folder, 'storage'))
    writeFileSync(
      join(this.#folder, 'config.capnp'),
      `using Workerd = import "/workerd/workerd.capnp";
      const config :Workerd.Config = (
        sockets = [(name = "http", service = "app")],
        services = [
          (name = "internet", network = (allow = [])),
          (name = "pages", disk = (path = ${JSON.stringify(inApp(project, 'dist'))})),
          (name = "storage", disk = (path = "storage", writable = true)),
          (name = "app", worker = (
            modules = [(name = "probe.js", esModule = embed "probe.js"), (name = "worker.js", esModule = embed "worker.js")],
            compatibilityDate = "${compatibilityDate ?? settings.compatibility_date}",
            compatibilityFlags = ${JSON.stringify(settings.compatibility_flags)},
            durableObjectNamespaces = [(className = "${class_name}", uniqueKey = "app", enableSql = true)],
            durableObjectStorage = (localDisk = "storage"),
            bindings = [
              (name = "${name}", durableObjectNamespace = "${class_name}"),
              (name = "PAGES", service = "pages"),
              (name = "TOKEN_KEY", text = "${key}"),
            ],
          )),
        ],
      );`,
    )
  }

  /** Replaces the `options` of the constructor, from the next `start` on. */
  setOptions(options: object): void {
    const call = `= ((own) => createServerObject({ ...own, ...${JSON.stringify(options)} }))({`
    writeFileSync(join(this.#folder, 'worker.js'), this.#bundle.replace('= createServerObject({', call))
  }

  get origin(): string {
    return `http://127.0.0.1:${this.#port}`
  }

  get url(): string {
    return `ws://127.0.0.1:${this.#port}/signal`
  }

  /** The most memory that the process has had, MB. */
  get peakMegabytes(): number {
    return Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${this.#child?.pid}/status`, 'utf8'))?.[1]) / 1024
  }

  /** After `kill` it has the same port and storage. Rejects with the runtime's output if the Worker does not load. */
  async start(): Promise<this> {
    this.#port ||= await freePort()
    const program: string = createRequire(inApp('package.json'))('workerd').default
    const args = ['serve', 'config.capnp', `--socket-addr=http=127.0.0.1:${this.#port}`, '--control-fd=3']
    const child = spawn(program, args, { cwd: this.#folder, stdio: ['ignore', 'pipe', 'pipe', 'pipe'] })
    this.#child = child
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => (this.log += chunk))
    const control = child.stdio[3] as Readable
    await new Promise((resolve, reject) => {
      control.once('data', resolve)
      child.on('error', reject).on('close', () => reject(new Error(`workerd has ended: ${this.log}`)))
    })
    return this
  }

  async kill(): Promise<void> {
    if (this.#child?.kill('SIGKILL')) await once(this.#child, 'exit')
  }

  counts(): Promise<Counts> {
    return this.#probe('counts')
  }

  /** How many boxes of this room the object has, also if it refuses each request for them. */
  async countBoxes(room: string): Promise<number> {
    const rows: { box: string }[] = await (await fetch(`${this.origin}/probe/boxes`)).json()
    const prefix = prefixOf(room, (data) => createHash('sha256').update(data).digest('hex'))
    return rows.filter(({ box }) => box.startsWith(prefix)).length
  }

  /** Ends the object as a deploy does. The process and its modules stay. */
  async reset(): Promise<void> {
    await this.#probe('reset')
  }

  /** Sets the object's date a day ahead, until the process ends. */
  async passDay(): Promise<void> {
    await this.#probe('pass-day')
  }

  /** Chooses the SQL statements that throw. `lastWrite` is the one that ends a `put`. */
  async refuse(what: 'nothing' | 'lastWrite' | 'deletes' | 'writes' | 'all'): Promise<void> {
    await this.#probe(`refuse?what=${what}`)
  }

  async #probe(path: string): Promise<Counts> {
    return (await fetch(`${this.origin}/probe/${path}`)).json()
  }
}
