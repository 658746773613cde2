/**
 * Stores the writes and lasting votes that wait in this page's memory, and sends those of the browser's other pages (X10, S19).
 * They have a mark of their own, whose lock a suspended page keeps: that page may still send its writes itself.
 */
import { OutcomeUnknownError } from '../client/errors.js'
import { type Bytes, type Prediction, runOf, watchRecords } from '../client/page/connection/predictions.js'
import type { UnsavedWrite } from '../client/page/connection/unsaved.js'
import type { PagePeer } from '../client/page/peer.js'
import { isSameRecord } from '../client/unchanged.js'
import type { WaitingWork, WaitingWrite } from '../contract/waiting-work.js'
import type { Timer } from '../shared/instant.js'
import type { MarkStore } from '../shared/unsent-marks.js'
import { hashOf } from '../shared/value-hash.js'
import type { Saving } from './saving.js'

/** Time between two looks, ms. A write is stored by the third, so within a second. Most end before the first, and cost nothing. */
const lookEvery = 250

type Command = WaitingWork['votes'][number]

const roundTrip = { type: 'view', primitive: 'store', name: '-', consistency: 'linearizable' } as const
const ignore = (): void => {}

export class WaitingWorkStore {
  readonly #peer: PagePeer
  readonly #store: MarkStore
  readonly #saving: Saving
  /** The confirmed values of the keys whose writes are stalled. */
  readonly #bases = new Map<string, { value?: Bytes; stop?: () => void }>()
  /** What this page sends for other pages: the keys of their marks, and their votes as JSON. */
  readonly #sent = new Set<string>()
  /** The first write or vote that waited at the last look. */
  #oldest: unknown
  /** It outlasts its mark, or a page that has just read that mark could take it for an orphan. */
  #key: string | undefined
  #stored: WaitingWork | undefined
  #timer: Timer | undefined
  #wasReady = false

