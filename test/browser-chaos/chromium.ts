/**
 * A Chromium process on a profile that outlives it. Playwright does not launch it: its defaults
 * keep every page visible, so that none can be frozen, and switch off the back/forward cache and
 * the throttling of hidden pages.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import process from 'node:process'
import { type BrowserContext, type ConnectOverCDPTransport, chromium } from '@playwright/test'
import { within } from '../../bench/waiting.js'
import { chromiumArgs } from '../../scripts/chromium.js'
import { killGroup } from '../../scripts/processes.js'

const startWithin = 30_000
/** The running browsers. Each has its own process group, and would outlive this process. */
const alive = new Set<ChildProcess>()
process.on('exit', () => {
  for (const child of alive) killGroup(child)
})

export class Chromium {
  readonly #process: ChildProcess
  readonly #gone: Promise<void>
  readonly context: BrowserContext

  private constructor(child: ChildProcess, gone: Promise<void>, context: BrowserContext) {
    this.#process = child
    this.#gone = gone
    this.context = context
  }

  static async start(executablePath: string, profile: string): Promise<Chromium> {
    const args = [
      ...chromiumArgs,
      ...['--headless', '--no-default-browser-check', '--password-store=basic', '--remote-debugging-port=0'],
      ...[`--user-data-dir=${profile}`, 'about:blank'],
    ]
    // Its own process group, so that one signal ends the browser and its renderers.
    const child = spawn(executablePath, args, { stdio: ['ignore', 'ignore', 'pipe'], detached: true })
    alive.add(child)
    const gone = new Promise<void>((resolve) => child.once('exit', () => resolve()))
    void gone.then(() => alive.delete(child))
    try {
      const endpoint = await within(startWithin, 'Chromium says where it listens', listening(child))
      const browser = await chromium.connectOverCDP(await withoutFocusEmulation(endpoint), { noDefaults: true })
      const [context] = browser.contexts()
      if (!context) throw new Error('a Chromium without a profile')
      return new Chromium(child, gone, context)
    } catch (error) {
      killGroup(child)
      throw error
    }
  }

  /**
   * Kills the browser, which can send and write nothing more. Resolves when the process is gone.
   */
  async kill(): Promise<void> {
    killGroup(this.#process)
    await this.#gone
  }
}

/**
 * Playwright emulates focus in each page, also with `noDefaults`, and Chromium neither hides nor
 * freezes such a page. Only the session that has asked for it can end it, so this connection
 * changes the request.
 */
async function withoutFocusEmulation(endpoint: string): Promise<ConnectOverCDPTransport> {
  const socket = new WebSocket(endpoint)
  const transport: ConnectOverCDPTransport = {
    send(message) {
      const asksForFocus = 'method' in message && message.method === 'Emulation.setFocusEmulationEnabled'
      socket.send(JSON.stringify(asksForFocus ? { ...message, params: { enabled: false } } : message))
    },
    close: () => socket.close(),
  }
  // Playwright expects the promises of one message to settle before the next one comes.
  socket.onmessage = ({ data }) => setImmediate(() => transport.onmessage?.(JSON.parse(data)))
  socket.onclose = ({ reason }) => setImmediate(() => transport.onclose?.(reason))
  await within(startWithin, 'a connection to Chromium', once(socket, 'open'))
  return transport
}

function listening(child: ChildProcess): Promise<string> {
  return new Promise((resolve, reject) => {
    let said = ''
    child.once('exit', (code) => reject(new Error(`Chromium ended with ${code}: ${said.slice(-1_000)}`)))
    child.stderr?.on('data', (data) => {
      if (said.length < 10_000) said += String(data)
      const [, endpoint] = /DevTools listening on (ws:\S+)/.exec(said) ?? []
      if (endpoint) resolve(endpoint)
    })
  })
}
