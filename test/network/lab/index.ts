/** A small internet in network namespaces: one server, and homes behind NAT. */
import process from 'node:process'
import { createHalls, type Hall } from './hall.js'
import { createHome, type Home, type HomePage } from './home.js'
import type { RouterOptions } from './router.js'
import { Sandbox } from './sandbox.js'
import { Server, type ServerOptions } from './server.js'

export { origin, serverAddress, stun, turn, turnSecret, turnSecretFile } from './server.js'
export { until } from './until.js'
export type { Home, HomePage }

export interface Lab {
  readonly server: Server
  home(name: string, options?: RouterOptions): Promise<Home>
  readonly hall: Hall
  /** For the situation's files. It is removed with the lab. */
  readonly folder: string
  /** Prints the claim and whether it holds. The situation goes on either way. */
  expect(holds: boolean, claim: string): void
}

export interface SituationOptions extends ServerOptions {
  /** The situation is ended after this time. Default: five minutes. */
  readonly limitMs?: number
}

/** Builds a lab, runs `body`, removes the lab and exits: with 0 if all claims held, 1 if not, 2 if the run broke. */
export async function situation(body: (lab: Lab) => Promise<void>, options: SituationOptions = {}): Promise<never> {
  const { limitMs = 300_000 } = options
  const sandbox = new Sandbox()
  process.on('exit', () => sandbox.remove())
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, abort)
  setTimeout(abort, limitMs, `no end within ${limitMs} ms`)
  const results: boolean[] = []
  try {
    const internet = sandbox.namespace('internet')
    internet.ip('route add blackhole default')
    const server = new Server(sandbox, internet, options)
    await server.start()
    await body({
      server,
      home: (name, router) => createHome({ sandbox, internet, keyHash: server.keyHash }, name, router),
      hall: createHalls(sandbox),
      folder: sandbox.folder,
      expect(holds, claim) {
        results.push(holds)
        console.log(`${holds ? 'ok' : 'FAILED'}: ${claim}`)
      },
    })
    await server.stopSignal()
  } catch (error) {
    abort(error)
  }
  if (results.length === 0) abort('the situation has checked nothing')
  process.exit(results.includes(false) ? 1 : 0)
}

function abort(cause: unknown): never {
  console.error('BROKEN:', cause)
  process.exit(2)
}

/** Sets the round trip between any two of these homes, and the share of packets lost each way. The server is half as far. */
export function distance(homes: readonly Home[], roundTripMs: number, loss = 0): void {
  for (const home of homes) home.line({ delayMs: roundTripMs / 4, loss: 1 - Math.sqrt(1 - loss) })
}

/** What these pages have seen since that `Date.now()`, one event a line. */
export async function timeline(pages: readonly HomePage[], since: number): Promise<string> {
  const events = await Promise.all(pages.map(async (page) => (await page.seen()).map((event) => ({ ...event, page }))))
  return events
    .flat()
    .filter(({ at }) => at >= since)
    .sort((a, b) => a.at - b.at)
    .map(({ at, page, kind, text }) => `  ${((at - since) / 1000).toFixed(2)} ${page.label} ${kind} ${text}`)
    .join('\n')
}
