/**
 * The peer of a first visit, as handles and entries see it (R4). It exists before the code of `PagePeer` has come, with
 * the parts in which calls wait for a host. A `PagePeer` later takes those parts, and this object passes on to it.
 */
import type { Founding, MemberRecord } from '../../contract/messages.js'
import type { Proposal } from '../../contract/protocol.js'
import type { RoomSettings } from '../../machine/command.js'
import type { Failure } from '../../shared/failure.js'
import { systemClock } from '../../shared/system-clock.js'
import type { Value } from '../../shared/value.js'
import type { PageDocuments } from '../documents/documents.js'
import { storedCopies } from '../documents/stored-copies.js'
import type { EntryPeer } from '../entry-peer.js'
import { errorOf } from '../error-of.js'
import { pageTimelines } from '../holds/timeline.js'
import { type Joining, localNameOf } from '../options.js'
import type { RoomConnection } from '../page/connection/connection.js'
import { listenToPage } from '../page/life/listen.js'
import type { PagePeer } from '../page/peer.js'
import { createParts, type PartsPlatform } from '../page/peer-parts.js'
import { BrowserMarks } from '../page/stored/mark-store.js'
import { WaitingWorkStore } from '../page/stored/waiting-work.js'
import type { Room } from '../room.js'
import { RoomHandle, type SharedRoom } from '../room-handle.js'
import type { PageUnmerged } from '../unmerged.js'
import { authorMarkOf, randomAuthor } from '../variables/author.js'
import { Leftovers } from '../variables/leftovers.js'
import type { PageVariables } from '../variables/page-variables.js'
import type { FirstCopy } from './copy.js'
import { earlyPeers } from './expected.js'
import { viewOf } from './views.js'

const platform: PartsPlatform = {
  clock: systemClock,
  timelines: pageTimelines,
  randomAuthor,
  documentCopies: storedCopies,
}

export class EarlyPeer implements SharedRoom, EntryPeer {
  readonly connection: RoomConnection
  readonly variables: PageVariables
  readonly documents: PageDocuments
  readonly unmerged: PageUnmerged
  readonly waitingWork: WaitingWorkStore
  /** The ids that the page expects. */
  readonly ids: Proposal
  /** The browser has the room already. So those ids are not new, and the host has a state of its own. */
  readonly isReturn: boolean
  readonly user: string
  readonly hasSecret = true
  readonly hasSignaling = true
  readonly waiting: EntryPeer['waiting']
  /** Set from `show` until the room is ready. */
  copy: FirstCopy | undefined
  /** Set until a `PagePeer` has taken the parts, or none will. Never rejects. */
  whole: Promise<void> | undefined
  #tellShown = (_copy: FirstCopy): void => {}
  /** Resolves at `show`, which may never be called. */
  readonly shown: Promise<FirstCopy> = new Promise((resolve) => {
    this.#tellShown = resolve
  })
  #ownActions: Set<string> | undefined
  #joining: Joining
  #peer: PagePeer | undefined
  #endWait = (): void => {}
  /** Each is called with the `PagePeer`, before that opens. */
  readonly #later = new Set<(peer: PagePeer) => void>()

