/** Sends a page's own writes the way of an ended page's, if their outcome is unknown or a lost hold refuses them (X10). */
import { type Prediction, runOf } from '../../client/page/connection/predictions.js'
import type { PagePeer } from '../../client/page/peer.js'
import { isChain, isLasting, type WaitingWorkStore } from '../../client/page/stored/waiting-work.js'
import type { StoreRecord } from '../../contract/messages.js'
import type { WaitingWork } from '../../contract/waiting-work.js'

type Command = WaitingWork['votes'][number]

/** What is left of an ended history's value of a key: its last write there, or else the last revision of both histories. */
type Remains = { readonly value: Uint8Array } | { readonly sharedUpTo: number }

export class DoubtedWrites {
  readonly #peer: PagePeer
  readonly #work: WaitingWorkStore
  /** The keys of the writes in doubt, and the merge that has yet to collect those. */
  readonly #doubted = new Set<string>()
  #merged: Promise<unknown> | undefined
  /** For the writes that have waited at the end of a history. */
  readonly #remains = new WeakMap<Prediction, Remains>()
  /** The writes in doubt whose history has ended before this page knew the value under them. */
  readonly #blind = new Set<Prediction>()
  readonly #refused = new WeakSet<Prediction>()

  constructor(peer: PagePeer) {
    this.#peer = peer
    this.#work = peer.waitingWork
    peer.connection.listen({
      reset: ({ store }, successor) => {
        const sharedUpTo = successor?.shared?.upTo
        if (sharedUpTo === undefined) return
        const last = new Map(store.map((write) => [write.key, write]))
        for (const [head] of this.#work.chains) this.#remains.set(head, last.get(head.key) ?? { sharedUpTo })
      },
    })
  }

  /**
   * Merges a plain write whose outcome no host can tell, as it would be merged if this page had ended. Resolves with true when
   * the room has it or lists it, and with false if the room has ended. Undefined if nothing is to merge.
   * An edit keeps its text in its own `draft`.
   * `isRefused`: the page has lost a hold (S2), so the write is only listed. An app that has named a fence wants no more.
   */
  merge(command: Command, isRefused: boolean, caughtUp: () => Promise<unknown>): Promise<unknown> | undefined {
    const { connection, platform, nonce } = this.#peer
    const doubted = (connection.predictions.ofCommand.get(command) ?? []).filter(
      (one) => isLasting(one) && !one.terms?.retry && !one.hasEnded && one.isInDoubt === undefined,
    )
    if (doubted.length === 0 || (isRefused && doubted.some(({ terms }) => terms?.fence))) return
    // A later `set` may have settled by the time of the merge.
    const lasts = this.#merged ? [] : this.#work.chains.flatMap((chain) => chain.slice(-1))
    for (const one of doubted) {
      if (isRefused) this.#refused.add(one)
      one.isInDoubt = true
      if (this.#doubted.has(one.key)) continue
      this.#doubted.add(one.key)
      const isSeen = (one.sent ?? one.first ?? one.stored ?? this.#work.recordOf(one.key)) !== undefined
      // An update that has not run has no result that could replace a value.
      if (!isSeen && one.terms?.rule === undefined) this.#blind.add(one)
      // The next host shows another history, so the first write of a key keeps the value under it, and its result.
      const run = one.sent ?? runOf(one, this.#work.valueUnder(one), one.stored)
      Object.assign(one, { sent: run, apply: () => run.to })
    }
    // The writes of one history fail together, and one round trip later all have.
    this.#merged ??= caughtUp()
      .then(async () => {
        for (const one of this.#blind) await this.#findValueUnder(one)
        const chains = this.#work.chains.map((chain) => chain.filter(({ isInDoubt }) => isInDoubt))
        const isLaterSet = ({ terms, isInDoubt }: Prediction): boolean => terms?.rule === undefined && !isInDoubt
        const replaced = new Set(lasts.filter(isLaterSet).map(({ key }) => key))
        const writes = chains.filter(isChain).flatMap((chain, i) => {
          const write = this.#work.resultOf(chain, i)
          if (!write || !chain.some((one) => this.#refused.has(one))) return write ?? []
          return replaced.has(write.key) ? [] : { ...write, values: [] }
        })
        this.#merged = void this.#doubted.clear()
        for (const one of chains.flat()) one.isInDoubt = false
        // With the mark's id, the room would take the later writes of that mark for known ones.
        const work = { id: platform.randomAuthor(), nonce, writes, votes: [] }
        await connection.call({ type: 'mail.adopt', consistency: 'local', work })
        await caughtUp()
        return true
      })
      .catch(() => false)
    return this.#merged
  }

  /** The room still has that value if the key is unchanged since the histories parted. Any later one is a conflict. */
  async #findValueUnder(one: Prediction): Promise<void> {
    const remains = this.#remains.get(one)
    this.#blind.delete(one)
    if (!remains) return
    if ('value' in remains) one.sent = runOf(one, remains.value)
    else {
      const view = { type: 'view', primitive: 'store', name: one.key, consistency: 'local' } as const
      const record = (await this.#peer.connection.call(view)) as StoreRecord | null
      if (record && record.revision <= remains.sharedUpTo) one.sent = runOf(one, record.value)
    }
  }
}
