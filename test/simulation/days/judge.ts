/** The checker of a day. It knows only what pages have shown through the public API, and when the network failed. */
import { Comparisons } from './comparisons.js'
import { Leases } from './leases.js'
import type { Saving } from './saving.js'
import type { KeptMoves } from './table.js'
import { Votes } from './votes.js'
import {
  describe,
  isExcused,
  isOnList,
  isOnScreen,
  isPending,
  isReplaceable,
  isWin,
  replaceableValue,
  rises,
  type Screen,
  type Work,
  writes,
} from './work.js'

export type Rule =
  | 'undone'
  | 'listed'
  | 'won-again'
  | 'missing'
  | 'stale'
  | 'vanished'
  | 'silent-wait'
  | 'lost-local'
  | 'lost-with-tab'
  | 'lost-rejected'
  | 'never-saved'
  | 'passed-early'
  | 'own-key-listed'
  | 'lost-in-time'
  | 'held-twice'
  | 'vote-rejected'
  | 'miscompared'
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
  /** Since when it runs without a sleep or a block, and so hears of its browser's other pages. */
  runsSince: number
  hasEnded = false
  wasReady = false
  /** The work that this page has shown. */
  readonly seen: Set<Work> = new Set()
  /** Since when its screen lacks work that is due. */
  readonly lacks: Map<Work, number> = new Map()
  mergedAt = Number.NEGATIVE_INFINITY
  /** Since when nothing keeps it from saying `saved`, and it does not. */
  unsavedSince: number | undefined

  constructor(name: string, browser: string, openedAt: number) {
    this.name = name
    this.browser = browser
    this.openedAt = this.dueFrom = this.runsSince = openedAt
  }
}

export interface JudgeOptions {
  now(): number
  tell(line: string, work?: Work): void
}

/** A view may follow the page's state by this long, ms. A game that was played apart is merged by a few more writes. */
const lag = { view: 1_000, game: 6_000 } as const

/** A write outlasts its tab once its page has run for this long since, ms. */
export const storedWithin = 1_000
/** A page that nothing keeps from it says `saved` within this time, ms: the longest pause of a retry, and a merge. */
const savedWithin = 45_000

export class Judge {
  /** The first of each rule, in the order of time. */
  readonly verdicts: Verdict[] = []
  /** By rule, all that has broken it: pieces of work, or else the moments. */
  readonly cases: Map<Rule, Set<Work | number>> = new Map()
  readonly leases: Leases
  readonly votes: Votes = new Votes(this)
  readonly comparisons: Comparisons
  readonly works: Work[] = []
  readonly keptMoves: KeptMoves = new Map()
  /** Things that were won twice, by whether the first win was saved when the second call began. */
  readonly doubleWins = { saved: 0, unsaved: 0 }
  readonly #options: JudgeOptions
  readonly #pages: Witness[] = []
  /** The work that is typed or done, and not yet saved, each with the page that has made it. */
  readonly #unsaved = new Map<Work, Witness>()
  /** Excused work that a page has lacked under `saved`, with that page and the true ms. A browser that is away may list it. */
  readonly #vanished = new Map<Work, { readonly page: string; readonly at: number }>()

  constructor(options: JudgeOptions) {
    this.#options = options
    this.comparisons = new Comparisons(this)
    this.leases = new Leases(this, options.now)
  }

  convict(rule: Rule, sentence: string, work?: Work, since?: number, at = this.#options.now()): void {
    this.cases.set(rule, (this.cases.get(rule) ?? new Set<Work | number>()).add(work ?? at))
    if (this.verdicts.some((verdict) => verdict.rule === rule)) return
    this.verdicts.push({ rule, sentence, at, work, since })
    this.verdicts.sort((a, b) => a.at - b.at)
  }

