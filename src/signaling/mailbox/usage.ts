/**
 * For how long each box of a directory has been unused. Only the time in which a server has run counts, by a clock that
 * cannot be set. So neither an old backup nor a wrong date makes a box unused.
 */
import { join } from 'node:path'
import * as v from 'valibot'
import type { Disk } from './disk.js'

/** The time of a box's folder, which each use changes, and the running time at which a sweep first saw that time. */
type Sighting = readonly [mtimeMs: number, ranMs: number]

const fileSchema = v.object({ ranMs: v.number(), boxes: v.array(v.tuple([v.string(), v.number(), v.number()])) })

/** The file is `usage.json`. If it is old, damaged or missing, boxes only last longer. */
export class Usage {
  readonly #file: string
  readonly #disk: Disk
  readonly #boxes = new Map<string, Sighting>()
  /** The running time of all servers, less `performance.now()`, ms. */
  #offsetMs = 0
  #hasFile = false

  constructor(directory: string, disk: Disk) {
    this.#file = join(directory, 'usage.json')
    this.#disk = disk
  }

  /** Called once, before all other methods. Never rejects. */
  async load(): Promise<void> {
    try {
      const { ranMs, boxes } = v.parse(
        fileSchema,
        JSON.parse(new TextDecoder().decode(await this.#disk.read(this.#file))),
      )
      for (const [box, ...sighting] of boxes) this.#boxes.set(box, sighting)
      this.#offsetMs = ranMs - performance.now()
      this.#hasFile = true
    } catch {
      this.#offsetMs = -performance.now()
    }
  }

  /** The running time for which the box's folder has had this time, ms. */
  unusedMs(box: string, mtimeMs: number): number {
    const seen = this.#boxes.get(box)
    if (seen?.[0] === mtimeMs) return this.#ranMs - seen[1]
    this.#boxes.set(box, [mtimeMs, this.#ranMs])
    return 0
  }

  /** The boxes that `unusedMs` first saw with their present time more than `ms` ago, the longest unused first. */
  unusedFor(ms: number): string[] {
    const latest = this.#ranMs - ms
    const unused = [...this.#boxes].filter(([, [, ranMs]]) => ranMs < latest)
    return unused.sort(([, a], [, b]) => a[1] - b[1]).map(([box]) => box)
  }

  /** Begins the box's count anew, also if the disk has not taken the folder's new time. */
  reset(box: string): void {
    this.#boxes.delete(box)
  }

  /** Forgets the boxes that are gone. */
  keepOnly(boxes: ReadonlySet<string>): void {
    for (const box of this.#boxes.keys()) if (!boxes.has(box)) this.#boxes.delete(box)
  }

  /** Rejects with Node's own error. */
  async save(): Promise<void> {
    if (this.#boxes.size === 0 && !this.#hasFile) return
    const boxes = [...this.#boxes].map(([box, sighting]) => [box, ...sighting])
    const temporary = `${this.#file}.tmp`
    await this.#disk.remove(temporary).catch(() => {})
    await this.#disk.writeFlushed(temporary, Buffer.from(`${JSON.stringify({ ranMs: this.#ranMs, boxes })}\n`))
    await this.#disk.rename(temporary, this.#file)
    this.#hasFile = true
  }

  get #ranMs(): number {
    return Math.floor(this.#offsetMs + performance.now())
  }
}
