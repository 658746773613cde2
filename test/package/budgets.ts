/** What Comity may weigh, and the compressor that weighs it. */
import { gzip } from 'pako'

/**
 * Bytes after gzip. Each budget is the size in release 0.9.0 plus 5,120, or plus 40,960 for the tarball. On a slow
 * phone line (1.6 Mbit/s), 200,000 bytes take one second.
 */
export const budgets = {
  /** What an app with one lock downloads until it holds that lock. */
  firstLock: { 'among tabs': 202_496, 'with signaling': 225_755 },
  /** What a guest with one observable downloads. */
  guest: 42_058,
  tarball: 1_772_421,
} as const

/** The sum of the files' bytes after gzip. pako is pinned, while the result of `node:zlib` depends on the build of Node. */
export function gzippedBytes(files: readonly (string | Uint8Array)[]): number {
  return files.reduce((sum, file) => sum + gzip(file, { level: 9 }).length, 0)
}
