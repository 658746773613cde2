/** The checker of a day. It knows only what pages have shown through the public API, and when the network failed. */
import { Leases } from './leases.js'
import type { Saving } from './saving.js'
import { Votes } from './votes.js'
import { describe, isOnList, isOnScreen, isWin, replaceableValue, rises, type Screen, type Work } from './work.js'

export type Rule =
  | 'undone'
  | 'listed'
  | 'won-again'
  | 'missing'
  | 'stale'
  | 'lost-local'
  | 'own-key-listed'
  | 'lost-in-time'
  | 'held-twice'
  | 'vote-rejected'
  | 'stuck'
  | 'uncaught'

export interface Verdict {
  readonly rule: Rule
  readonly sentence: string
  /** True ms. */
  readonly at: number
  readonly work?: Work | undefined
  /** When its story begins, true ms. Default: with its work. */
  readonly since?: number | undefined
}

/** What the judge remembers of one page. The times are true ms. */
export class Witness {
  readonly name: string
  readonly browser: string
  readonly openedAt: number
  /** The page has to show all that was saved before this time. It moves when the page is shown again. */
  dueFrom: number
  /** The work that waits for this page to say `saved`: its own, and that of its browser's earlier pages. */
  readonly unconfirmed: Set<Work> = new Set()
  /** The work that this page has shown. */
  readonly seen: Set<Work> = new Set()
  /** Since when its screen lacks work that is due. */
  readonly lacks: Map<Work, number> = new Map()
  mergedAt = Number.NEGATIVE_INFINITY

  constructor(name: string, browser: string, openedAt: number) {
    this.name = name
    this.browser = browser
    this.openedAt = this.dueFrom = openedAt
  }
}

export interface JudgeOptions {
  now(): number
  tell(line: string, work?: Work): void
  /** Also convicts for a write that is lost after `local`, for a person's own key that is listed, and for a win of what was saved while its call waited (X10). */
  readonly drafts: boolean
}

/** A view may follow the page's state by this long, ms. A game that was played apart is merged by a few more writes. */
const lag = { view: 1_000, game: 6_000 } as const

export class Judge {
  /** The first of each rule, in the order of time. */
  readonly verdicts: Verdict[] = []
  /** By rule, all that has broken it: pieces of work, or else the moments. */
  readonly cases: Map<Rule, Set<Work | number>> = new Map()
  readonly leases: Leases
  readonly votes: Votes = new Votes(this)
  readonly works: Work[] = []
  /** Things that were won twice, by whether the first win was saved when the second call began. */
  readonly doubleWins = { saved: 0, unsaved: 0 }
  readonly #options: JudgeOptions
  /** The work that a page had not confirmed when it ended. */
  readonly #left = new Set<Work>()

  constructor(options: JudgeOptions) {
    this.#options = options
    this.leases = new Leases(this, options.now)
  }

  convict(rule: Rule, sentence: string, work?: Work, since?: number): void {
    const at = this.#options.now()
    this.cases.set(rule, (this.cases.get(rule) ?? new Set<Work | number>()).add(work ?? at))
    if (this.verdicts.some((verdict) => verdict.rule === rule)) return
    this.verdicts.push({ rule, sentence, at, work, since })
  }

