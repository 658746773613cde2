/** What days have cost their people. It is plain data, so that the processes of a soak can add theirs up. */
export interface Figures {
  readonly days: number
  /** Pieces of work whose call has resolved, and those of them that were shown as saved. */
  readonly done: number
  readonly saved: number
  /** Saved work that was listed, since its history had ended while the box failed. */
  readonly excused: number
  /** Wins of what another page had saved, and of what it had only won. */
  readonly doubleWinsOfSaved: number
  readonly doubleWinsOfUnsaved: number
  /** Saved work that a page has lacked or listed, and work that was lost after `local`. */
  readonly lostSaved: number
  readonly lostLocal: number
  /** All work that a merge has listed, saved or not. */
  readonly listed: number
  /** How often two pages have read `held` for one lock, how often within the manual's price, and the longest time, ms. */
  readonly doubleHolds: number
  readonly doubleHoldsInPrice: number
  readonly longestDoubleHold: number
  /** Gaps in a line and blocked pages, and those of them that may cost nothing. */
  readonly gaps: number
  readonly gapsInTime: number
  /** Logouts with `ifSaved`, and those of them that `forget` has refused. */
  readonly logouts: number
  readonly refusedLogouts: number
  /** Comparisons with a revision that have got an answer, and those of them that have written. */
  readonly comparisons: number
  readonly swaps: number
  /** By rule, how often it was broken. */
  readonly convictions: Readonly<Record<string, number>>
  /** The time that all calls have waited while their page was online, ms. */
  readonly waited: number
  /** The calls that have waited longer than `noticedWait` at a stretch, while their page was online. */
  readonly noticedWaits: number
  /** The calls that have waited longer than `longWait` at a stretch, while their page was online. */
  readonly longWaits: number
  /** By the kind of call, its longest such wait, ms. */
  readonly longestWaits: Readonly<Record<string, number>>
  /** The longest part of such a wait in which the room was `no-quorum`, ms. */
  readonly longestForMajority: number
  /** By the kind of call and the error's code. */
  readonly rejected: Readonly<Record<string, number>>
  /** Those of them that break the rule `lost-in-time`. */
  readonly rejectedInTime: Readonly<Record<string, number>>
}

/** A wait above this is a long one, ms: the aim for a page whose friend has vanished (X9). */
const longWait = 8_000
/** A person notices a wait above this, ms. The opening of a page takes less. */
const noticedWait = 2_000

/** Counts the calls of one day. */
export class CallFigures {
  readonly counts = {
    gaps: 0,
    gapsInTime: 0,
    logouts: 0,
    refusedLogouts: 0,
    waited: 0,
    noticedWaits: 0,
    longWaits: 0,
    longestForMajority: 0,
    longestWaits: {} as Record<string, number>,
    rejected: {} as Record<string, number>,
    rejectedInTime: {} as Record<string, number>,
  }

  /** A call's wait has grown from `before` to `ms`. Returns whether it has just become a long one. */
  waited(before: number, ms: number, kind: string): boolean {
    const { counts } = this
    counts.longestWaits[kind] = Math.max(counts.longestWaits[kind] ?? 0, ms)
    counts.waited += ms - before
    if (before <= noticedWait && ms > noticedWait) counts.noticedWaits += 1
    const isNewlyLong = before <= longWait && ms > longWait
    if (isNewlyLong) counts.longWaits += 1
    return isNewlyLong
  }

  lackedMajority(ms: number): void {
    this.counts.longestForMajority = Math.max(this.counts.longestForMajority, ms)
  }

  gapBegan(isInTime: boolean): void {
    this.counts.gaps += 1
    if (isInTime) this.counts.gapsInTime += 1
  }

  loggedOut(isDeleted: boolean): void {
    this.counts.logouts += 1
    if (!isDeleted) this.counts.refusedLogouts += 1
  }

  rejected(cause: string, isInTime: boolean): void {
    const { rejected, rejectedInTime } = this.counts
    rejected[cause] = (rejected[cause] ?? 0) + 1
    if (isInTime) rejectedInTime[cause] = (rejectedInTime[cause] ?? 0) + 1
  }
}

export function describeFigures(all: readonly Figures[]): string {
  const sum = (pick: (one: Figures) => number): number => all.reduce((total, one) => total + pick(one), 0)
  const table = (pick: (one: Figures) => Figures['rejected'], join: (a: number, b: number) => number) => {
    const joined = new Map<string, number>()
    for (const [name, n] of all.flatMap((one) => Object.entries(pick(one))))
      joined.set(name, join(joined.get(name) ?? 0, n))
    return [...joined].sort(([, a], [, b]) => b - a)
  }
  const waits = table((one) => one.longestWaits, Math.max).slice(0, 5)
  const counted = (pick: (one: Figures) => Figures['rejected']): string => {
    const rows = table(pick, (a, b) => a + b)
    return `${rows.reduce((total, [, n]) => total + n, 0)}${rows.map(([name, n]) => `; ${n} ${name}`).join('')}`
  }
  return [
    `${sum((one) => one.days)} days: ${sum((one) => one.done)} calls done, ${sum((one) => one.saved)} saved, ${sum((one) => one.excused)} of those listed after a merge in an outage`,
    `gaps and blocked pages: ${sum((one) => one.gaps)}, of which ${sum((one) => one.gapsInTime)} were in time and the only fault`,
    `waits while online: ${Math.round(sum((one) => one.waited) / 1_000)} s in all, ${sum((one) => one.noticedWaits)} over ${noticedWait / 1_000} s, ${sum((one) => one.longWaits)} over ${longWait / 1_000} s; the longest: ${waits.map(([kind, ms]) => `${kind} ${ms / 1_000} s`).join(', ')}`,
    `the longest wait for a majority while online: ${Math.max(...all.map((one) => one.longestForMajority)) / 1_000} s`,
    `double wins: ${sum((one) => one.doubleWinsOfSaved)} of saved work, ${sum((one) => one.doubleWinsOfUnsaved)} of unsaved work`,
    `two holders: ${sum((one) => one.doubleHolds)} times, ${sum((one) => one.doubleHoldsInPrice)} of them within the price; the longest: ${(Math.max(...all.map((one) => one.longestDoubleHold)) / 1_000).toFixed(1)} s`,
    `lost writes: ${sum((one) => one.lostSaved)} saved, ${sum((one) => one.lostLocal)} local; listed by a merge: ${sum((one) => one.listed)}`,
    `logouts: ${sum((one) => one.logouts)}, of which ${sum((one) => one.refusedLogouts)} were refused; comparisons with a revision: ${sum((one) => one.comparisons)}, of which ${sum((one) => one.swaps)} wrote`,
    `rejected calls: ${counted((one) => one.rejected)}`,
    `of those after a gap in time: ${counted((one) => one.rejectedInTime)}`,
    `convictions: ${counted((one) => one.convictions)}`,
  ].join('\n')
}
