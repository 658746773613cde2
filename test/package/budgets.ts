/** What Comity may weigh, and the compressor that weighs it. */
import { gzip } from 'pako'

/**
 * Bytes after gzip. Each budget is the size in release 0.8.0 plus 4,096. On a slow phone line (1.6 Mbit/s), 200,000 bytes
 * take one second.
 */
export const budgets = {
  /** What an app with one lock downloads until it holds that lock. */
  firstLock: { 'among tabs': 197_659, 'with signaling': 220_902 },
  /** What a guest with one observable downloads. */
  guest: 40_891,
  tarball: 1_739_398,
} as const

/** The sum of the files' bytes after gzip. pako is pinned, while the result of `node:zlib` depends on the build of Node. */
export function gzippedBytes(files: readonly (string | Uint8Array)[]): number {
  return files.reduce((sum, file) => sum + gzip(file, { level: 9 }).length, 0)
}