  /** X8: `saved` also covers the work of the browser's earlier visits. */
  opened(name: string, browser: string): Witness {
    const page = new Witness(name, browser, this.#options.now())
    for (const work of this.#left) if (work.browser === browser) page.unconfirmed.add(work)
    return page
  }

  ended(page: Witness): void {
    for (const work of page.unconfirmed) if (!rises(work)) this.#left.add(work)
  }

  /** A call has resolved. `couldKnow`: the page has had the time and the network to learn of all saved work. */
  done(page: Witness, work: Work, couldKnow: boolean): void {
    work.doneAt = this.#options.now()
    page.unconfirmed.add(work)
    if (!isWin(work)) return
    const rivals = this.#rivalsOf(work)
    const meanwhile = this.#options.drafts ? this.#savedBefore({ ...work, begunAt: work.doneAt - lag.view }) : []
    const beaten =
      this.#savedBefore(work).find((one) => rivals.includes(one) || isBelow(work, one)) ??
      meanwhile.find((one) => rivals.includes(one))
    if (beaten) this.doubleWins.saved += 1
    else if (rivals.length > 0) this.doubleWins.unsaved += 1
    if (beaten && couldKnow && !beaten.isExcused)
      this.convict('won-again', `${page.name} wins ${describe(work)}, although ${describe(beaten)} was saved`, beaten)
  }

  /** A page that says `saved` has read the counter of tickets, in a call that began at that time. */
  counted(page: Witness, count: number, begunAt: number): void {
    const due = this.#savedBefore({ kind: 'ticket', begunAt: Math.min(begunAt, page.dueFrom) })
    const work = due.find(({ number = 0, isExcused }) => number > count && !isExcused)
    if (work)
      this.convict('missing', `${page.name} counts ${count} tickets, although ${describe(work)} was saved`, work)
  }

  /** The page's history has ended. If the box fails just then, the work of that history may be listed. */
  merged(page: Witness, doesBoxFail: boolean): void {
    page.mergedAt = this.#options.now()
    if (!doesBoxFail) return
    for (const work of this.works) {
      const neverConflicts = work.kind === 'note' || work.kind === 'variable' || work.kind === 'text'
      if (work.savedAt !== undefined && !neverConflicts && (page.seen.has(work) || rises(work))) work.isExcused = true
    }
  }

  /** Call it several times a second for each page that runs, and whenever its `saving` may have changed. */
  look(page: Witness, isReady: boolean, saving: Saving, screen: Screen): void {
    this.#readList(page, screen)
    if (saving === 'saved' || saving === 'local') this.#confirm(page, saving, screen)
    for (const work of this.works) {
      const rule = isReady && this.#lacks(work, screen) ? this.#whyDue(page, work, saving) : null
      if (isOnScreen(work, screen) && isReady && work.doneAt !== undefined) page.seen.add(work)
      if (rule) this.#miss(page, work, rule)
      else page.lacks.delete(work)
    }
  }

  #readList(page: Witness, screen: Screen): void {
    if (!screen.unmerged?.length && !screen.dropped?.length) return
    for (const work of this.works) {
      if (isOnList(work, screen, true)) work.isListed = true
      if (work.isExcused || !isOnList(work, screen, false)) continue
      if (work.savedAt !== undefined) this.convict('listed', `${page.name} lists the saved ${describe(work)}`, work)
      else if (work.kind === 'own' && this.#options.drafts)
        this.convict('own-key-listed', `${page.name} lists ${describe(work)}, whose key only one browser writes`, work)
    }
  }

  /** A person takes the state as a promise for the work that she sees beside it. */
  #confirm(page: Witness, saving: 'saved' | 'local', screen: Screen): void {
    const now = this.#options.now()
    for (const work of page.unconfirmed) {
      // A merge names the numbers of the ended history as lost.
      if (work.savedAt !== undefined || (rises(work) && page.mergedAt >= work.begunAt)) page.unconfirmed.delete(work)
      else if (work.kind !== 'ticket' && (!isOnScreen(work, screen) || isOnList(work, screen, false))) continue
      else if (saving === 'local') work.localAt ??= now
      else {
        work.savedAt = now
        this.#options.tell(`${page.name} says "Saved" for ${describe(work)}`, work)
        const rival = this.#rivalsOf(work).find(({ savedAt, isExcused }) => savedAt !== undefined && !isExcused)
        if (rival) this.convict('won-again', `${describe(work)} and ${describe(rival)} were both saved`, rival)
      }
    }
  }

  #lacks(work: Work, screen: Screen): boolean {
    if ((work.savedAt ?? work.localAt) === undefined || work.isDeleted || work.isExcused) return false
    if (isOnScreen(work, screen) !== false) return false
    const shown = replaceableValue(work, screen)
    const other = this.works.find(({ id }) => id === shown)
    return !other || (other.doneAt !== undefined && other.doneAt < work.begunAt)
  }

  /** The rule by which this page has to show the work, or null. */
  #whyDue(page: Witness, work: Work, saving: Saving): Rule | null {
    const { savedAt = Number.POSITIVE_INFINITY, localAt = Number.POSITIVE_INFINITY } = work
    if (work.savedAt !== undefined && page.seen.has(work)) return 'undone'
    if (saving === 'saved' && savedAt < page.dueFrom) return savedAt < page.openedAt ? 'missing' : 'stale'
    const isKept = this.#options.drafts && !isWin(work) && work.browser === page.browser && localAt < page.openedAt
    // A merge lists only the last value that a browser has given a key.
    const replaces = (one: Work): boolean =>
      work.kind === 'shared' && one.kind === 'shared' && one.browser === work.browser && one.begunAt > work.begunAt
    const isListed = work.isListed || this.works.some((one) => one.isListed && replaces(one))
    const isUnlisted = !isListed && work.savedAt === undefined
    return isKept && isUnlisted && (saving === 'saved' || saving === 'local') ? 'lost-local' : null
  }

  #miss(page: Witness, work: Work, rule: Rule): void {
    const now = this.#options.now()
    const since = page.lacks.get(work) ?? now
    page.lacks.set(work, since)
    if (now - since < (work.kind === 'move' ? lag.game : lag.view)) return
    const what = rule === 'undone' ? 'no longer shows' : 'is ready, has read the box or its disk, and lacks'
    this.convict(rule, `${page.name} ${what} the ${rule === 'lost-local' ? 'local' : 'saved'} ${describe(work)}`, work)
  }

  #savedBefore({ kind, begunAt }: Pick<Work, 'kind' | 'begunAt'>): Work[] {
    return this.works.filter((one) => one.kind === kind && one.savedAt !== undefined && one.savedAt < begunAt)
  }

  /** The other winners of the same thing. Two calls that wait at once may pass one phase. */
  #rivalsOf(work: Work): Work[] {
    const { kind, number, begunAt, doneAt = begunAt } = work
    const overlaps = (one: Work): boolean => one.begunAt <= doneAt && (one.doneAt ?? doneAt) >= begunAt
    return this.works.filter(
      (one) =>
        one !== work &&
        isWin(one) &&
        one.kind === kind &&
        one.number === number &&
        one.doneAt !== undefined &&
        !(kind === 'phase' && overlaps(one)),
    )
  }
}

function isBelow(work: Work, other: Work): boolean {
  return rises(work) && (work.number ?? 0) < (other.number ?? 0)
}
