/**
 * Stores the writes and lasting votes that wait in this page's memory (S26, S19). `left-work.ts` sends them after its end.
 * They have a mark of their own, whose lock a suspended page keeps: that page may still send its writes itself.
 */
import type { StoreRecord } from '../../../contract/messages.js'
import type { WaitingWork, WaitingWrite } from '../../../contract/waiting-work.js'
import type { Timer } from '../../../shared/instant.js'
import type { MarkStore } from '../../../shared/unsent-marks.js'
import { encodeValue } from '../../../shared/value.js'
import { hashOf } from '../../../shared/value-hash.js'
import { isSameRecord } from '../../unchanged.js'
import type { RoomConnection } from '../connection/connection.js'
import { type Bytes, type Prediction, type Run, runOf, shownRecord, watchRecords } from '../connection/predictions.js'
import type { UnsavedWrite } from '../connection/unsaved.js'

/** Time between two looks, ms. A write is stored by the third, so within a second. Most end before the first, and cost nothing. */
const lookEvery = 250
/** A page that has just been hidden stores each write at once for this long, ms. An app may await something before it saves. */
const hurriesFor = 1_000

type Command = WaitingWork['votes'][number]
/** The waiting writes of one key, in the order of their calls. */
type Chain = [Prediction, ...Prediction[]]

/** What a page knows of the confirmed value of a key. */
interface Base {
  record?: StoreRecord | null | undefined
  /** The page's views have the key. Until then `record` is that of the tab's own copy, which may be old or missing. */
  isLoaded?: boolean
  stop?: () => void
}

/** The page that writes. It need not have a worker yet. */
export interface Writer {
  readonly peerId: string
  readonly nonce: string
  readonly user: string
}

/** The base of an edit that has begun without its key (N13). */
const noMembers = /* @__PURE__ */ encodeValue({})

const ignore = (): void => {}

export class WaitingWorkStore {
  /** The key of the mark. It outlasts the mark, or a page that has just read that mark could take it for an orphan. */
  key: string | undefined
  /** Set until the disk has the last change of the mark. Never rejects. */
  writing: Promise<void> | undefined
  /** Whether lasting votes are stored too. Only a room with drafts can carry them. */
  storesVotes = (): boolean => false
  readonly #connection: RoomConnection
  readonly #store: MarkStore
  readonly #writer: Writer
  readonly #randomId: () => string
  /** The confirmed values of the keys whose writes are stalled. */
  readonly #bases = new Map<string, Base>()
  /** The stored runs that began before their keys had loaded. */
  readonly #guesses = new WeakSet<Run>()
  /** What a person has typed into keys that have not loaded, by its owner. */
  readonly #typed = new Map<object, Prediction>()
  /** The first write or vote that waited at the last look. */
  #oldest: unknown
  #stored: Omit<WaitingWork, 'at'> | undefined
  /** `#stored` outlasts the page even if that ends in the present task. */
  #isSafe = false
  /** Set while the page is suspended: the writes that waited then. Their calls may have failed, with no app left to hear it. */
  #last: readonly Chain[] | undefined
  /** Until when each write is stored at once, ms of monotonic time. */
  #hurriesUntil = Number.NEGATIVE_INFINITY
  #isHurrying = false
  #timer: Timer | undefined
  #wasReady = false

