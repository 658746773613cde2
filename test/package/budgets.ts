/** What Comity may weigh, and the compressor that weighs it. */
import { gzip } from 'pako'

/** Bytes after gzip. On a slow phone line (1.6 Mbit/s), 200,000 bytes take one second. */
export const budgets = {
  /** What an app with one lock downloads until it holds that lock: the size in release 0.11.0 plus 1 KiB. */
  firstLock: { 'among tabs': 204_163 + 1_024, 'with signaling': 227_781 + 1_024 },
  /** The worker's code that no lock waits for: the size in release 0.11.0 plus 3 KiB. */
  secondScript: 46_076 + 3_072,
  /** What an app with a store, a secret, signaling and a mailbox downloads: about 1.6 s on that line. */
  storeApp: 312_000,
  /** What a guest with one observable downloads: the size in release 0.9.0 plus 5 KiB. */
  guest: 42_058,
  /** The size in release 0.11.0 plus 80 KiB. */
  tarball: 1_822_647 + 81_920,
} as const

/** The sum of the files' bytes after gzip. pako is pinned, while the result of `node:zlib` depends on the build of Node. */
export function gzippedBytes(files: readonly (string | Uint8Array)[]): number {
  return files.reduce((sum, file) => sum + gzip(file, { level: 9 }).length, 0)
}
