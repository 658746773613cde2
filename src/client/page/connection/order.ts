/**
 * Keeps a page's calls on a key in their order (S16). An update takes several commands, so a later call of one
 * command would overtake it. Such a call waits here, and so do all calls after it.
 */
import type { AboutCommand } from '../../../contract/messages.js'
import type { Command } from '../../../machine/command.js'

interface WaitingCall {
  readonly keys: readonly string[]
  readonly run: () => void
}

export class CallOrder {
  /** The writes of several commands that have begun and not settled, by key. */
  readonly #begun = new Map<string, Set<Promise<unknown>>>()
  readonly #line = new Set<WaitingCall>()

  /** True while no call has to wait. */
  get isFree(): boolean {
    return this.#begun.size + this.#line.size === 0
  }

  /** True if a call waits for the updates of this key. */
  isAwaited(key: string): boolean {
    return [...this.#line].some(({ keys }) => keys.includes(key))
  }

  /**
   * Calls `run` after the begun writes of the command's keys and the calls that wait, and at once if there are none.
   * Returns a function that withdraws the call.
   */
  follow(run: () => void, command?: Command | AboutCommand): () => void {
    const call = { keys: command ? keysOf(command) : [], run }
    this.#line.add(call)
    if (this.#line.size === 1) this.#serve()
    return () => this.#line.delete(call) && this.#serve()
  }

  /** The begun writes of the chosen keys. A read waits for them outside the line, so it holds up no call. */
  begun(isChosen: (key: string) => boolean): Promise<unknown>[] {
    return [...this.#begun].flatMap(([key, writes]) => (isChosen(key) ? [...writes] : []))
  }

  /** Later calls on the key wait until `written` has settled. */
  occupy<T>(key: string, written: Promise<T>): Promise<T> {
    const writes = this.#begun.get(key) ?? new Set()
    this.#begun.set(key, writes.add(written))
    const end = (): void => {
      writes.delete(written)
      if (writes.size === 0) this.#begun.delete(key)
      this.#serve()
    }
    written.then(end, end)
    return written
  }

  #serve(): void {
    for (const call of this.#line) {
      if (call.keys.some((key) => this.#begun.has(key))) return
      this.#line.delete(call)
      call.run()
    }
  }
}

/** The keys of the store that a command reads or writes. */
function keysOf(command: Command | AboutCommand): string[] {
  const parts =
    command.type === 'store.transact' ? [...command.compare, ...command.success, ...command.failure] : [command]
  return parts.flatMap((part) => ('key' in part ? (part.key as string) : []))
}
