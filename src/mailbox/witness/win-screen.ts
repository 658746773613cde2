/** Keeps the unsaved wins of a lone browser out of a page's plain views, watches and reads (X13). */
import { together } from '../../client/observable.js'
import type { Screen, Watched, WatchTarget } from '../../client/page/connection/watches.js'
import type { PagePeer } from '../../client/page/peer.js'
import type {
  Answers,
  Call,
  ChangeRecord,
  ChangesRecord,
  EntryRecord,
  LockRecord,
  StoreRecord,
  WatchId,
} from '../../contract/messages.js'
import type { CalendarRecord } from '../../machine/calendar/calendar.js'
import type { ElectionRecord } from '../../machine/election/view.js'
import type { SemaphoreRecord } from '../../machine/semaphore/view.js'
import { isKeyUnder } from '../../shared/library-keys.js'
import { hashOf } from '../../shared/value-hash.js'
import { tellAfter } from './box-check.js'
import type { UnsavedWins, Win } from './unsaved-wins.js'

/** Stands for its watch. */
type Target = () => WatchTarget

/** A value that a watch gets when all these wins have ended. */
interface Withheld {
  readonly id: WatchId
  readonly target: Target
  /** A later value of the same part replaces it. Null for changes and events, which keep their order. */
  readonly part: string | null
  readonly value: Watched
  readonly wins: readonly Win[]
}

/** The wins that have made a record, and what it has replaced if that is known. */
interface Hidden {
  readonly wins: Win[]
  readonly before: EntryRecord | null | undefined
}

/** An answer without these wins. `isUnknown`: there is none, so a read has to wait for them. */
interface Screened {
  readonly answer: unknown
  readonly wins: readonly Win[]
  readonly isUnknown?: boolean
}

const fromStart = { revision: 0, place: 0 } as const

export class WinScreen implements Screen {
  readonly #peer: PagePeer
  readonly #wins: UnsavedWins
  readonly #isOpen: () => boolean
  #withheld: Withheld[] = []
  /** The last value of each watch of an election or of changes. */
  readonly #shown = new WeakMap<Target, Watched>()
  /** A look for each read that waits. */
  readonly #reads = new Set<() => void>()
  /** Counts the page's hosts. */
  #host = 0

  /** `isOpen` is as in `WinsOwner`. */
  constructor(peer: PagePeer, wins: UnsavedWins, isOpen: () => boolean) {
    this.#peer = peer
    this.#wins = wins
    this.#isOpen = isOpen
    peer.connection.watches.screen = this
    peer.connection.listen({
      reset: (_reset, successor) => {
        if (successor) this.#withheld = []
      },
    })
    wins.changed = () => this.#release()
  }

  /** True while a read waits for the box. */
  get isWaiting(): boolean {
    return this.#reads.size > 0
  }

  restart(): void {
    this.#host += 1
    // A watch of changes goes on from its position, which is behind a win that a resync has left out.
    this.#withheld = this.#withheld.filter(({ part, value }) => value.type === 'changes' && part !== null)
    this.#wins.restart()
  }

  filter(id: WatchId, target: Target, value: Watched): Watched | null {
    const shown = this.#wins.refresh() ? this.#screen(id, target, value) : value
    if (shown?.type === 'part' || shown?.type === 'changes') this.#shown.set(target, shown)
    return shown
  }

  /** Answers a local read, or a query of the locks, with what the views show. */
  readAsShown<T>(call: Call, read: Promise<T>): Promise<T> {
    return this.#wins.refresh() ? read.then((answer) => this.#without(call, answer).answer as T) : read
  }