  /** `store` must be no other object's. `isUsed`: false in a room that has no drafts. */
  constructor(peer: PagePeer, store: MarkStore, saving: Saving, isUsed: () => boolean) {
    const { connection } = peer
    this.#peer = peer
    this.#store = store
    this.#saving = saving
    const changed = (): void => {
      if (isUsed()) this.#lookLater()
      // A stale mark would list a value that a later write has replaced. Predictions end just after their writes.
      if (this.#stored?.writes.length) connection.clock.after(0, () => connection.predictions.isWaiting || this.#look())
    }
    connection.unsaved.count.onChange(changed)
    peer.onpeerchange(() => {
      // A lock would keep the page out of the back/forward cache.
      if (peer.suspended && !this.#stored) this.#key = void store.release()
      else changed()
    })
    connection.listen({
      status: ({ phase }) => {
        this.#wasReady ||= phase === 'ready'
      },
      ended: () => {
        // The calls have rejected, so their work must not come back.
        if (connection.ended?.code === 'room-left') this.#write([], [])
        store.close()
      },
    })
  }

  /** Call it when the marks may have changed. */
  sendOthers(): void {
    const { connection } = this.#peer
    const once = (id: string, send: () => Promise<unknown>): void => {
      if (!this.#sent.has(id) && this.#sent.add(id)) send().catch(ignore)
    }
    const vote = (command: Command): Promise<unknown> =>
      connection.call({ type: 'write', command }).then(
        () => this.#saving.worked(),
        (error) => error instanceof OutcomeUnknownError && vote(command),
      )
    for (const { key, mark, isOrphan } of this.#saving.marks.all) {
      const work = mark.waiting as WaitingWork | undefined
      if (!work || key === this.#key) continue
      if (!isOrphan) for (const one of work.votes) once(JSON.stringify(one), () => vote(one))
      else
        once(key, async () => {
          // The writes are compared with this page's copy of the room, which may lag behind that of the ended page.
          if (this.#wasReady) await connection.call(roundTrip)
          await Promise.all([
            connection.call({ type: 'mail.adopt', consistency: 'local', work }),
            ...work.votes.map(vote),
          ])
          this.#saving.marks.adopt(key)
          this.#saving.worked()
        })
    }
  }

  #lookLater(): void {
    this.#timer ??= this.#peer.connection.clock.after(lookEvery, () => {
      this.#timer = undefined
      this.#look()
    })
  }

  #look(): void {
    const { connection, suspended, user } = this.#peer
    // A page that closes fails its calls first, and no app is left to hear that.
    if (suspended || connection.ended) return
    const calls = connection.unsaved.all.filter(({ command }) => command?.type.startsWith('barrier.'))
    const chains = connection.predictions.chains.map((all) => all.filter(isLasting)).filter(({ length }) => length)
    const waiting: unknown[] = [...calls, ...chains.flat()]
    // While the room takes the writes, as in an import, none is stored.
    if (this.#stored || waiting.includes(this.#oldest)) {
      const writes = chains.flatMap((chain, i) => this.#resultOf(chain, i) ?? [])
      this.#write(
        writes,
        calls.flatMap((call) => voteOf(call, user) ?? []),
      )
    }
    this.#oldest = waiting[0]
    if (this.#oldest) this.#lookLater()
    else for (const [key, { stop }] of this.#bases) if (this.#bases.delete(key)) stop?.()
  }

  /** Undefined at the first look, in which the key's value is asked for. */
  #resultOf(chain: Prediction[], place: number): WaitingWrite | undefined {
    const { key, sent, first } = chain[0] as Prediction
    const base = this.#bases.get(key) ?? {}
    if (!base.stop) {
      this.#bases.set(key, base)
      base.stop = watchRecords(this.#peer.connection.watches, { type: 'store', key }, ([found]) => {
        base.value = found?.[1]?.value
      })
      return
    }
    const run = sent ?? first
    let value = run ? run.from : base.value
    const values = [hashOf(value)]
    for (const one of chain) {
      one.stored = runOf(one, value, one.sent, one.shown, one.stored)
      value = one.stored.to
      values.push(hashOf(value))
    }
    if (chain.every(({ stored }) => stored?.error)) return
    const has = (is: (terms: NonNullable<Prediction['terms']>) => unknown): boolean =>
      chain.some(({ terms }) => terms && is(terms))
    // The hold of another fence than the key's lock has ended with its page, so such a write cannot be checked again.
    const isConditional = has(({ rule, fence }) => rule === null || (fence && fence.name !== key))
    const guard = isConditional ? 'condition' : has(({ fence }) => fence) ? { lock: key } : 'none'
    return { key, value: value?.slice() ?? null, guard, values, revision: has(({ isTied }) => isTied) ? 1 : place + 2 }
  }

  #write(writes: WaitingWork['writes'], votes: WaitingWork['votes']): void {
    const [{ platform, peerId, nonce }, before] = [this.#peer, this.#stored]
    const isEmpty = writes.length + votes.length === 0
    const waiting = isEmpty ? undefined : { id: before?.id ?? platform.randomAuthor(), nonce, writes, votes }
    if (isSameRecord(waiting, before)) return
    this.#stored = waiting
    this.#key ??= this.#store.claim(ignore)
    // The page's first mark reports a disk that refuses.
    this.#store
      .write([[this.#key, waiting ? { documents: [], peerId, history: undefined, waiting } : null]])
      .catch(ignore)
  }
}

/** An ephemeral key ends with its page. */
function isLasting({ terms }: Prediction): unknown {
  return terms && !terms.ephemeral
}

/** The command with which another page can send a vote or its withdrawal. Undefined while a vote has no round. */
function voteOf({ command, vote }: UnsavedWrite, user: string): Command | undefined {
  if (command?.type !== 'barrier.wait' || !command.cast) return command
  const { value, cast, ...options } = command
  const values = value ? [{ name: user, value: value.slice() }] : []
  const round = { arrived: [user], missing: [], calls: [[cast.call]], values, withdrawn: cast.withdrawn }
  return vote?.round && { ...options, type: 'barrier.carry', round: { ...vote.round, ...round } }
}
