/** Brotli of level 11, made once for each version of a file. It takes about two seconds for a megabyte, so no request waits for it. */
import type { Stats } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { constants, createBrotliCompress } from 'node:zlib'

/** The largest file that gets a copy, bytes. The files behind it in line wait for its end. */
const fileBytesMax = 8_000_000
/** The input of one step, bytes. A process that has nothing else to do exits between two steps. */
const stepBytes = 65_536

interface Copy {
  readonly path: string
  /** Of the plain file, bytes. */
  readonly size: number
  /** Undefined until it is made, and for good if that has failed. */
  bytes?: Buffer
}

export class BrotliCopies {
  /** By the file's version, so that several paths to one file share a copy. */
  readonly #copies = new Map<string, Copy>()
  #freeBytes: number
  /** One file at a time, which leaves the other threads of Node's pool to the disk. */
  #line = Promise.resolve()
  #isSweeping = false

  /** `bytesMax`: the most plain bytes that have a copy. It bounds the memory, and is many times an app's scripts. */
  constructor(bytesMax = 64_000_000) {
    this.#freeBytes = bytesMax
  }

  /** The copy of this version of the file, if it is ready. Otherwise begins to make it, if there is space. */
  get(path: string, stats: Stats): Buffer | undefined {
    const [version, { size }] = [versionOf(stats), stats]
    const known = this.#copies.get(version)
    if (known || size > fileBytesMax) return known?.bytes
    void this.#sweep()
    if (size > this.#freeBytes) return undefined
    const copy: Copy = { path, size }
    this.#copies.set(version, copy)
    this.#freeBytes -= size
    this.#line = this.#line.then(() => make(copy, version)).catch(() => {})
    return undefined
  }

  /** Drops the copies of files that a new build has replaced. */
  async #sweep(): Promise<void> {
    if (this.#isSweeping) return
    this.#isSweeping = true
    for (const [version, { path, size }] of [...this.#copies]) {
      if (await isCurrent(path, version)) continue
      this.#copies.delete(version)
      this.#freeBytes += size
    }
    this.#isSweeping = false
  }
}

/** A deploy can keep a file's size and date, but not the time of its inode's change. */
export function versionOf({ dev, ino, size, mtimeMs, ctimeMs }: Stats): string {
  return [dev, ino, size, mtimeMs, ctimeMs].join()
}

async function isCurrent(path: string, version: string): Promise<boolean> {
  return (await stat(path).then(versionOf, () => null)) === version
}

async function make(copy: Copy, version: string): Promise<void> {
  const plain = await readFile(copy.path)
  if (!(await isCurrent(copy.path, version))) return
  const brotli = createBrotliCompress({ params: { [constants.BROTLI_PARAM_QUALITY]: 11 } })
  const feed = async (): Promise<void> => {
    for (let offset = 0; offset < plain.length; offset += stepBytes) {
      await setTimeout(1, null, { ref: false })
      await new Promise((resolve) => brotli.write(plain.subarray(offset, offset + stepBytes), resolve))
    }
    brotli.end()
  }
  const [bytes] = await Promise.all([buffer(brotli), feed()])
  copy.bytes = bytes
}