  /**
   * Answers a linearizable read. That follows the page's own earlier wins of its key or counter, and waits for any
   * win that the box can still take. Otherwise it has what the views show. `again` reads anew after a merge.
   */
  async read<T>(call: Call, read: () => Promise<T>, again: () => Promise<T>): Promise<T> {
    const subject = call.type === 'view' ? `${call.primitive === 'store' ? 'key' : call.primitive} ${call.name}` : ''
    const [earlier, host] = [this.#wins.of(subject).filter(({ command, settled }) => command && settled), this.#host]
    const answer = await read()
    if (earlier.length === 0 && !this.#wins.refresh()) return answer
    const answering = earlier.length > 0 ? host : this.#host
    await Promise.all(earlier.map(({ settled }) => settled))
    const { wins, isUnknown } = this.#without(call, answer)
    await this.#until(() => answering !== this.#host || haveEnded(wins) || !(isUnknown || this.#isOpen()))
    return answering === this.#host ? (this.#without(call, answer, wins).answer as T) : again()
  }

  async #until(isOver: () => boolean): Promise<void> {
    const { connection, waiting } = this.#peer
    if (isOver()) return
    const message = 'a read waits until the mailbox has a decision of this browser'
    const timer = connection.clock.after(tellAfter, () => waiting.tell({ reason: 'loading', missing: [], message }))
    await new Promise<void>((resolve) => {
      const look = (): unknown => (connection.ended || isOver()) && this.#reads.delete(look) && resolve()
      this.#reads.add(look)
    })
    timer.cancel()
    if (connection.ended) throw connection.ended
  }

  /** With `among`, only those wins count. A later one has not made the answer, whatever its value. */
  #without(call: Call, answer: unknown, among?: readonly Win[]): Screened {
    if (among && haveEnded(among)) return { answer, wins: [] }
    if (call.type === 'lock.query') {
      const { held, pending } = answer as Answers['lock.query']
      const hidden = held.filter((holder) => this.#holding(holder, pending).length > 0)
      return {
        answer: { held: held.filter((one) => !hidden.includes(one)), pending: [...hidden, ...pending] },
        wins: [],
      }
    }
    if (call.type === 'store.entries') {
      const { entries } = answer as Answers['store.entries']
      const records = new Map<string, EntryRecord | null>(entries.map((entry) => [entry.key, entry]))
      const hidden = this.#hiddenIn(call.prefix, records)
      if (hidden.size === 0) return { answer, wins: [] }
      const shown = listOf(records, hidden).flatMap(([, record]) => record ?? [])
      // A watch from revision 0 begins with a resync, so it misses no hidden win.
      return { answer: { revision: 0, entries: shown }, wins: [...hidden.values()].flatMap(({ wins }) => wins) }
    }
    if (call.type !== 'view') return { answer, wins: [] }
    if (call.primitive === 'counter')
      return { answer, wins: this.#wins.hiding(`counter ${call.name}`, ({ command }) => !command), isUnknown: true }
    if (call.primitive === 'semaphore' && answer) return this.#withoutPermits(call.name, answer as SemaphoreRecord)
    if (call.primitive === 'calendar') {
      const record = answer as CalendarRecord
      const hidden = record.bookings.map(({ key, value }) => this.#hidden(key, { value, revision: -1 }))
      const bookings = record.bookings.filter((_, i) => hidden[i]?.before !== null)
      return { answer: { ...record, bookings }, wins: hidden.flatMap((one) => one?.wins ?? []) }
    }
    const hidden = call.primitive === 'store' ? this.#hidden(call.name, answer as StoreRecord | null) : undefined
    return { answer: hidden?.before === undefined ? answer : recordOf(hidden.before), wins: hidden?.wins ?? [] }
  }

  /** A page may have several requests. Those of its notes that wait no longer are about its latest grants. */
  #withoutPermits(name: string, record: SemaphoreRecord): Screened {
    const subject = `semaphore ${name}`
    const granted = this.#wins.of(subject)
    for (const peerId of record.waiting) removeLast(granted, ({ note }) => note.peerId === peerId)
    const held = [...record.held]
    const wins = this.#wins.hiding(
      subject,
      (win) => granted.includes(win) && removeLast(held, ({ peerId }) => peerId === win.note.peerId),
    )
    const free = held.reduce((left, { count }) => left - count, record.size)
    return { answer: { ...record, free: Math.max(0, free) }, wins }
  }

  #screen(id: WatchId, target: Target, value: Watched): Watched | null {
    const what = target()
    if ('optimistic' in what) return value
    const withhold = (part: string | null, wins: readonly Win[], later: Watched = value): boolean => {
      const others = this.#withheld.filter((one) => one.id === id && one.part === part)
      if (part === null) wins = [...new Set([...others.flatMap((one) => one.wins), ...wins])]
      // A key's value that an earlier win has written is shown when that win's call resolves.
      else if (wins.length === 0 || part === '') this.#withheld = this.#withheld.filter((one) => !others.includes(one))
      if (wins.length > 0) this.#withheld.push({ id, target, part, value: later, wins })
      return wins.length > 0
    }
    const restart = (): void => {
      this.#withheld = this.#withheld.filter((one) => one.id !== id)
    }

    if (value.type === 'store' && what.type === 'store') {
      const hidden = this.#hidden(what.key, value.record)
      if (!withhold(what.key, hidden?.wins ?? [])) return value
      if (this.#peer.connection.watches.hasShown(id)) return null
      return hidden?.before === undefined ? value : { type: 'store', record: recordOf(hidden.before) }
    }
    if (value.type === 'entries' && what.type === 'entries') {
      const records = new Map(value.records)
      const hidden = this.#hiddenIn(value.isAll ? what.prefix : null, records)
      if (value.isAll) restart()
      for (const [key, record] of records)
        withhold(key, hidden.get(key)?.wins ?? [], { type: 'entries', isAll: false, records: [[key, record]] })
      if (value.isAll) return { ...value, records: listOf(records, hidden).filter(([, record]) => record) }
      return { ...value, records: value.records.filter(([key]) => !hidden.has(key)) }
    }
    if (value.type === 'changes' && what.type === 'changes') {
      if (!value.resync) {
        for (const { key } of value.changes) withhold(key, [])
        const wins = value.changes.flatMap(({ key, now }) => this.#hidden(key, now)?.wins ?? [])
        return withhold(null, wins) ? null : value
      }
      restart()
      const records = new Map(value.changes.map(({ key, now }) => [key, now]))
      const hidden = this.#hiddenIn(what.prefix, records)
      for (const [key, { wins, before }] of hidden) {
        const change = changeOf(value, key, records.get(key) ?? null, true)
        const changes = [{ ...change, previous: recordOf(before ?? null) }]
        if (before !== undefined) withhold(key, wins, { ...value, resync: false, changes })
      }
      if (hidden.size === 0) return value
      const list = listOf(records, hidden).sort(([, a], [, b]) => Number(Boolean(a)) - Number(Boolean(b)))
      return { ...value, changes: list.map(([key, now], i) => changeOf(value, key, now, i === list.length - 1)) }
    }
    // The library's own watches of a lock are not live, and have to see each holder.
    if (value.type === 'lock' && 'live' in what) {
      const wins = value.holders.map((holder) => this.#holding(holder, value.waiters))
      if (!withhold('', wins.flat())) return value
      const hidden = value.holders.filter((_, i) => wins[i]?.length)
      const holders = value.holders.filter((one) => !hidden.includes(one))
      return { ...value, holders, waiters: [...hidden, ...value.waiters] }
    }
    if (value.type === 'locks') {
      const taken = value.events.filter((event) => event.what === 'taken')
      const wins = taken.flatMap(({ name, peerId }) => this.#wonBy(`lock ${name}`, peerId))
      return withhold(null, wins) ? null : value
    }
    if (value.type === 'part' && what.type === 'part' && what.primitive === 'election') {
      const wins = this.#wonBy(`election ${what.name}`, (value.view as ElectionRecord | null)?.leader.peerId)
      const last = this.#shown.get(target)
      if (withhold('', wins)) return { ...value, view: last?.type === 'part' ? last.view : null }
    }
    return value
  }

  #wonBy(subject: string, peerId: string | undefined): Win[] {
    return this.#wins.hiding(subject, ({ note }) => note.peerId === peerId)
  }

  /** A page that holds a lock may ask for it again. Its note is then about a waiter. */
  #holding({ name, peerId, handle }: LockRecord, waiters: readonly LockRecord[]): Win[] {
    const asksAgain = waiters.some((one) => one.peerId === peerId && one.name === name)
    const isTold = handle === null ? asksAgain : !this.#peer.connection.isUnanswered(handle)
    return isTold ? [] : this.#wonBy(`lock ${name}`, peerId)
  }

  /** A later plain write of the key has another value, and is shown at once. */
  #hidden(key: string, record: StoreRecord | null): Hidden | undefined {
    let hash: number | undefined
    const wins = this.#wins.hiding(`key ${key}`, ({ note }) => {
      const { hashes, before } = note.keys.get(key) ?? {}
      hash ??= hashOf(record?.value)
      return hashes?.includes(hash) && (before === undefined || before?.revision !== record?.revision)
    })
    return wins[0] && { wins, before: wins[0].note.keys.get(key)?.before }
  }

  /** With a prefix, `records` is a whole list. It then gets null for each key that a win has deleted. */
  #hiddenIn(prefix: string | null, records: Map<string, EntryRecord | null>): Map<string, Hidden> {
    const found = new Map<string, Hidden>()
    for (const key of this.#wins.keys) {
      if (!(prefix === null ? records.has(key) : isKeyUnder(prefix, key))) continue
      const record = records.get(key) ?? null
      const hidden = this.#hidden(key, record)
      if (!hidden) continue
      found.set(key, hidden)
      records.set(key, record)
    }
    return found
  }

  #release(): void {
    const { connection } = this.#peer
    const due = this.#withheld.filter(({ wins }) => haveEnded(wins))
    // The history of a host that has gone may have ended.
    if (due.length > 0 && connection.attached) {
      const isReplaced = (one: Withheld, at: number): boolean =>
        one.part !== null && this.#withheld.some((next, i) => i > at && isSamePart(one, next) && haveEnded(next.wins))
      this.#withheld = this.#withheld.filter((one, at) => !haveEnded(one.wins) && !isReplaced(one, at))
      together(() => {
        for (const one of due) this.#show(one)
      })
    }
    for (const look of [...this.#reads]) look()
  }

  #show({ id, target, part, value }: Withheld): void {
    const last = this.#shown.get(target)
    if (value.type === 'changes' && part !== null && last?.type === 'changes') {
      // The watch has gone on meanwhile, and its position must not step back.
      const changes = value.changes.map((change) => ({ ...change, position: last.until }))
      value = { ...value, changes, until: last.until }
    }
    this.#shown.set(target, value)
    this.#peer.connection.watches.show(id, value)
  }
}

