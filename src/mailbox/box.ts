/** The copies of one room in a storage, as far as this page knows them (X1). It knows nothing of their meaning. */
import type { MailboxGround } from '../client/page/mailbox.js'
import type { Clock } from '../shared/instant.js'
import { replacesMax } from '../shared/mailbox.js'
import { MailboxError } from './error.js'
import { contentOfNote, Notes } from './notes.js'
import { type BoxKeys, type Content, contentBytesMax, type Flaw, idOf, seal, unseal } from './seal.js'

/** A read fails after this many tries. Two more outlast a proxy's hiccup, or a copy that is replaced meanwhile. */
const triesMax = 3
/** The pause after a failed try, ms: short, since the visit waits. */
const tryAgainAfter = 250
/** A list that has failed only after this long is not tried again, ms. The visit has waited enough for a silent server. */
const listAgainWithin = 3_000
/** The browser's cache is passed over after this long, ms. Its disk is then slower than a download. */
const cacheWithin = 2_000

export interface Copy {
  readonly id: string
  readonly bytes: Uint8Array
  readonly content: Content
}

export class Box {
  /** By id, in the order of their arrival: the result of the last read, and this page's later puts. */
  copies: Map<string, Copy | Flaw> = new Map()
  /** A copy that the box has had, and has lost without a replacement. */
  lost: Copy | undefined
  /** The number of ids in the last list. The caller may set it to null, to learn of the next list. */
  listed: number | null = null
  /** As of the last read. They are not among `copies`. */
  notes: Notes = new Notes()
  #notes = new Map<string, Copy>()
  readonly #ground: MailboxGround
  readonly #clock: Clock
  readonly #onListed: () => void
  readonly #keys: Promise<BoxKeys>
  readonly #cached: Promise<void>
  readonly #downloads = new Map<string, Promise<Copy | Flaw>>()
  /** The box's name, once `#keys` has it. */
  #name = ''
  /** The copy with the highest generation that this browser has seen in the box. */
  #last: Copy | undefined
  /** Counts reads and puts, so that a slow read does not undo a later step. One that a `put` overtakes is repeated. */
  #steps = { begun: 0, shown: 0, put: 0 }

