/** What must hold of variables, whatever happens to tabs, links and disks. */
import type { Batch, Dot } from '../../src/replica/batch.js'
import { dotOf, lastNumberOf } from '../../src/replica/batch.js'
import { hasSeen } from '../../src/replica/replica.js'
import type { StoredReplica } from '../../src/storage/variables.js'
import type { Browser, Room, Tab } from './world.js'

interface Made {
  readonly name: string
  readonly value: string | null
  readonly over: readonly Dot[]
}

export class Judge {
  readonly #room: Room
  readonly #made = new Map<Dot, Made>()
  /** By batch, all that its page's worker had seen when it took it. */
  readonly #seenBy = new Map<Batch, ReadonlyMap<string, number>>()
  /** By author, the batch of each number. */
  readonly #batches = new Map<string, Map<number, Batch>>()
  readonly #replaced = new Map<Dot, Dot[]>()
  /** What pages had set when they closed, by browser. */
  readonly #left = new Map<Browser, Set<Dot>>()
  /** What pages set over something that the disk, or their next worker, had not seen: that may stand beside it until the next `set`. */
  #holes = 0
  /** Updates of unread variables that their browser's disk does not have yet. */
  readonly #unread = new Map<Dot, { readonly name: string; readonly tab: Tab }>()
  /** Versions that a browser had while one of its pages wrote their variable unread. */
  readonly #mayGo = new Set<Dot>()

  constructor(room: Room) {
    this.#room = room
  }

  get updates(): number {
    return this.#made.size
  }

  made(tab: Tab, batch: Batch): void {
    const numbers = this.#batches.get(batch.author) ?? new Map<number, Batch>()
    this.#batches.set(batch.author, numbers)
    for (const [i, { name, value, over, isUnread }] of batch.updates.entries()) {
      const dot = dotOf(batch.author, batch.number + i)
      const text = value && new TextDecoder().decode(value)
      const before = this.#made.get(dot)
      if (before && (before.value !== text || before.over.join() !== over.join()))
        this.#report('dots', `${dot} was made twice`)
      // A page that had no worker tells the next one what it has written itself.
      if (before) continue
      this.#made.set(dot, { name, value: text, over })
      for (const old of over) this.#replaced.set(old, [...(this.#replaced.get(old) ?? []), dot])
      if (isUnread) this.#unread.set(dot, { name, tab })
      numbers.set(batch.number + i, batch)
      tab.page.own.push(dot)
      this.#room.world.note(`${tab.id} sets ${name} as ${dot} over [${over}]`)
    }
  }

  /** The worker of its page takes it in: it has seen this much. */
  took(tab: Tab, batch: Batch): void {
    const { clock } = tab.replica
    this.#noteUnread(tab.browser, clock)
    this.#seenBy.set(batch, new Map([...clock].map(([author, { number }]) => [author, number])))
    const isKnown = (dot: Dot) => hasSeen(clock, dot) || hasSeen(tab.browser.stored.clock, dot)
    // Its last worker had seen it, and nothing of it is on the disk.
    if (!batch.updates.every(({ over }) => over.every(isKnown))) this.#holes += 1
  }

