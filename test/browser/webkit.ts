/** Tabs of one WebKit profile, by WebDriver. Playwright drives only a WebKit of its own making, which needs another Linux. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import type { Readable } from 'node:stream'
import { setTimeout } from 'node:timers/promises'
import { freePort } from '../../scripts/port.js'
import type { WebKit } from '../../scripts/webkit.js'
import { KitTab } from './kit-tab.js'

/** Between two looks at what is not ready yet, ms. WebDriver tells nothing by itself. */
const pollEvery = 20
/** An evaluation fails after this long and names its call, ms. It is less than a test's time-out. */
const answerWithin = 90_000

/** One browser, its driver, its display, and a new profile that ends with it. */
export class WebKitBrowser {
  readonly #processes: readonly ChildProcess[]
  readonly #profile: string
  readonly #url: string
  /** The browser's first tab stays as it is, so that a test may close all others: the browser ends with its last one. */
  readonly #emptyTab: string
  /** The end of the last command: a session speaks to one tab at a time, so nothing may come between choosing a tab and the command for it. */
  #last: Promise<unknown> = Promise.resolve()
  /** The id of the browser's process, once its driver has no session to end it with. */
  #orphan: number | undefined

  private constructor(processes: readonly ChildProcess[], profile: string, url: string, emptyTab: string) {
    this.#processes = processes
    this.#profile = profile
    this.#url = url
    this.#emptyTab = emptyTab
  }

  static async launch({ driver, display, browser: [binary, ...args] }: WebKit): Promise<WebKitBrowser> {
    const profile = await mkdtemp(join(tmpdir(), 'comity-webkit-'))
    // It chooses a free display and writes its number there.
    const screen = spawn(display, ['-displayfd', '3', '-nolisten', 'tcp'], {
      stdio: ['ignore', 'ignore', 'ignore', 'pipe'],
    })
    const [number] = await once(screen.stdio[3] as Readable, 'data')
    const port = await freePort()
    const env = {
      ...process.env,
      DISPLAY: `:${String(number).trim()}`,
      GDK_BACKEND: 'x11',
      NO_AT_BRIDGE: '1',
      HOME: profile,
    }
    const processes = [spawn(driver, [`--port=${port}`], { env, stdio: 'ignore' }), screen]
    process.once('exit', () => {
      for (const child of processes) child.kill()
    })
    const url = `http://127.0.0.1:${port}`
    while (!(await send('GET', `${url}/status`).catch(() => null))) await setTimeout(pollEvery)
    const capabilities = {
      alwaysMatch: {
        timeouts: { script: answerWithin },
        'webkitgtk:browserOptions': { binary, args: [...args, profile] },
      },
    }
    const { sessionId } = (await send('POST', `${url}/session`, { capabilities })) as { sessionId: string }
    const session = `${url}/session/${sessionId}`
    return new WebKitBrowser(processes, profile, session, String(await send('GET', `${session}/window`)))
  }

  async open(url: string): Promise<WebKitTab> {
    const { handle } = (await this.#command(this.#emptyTab, 'POST', '/window/new', { type: 'tab' })) as Handle
    const tab = new WebKitTab((...command) => this.#command(handle, ...command))
    await tab.goto(url)
    return tab
  }

  /** Ends this browser's network process, as iOS does in the background. That closes all databases, and ends the session. */
  async endNetworkProcess(): Promise<void> {
    const started = await descendantsOf(Number(this.#processes[0]?.pid))
    this.#orphan = started[0]
    for (const pid of started) {
      const command = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')
      if (command.includes('WebKitNetworkProcess')) return void process.kill(pid, 'SIGKILL')
    }
    throw new Error('this browser has no network process')
  }

  async close(): Promise<void> {
    await send('DELETE', this.#url).catch(() => {})
    if (this.#orphan && existsSync(`/proc/${this.#orphan}`)) process.kill(this.#orphan)
    for (const child of this.#processes) if (child.kill()) await once(child, 'exit')
    // The browser's own processes may still write while they end.
    await rm(this.#profile, { recursive: true, force: true, maxRetries: 10 })
  }

  #command(handle: string, ...command: Parameters<Command>): Promise<unknown> {
    const [method, path, body] = command
    const chosen = this.#last.then(() => send('POST', `${this.#url}/window`, { handle }))
    const done = chosen.then(() => send(method, `${this.#url}${path}`, body))
    this.#last = done.catch(() => {})
    return done
  }
}

async function descendantsOf(pid: number): Promise<number[]> {
  const threads = await readdir(`/proc/${pid}/task`).catch(() => [])
  const lists = threads.map((thread) => readFile(`/proc/${pid}/task/${thread}/children`, 'utf8').catch(() => ''))
  const children = (await Promise.all(lists)).flatMap((list) => list.match(/\d+/g) ?? []).map(Number)
  return [...children, ...(await Promise.all(children.map(descendantsOf))).flat()]
}

interface Handle {
  readonly handle: string
}

/** A WebDriver command to one tab. Throws the driver's error. */
type Command = (method: string, path: string, body?: object) => Promise<unknown>

async function send(method: string, url: string, body?: object): Promise<unknown> {
  const response = await fetch(url, { method, ...(body && { body: JSON.stringify(body) }) })
  const { value } = (await response.json()) as { value: unknown }
  if (response.ok) return value
  const { error, message } = value as { error: string; message: string }
  throw new Error(`${method} ${url}: ${error}: ${message}`)
}

export class WebKitTab extends KitTab {
  readonly #command: Command
  #evaluations = 0

  constructor(command: Command) {
    super()
    this.#command = command
  }

  async goto(url: string): Promise<void> {
    await this.#command('POST', '/url', { url })
    await this.#untilLoaded()
  }

  async reload(): Promise<void> {
    await this.#run('delete window.kit')
    await this.#command('POST', '/refresh', {})
    await this.#untilLoaded()
  }

  /** The result is asked for until it is there, so that other tabs can be spoken to meanwhile. No tab answers while one is asked that is blocked. */
  override async evaluate<A extends unknown[], T>(run: (...args: A) => T, ...args: A): Promise<Awaited<T>> {
    this.#evaluations += 1
    const key = `evaluation ${this.#evaluations}`
    const script = `const [key, args] = arguments
      const keep = (result) => { window[key] = result }
      new Promise((resolve) => resolve((${run})(...args))).then((value) => keep({ value }), (error) => keep({ error: String(error) }))`
    await this.#run(script, key, args)
    const since = performance.now()
    while (performance.now() - since < answerWithin) {
      const result = (await this.#run('return window[arguments[0]] ?? null', key)) as Result<Awaited<T>> | null
      if (result && 'error' in result) throw new Error(result.error)
      if (result) return result.value
      await setTimeout(pollEvery)
    }
    const status = await this.#run('try { return window.kit.room.status } catch { return null }')
    throw new Error(`no answer to ${run} with ${JSON.stringify(args)}; the room's status is ${status}`)
  }

  override async close(): Promise<void> {
    await this.#command('DELETE', '/window')
  }

  /** The driver may speak of the page before. */
  async #untilLoaded(): Promise<void> {
    while (!(await this.#run("return 'kit' in window"))) await setTimeout(pollEvery)
  }

  #run(script: string, ...args: unknown[]): Promise<unknown> {
    return this.#command('POST', '/execute/sync', { script, args })
  }
}

type Result<T> = { readonly value: T } | { readonly error: string }
