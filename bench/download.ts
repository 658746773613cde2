/** The bytes that an app with one lock downloads until it has that lock, and afterwards. */
import { chromium } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import { createSignalingServer } from '../src/signaling/index.js'
import { openApp, phoneLine, type Served, visit } from './apps.js'
import type { Part } from './result.js'
import { SlowLine } from './slow-line.js'
import { clock, sleep } from './waiting.js'

/** A page has loaded all when it has asked for nothing for so long, ms: the largest file takes under a second. */
const quietFor = 3_000

/** `folder`: where the app is built. */
export async function benchDownload(folder: string): Promise<Part> {
  const app = await openApp(folder, 'lock')
  const signaling = await createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0 })
  // On a slow line, a file that the page asks for at about the time of its lock arrives clearly after it.
  const line = new SlowLine(phoneLine)
  const browser = await chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })
  const rows: string[][] = []
  const notes: string[] = []
  try {
    const url = await line.to(app.url)
    for (const [label, server] of [
      ['among tabs', ''],
      ['with signaling', await line.to(signaling.url)],
    ] as const) {
      const before = app.served.length
      const { origin, after, close } = await visit(browser, url, { room: 'download', server })
      do await sleep(quietFor)
      while (clock() - (app.served.at(-1)?.at ?? 0) < quietFor)
      await close()
      const all = app.served.slice(before)
      const first = all.filter(({ at, bytes }) => at + line.timeOf(bytes) <= origin + after)
      const later = all.filter((file) => !first.includes(file))
      rows.push([label, bytesOf(first), String(first.length), bytesOf(later)])
      const list = (files: readonly Served[]): string =>
        files.map((file) => `${nameOf(file)} ${bytesOf([file])} at ${(file.at - origin).toFixed(0)} ms`).join('; ')
      notes.push(`${label}, until the lock at ${after.toFixed(0)} ms: ${list(first)}`)
      if (later.length > 0) notes.push(`${label}, afterwards: ${list(later)}`)
    }
  } finally {
    await browser.close()
    line.close()
    app.close()
    await signaling.close()
  }
  return {
    id: 'download',
    title: 'What an app with one lock downloads, built by Vite, gzipped',
    rows: [],
    tables: [{ head: ['room', 'bytes until the first lock', 'files', 'bytes afterwards'], rows }],
    notes,
    problems: [],
  }
}

function bytesOf(files: readonly Served[]): string {
  return files.reduce((sum, { bytes }) => sum + bytes, 0).toLocaleString('en')
}

/** `network` for `/assets/network-Du44-m7V.js`. */
function nameOf({ path }: Served): string {
  return path === '/' ? 'page' : path.replace(/^\/assets\/|-[\w-]{8}\.js$/g, '')
}