  constructor(ground: MailboxGround, keys: Promise<BoxKeys>, clock: Clock, onListed: () => void) {
    this.#ground = ground
    this.#clock = clock
    this.#onListed = onListed
    this.#keys = ground.outside(keys)
    this.#cached = new Promise((resolve) => {
      const timer = clock.after(cacheWithin, resolve)
      const done = (): void => resolve(timer.cancel())
      this.#readCache().then(done, done)
    })
  }

  /** The bytes of the last copy. */
  get size(): number {
    return this.#last?.bytes.length ?? 0
  }

  get sound(): Copy[] {
    return [...this.copies.values()].filter((copy) => typeof copy !== 'string')
  }

  /** The first one leads: it has the highest generation, and of equal ones it has arrived first (X7). */
  get ranked(): Copy[] {
    return this.sound.concat(this.lost ?? []).sort((one, other) => other.content.generation - one.content.generation)
  }

  idsWith(flaw: Flaw): string[] {
    return [...this.copies].flatMap(([id, copy]) => (copy === flaw ? id : []))
  }

  /** Lists, and loads the copies that this browser lacks. `listed`: the list of a `put` just now. Rejects with `MailboxError`. */
  async read(listed?: readonly string[]): Promise<void> {
    this.#name = (await this.#keys).box
    // Another tab may cache a later copy at any time. After the list, that copy would look lost.
    await this.#cached
    const since = this.#clock.now().monotonic
    let hasList = false
    for (let tries = 1; ; tries++) {
      try {
        const step = ++this.#steps.begun
        const before = this.#last
        const ids = (tries === 1 && listed) || (await this.#ground.storage.list(this.#name))
        hasList = true
        this.listed = ids.length
        this.#onListed()
        const copies = await Promise.all(ids.map(async (id) => [id, await this.#load(id)] as const))
        // The damage may have happened on the way, and a member would replace a sound copy.
        if (tries < triesMax && copies.some(([id, copy]) => copy === 'damaged' && !this.copies.has(id))) continue
        if (tries < triesMax && step < this.#steps.put) continue
        return this.#show(step, new Map(copies), before)
      } catch (error) {
        const isSilent = !hasList && this.#clock.now().monotonic > since + listAgainWithin
        if (tries === triesMax || isSilent || (error as MailboxError).reason !== 'unreachable') throw error
        await new Promise<void>((resolve) => this.#clock.after(tryAgainAfter, resolve))
      }
    }
  }

  /** Rejects with `MailboxError` if the content is too large. */
  async seal(parts: Omit<Content, 'generation'>): Promise<Copy> {
    const content = { ...parts, generation: (this.#last?.content.generation ?? 0) + 1 }
    const bytes = await this.#ground.outside(seal(content, (await this.#keys).key))
    if (bytes) return { id: await this.#ground.outside(idOf(bytes)), bytes, content }
    throw new MailboxError('too-large', `the room has more than the ${contentBytesMax} bytes that a copy can hold`)
  }

  /**
   * Call it after a read. The storage is called at once, since the page may be closing. Resolves with the replaced ids,
   * and with the box's list if the storage has added it and no read has begun meanwhile.
   */
  async put(copy: Copy, needless: readonly string[]): Promise<{ replaces: string[]; listed: string[] | undefined }> {
    const [replaces, { begun }] = [needless.slice(0, replacesMax), this.#steps]
    const answer = await this.#ground.storage.put(this.#name, copy.id, copy.bytes, replaces)
    const listed = begun === this.#steps.begun && Array.isArray(answer) ? (answer as string[]) : undefined
    this.#steps.shown = this.#steps.put = ++this.#steps.begun
    for (const id of replaces) this.copies.delete(id)
    this.copies.set(copy.id, copy)
    this.lost = undefined
    this.#remember(copy)
    return { replaces, listed }
  }

  /** Tells later visits that this browser's work is too large for the box. Call it after a read. */
  async leaveNote(browser: string): Promise<void> {
    if (!this.notes.lack(browser)) return
    const content = contentOfNote({ browser, at: this.#clock.now().wall })
    const bytes = (await this.#ground.outside(seal(content, (await this.#keys).key))) as Uint8Array
    await this.#ground.storage.put(this.#name, await this.#ground.outside(idOf(bytes)), bytes, this.notes.endedBy())
  }

  #show(step: number, copies: Map<string, Copy | Flaw>, before: Copy | undefined): void {
    if (step < this.#steps.shown) return
    this.#steps.shown = step
    this.#notes = new Map([...copies].filter((one): one is [string, Copy] => Boolean(Object(one[1]).content?.note)))
    for (const id of this.#notes.keys()) copies.delete(id)
    const notes = [...this.#notes].flatMap(([id, { content }]) => (content.note ? [[id, content.note] as const] : []))
    this.notes = new Notes(notes, this.#clock.now().wall)
    this.copies = copies
    const [latest] = this.sound.sort((one, other) => other.content.generation - one.content.generation)
    const isKept = !before || copies.has(before.id) || (latest?.content.generation ?? 0) > before.content.generation
    if (!isKept) this.lost = before
    else if (latest) this.#remember(latest)
  }

  #remember(copy: Copy): void {
    if (copy.id !== this.#last?.id) void this.#ground.cache.write(copy.bytes)
    this.#last = copy
  }

  async #readCache(): Promise<void> {
    const bytes = await this.#ground.cache.read()
    const copy = bytes && (await this.#open(bytes))
    if (typeof copy === 'object' && this.#steps.begun === 0) this.#last = copy
  }

  async #load(id: string): Promise<Copy | Flaw> {
    const known = this.copies.get(id) ?? this.#notes.get(id) ?? (id === this.#last?.id && this.#last)
    if (known) return known
    const download = this.#downloads.get(id) ?? this.#download(id).finally(() => this.#downloads.delete(id))
    this.#downloads.set(id, download)
    return download
  }

  async #download(id: string): Promise<Copy | Flaw> {
    const bytes = await this.#ground.storage.get(this.#name, id)
    if (!bytes) throw new MailboxError('unreachable', 'the box lists a copy that it does not have')
    return this.#open(bytes, id)
  }

  async #open(bytes: Uint8Array, expected?: string): Promise<Copy | Flaw> {
    const { key } = await this.#keys
    const [id, content] = await this.#ground.outside(Promise.all([idOf(bytes), unseal(bytes, key)]))
    if (id !== (expected ?? id)) return 'damaged'
    return typeof content === 'string' ? content : { id, bytes, content }
  }
}
