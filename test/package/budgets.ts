/** What Comity may weigh, and the compressor that weighs it. */
import { gzip } from 'pako'

/** A budget is the size in release 0.15.0 plus 1.5 %, which all changes until the next release use together. */
const budgetFor = (released: number): number => Math.floor(released * 1.015)

/** Bytes after gzip. On a slow phone line (1.6 Mbit/s), 200,000 bytes take one second. */
export const budgets = {
  /** What an app with one lock downloads until it holds that lock. */
  firstLock: { 'among tabs': budgetFor(209_826), 'with signaling': budgetFor(234_108) },
  /** The worker's code that no lock waits for. */
  secondScript: budgetFor(50_095),
  /** What an app with a store, a secret, signaling and a mailbox downloads. */
  storeApp: budgetFor(320_876),
  /** What a guest with one observable downloads. */
  guest: budgetFor(37_656),
  /**
   * What `openRoom` adds to the store app. The budget is fixed: 1 % of this entry would hold no feature of the bar or
   * its links, and an app on `join` loads none of it. These bytes take 0.15 s on that line.
   */
  app: 30_700,
  /** What an app on `openRoom` downloads in all stays below this, as the README promises. */
  openRoom: 350_000,
  /** What `bind` adds to an app on `openRoom`, with the edits that it rests on. The aim is 7,000. */
  forms: 9_500,
} as const

/** The sum of the files' bytes after gzip. pako is pinned, while the result of `node:zlib` depends on the build of Node. */
export function gzippedBytes(files: readonly (string | Uint8Array)[]): number {
  return files.reduce((sum, file) => sum + gzip(file, { level: 9 }).length, 0)
}
