/** What Comity may weigh, and the compressor that weighs it. */
import { gzip } from 'pako'

/** Bytes after gzip. On a slow phone line (1.6 Mbit/s), 200,000 bytes take one second. */
export const budgets = {
  /** What an app with one lock downloads until it holds that lock: the size in release 0.10.0 plus 2 KiB. */
  firstLock: { 'among tabs': 202_217 + 2_048, 'with signaling': 225_733 + 2_048 },
  /** The worker's code that no lock waits for: the size in release 0.10.0 plus 3 KiB. */
  secondScript: 43_212 + 3_072,
  /** What a guest with one observable downloads: the size in release 0.9.0 plus 5 KiB. */
  guest: 42_058,
  /** The size in release 0.10.0 plus 80 KiB. */
  tarball: 1_743_370 + 81_920,
} as const

/** The sum of the files' bytes after gzip. pako is pinned, while the result of `node:zlib` depends on the build of Node. */
export function gzippedBytes(files: readonly (string | Uint8Array)[]): number {
  return files.reduce((sum, file) => sum + gzip(file, { level: 9 }).length, 0)
}
