/** What Comity may weigh, and the compressor that weighs it. */
import { gzip } from 'pako'

/** A budget is the size in release 0.13.0 plus 2 %, which all changes until the next release share. */
const budgetFor = (released: number): number => Math.floor(released * 1.02)

/** Bytes after gzip. On a slow phone line (1.6 Mbit/s), 200,000 bytes take one second. */
export const budgets = {
  /** What an app with one lock downloads until it holds that lock. */
  firstLock: { 'among tabs': budgetFor(208_318), 'with signaling': budgetFor(232_034) },
  /** The worker's code that no lock waits for. */
  secondScript: budgetFor(49_357),
  /** What an app with a store, a secret, signaling and a mailbox downloads. */
  storeApp: budgetFor(314_449),
  /** What a guest with one observable downloads. */
  guest: budgetFor(37_325),
  /** What `openRoom` adds to the store app. No release has it yet, so its budget begins at its first size. */
  app: budgetFor(12_120),
} as const

/** The sum of the files' bytes after gzip. pako is pinned, while the result of `node:zlib` depends on the build of Node. */
export function gzippedBytes(files: readonly (string | Uint8Array)[]): number {
  return files.reduce((sum, file) => sum + gzip(file, { level: 9 }).length, 0)
}
