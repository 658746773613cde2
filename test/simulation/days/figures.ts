/** What days have cost their people. It is plain data, so that the processes of a soak can add theirs up. */
export interface Figures {
  readonly days: number
  /** Pieces of work whose call has resolved, and those of them that were shown as saved. */
  readonly done: number
  readonly saved: number
  /** Saved work whose history has ended while the box failed. */
  readonly excused: number
  /** Wins of what another page had saved, and of what it had only won. */
  readonly doubleWinsOfSaved: number
  readonly doubleWinsOfUnsaved: number
  /** The calls that have waited longer than `longWait` at a stretch, while their page was online. */
  readonly longWaits: number
  /** By the kind of call, its longest such wait, ms. */
  readonly longestWaits: Readonly<Record<string, number>>
  /** The longest part of such a wait in which the room was `no-quorum`, ms. */
  readonly longestForMajority: number
  /** By the kind of call and the error's code. */
  readonly rejected: Readonly<Record<string, number>>
}

/** A wait above this is a long one, ms: the aim for a page whose friend has vanished (X9). */
const longWait = 8_000

/** Counts the calls of one day. */
export class CallFigures {
  readonly counts = {
    longWaits: 0,
    longestForMajority: 0,
    longestWaits: {} as Record<string, number>,
    rejected: {} as Record<string, number>,
  }

  /** A call's wait has grown from `before` to `ms`. Returns whether it has just become a long one. */
  waited(before: number, ms: number, kind: string): boolean {
    const { counts } = this
    counts.longestWaits[kind] = Math.max(counts.longestWaits[kind] ?? 0, ms)
    const isNewlyLong = before <= longWait && ms > longWait
    if (isNewlyLong) counts.longWaits += 1
    return isNewlyLong
  }

  lackedMajority(ms: number): void {
    this.counts.longestForMajority = Math.max(this.counts.longestForMajority, ms)
  }

  rejected(cause: string): void {
    this.counts.rejected[cause] = (this.counts.rejected[cause] ?? 0) + 1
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
  const rejected = table(
    (one) => one.rejected,
    (a, b) => a + b,
  )
  return [
    `${sum((one) => one.days)} days: ${sum((one) => one.done)} calls done, ${sum((one) => one.saved)} saved, ${sum((one) => one.excused)} excused by a failing box`,
    `waits while online: ${sum((one) => one.longWaits)} over ${longWait / 1_000} s; the longest: ${waits.map(([kind, ms]) => `${kind} ${ms / 1_000} s`).join(', ')}`,
    `the longest wait for a majority while online: ${Math.max(...all.map((one) => one.longestForMajority)) / 1_000} s`,
    `double wins: ${sum((one) => one.doubleWinsOfSaved)} of saved work, ${sum((one) => one.doubleWinsOfUnsaved)} of unsaved work`,
    `rejected calls: ${rejected.reduce((total, [, n]) => total + n, 0)}${rejected.map(([cause, n]) => `; ${n} ${cause}`).join('')}`,
  ].join('\n')
}
