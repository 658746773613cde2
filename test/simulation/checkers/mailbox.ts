/**
 * Checks the promise of a mailbox: once `room.unsaved` is 0 and the mailbox is `current`, the box has that page's
 * writes, and so has each later visit. No `put` removes content that its copy lacks (X1), except a write that a later
 * one has replaced, or that a merge has listed. With changes (X11) that holds for the copies that a reader would take.
 */
import { readCounter } from '../../../src/machine/counter/counter.js'
import { Listing, type Opened } from '../../../src/mailbox/copies/listing.js'
import { Packer } from '../../../src/mailbox/copies/packer.js'
import { keysOf } from '../../../src/mailbox/copies/seal.js'
import { reducerPrefixOf } from '../../../src/shared/reducer-copy.js'
import { isSameBytes } from '../../../src/shared/same-bytes.js'
import { decodeValue } from '../../../src/shared/value.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import { notesIn, type OpenCopy, openCopy } from './copies.js'
import { sumCounter } from './lasting.js'

export class MailboxChecker {
  /** The notes for which a page has shown the promise. */
  readonly saved: Set<string> = new Set()
  readonly #sim: Simulation
  /** All that the box has, by id. */
  readonly #stored = new Map<string, Opened>()
  /** The ids of the changes that have arrived after the end of a base. No page may count them as saved. */
  readonly #late = new Set<string>()
  /** The copies that a reader would take, by id. */
  #copies = new Map<string, OpenCopy>()

  constructor(sim: Simulation) {
    const { world, mailbox } = sim
    this.#sim = sim
    mailbox.onput = (id, bytes, removed) =>
      world.waitFor(this.#put(id, bytes, removed).catch((error) => world.convict('bad-copy', String(error))))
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

  async #put(id: string, bytes: Uint8Array, removed: readonly string[]): Promise<void> {
    const { world, room, options, checkers } = this.#sim
    const packer = new Packer({ outside: (work) => work }, keysOf(room, options.linkKey ?? undefined))
    const opened = await packer.open(bytes, id)
    if (typeof opened === 'string') throw new Error(`a page has put a copy that is ${opened}`)
    for (const one of removed) this.#stored.delete(one)
    await packer.join(this.#stored.set(id, opened))
    const [listing, before] = [new Listing(this.#stored), this.#copies]
    const heads = [...listing.heads.values()].filter((head) => typeof head !== 'string')
    this.#copies = new Map(heads.map(({ id, content }) => [id, before.get(id) ?? openCopy(content)]))
    const copy = this.#copies.get(id)
    if (copy) checkers.mailed(copy.lineage, copy.machine)
    if (!listing.stands(id)) this.#late.add(id)
    for (const [oldId, old] of before) {
      if (this.#copies.has(oldId) || this.#late.has(oldId)) continue
      // A change can only be taken away by the removal of its base, and an earlier copy has to have ended it.
      const heirs =
        copy && (!listing.hasChanges || listing.withBehind([id]).has(oldId)) ? [copy] : [...this.#copies.values()]
      const lacks = heirs.map((heir) => [...this.#lacking(heir, old)])
      if (lacks.every(({ length }) => length > 0))
        world.convict('removed-content', `a put takes away a copy with ${lacks.at(-1)}, which the box then lacks`)
    }
    if (listing.hasChanges) this.promised('after a put, the box', [...this.saved])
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
