/**
 * Names each file's content, for its ETag. Dates cannot: buildpacks, App Engine and Nix give all files one date, and a
 * new `index.html` has the size of the old one.
 */
import { createHash, randomUUID } from 'node:crypto'
import { createReadStream, type Stats } from 'node:fs'
import { versionOf } from './brotli.js'

/** The largest file that is hashed, bytes. Its first request waits for that. */
const hashedBytesMax = 8_000_000
/** The most versions of files whose tags are remembered. It bounds the memory, and is many times an app's files. */
const versionsMax = 10_000

export class ContentTags {
  readonly #tags = new Map<string, Promise<string>>()

  /** A file that is too large or unreadable gets a random tag, which lasts until the file changes or the server ends. */
  get(path: string, stats: Stats): Promise<string> {
    const version = versionOf(stats)
    const known = this.#tags.get(version)
    if (known) return known
    if (this.#tags.size >= versionsMax) this.#tags.clear()
    const tag = stats.size > hashedBytesMax ? Promise.resolve(randomUUID()) : hashOf(path).catch(() => randomUUID())
    this.#tags.set(version, tag)
    return tag
  }
}

async function hashOf(path: string): Promise<string> {
  const hash = createHash('sha256')
  for await (const piece of createReadStream(path)) hash.update(piece)
  return hash.digest('base64url')
}