  /** `joining` has the keys of a room with signaling. The next `join` of that room as `user` takes the parts. */
  constructor(joining: Joining, ids: Proposal, user: string, isReturn = false) {
    const { connection, variables, documents, unmerged } = createParts(platform, this)
    const waiting = (): EntryPeer['waiting'] | undefined => this.#peer?.waiting
    this.connection = connection
    this.variables = variables
    this.documents = documents
    this.unmerged = unmerged
    this.ids = ids
    this.isReturn = isReturn
    this.user = user
    this.#joining = joining
    this.waiting = {
      listen: (...given) => this.#follow((peer) => peer.waiting.listen(...given)),
      get why() {
        return waiting()?.why ?? { reason: 'loading' as const, missing: [] }
      },
      get refusal() {
        return waiting()?.refusal
      },
      get isDenied() {
        return waiting()?.isDenied ?? false
      },
    }
    const warn = (event: Event): void => {
      if (connection.unsaved.count.current === 0 || !joining.warnOfUnsaved) return
      event.preventDefault()
      event.returnValue = true
    }
    const waitingWork = new WaitingWorkStore(connection, new BrowserMarks(this.localName), this, randomAuthor)
    this.waitingWork = waitingWork
    // The `PagePeer` listens later.
    const unlisten = listenToPage(
      { beforeunload: warn, pagehide: () => waitingWork.suspend(), pageshow: () => waitingWork.resume() },
      { visibilitychange: () => document.hidden && waitingWork.hurry() },
    )
    const leave = (): void => variables.leaveEarly(() => new Leftovers(this.localName))
    addEventListener('pagehide', leave)
    connection.listen({ ended: () => removeEventListener('pagehide', leave) })
    this.whole = new Promise((resolve) => {
      this.#endWait = () => {
        earlyPeers.delete(this)
        unlisten()
        this.whole = undefined
        resolve()
      }
    })
    connection.spansNetwork = true
    connection.keepCalls()
    variables.takeMark(authorMarkOf(ids.browserId))
    earlyPeers.add(this)
  }

  /** A further handle. It does not keep the `PagePeer` in the room. */
  handle(): Room<unknown, unknown> {
    const { whenNoQuorum, merge } = this.#joining
    return new RoomHandle(this, whenNoQuorum, null, merge)
  }

  /** Lets views load from that copy until the room is ready. Does nothing once a host may have sent views. */
  show(copy: FirstCopy): void {
    const { connection } = this
    if (connection.ended || this.members.length > 0 || (copy.isOwn && connection.attached)) return
    this.copy = copy
    connection.watches.useCopy((target) => viewOf(copy, target))
    this.variables.useCopy(copy.variables, copy.clock)
    this.#tellShown(copy)
    const end = (): void => {
      this.copy = undefined
      connection.watches.useCopy(undefined)
      this.variables.useCopy([])
      stop()
    }
    const stop = connection.listen({ status: ({ phase }) => phase === 'ready' && end(), ended: end })
  }

  /** The constructor of that peer calls this last. */
  passTo(peer: PagePeer): void {
    this.#peer = peer
    this.#endWait()
    for (const run of this.#later) run(peer)
  }

  /** The room fails, unless it has ended already. */
  fail(failure: Failure): void {
    if (!this.connection.ended) this.connection.fail(failure)
    this.variables.end(errorOf(failure))
    this.#endWait()
  }

  get joining(): Joining {
    return this.#peer?.joining ?? this.#joining
  }

  get name(): string {
    return this.#joining.room
  }

  get localName(): string {
    return localNameOf(this.#joining)
  }

  get partition(): Joining['partition'] {
    return this.joining.partition
  }

  get peerId(): string {
    return this.#peer?.peerId || this.ids.peerId
  }

  get nonce(): string {
    return this.#peer?.nonce ?? ''
  }

  get platform(): EntryPeer['platform'] {
    return this.#peer?.platform ?? platform
  }

  get mailbox(): EntryPeer['mailbox'] {
    return this.#peer?.mailbox
  }

  get settings(): RoomSettings {
    return (this.#peer ?? this.#joining).settings
  }

  get members(): readonly MemberRecord[] {
    return this.#peer?.members ?? []
  }

  get silences(): readonly number[] {
    return this.#peer?.silences ?? []
  }

  get suspended(): boolean {
    return this.#peer?.suspended ?? false
  }

  get storage(): PagePeer['storage'] {
    return this.#peer?.storage ?? 'indexeddb'
  }

  get hasDatabases(): boolean {
    return this.storage === 'indexeddb'
  }

  get hasOtherLogs(): boolean {
    return this.#peer?.hasOtherLogs ?? false
  }

  get isPersisted(): boolean {
    return this.#peer?.isPersisted ?? false
  }

  get storageLostAt(): number | null {
    return this.#peer?.storageLostAt ?? null
  }

  get learnerOnly(): boolean {
    return this.joining.learnerOnly
  }

  set learnerOnly(learnerOnly: boolean) {
    this.#joining = { ...this.#joining, learnerOnly }
    this.#withPeer((peer) => Object.assign(peer, { learnerOnly }))
  }

  get ownActions(): Set<string> | undefined {
    return this.#ownActions
  }

  set ownActions(ownActions: Set<string> | undefined) {
    this.#ownActions = ownActions
    this.#withPeer((peer) => Object.assign(peer, { ownActions }))
  }

  warn(text: string): void {
    console.warn(`comity: the room ${JSON.stringify(this.name)} ${text}`)
  }

  onpeerchange(listener: () => void): () => void {
    return this.#follow((peer) => peer.onpeerchange(listener))
  }

  onfailure(listener: (failure: Failure) => void): () => void {
    return this.#follow((peer) => peer.onfailure(listener))
  }

  updateOptions(joining: Joining): void {
    this.#withPeer((peer) => peer.updateOptions(joining))
  }

  cutLinks(isCut: boolean): void {
    this.#peer?.cutLinks(isCut)
  }

  async persist(): Promise<boolean> {
    if (this.whole) await this.whole
    return this.#peer?.persist() ?? false
  }

  async recover(founds?: Founding, create?: boolean): Promise<void> {
    if (this.whole) await this.whole
    if (!this.#peer) throw this.connection.ended
    await this.#peer.recover(founds, create)
  }

  async release(handle: RoomHandle<Value>, written?: Promise<void>): Promise<void> {
    if (this.whole) await this.whole
    await this.#peer?.release(handle, written)
  }

  #withPeer(run: (peer: PagePeer) => void): void {
    if (this.#peer) run(this.#peer)
    else this.#later.add(run)
  }

  #follow(listen: (peer: PagePeer) => () => void): () => void {
    let stop = (): unknown => this.#later.delete(begin)
    const begin = (peer: PagePeer): void => {
      stop = listen(peer)
    }
    this.#withPeer(begin)
    return () => void stop()
  }
}