  left(tab: Tab, batch: Batch): void {
    if (!this.#made.has(dotOf(batch.author, batch.number))) this.made(tab, batch)
    const original = this.#batches.get(batch.author)?.get(batch.number)
    const seen = original && this.#seenBy.get(original)
    const { clock } = tab.browser.stored
    const isWhole = seen && [...seen].every(([author, number]) => (clock.get(author)?.number ?? 0) >= number)
    if (!isWhole) this.#holes += 1
  }

  /** In an orderly way: all that it has set is on the disk of its browser, and is there as long as that disk. */
  closed({ browser, page }: Tab): void {
    this.#left.set(browser, new Set([...(this.#left.get(browser) ?? []), ...page.own]))
  }

  cleared(browser: Browser): void {
    this.#left.delete(browser)
    this.#room.world.note(`${browser.id} is cleared`)
  }

  /** A disk never forgets what was on it. */
  stored(browser: Browser, next: StoredReplica): void {
    this.#noteUnread(browser, next.clock)
    for (const [author, { number }] of browser.stored.clock)
      if ((next.clock.get(author)?.number ?? 0) < number)
        this.#report('disk', `${browser.id} loses ${author}:${number}`)
    this.#checkWhole(browser.id, next)
  }

  #noteUnread(browser: Browser, clock: StoredReplica['clock']): void {
    for (const [dot, { name, tab }] of this.#unread) {
      if (tab.browser !== browser) continue
      if (hasSeen(browser.stored.clock, dot)) this.#unread.delete(dot)
      else
        for (const [old, made] of this.#made)
          if (old !== dot && made.name === name && hasSeen(clock, old)) this.#mayGo.add(old)
    }
  }

  /** A page never loses sight of what it has set, unless it was replaced. */
  heard({ id, page }: Tab): void {
    page.own = page.own.filter((dot) => !this.#replaced.has(dot) && !this.#mayGo.has(dot))
    for (const dot of page.own) {
      const { name = '', value = null } = this.#made.get(dot) ?? {}
      if (value === null || page.variables.versions(name).some((version) => version.dot === dot)) continue
      this.#report('sight', `${id} loses ${dot}`)
    }
  }

  checkReplicas(): void {
    for (const { id, replica } of this.#room.tabs) this.#checkWhole(id, replica)
  }

  /** All or nothing of what was set together, nothing before what its author had seen, and nothing beside what replaced it. */
  #checkWhole(id: string, { clock, versions }: StoredReplica): void {
    for (const [author, { number }] of clock) {
      const batch = this.#batches.get(author)?.get(number)
      if (!batch) continue
      if (lastNumberOf(batch) !== number) this.#report('batch', `${id} has half of ${author}:${number}`)
      if (this.#holes > 0) continue
      for (const [other, seen] of this.#seenBy.get(batch) ?? [])
        if ((clock.get(other)?.number ?? 0) < seen)
          this.#report('cause', `${id} has ${author}:${number} before ${other}:${seen}`)
    }
    if (this.#holes > 0) return
    for (const dot of versions.keys())
      if (this.#replaced.get(dot)?.some((by) => hasSeen(clock, by)))
        this.#report('beside', `${id} has ${dot} beside what replaced it`)
  }

  /** When every replica is equal. */
  checkEnd(): void {
    const [first] = this.#room.tabs
    if (!first) return
    const { clock, versions } = first.replica
    const known = [...this.#made].filter(([dot]) => hasSeen(clock, dot))
    const replaced = new Set(known.flatMap(([, { over }]) => over))
    const expected = new Set(
      known.filter(([dot, { value }]) => value !== null && !replaced.has(dot)).map(([dot]) => dot),
    )
    for (const dot of expected)
      if (!versions.has(dot) && !this.#mayGo.has(dot))
        this.#report('lost', `nothing has replaced ${dot}, and it is gone`)
    for (const [browser, left] of this.#left)
      for (const dot of left) if (!hasSeen(clock, dot)) this.#report('left', `${dot}, left on ${browser.id}, is lost`)
    this.#checkCounts(known)
    if (this.#holes > 0) return
    for (const dot of versions.keys()) if (!expected.has(dot)) this.#report('back', `${dot} came back`)
  }

  /** What every page has counted, as far as it is known, is in the sum, and once. */
  #checkCounts(known: readonly (readonly [Dot, Made])[]): void {
    const clicks = (values: readonly (string | null)[]) => mergeCounts(values.flatMap((value) => value ?? []))
    const counted = clicks(known.filter(([, { name }]) => name === 'clicks').map(([, { value }]) => value))
    const [tab] = this.#room.tabs
    const shown = clicks(
      [...(tab?.replica.versions.keys() ?? [])].flatMap((dot) => {
        const made = this.#made.get(dot)
        return made?.name === 'clicks' ? [made.value] : []
      }),
    )
    for (const [page, count] of Object.entries(counted))
      if (shown[page] !== count) this.#report('count', `${page} has counted ${count}, not ${shown[page]}`)
  }

  #report(rule: string, sentence: string): void {
    this.#room.world.convict(rule, sentence)
  }
}

/** The offline counter: each page has a key of its own, and the larger number is the later one. */
export function mergeCounts(values: readonly string[]): Record<string, number> {
  const merged: Record<string, number> = {}
  for (const value of values)
    for (const [page, count] of Object.entries(JSON.parse(value) as Record<string, number>))
      merged[page] = Math.max(merged[page] ?? 0, count)
  return merged
}
