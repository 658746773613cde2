/**
 * Checks the promise of a mailbox: once `room.unsaved` is 0 and the mailbox is `current`, the box has that page's
 * writes, and so has each later visit. No `put` removes content that its copy lacks (X1), except a write that a later
 * one has replaced, or that a merge has listed.
 */
import { readCounter } from '../../machine/counter/counter.js'
import { keysOf } from '../../mailbox/seal.js'
import { reducerPrefixOf } from '../../shared/reducer-copy.js'
import { isSameBytes } from '../../shared/same-bytes.js'
import { decodeValue } from '../../shared/value.js'
import type { Simulation } from '../simulation.js'
import { notesIn, type OpenCopy, openCopy } from './copies.js'
import { sumCounter } from './lasting.js'

export class MailboxChecker {
  /** The notes for which a page has shown the promise. */
  readonly saved: Set<string> = new Set()
  readonly #sim: Simulation
  /** The copies in the box, by their bytes. */
  readonly #copies = new Map<Uint8Array, OpenCopy>()

  constructor(sim: Simulation) {
    const { world, mailbox } = sim
    this.#sim = sim
    mailbox.onput = (bytes, removed) =>
      world.waitFor(this.#put(bytes, removed).catch((error) => world.convict('bad-copy', String(error))))
  }

  /** That page says that its notes are saved. */
  promised(page: string, notes: readonly string[]): void {
    for (const note of notes) {
      this.saved.add(note)
      if (![...this.#copies.values()].some((copy) => copy.notes.has(note)) && !this.#isListed(note))
        this.#sim.world.convict('false-saved', `${page} shows ${note} as saved, and no copy has it`)
    }
  }

  /** That page calls itself current and has the notes `found`. `due` were saved before it loaded. */
  shown(page: string, due: readonly string[], found: readonly string[]): void {
    const missing = due.find((note) => !found.includes(note) && !this.#isListed(note))
    if (missing) this.#sim.world.convict('false-current', `${page} lacks ${missing}, which was saved before its visit`)
  }

  async #put(bytes: Uint8Array, removed: readonly Uint8Array[]): Promise<void> {
    const { world, room, options, checkers } = this.#sim
    const copy = await openCopy(bytes, (await keysOf(room, options.linkKey ?? undefined)).key)
    checkers.mailed(copy.lineage, copy.machine)
    for (const one of removed) {
      const [lost] = this.#lacking(copy, this.#copies.get(one) as OpenCopy)
      if (lost) world.convict('removed-content', `a put removes a copy with ${lost}, which its own copy lacks`)
      this.#copies.delete(one)
    }
    this.#copies.set(bytes, copy)
  }

  *#lacking(copy: OpenCopy, old: OpenCopy): Iterable<string> {
    for (const note of old.notes) if (!copy.notes.has(note) && !this.#isListed(note)) yield note
    for (const [key, { value }] of old.machine.store.items) {
      const now = copy.machine.store.items.get(key)
      if ((now && isSameBytes(now.value, value)) || reducerPrefixOf(key) || notesIn([key]).length > 0) continue
      if (!this.#isListed(key) && !this.#isCarried(key) && !this.#wasReplaced(key, value))
        yield `${key} = ${decodeValue(value)}`
    }
    const bitsOf = ({ machine }: OpenCopy): bigint => BigInt(readCounter(machine, sumCounter))
    const bits = bitsOf(old) & ~bitsOf(copy)
    if (bits && !this.#isListed(sumCounter) && !this.#isCarried(sumCounter)) yield `additions of ${bits}`
  }

  #isListed(key: string): boolean {
    return this.#sim.browsers.some(({ merges }) => merges?.unmerged.some((record) => record.key === key))
  }

  /** A carry leaves its receipt before it lists its conflicts. Until then the carrier's disk has the ended store. */
  #isCarried(key: string): boolean {
    return this.#sim.browsers
      .flatMap(({ merges }) => merges?.ended ?? [])
      .some(
        ({ changes, counters }) => changes.some((one) => one.key === key) || counters.some(({ name }) => name === key),
      )
  }

  #wasReplaced(key: string, value: Uint8Array): boolean {
    return this.#sim.checkers.all.some(({ log }) =>
      log.changes.all.some((one) => one.key === key && one.previous && isSameBytes(one.previous.value, value)),
    )
  }
}