  /** `store` must be no other object's. */
  constructor(connection: RoomConnection, store: MarkStore, writer: Writer, randomId: () => string) {
    this.#connection = connection
    this.#store = store
    this.#writer = writer
    this.#randomId = randomId
    let wasVisible = true
    connection.unsaved.count.onChange(() => this.#changed())
    connection.listen({
      status: ({ phase }) => {
        // The history may end before the next look, and the values under the writes with it.
        if (this.#wasReady && phase !== 'ready') for (const [{ key }] of this.chains) this.#baseOf(key)
        this.#wasReady ||= phase === 'ready'
      },
      clocks: () => {
        if (wasVisible && !connection.isVisible) this.hurry()
        wasVisible = connection.isVisible
      },
      ended: () => {
        // The calls have rejected, so their work must not come back.
        if (connection.ended?.code === 'room-left' && !this.#last) this.#write([], [])
        store.close()
      },
    })
  }

  /** The lasting writes that wait, for each key. */
  get chains(): Chain[] {
    return this.#connection.predictions.chains.map((all) => all.filter(isLasting)).filter(isChain)
  }

  /** The page may end at any moment. Stores what waits within the call, and each write of the next second at once. */
  hurry(): void {
    this.#hurriesUntil = this.#connection.clock.now().monotonic + hurriesFor
    this.#look(true)
  }

  /** Call it at `pagehide` or a freeze, before the page's host ends. Each later write is stored at once, until `resume`. */
  suspend(): void {
    this.hurry()
    this.#last = this.chains
    // A lock would keep the page out of the back/forward cache.
    if (!this.#stored) this.key = void this.#store.release()
  }

  /** The page runs again, and hears how its calls have ended. */
  resume(): void {
    this.#last = undefined
    this.#changed()
  }

  /**
   * Stores a change that a form holds back until its key has loaded, as an edit of an absent key. It replaces the owner's
   * last one. Null withdraws that.
   */
  keepTyped(owner: object, change: Pick<Prediction, 'key' | 'apply'> | null): void {
    const known = this.#typed.get(owner)
    if (change) {
      const terms = { fence: { name: change.key, token: 0 }, rule: { merge: 'keys' }, retry: true } as const
      const one: Prediction = Object.assign(known ?? { terms }, change)
      delete one.stored
      one.first = runOf(one, undefined)
      this.#typed.set(owner, one)
    } else if (!this.#typed.delete(owner)) return
    this.#changed()
  }

  /** The confirmed record of a key whose writes are stalled. Undefined if it is not known. */
  recordOf(key: string): StoreRecord | null | undefined {
    return this.#bases.get(key)?.record
  }

  #changed(): void {
    const { clock, predictions } = this.#connection
    if (!this.#isHurrying && (this.#last || clock.now().monotonic < this.#hurriesUntil)) {
      this.#isHurrying = true
      // A write counts before views have its predictions, and a page that ends runs no further task.
      queueMicrotask(() => {
        this.#isHurrying = false
        this.#look(true)
      })
    }
    if (this.#last) return
    this.#lookLater()
    // A stale mark would list a value that a later write has replaced. Predictions end just after their writes.
    if (this.#stored?.writes.length) clock.after(0, () => predictions.isWaiting || this.#look())
  }

  #lookLater(): void {
    this.#timer ??= this.#connection.clock.after(lookEvery, () => {
      this.#timer = undefined
      this.#look()
    })
  }

  #look(isUrgent = false): void {
    const [connection, last] = [this.#connection, this.#last]
    if (connection.ended || (last && !isUrgent)) return
    const all = this.storesVotes() ? connection.unsaved.all : []
    const calls = all.filter(({ command }) => command?.type === 'barrier.wait' || command?.type === 'barrier.withdraw')
    const chains = joined([...(last ?? []), ...this.chains, ...[...this.#typed.values()].map((one): Chain => [one])])
    const waiting: unknown[] = [...calls, ...chains.flat()]
    // While the room takes the writes, as in an import, none is stored.
    if (isUrgent || this.#stored || waiting.includes(this.#oldest)) {
      const writes = chains.flatMap((chain, i) => {
        const [{ key }] = chain
        const isDue = isUrgent || this.#bases.has(key)
        const { isLoaded } = this.#baseOf(key)
        const write = isDue && !(!isLoaded && !this.#wasReady && givesDefault(chain)) && this.resultOf(chain, i)
        return write ? { ...write, ...this.#doubtsOf(chain) } : []
      })
      const votes = last ? this.#stored?.votes : calls.flatMap((call) => voteOf(call, this.#writer.user) ?? [])
      this.#write(writes, votes ?? [], isUrgent)
    }
    this.#oldest = waiting[0]
    if (last) return
    if (this.#oldest) this.#lookLater()
    else for (const [key, { stop }] of this.#bases) if (this.#bases.delete(key)) stop?.()
  }

  /** What a page lacks that stores a write before its worker has answered: the value under it, or how far it has come. */
  #doubtsOf([head]: Chain): Pick<WaitingWrite, 'isBlind' | 'seen' | 'after'> {
    const record = this.recordOf(head.key)
    const isBlind = record === undefined && !head.sent && !head.first && head.terms?.rule === undefined
    // The page does not know the index of a deletion that it has made or read.
    const { remembered } = this.#connection.predictions
    const followsDeletion = remembered.has(head.key) && !remembered.get(head.key)
    const after = head.postedAfter && !followsDeletion && Math.max(head.postedAfter, record?.revision ?? 0)
    const seen = isBlind && remembered.has(head.key) && { seen: keptOf(remembered.get(head.key)).hash }
    return { ...(isBlind && { isBlind }), ...seen, ...(after && { after }) }
  }

  /** The first call asks for the key's value. */
  #baseOf(key: string): Base {
    const connection = this.#connection
    const known = this.#bases.get(key)
    if (known) return known
    const record = shownRecord(connection.watches, key)
    const base: Base = { record, isLoaded: record !== undefined }
    this.#bases.set(key, base)
    base.stop = watchRecords(connection.watches, { type: 'store', key }, ([found]) => {
      Object.assign(base, { record: found?.[1], isLoaded: true })
    })
    // A watch waits while the page joins, although its tab has a copy.
    connection
      .call({ type: 'view', primitive: 'store', name: key, consistency: 'local' })
      .then((record) => base.isLoaded || Object.assign(base, { record }), ignore)
    return base
  }

  /** A value that comes while a write waits is not the one that the write was made on. */
  valueUnder({ key, sent, first, stored, terms }: Prediction): Bytes {
    const run = sent ?? first ?? (stored && !this.#guesses.has(stored) ? stored : undefined)
    const record = this.recordOf(key)
    if (run || record !== undefined) return run ? run.from : record?.value
    return terms?.rule === undefined ? undefined : this.#connection.predictions.remembered.get(key)
  }

  /** Undefined if the writes change nothing. */
  resultOf(chain: Chain, place: number): WaitingWrite | undefined {
    const [head] = chain
    const { key } = head
    const { record, isLoaded } = this.#bases.get(key) ?? {}
    const isGuess = !isLoaded && (!head.stored || this.#guesses.has(head.stored))
    let value = this.valueUnder(head)
    const values = [keptOf(value).hash]
    // The page's earlier writes of the key may have been applied after this one was sent.
    if (record && head.sentAfter && head.isInDoubt === undefined)
      head.sentAfter = Math.max(head.sentAfter, record.revision)
    for (const one of chain) {
      one.stored = runOf(one, value, one.sent, one.shown, one.stored)
      this.#guesses[isGuess ? 'add' : 'delete'](one.stored)
      value = one.stored.to
      values.push(keptOf(value).hash)
    }
    // An update that refuses, or that only gives a default, has nothing to keep.
    if (chain.every(({ terms }, i) => terms?.rule !== undefined && values[i + 1] === values[0])) return
    const has = (is: (terms: NonNullable<Prediction['terms']>) => unknown): boolean =>
      chain.some(({ terms }) => terms && is(terms))
    // The hold of another fence than the key's lock has ended with its page, so such a write cannot be checked again.
    const isConditional = has(({ rule, fence }) => rule === null || (fence && fence.name !== key))
    const guard = isConditional ? 'condition' : has(({ fence, isLocked }) => fence || isLocked) ? { lock: key } : 'none'
    const revision = has(({ isTied }) => isTied) ? 1 : place + 2
    const isUnsentEdit = chain.every(({ terms, sent }) => terms?.retry && !sent)
    const base = isUnsentEdit && keptOf(this.valueUnder(head) ?? noMembers).copy
    const more = { ...(head.sentAfter && { after: head.sentAfter }), ...(base && { base }) }
    return { key, value: keptOf(value).copy, guard, values, revision, ...more }
  }

  #write(writes: WaitingWork['writes'], votes: WaitingWork['votes'], isUrgent = false): void {
    const [{ peerId, nonce }, before] = [this.#writer, this.#stored]
    const isEmpty = writes.length + votes.length === 0
    const work = isEmpty ? undefined : { id: before?.id ?? this.#randomId(), nonce, writes, votes }
    if (isSameRecord(work, before) && (this.#isSafe || !isUrgent || !work)) return
    this.#stored = work
    this.#isSafe = isUrgent
    this.key ??= this.#store.claim(ignore)
    const waiting = work && { ...work, at: this.#connection.clock.now().wall }
    const mark = waiting ? { documents: [], peerId, history: undefined, waiting } : null
    // The page's first mark, or the write itself, reports a disk that refuses.
    const writing = this.#store.write([[this.key, mark]], isUrgent).catch(ignore)
    this.writing = writing
    void writing.then(() => {
      if (this.writing === writing) this.writing = undefined
    })
  }
}

/** One chain for each key, with each write once. */
function joined(chains: readonly Chain[]): Chain[] {
  const byKey = new Map<string, Prediction[]>()
  for (const chain of chains) byKey.set(chain[0].key, [...new Set([...(byKey.get(chain[0].key) ?? []), ...chain])])
  return [...byKey.values()].filter(isChain)
}

/** True for updates that leave a value as it is, whatever they make of an absent key. The next visit gives that default again. */
function givesDefault(chain: Chain): boolean {
  return chain.every((one) => {
    const run = one.terms?.rule !== undefined && !one.terms.retry && trialOf(one)
    return run && !run.error && isSameRecord(run.to, noMembers)
  })
}

const trials = new WeakMap<Prediction, Run>()

/** Tries an update once on a made-up value. Its function may note what it gets, so it ends with the real value again. */
function trialOf(one: Prediction): Run {
  const known = trials.get(one)
  if (known) return known
  const [run, real] = [runOf(one, noMembers), one.sent ?? one.first]
  if (real) runOf(one, real.from)
  trials.set(one, run)
  return run
}

const kept = new WeakMap<Uint8Array, Kept>()

interface Kept {
  readonly hash: number
  readonly copy: Uint8Array | null
}

/** Each look meets the same arrays again, so it reads none of them twice. */
function keptOf(value: Bytes): Kept {
  if (!value) return { hash: 0, copy: null }
  const one = kept.get(value) ?? { hash: hashOf(value), copy: value.slice() }
  kept.set(value, one)
  return one
}

export function isChain(all: Prediction[]): all is Chain {
  return all.length > 0
}

/** An ephemeral key ends with its page. */
export function isLasting({ terms, isReplaced }: Prediction): unknown {
  return terms && !terms.ephemeral && !isReplaced
}

/** The command with which another page can send a vote or its withdrawal. Undefined while a vote has no round. */
function voteOf({ command, vote }: UnsavedWrite, user: string): Command | undefined {
  if (command?.type !== 'barrier.wait' || !command.cast) return command
  const { value, cast, mixed: _, ...options } = command
  const values = value ? [{ name: user, value: value.slice() }] : []
  const round = { arrived: [user], missing: [], calls: [[cast.call]], values, withdrawn: cast.withdrawn }
  return vote?.round && { ...options, type: 'barrier.carry', round: { ...vote.round, ...round } }
}
