/**
 * A history meets another one over a link (X7). The order of N3 knows nothing of what was saved, so the box decides
 * first: a history claims a quorum only after its page has read the box, and has found no work that it lacks.
 */
import { lastChange } from '../../machine/store/origins.js'
import type { HostContext } from '../context.js'
import type { HistoryClaim } from '../history/compare.js'
import type { Stranger } from '../wire/peers.js'
import { hasCommands } from './order.js'

/** A claim waits this long for the page's read, and a copy for the end of a merge, ms: as long as a download may stall. */
const readWithin = 15_000
/** Pages with a witness may have gone on after a silence of this length, ms: three turns of an idle host. */
export const goneOnAfter = 3_000

export class Meeting {
  readonly #context: HostContext
  readonly #ready: () => void
  /** The strangers since whose arrival the page has tried to read, and whether that read has found a copy. */
  readonly #checked = new WeakMap<Stranger, boolean>()
  /** The strangers for which the page reads now. The times are ms of the monotonic clock. */
  #check: { readonly strangers: readonly Stranger[]; readonly until: number } | null = null
  readonly #metAt = new WeakMap<Stranger, number>()

  /** `ready` is called when claims may go out. */
  constructor(context: HostContext, ready: () => void) {
    this.#context = context
    this.#ready = ready
  }

  /** True while a stranger may win by a claim from before this history's last copy. No copy counts as saved then. */
  get isOpen(): boolean {
    const { peers, now } = this.#context
    // A page that was silent for so long reads the box again when it returns.
    const strangers = peers.strangers(now.monotonic - goneOnAfter)
    for (const one of strangers) if (!this.#metAt.has(one)) this.#metAt.set(one, now.monotonic)
    return strangers.some((one) => now.monotonic < (this.#metAt.get(one) ?? 0) + readWithin)
  }

  /** Whether the page has tried to read the box since that stranger came. If not, it is asked to. */
  isChecked(stranger: Stranger): boolean {
    const { peers, now } = this.#context
    if (this.#check && now.monotonic > this.#check.until) this.endCheck(false)
    if (this.#checked.has(stranger)) return true
    if (!this.#check) this.#context.emit({ type: 'mail', wantsRead: true })
    this.#check ??= { strangers: peers.strangers(), until: now.monotonic + readWithin }
    return false
  }

  endCheck(hasCopy: boolean): void {
    for (const stranger of this.#check?.strangers ?? []) this.#checked.set(stranger, hasCopy)
    this.#check = null
    this.#ready()
  }

  /** The log of a closed tab reads no box. It has to end if it lacks a write of this history, which may be saved. */
  outranks(stranger: Stranger, claim: HistoryClaim): boolean {
    const { machine } = this.#context
    const { roomId } = stranger.lineage
    if (!stranger.resident || !this.#checked.get(stranger) || roomId !== machine.roomId) return false
    return !hasCommands({ ...claim, roomId }, machine, lastChange(machine.store.origins)?.[1] ?? 0)
  }
}