  opened(name: string, browser: string): Witness {
    const page = new Witness(name, browser, this.#options.now())
    this.#pages.push(page)
    return page
  }

  /** The page has handed a write to the library, and its call has yet to settle. */
  typed(page: Witness, work: Work, screen?: () => Screen): void {
    if (work.kind === 'own' && !page.wasReady && screen) {
      const last = this.works.filter(({ key, begunAt }) => key === work.key && begunAt < page.openedAt).at(-1)
      const followsBlind = [...this.#unsaved.keys()].some(({ key, isBlind }) => key === work.key && isBlind)
      if (followsBlind || (last && !isOnScreen(last, screen()))) work.isBlind = true
    }
    work.typedAt = this.#options.now()
    this.#unsaved.set(work, page)
  }

  /** The call of a typed write has rejected. Its person has still typed it, so a later `saved` speaks of it too. */
  rejected(work: Work): void {
    if (work.typedAt === undefined) return
    work.hasRejected = true
    work.localAt ??= this.#options.now()
  }

  /** The person dismisses all that this screen lists. She gives up that work, and the values that it has replaced. */
  dismissed(screen: Screen): void {
    const unsaved = [...this.#unsaved.keys()]
    for (const listed of this.works.filter((work) => isOnList(work, screen, true)))
      for (const work of unsaved) if (work === listed || mayReplace(listed, work)) work.isDismissed = true
  }

  /** `forget` with `ifSaved` has deleted the browser's copy. That promises what `saved` does. `screen` is the page's last one. */
  loggedOut(page: Witness, screen: Screen): void {
    this.#confirm(page, 'saved', screen, 'has logged out with ifSaved after')
  }

  /** The page is closed or killed. Its writes up to that time count as `local`, also if the page has said `saving`. */
  ended(page: Witness, storedUpTo: number): void {
    for (const [work, maker] of this.#unsaved) {
      const madeAt = work.typedAt ?? work.doneAt ?? Number.POSITIVE_INFINITY
      const isPlain = writes.some((kind) => kind === work.kind)
      if (maker !== page || !isPlain || madeAt > storedUpTo || work.localAt !== undefined) continue
      work.localAt = this.#options.now()
      work.hasOutlastedTab = true
    }
  }

  /** `isFree`: the page is ready with a sound network, no call of her browser waits, and she has answered each conflict. */
  awaitsSaved(page: Witness, saving: Saving, isFree: boolean): void {
    const now = this.#options.now()
    page.unsavedSince = isFree && saving !== 'saved' ? (page.unsavedSince ?? now) : undefined
    if (now - Math.max(page.unsavedSince ?? now, page.runsSince) < savedWithin) return
    const sentence = `${page.name} lists no conflict, and still says "${saving}" after ${savedWithin / 1_000} s`
    this.convict('never-saved', sentence, undefined, page.unsavedSince)
    page.unsavedSince = undefined
  }

  /** A call has resolved. `couldKnow`: false for a page of a group that is cut off from the server. */
  done(page: Witness, work: Work, couldKnow: boolean): void {
    work.doneAt = this.#options.now()
    if (work.savedAt === undefined) this.#unsaved.set(work, page)
    if (!isWin(work)) return
    const rivals = this.#rivalsOf(work)
    const meanwhile = this.#savedBefore({ ...work, begunAt: work.doneAt - lag.view })
    const beaten =
      this.#savedBefore(work).find((one) => rivals.includes(one) || isBelow(work, one)) ??
      meanwhile.find((one) => rivals.includes(one))
    if (beaten) this.doubleWins.saved += 1
    else if (rivals.length > 0) this.doubleWins.unsaved += 1
    if (!couldKnow) return
    const lone = this.works.find((one) => {
      const isEarlier = one.kind === work.kind && (one.doneAt ?? Number.POSITIVE_INFINITY) < work.begunAt
      return !one.hadCompany && (rivals.includes(one) || (isEarlier && isBelow(work, one)))
    })
    if (beaten && !isExcused(beaten))
      this.convict('won-again', `${page.name} wins ${describe(work)}, although ${describe(beaten)} was saved`, beaten)
    else if (lone) this.convict('won-again', `${page.name} wins ${describe(work)} after a lone ${describe(lone)}`, lone)
  }

  /** A page that says `saved` has read the counter of tickets, in a call that began at that time. */
  counted(page: Witness, count: number, begunAt: number): void {
    const due = this.#savedBefore({ kind: 'ticket', begunAt: Math.min(begunAt, page.dueFrom) })
    const lacking = due.filter(({ number = 0 }) => number > count)
    for (const work of lacking.filter(isExcused)) this.#noteVanished(page, work)
    const work = lacking.find((one) => !isExcused(one))
    if (work)
      this.convict('missing', `${page.name} counts ${count} tickets, although ${describe(work)} was saved`, work)
  }

  /** The page's history has ended. If the box fails just then, the work of that history may be listed. */
  merged(page: Witness, doesBoxFail: boolean): void {
    page.mergedAt = this.#options.now()
    if (!doesBoxFail) return
    // A history can end before its new page is ready.
    const pages = this.#pages.filter(({ browser }) => browser === page.browser)
    const hasShown = (work: Work): boolean => pages.some(({ seen }) => seen.has(work))
    for (const work of this.works) {
      const neverConflicts = work.kind === 'note' || work.kind === 'variable' || work.kind === 'text'
      if (work.savedAt !== undefined && !neverConflicts && (hasShown(work) || rises(work)))
        work.mergedAt = page.mergedAt
    }
  }

  /** All people have been back, so each browser has shown its list. */
  dayEnds(): void {
    for (const [work, { page, at }] of this.#vanished) {
      if (this.#isListed(work, {})) continue
      const sentence = `after a merge in an outage, ${page} says "saved" and lacks ${describe(work)}, which no page has listed`
      this.convict('vanished', sentence, work, undefined, at)
    }
  }

  /** Call it several times a second for each page that runs, and whenever its `saving` may have changed. */
  look(page: Witness, isReady: boolean, saving: Saving, screen: Screen): void {
    page.wasReady ||= isReady
    this.#readList(page, screen)
    if (saving === 'saved' || saving === 'local') this.#confirm(page, saving, screen, 'says "Saved" for')
    for (const work of this.works) {
      const rule = isReady && this.#lacks(work, screen) ? this.#whyDue(page, work, saving, screen) : null
      if (isOnScreen(work, screen) && isReady && work.doneAt !== undefined) page.seen.add(work)
      if (isReady && saving === 'saved' && this.#isSavedAgain(page, work, screen)) work.mergedAt = undefined
      if (rule) this.#miss(page, work, work.hasRejected && rule !== 'vanished' ? 'lost-rejected' : rule)
      else page.lacks.delete(work)
    }
  }

  /** Only a page that has opened after the merge is sure to have read the box since. */
  #isSavedAgain(page: Witness, work: Work, screen: Screen): boolean {
    return page.openedAt > (work.mergedAt ?? Infinity) && !work.isListed && isOnScreen(work, screen) === true
  }

  #readList(page: Witness, screen: Screen): void {
    if (!screen.unmerged?.length && !screen.dropped?.length) return
    const listsCounter = screen.unmerged?.some(({ kind }) => kind === 'counter')
    for (const work of this.works) {
      if (isOnList(work, screen, true) || (listsCounter && work.kind === 'ticket' && isExcused(work)))
        work.isListed = true
      if (isExcused(work) || !isOnList(work, screen, false)) continue
      // A refused write is listed just before its call rejects.
      const mayBeRefused = work.isRefused || (work.typedAt !== undefined && this.#unsaved.get(work) === page)
      if (work.savedAt !== undefined) this.convict('listed', `${page.name} lists the saved ${describe(work)}`, work)
      else if (work.kind === 'own' && !mayBeRefused && !work.isBlind)
        this.convict('own-key-listed', `${page.name} lists ${describe(work)}, whose key only one browser writes`, work)
    }
  }

  /** X8: the state speaks of all that the person has typed in this browser, also if the screen lacks it. */
  #confirm(page: Witness, saving: 'saved' | 'local', screen: Screen, words: string): void {
    const now = this.#options.now()
    for (const [work, maker] of this.#unsaved) {
      if (!this.#speaksOf(page, work, maker, screen)) continue
      if (saving === 'local') work.localAt ??= now
      else {
        work.savedAt = now
        this.#unsaved.delete(work)
        this.#options.tell(`${page.name} ${words} ${describe(work)}`, work)
        const rival = this.#rivalsOf(work).find((one) => one.savedAt !== undefined && !isExcused(one))
        if (rival) this.convict('won-again', `${describe(work)} and ${describe(rival)} were both saved`, rival)
      }
    }
  }

  #speaksOf(page: Witness, work: Work, maker: Witness, screen: Screen): boolean {
    if (work.browser !== page.browser || work.isDismissed) return false
    const isDone = work.doneAt !== undefined
    const madeAt = work.doneAt ?? work.typedAt
    // A number is not typed, and a merge names those of the ended history as lost.
    if (rises(work)) return maker === page && page.mergedAt < work.begunAt
    if (work.localAt !== undefined || (maker === page && isDone)) return true
    if (madeAt === undefined) return false
    // A game stores its actions at their dispatch, although their page says `saving` until the room has them.
    if (maker.hasEnded && work.kind === 'move') return true
    // A page that has ended under `saving` has warned that its work may be only in memory.
    if (maker.hasEnded) return isDone && (isOnScreen(work, screen) === true || isOnList(work, screen, false))
    return Math.max(madeAt, page.runsSince, maker.runsSince) + lag.view <= this.#options.now()
  }

  #lacks(work: Work, screen: Screen): boolean {
    if ((work.savedAt ?? work.localAt) === undefined || work.isDeleted || work.isDismissed) return false
    if (isOnScreen(work, screen) !== false) return false
    const shown = replaceableValue(work, screen)
    const other = this.works.find(({ id }) => id === shown)
    return !other || (other.doneAt !== undefined && other.doneAt < work.begunAt)
  }

  /** The rule by which this page has to show the work, or null. */
  #whyDue(page: Witness, work: Work, saving: Saving, screen: Screen): Rule | null {
    const { savedAt = Number.POSITIVE_INFINITY, localAt = Number.POSITIVE_INFINITY } = work
    if (isExcused(work)) {
      const isDue = page.seen.has(work) || savedAt < page.dueFrom || work.browser === page.browser
      return saving === 'saved' && isDue ? 'vanished' : null
    }
    if (work.savedAt !== undefined && page.seen.has(work)) return 'undone'
    if (saving === 'saved' && savedAt < page.dueFrom) return savedAt < page.openedAt ? 'missing' : 'stale'
    if (saving === 'saved' && work.savedAt !== undefined && work.browser === page.browser) return 'missing'
    const isKept = !isWin(work) && work.browser === page.browser && localAt < page.openedAt
    const isUnlisted = !this.#isListed(work, screen) && work.savedAt === undefined
    if (!isKept || !isUnlisted || (saving !== 'saved' && saving !== 'local')) return null
    return work.hasOutlastedTab ? 'lost-with-tab' : 'lost-local'
  }

  #isListed(work: Work, screen: Screen): boolean {
    // A merge lists only the last value that a browser has given a key, or that a history has saved for it.
    const replaces = (one: Work): boolean => (one.browser === work.browser || isExcused(work)) && mayReplace(one, work)
    // A pending entry counts only while the page shows it. `never-saved` and `stuck` convict one that stays.
    const hasEntry = (one: Work): boolean => one.isListed ?? isPending(one, screen)
    return hasEntry(work) || this.works.some((one) => replaces(one) && hasEntry(one))
  }

  #noteVanished(page: Witness, work: Work): void {
    if (!this.#vanished.has(work)) this.#vanished.set(work, { page: page.name, at: this.#options.now() })
  }

  #miss(page: Witness, work: Work, rule: Rule): void {
    const now = this.#options.now()
    const since = page.lacks.get(work) ?? now
    page.lacks.set(work, since)
    if (now - since < (work.kind === 'move' ? lag.game : lag.view)) return
    if (rule === 'vanished') {
      this.#noteVanished(page, work)
      return
    }
    const what = rule === 'undone' ? 'no longer shows' : 'is ready, has read the box or its disk, and lacks'
    const state = work.savedAt === undefined ? 'local' : 'saved'
    this.convict(rule, `${page.name} ${what} the ${state} ${describe(work)}`, work)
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

function mayReplace(later: Work, work: Work): boolean {
  return isReplaceable(work) && later.key === work.key && work.begunAt < (later.doneAt ?? later.begunAt)
}

function isBelow(work: Work, other: Work): boolean {
  return rises(work) && (work.number ?? 0) < (other.number ?? 0)
}
