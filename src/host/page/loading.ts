/** Tells the page how far a long download of log, snapshot or variables has come. */
import type { PeerId } from '../../raft/entry.js'
import type { HostContext } from '../context.js'
import type { Backlog } from '../wire/frame.js'

/** Time between two reports, ms: often enough for a progress bar. A shorter download gets none. */
const reportEvery = 500

export class Loading {
  readonly #context: HostContext
  #backlog: (Backlog & { readonly from: PeerId }) | null = null
  #lookedAt = Number.NEGATIVE_INFINITY
  /** Bytes, as of the last look. */
  #missing = 0
  #loaded = 0
  #isReported = false

  constructor(context: HostContext) {
    this.#context = context
  }

  told(from: PeerId, backlog: Backlog): void {
    if (from === this.#context.raft.leader) this.#backlog = { ...backlog, from }
  }

  tick(): void {
    const { now, raft } = this.#context
    if (now.monotonic - this.#lookedAt < reportEvery) return
    this.#lookedAt = now.monotonic
    if (raft.role === 'leader') this.#tellFollowers()
    this.#report()
  }

  /** Only the leader knows the size of the entries that a follower lacks. */
  #tellFollowers(): void {
    const { peers, raft } = this.#context
    for (const peerId of peers.catchingUp())
      peers.send(peerId, { type: 'backlog', bytes: raft.backlogOf(peerId), index: raft.commitIndex })
  }

  #report(): void {
    const { peers, raft } = this.#context
    const backlog = this.#backlog
    if (backlog && (raft.commitIndex >= backlog.index || !peers.peer(backlog.from))) this.#backlog = null
    const before = this.#missing
    const missing = (this.#backlog?.bytes ?? 0) + peers.replicas.missingBytes()
    const loaded = before === 0 ? 0 : this.#loaded + Math.max(0, before - missing)
    this.#missing = missing
    this.#loaded = loaded
    if (before === 0 || before === missing || (missing === 0 && !this.#isReported)) return
    this.#isReported = missing > 0
    this.#context.emit({ type: 'progress', progress: { loaded, total: loaded + missing } })
  }
}