function haveEnded(wins: readonly Win[]): boolean {
  return wins.every(({ hasEnded }) => hasEnded)
}

/** Returns false if no item is chosen. */
function removeLast<T>(items: T[], isChosen: (item: T) => boolean): boolean {
  const at = items.map(isChosen).lastIndexOf(true)
  return at >= 0 && items.splice(at, 1).length > 0
}

function isSamePart(one: Withheld, other: Withheld): boolean {
  return one.id === other.id && one.part === other.part
}

function recordOf(entry: EntryRecord | null): StoreRecord | null {
  return entry && { value: entry.value, revision: entry.revision }
}

/** The records in the order of their keys, each hidden one as it was before. */
function listOf(records: Map<string, EntryRecord | null>, hidden: Map<string, Hidden>): [string, EntryRecord | null][] {
  const list = [...records].map(([key, record]): [string, EntryRecord | null] => {
    const before = hidden.get(key)?.before
    return [key, before === undefined ? record : before]
  })
  return hidden.size === 0 ? list : list.sort(([a], [b]) => (a < b ? -1 : 1))
}

/** As the host makes the changes of a resync. */
function changeOf({ until }: ChangesRecord, key: string, now: EntryRecord | null, last: boolean): ChangeRecord {
  return {
    key,
    revision: now?.revision ?? until.revision,
    now,
    previous: null,
    position: last ? until : fromStart,
    last,
  }
}
