/**
 * The box's copy, whose store a returning page shows until its room is ready (R2). The room does not become ready without
 * that copy's work, or the views would step back. It is part of the late code.
 */
import type { WatchId } from '../../contract/messages.js'
import type { PreviewValue, PreviewWatch } from '../../contract/preview.js'
import type { MachineState } from '../../machine/machine.js'
import { isSameBytes } from '../../shared/same-bytes.js'
import type { HostParts } from '../parts.js'
import { startFrom } from './head-start.js'
import { type OpenLetter, openLetter } from './mail.js'
import { contains, descends } from './order.js'

/** A draft waits this long for its fork of the letter, ms: until dead links are known to be silent, and for another worker. */
const forkWithin = 8_000

/** Handles the page's watch of a letter. */
export function watchPreview(parts: HostParts, watchId: WatchId, watch: PreviewWatch): void {
  const { context, histories, pageSide } = parts
  const { raft, lookout, preview } = context
  if (preview?.watch.id === watch.id) return
  let opened: OpenLetter | undefined
  const open = (): OpenLetter | undefined => {
    try {
      opened ??= openLetter(parts, watch.letter)
    } catch {
      // `mail.take` reports a letter that this release cannot read.
    }
    return opened
  }
  context.headStart = (lineage) => {
    const letter = (raft.lastIndex > 0 || parts.options.shared) && open()
    return Boolean(letter && startFrom(parts, letter, lineage))
  }
  const isNew = !watch.isHeard
  // After the look the machine runs ahead of the views, so it would not tell what the page has shown.
  if (lookout?.hasBeenReady || (isNew && (raft.lastIndex === 0 || !lookout?.isLooking))) return
  const [{ shown }, letter] = [pageSide.page, open()]
  if (!letter) return
  const { machine } = letter
  if (!descends(machine, shown) || descends(shown, machine)) return
  if (context.machine.appliedIndex < raft.lastIndex && !descends(machine, histories.historyActions.logged())) return
  if (isNew) context.emit({ type: 'watched', id: watchId, value: differenceOf(shown, machine) })
  pageSide.page.show(new Preview(parts, watch, letter))
}

function differenceOf({ store: before }: MachineState, { store: after }: MachineState): PreviewValue {
  const replaced = new Map<string, Uint8Array | undefined>()
  for (const key of after.items.keys()) if (!before.items.has(key)) replaced.set(key, undefined)
  for (const [key, { value }] of before.items) {
    const later = after.items.get(key)
    // A view of a larger buffer would take all of that to the page.
    if (!later || !isSameBytes(value, later.value)) replaced.set(key, value.slice())
  }
  return { type: 'preview', replaced }
}

export class Preview {
  readonly watch: PreviewWatch
  /** Opening a large letter takes long, so the mailbox takes this one. */
  readonly letter: OpenLetter
  readonly #parts: HostParts
  /** The mailbox has got the letter from here, so its own rules hold. */
  #isTaken = false
  /** Until when a draft waits for its fork, ms of the monotonic clock. */
  #forksUntil: number | undefined

  constructor(parts: HostParts, watch: PreviewWatch, letter: OpenLetter) {
    this.watch = watch
    this.letter = letter
    this.#parts = parts
  }

  /** The room's time in the letter, ms. */
  get clusterTime(): number {
    return this.letter.machine.clusterTime
  }

  /** True while the page must not become ready. */
  get isBusy(): boolean {
    const { mail, machine, now } = this.#parts.context
    if (contains(machine, this.letter.machine)) return false
    if (mail?.witness !== 'cut-off') return !this.#isTaken
    return now.monotonic < (this.#forksUntil ?? Number.POSITIVE_INFINITY)
  }

  /** That machine with the letter's store. With index 0, a watch from the revision of `entries` begins with a resync. */
  over(own: MachineState): MachineState {
    return { ...own, store: this.letter.machine.store, appliedIndex: 0 }
  }

  /** Called in each turn. A room that would begin without the letter takes it, and a draft goes on from it. */
  serve(): void {
    const [{ mail, now }, { page }] = [this.#parts.context, this.#parts.pageSide]
    const { id, letter } = this.watch
    const [isOnline, consistency] = [mail?.witness !== 'cut-off', 'local' as const]
    if (!mail || (isOnline && !page.isCurrent)) return
    // Online, the page's own letters come with the box's order, and may make this one needless.
    if (!this.#isTaken && this.isBusy && !(isOnline && mail.isBusy)) {
      this.#isTaken = true
      const isKept = mail.answer({ type: 'mail.follow', consistency, mayFork: false }) === null
      const found = { letters: [[id, letter] as const], order: [id], cut: [], isAlone: false, isOnline }
      if (!isKept) mail.answer({ type: 'mail.take', consistency, ...found })
    }
    if (isOnline) return
    this.#forksUntil ??= now.monotonic + forkWithin
    mail.answer({ type: 'mail.follow', consistency, mayFork: true })
  }
}
