/**
 * An export of the room, and each edit since. From them it tells of this page's deletions as they happen, each with the
 * room just before it. An export would come too late for that.
 */
import type { EntryPeer } from '../client/entry-peer.js'
import { type Backup, encodeBackup } from '../host/backup/format.js'
import { compareStrings } from '../shared/codec.js'
import { rangeOf } from '../shared/join-updates.js'
import { isSameBytes } from '../shared/same-bytes.js'
import { encodeValue } from '../shared/value.js'
import { kinds, listIn, type Range, readUpdate, type Struct } from '../shared/yjs-update.js'
import type { Edit } from './activity.js'
import { isRestored } from './changes.js'
import { type Content, contentOf, readOwnExport } from './state.js'

/** Deleting steps are one deletion unless a longer pause parts them, ms. A held key begins to repeat sooner. */
const partedBy = 1_000

export interface Deletion {
  /** The bytes of the room's content before it. */
  readonly size: number
  /** The bytes that it has taken so far. */
  bytes: number
  /** It has left a document without text, or has set a key or variable to the empty string. */
  hasEmptied: boolean
  /** Makes an export of the room before it. */
  before(): Uint8Array
}

interface Base {
  readonly backup: Backup
  readonly content: Content
}

export class Journal {
  /** The number of edits so far. */
  count = 0
  readonly #connection: EntryPeer['connection']
  readonly #onDeletion: (deletion: Deletion) => void
  #base: Base | undefined
  /** The edits that the base may lack. A deletion keeps this array, so it only grows. */
  #edits: Edit[] = []
  /** So many of them are in `#size`. */
  #measured = 0
  #size = 0
  #sizes = { keys: new Map<string, number>(), variables: new Map<string, number>() }
  /** By document and client, the insertions in the order of their clocks. */
  #structs = new Map<string, Map<number, Struct[]>>()
  /** By document, the code units of its texts. */
  #letters = new Map<string, number>()
  /** The deletion that may go on, with the monotonic time of its last step. */
  #running: { readonly deletion: Deletion; readonly at: number } | undefined

  /** `onDeletion` is called at each step of a deletion, with the same object. */
  constructor({ connection }: EntryPeer, onDeletion: (deletion: Deletion) => void) {
    this.#connection = connection
    this.#onDeletion = onDeletion
  }

  get hasBase(): boolean {
    return this.#base !== undefined
  }

  /** The document with all edits so far. Undefined without a base. */
  updatesOf(name: string): Uint8Array[] | undefined {
    const own = this.#edits.flatMap((edit) => (edit.kind === 'documents' && edit.name === name ? [edit.value] : []))
    return this.#base?.content.documents.flatMap((one) => (one.name === name ? [one.update] : [])).concat(own)
  }

