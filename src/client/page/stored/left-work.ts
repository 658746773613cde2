/** Sends the writes and lasting votes that the browser's ended pages have stored (S26, S19). */
import type { StoreRecord } from '../../../contract/messages.js'
import type { WaitingWork, WaitingWrite } from '../../../contract/waiting-work.js'
import { sendable } from '../../../shared/round.js'
import type { MarkStore, StoredMarks } from '../../../shared/unsent-marks.js'
import { hashOf } from '../../../shared/value-hash.js'
import { OutcomeUnknownError } from '../../errors.js'
import type { PagePeer } from '../peer.js'

/** A running page's copy of the room counts as that of an ended page for this long after its write, ms: a slow reload. */
const sameCopyFor = 10_000

const roundTrip = { type: 'view', primitive: 'store', name: '-', consistency: 'linearizable' } as const
const ignore = (): void => {}

/** Is told when the room has a vote, and with its key when the worker has the whole work of a mark on its disk. */
type Taken = (key?: string) => void

export class LeftWork {
  /** The number of marks that the next host is sure to get. It holds the page's calls back until it has carried those. */
  due = 0
  readonly #peer: PagePeer
  /** What this page sends for other pages: the keys of their marks, and their votes as JSON. */
  readonly #sent = new Map<string, Promise<unknown>>()
  /** The marks reach the worker one after the other. */
  #previous: Promise<unknown> = Promise.resolve()
  #wasReady = false

  constructor(peer: PagePeer) {
    this.#peer = peer
    peer.connection.listen({
      status: ({ phase }) => {
        this.#wasReady ||= phase === 'ready'
      },
    })
  }

  /** Reads and removes the marks, in a room whose mailbox does not. Resolves after the first read. Never rejects. */
  follow(store: MarkStore): Promise<void> {
    const peer = this.#peer
    const remove: Taken = (key) => key && store.write([[key, null]]).catch(ignore)
    const read = (): Promise<void> => store.read().then(({ marks }) => this.send(marks, remove), ignore)
    let wasSuspended = false
    store.claim(ignore)
    store.watch(read)
    peer.connection.listen({ ended: () => store.close() })
    peer.onpeerchange(() => {
      if (peer.suspended === wasSuspended || peer.connection.ended) return
      wasSuspended = peer.suspended
      // A lock would keep the page out of the back/forward cache.
      if (wasSuspended) return store.release()
      store.claim(ignore)
      void read()
    })
    return read()
  }

  /** Call it when the marks may have changed. */
  send(marks: StoredMarks['marks'], taken: Taken): void {
    const { connection, waitingWork } = this.#peer
    const once = (id: string, send: () => Promise<unknown>): void => {
      if (!this.#sent.has(id)) this.#sent.set(id, send().catch(ignore))
    }
    const vote = (command: WaitingWork['votes'][number]): Promise<unknown> =>
      connection.call({ type: 'write', command: sendable(command) }).then(
        () => taken(),
        (error) => error instanceof OutcomeUnknownError && vote(command),
      )
    const left = marks.flatMap(({ key, mark, isOrphan }) =>
      mark.waiting && key !== waitingWork.key ? { key, isOrphan, work: mark.waiting as WaitingWork } : [],
    )
    for (const { key, isOrphan, work } of left.sort((a, b) => (a.work.at ?? 0) - (b.work.at ?? 0))) {
      if (!isOrphan) for (const one of work.votes) once(JSON.stringify(one), () => vote(one))
      else
        once(key, async () => {
          // The writes are compared with this page's copy of the room, which may lag behind that of the ended page.
          if (this.#wasReady) await connection.call(roundTrip)
          await Promise.all([this.#adopt(work), ...work.votes.map(vote)])
          taken(key)
        })
    }
  }

  /** Resolves when the room has what `send` was given, or lists it. */
  async whenSent(): Promise<void> {
    await Promise.all(this.#sent.values())
    if (this.#sent.size > 0) await this.#peer.connection.call(roundTrip)
  }

  async #adopt(work: WaitingWork): Promise<void> {
    const { connection } = this.#peer
    const mayBeNewer = connection.status !== null && connection.clock.now().wall > (work.at ?? 0) + sameCopyFor
    const based = Promise.all(work.writes.map((write) => (write.isBlind && !mayBeNewer ? this.#base(write) : write)))
    const adopted = Promise.all([based, this.#previous]).then(([writes]) =>
      connection.call({ type: 'mail.adopt', consistency: 'local', work: { ...work, writes } }),
    )
    this.#previous = adopted.catch(ignore)
    this.due += 1
    await adopted.finally(() => {
      this.due -= 1
    })
  }

  /** Its page has had no time to read the value under it. This browser's copy still has that value. */
  async #base(write: WaitingWrite): Promise<WaitingWrite> {
    const view = { type: 'view', primitive: 'store', name: write.key, consistency: 'local' } as const
    const record = (await this.#peer.connection.call(view)) as StoreRecord | null
    const after = write.after && { after: Math.max(write.after, record?.revision ?? 0) }
    return { ...write, values: [hashOf(record?.value), ...write.values.slice(1)], ...after }
  }
}
