import { hashText } from './prng.js'

/** The number of lines that are kept for the report of a failure. */
const tailMax = 300

/**
 * Everything that happened: as a hash, which is equal for two runs of one seed, and as lines to
 * read.
 */
export class Trace {
  readonly #print: ((line: string) => void) | null
  readonly #tail: string[] = []
  #hash = 0x811c9dc5

  /** `print` gets every line. Without it only the last lines are kept. */
  constructor(print: ((line: string) => void) | null = null) {
    this.#print = print
  }

  get hash(): string {
    return this.#hash.toString(16).padStart(8, '0')
  }

  get tail(): readonly string[] {
    return this.#tail
  }

  /**
   * An event. It is always part of the hash, and only printed in a full trace, since there are very
   * many.
   */
  event(time: number, label: string): void {
    this.#hash = hashText(hashText(this.#hash, String(time)), label)
    this.#print?.(`${clockOf(time)} . ${label}`)
  }

  /** A line that helps to understand a run. */
  line(time: number, text: string): void {
    this.#hash = hashText(this.#hash, text)
    const line = `${clockOf(time)} ${text}`
    this.#tail.push(line)
    if (this.#tail.length > tailMax) this.#tail.shift()
    this.#print?.(line)
  }
}

function clockOf(time: number): string {
  return time.toFixed(2).padStart(10)
}