  /** The edits of one task are one step, so an editor that deletes a text to insert it again deletes nothing. */
  add(edit: Edit): void {
    this.count += 1
    if (this.#edits.push(edit) === this.#measured + 1) void Promise.resolve().then(() => this.#step())
  }

  /** `exported` has at least the first `count` edits. Returns the bytes of its content. */
  rebase(exported: Uint8Array, count: number): number {
    this.#step()
    const backup = readOwnExport(exported)
    const content = contentOf(backup)
    const sizesOf = (all: Backup['keys']): Map<string, number> =>
      new Map(all.map(([name, value]) => [name, name.length + value.length]))
    this.#base = { backup, content }
    this.#size = content.size
    this.#sizes = { keys: sizesOf(backup.keys), variables: sizesOf(content.variables) }
    this.#structs = new Map(content.documents.map(({ name, structs }) => [name, structs]))
    const sumOf = (all: Struct[]): number => all.reduce((sum, struct) => sum + lettersOf(struct), 0)
    this.#letters = new Map(content.documents.map(({ name, structs }) => [name, sumOf([...structs.values()].flat())]))
    this.#edits = this.#edits.slice(Math.max(0, this.#edits.length - (this.count - count)))
    for (const edit of this.#edits) this.#size += this.#measure(edit)
    this.#measured = this.#edits.length
    return content.size
  }

  #step(): void {
    const [base, edits, length, size] = [this.#base, this.#edits, this.#measured, this.#size]
    this.#measured = edits.length
    if (!base) return
    const queues = [...this.#connection.queues]
    let growth = 0
    const ofTexts: Edit[] = []
    for (const edit of edits.slice(length)) {
      const hasText = edit.kind !== 'documents' || Boolean(this.#letters.get(edit.name))
      const bytes = this.#measure(edit)
      this.#size += bytes
      if (bytes === 0 || !edit.isOwn() || !isRestored(edit.kind, edit.name, queues)) continue
      growth += bytes
      if (bytes < 0 && hasText) ofTexts.push(edit)
    }
    const hasEmptied = ofTexts.some(({ kind, name, value }) =>
      kind === 'documents' ? !this.#letters.get(name) : value && isSameBytes(value, encodeValue('')),
    )
    // An editor may put a new, empty paragraph in the place of a few letters.
    if (hasEmptied) growth = Math.min(growth, -1)
    if (growth > 0) this.#running = undefined
    if (growth >= 0) return
    const at = this.#connection.clock.now().monotonic
    const running = this.#running && at < this.#running.at + partedBy ? this.#running.deletion : undefined
    const deletion = running ?? { size, bytes: 0, hasEmptied, before: () => replay(base, edits.slice(0, length)) }
    deletion.bytes -= growth
    deletion.hasEmptied ||= hasEmptied
    this.#running = { deletion, at }
    this.#onDeletion(deletion)
  }

  /** Returns by how many bytes the content grows. */
  #measure({ kind, name, value }: Edit): number {
    if (kind !== 'documents') {
      const [sizes, size] = [this.#sizes[kind], value ? name.length + value.length : 0]
      const before = sizes.get(name) ?? 0
      sizes.set(name, size)
      return size - before
    }
    const known = this.#structs.get(name) ?? new Map<number, Struct[]>()
    this.#structs.set(name, known)
    const { structs, deletions } = readUpdate(value)
    let [growth, letters] = [0, this.#letters.get(name) ?? 0]
    for (const [client, added] of structs) {
      const list = listIn(known, client)
      for (const struct of added) {
        const last = list.at(-1)
        if (last && struct.clock < rangeOf(last)[1]) continue
        list.push(struct)
        growth += struct.content.length
        letters += lettersOf(struct)
      }
    }
    for (const [client, ranges] of deletions)
      for (const range of ranges) {
        growth -= sumIn(listIn(known, client), range, ({ content }) => content.length)
        letters -= sumIn(listIn(known, client), range, lettersOf)
      }
    this.#letters.set(name, Math.max(0, letters))
    return growth
  }
}

function lettersOf({ kind, length }: Struct): number {
  return kind === kinds.string ? length : 0
}

/** A struct that lies partly in the range counts with that share. */
function sumIn(structs: readonly Struct[], [from, to]: Range, sizeOf: (struct: Struct) => number): number {
  let [low, high] = [0, structs.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (rangeOf(structs[middle] as Struct)[1] <= from) low = middle + 1
    else high = middle
  }
  let sum = 0
  for (let one = structs[low]; one && one.clock < to; one = structs[++low])
    sum += (sizeOf(one) * (Math.min(to, rangeOf(one)[1]) - Math.max(from, one.clock))) / one.length
  return sum
}

function replay({ backup, content }: Base, edits: readonly Edit[]): Uint8Array {
  const values = { keys: new Map(backup.keys), variables: new Map(content.variables) }
  const documents = new Map(content.documents.map(({ name, update }) => [name, [update]]))
  for (const { kind, name, value } of edits) {
    if (kind === 'documents') documents.set(name, [...(documents.get(name) ?? []), value])
    else {
      // An export has the keys in the order of their last writes.
      values[kind].delete(name)
      if (value) values[kind].set(name, value)
    }
  }
  const byName = <T>(all: Map<string, T>): [string, T][] => [...all].sort(([a], [b]) => compareStrings(a, b))
  return encodeBackup({
    ...backup,
    keys: [...values.keys],
    variables: byName(values.variables),
    documents: byName(documents).map(([name, updates]) => [name, encodeValue(updates)]),
  })
}
