import type { LockEventRecord } from '../../contract/messages.js'
import { heldUnder } from '../../machine/lock/view.js'
import type { MachineState } from '../../machine/machine.js'
import type { LockEvent, LockView } from '../../machine/outcome.js'

interface Batch {
  readonly events: LockEventRecord[]
  readonly resync: boolean
}

type Hold = Pick<LockView, 'name' | 'peerId' | 'mode' | 'token'>

/**
 * One watch of lock events: all grants and ends of locks with this prefix, in order and without a
 * gap (S10).
 */
export class LockWatch {
  readonly #prefix: string
  /** The holds that the page knows of, in the order in which it was told. */
  readonly #told = new Map<string, Hold>()
  #batches: Batch[] = []

  /** Begins with an event for each lock that is held now. */
  constructor(prefix: string, machine: MachineState) {
    this.#prefix = prefix
    this.reconcile(machine)
  }

  happened(events: readonly LockEvent[], at: number): void {
    const records: LockEventRecord[] = []
    for (const event of events) {
      const { name, peerId, mode, token, how } = event
      if (!name.startsWith(this.#prefix)) continue
      const what = event.type === 'lock.taken' ? 'taken' : 'freed'
      const before = what === 'taken' ? this.#before(event) : {}
      if (what === 'taken') this.#told.set(keyOf(event), { name, peerId, mode, token })
      else this.#told.delete(keyOf(event))
      records.push({ what, name, peerId, mode, token, how, at, ...before })
    }
    if (records.length === 0) return
    const last = this.#batches.at(-1)
    if (last && !last.resync) last.events.push(...records)
    else this.#batches.push({ events: records, resync: false })
  }

  /**
   * Compares the holds in a snapshot with those that the page knows of (S10). The steps between
   * are lost, so the page gets the difference.
   */
  reconcile(machine: MachineState): void {
    const now = new Map(heldUnder(machine, this.#prefix).map((view) => [keyOf(view), view]))
    const events: LockEventRecord[] = []
    for (const [key, hold] of [...this.#told]) {
      if (now.has(key)) continue
      this.#told.delete(key)
      events.push({ what: 'freed', ...hold, how: 'released', at: machine.clusterTime })
    }
    for (const [key, view] of now) {
      const { name, peerId, mode, token, since } = view
      const { before } = this.#before(view)
      if (before?.token === token && before.mode === mode) continue
      const changed = mode === 'exclusive' ? 'upgraded' : 'downgraded'
      const how = before ? changed : 'granted'
      this.#told.set(key, { name, peerId, mode, token })
      events.push({ what: 'taken', name, peerId, mode, token, how, at: since, ...(before && { before }) })
    }
    this.#batches.push({ events, resync: true })
  }

  #before(hold: Parameters<typeof keyOf>[0]): Pick<LockEventRecord, 'before'> {
    const told = this.#told.get(keyOf(hold))
    return told ? { before: { mode: told.mode, token: told.token } } : {}
  }

  /** Returns the events that the page has not been told yet. */
  take(): Batch[] {
    const batches = this.#batches
    this.#batches = []
    return batches
  }
}

function keyOf({ session, request, name }: Pick<LockView, 'session' | 'request' | 'name'>): string {
  return `${session} ${request} ${name}`
}
