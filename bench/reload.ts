/** The time until a reloaded member is ready again in a room with one other member, with and without `relayFirst`. */
import { type Browser, chromium } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import { createSignalingServer } from '../src/signaling/index.js'
import { openApp, type Query, visit } from './apps.js'
import type { Part } from './result.js'
import { rerouteWebRtc } from './rtc-line.js'
import { SlowLine } from './slow-line.js'
import { sleep } from './waiting.js'

/** Between the two members, ms. The servers are half as far from each. */
const roundTrip = 250
/** The rate of the lines, bit/s: so high that only round trips count. */
const bitsPerSecond = 100_000_000
/** How long a member stays before it reloads, ms: it has its direct link and its vote by then. */
const stay = 3_000

/** `rounds`: the reloads in each row. `folder`: where the app is built. */
export async function benchReload(folder: string, rounds: number): Promise<Part> {
  const app = await openApp(folder, 'ready')
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0 })
  const browser = await chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })
  const toServers = new SlowLine({ bitsPerSecond, roundTrip: roundTrip / 2 })
  try {
    const [url, signaling] = [await toServers.to(app.url), await toServers.to(server.url)]
    const direct = await measure(browser, url, { room: 'direct', server: signaling }, rounds)
    const relayed = await measure(browser, url, { room: 'relayed', server: signaling, relayFirst: '' }, rounds)
    const limit = { formula: '1 round trip', ms: roundTrip }
    return {
      id: 'reload',
      title: `A reloaded member is ready: ${roundTrip} ms from the other member`,
      rows: [
        { id: 'default', label: 'default', samples: direct, limit },
        { id: 'relay-first', label: 'with relayFirst', samples: relayed, limit, aim: { timesLimit: 8 } },
      ],
      tables: [],
      notes: ['scripts come from the cache, and the lines add no handshake for TCP or TLS'],
      problems: [],
    }
  } finally {
    toServers.close()
    await browser.close()
    app.close()
    await server.close()
  }
}

async function measure(browser: Browser, url: string, query: Query, rounds: number): Promise<number[]> {
  const line = new SlowLine({ bitsPerSecond, roundTrip })
  try {
    const first = await visit(browser, url, query, rerouteWebRtc)
    const second = await visit(browser, url, query, (context) => rerouteWebRtc(context, line))
    const samples: number[] = []
    while (samples.length < rounds) {
      await sleep(stay)
      samples.push(await second.reload())
    }
    await Promise.all([first.close(), second.close()])
    return samples
  } finally {
    line.close()
  }
}
