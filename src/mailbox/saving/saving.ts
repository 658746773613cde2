/**
 * Tells a person where her work is, and keeps its stored mark (X8). `shared/places.ts` lists where it can wait.
 * A keeper confirms the work if there is one, and else the box.
 */
import type { OpenDocument, Updates } from '../../client/documents/documents.js'
import type { EntryPeer } from '../../client/entry-peer.js'
import { ComityError } from '../../client/errors.js'
import { ObservableValue } from '../../client/observable.js'
import { noMarks } from '../../client/page/stored/mark-store.js'
import { unseenOf } from '../../client/variables/unseen.js'
import type { Timer } from '../../shared/instant.js'
import { type Entry, isOutsideBox, isPending, whyWaiting } from '../../shared/places.js'
import type { MarkStore } from '../../shared/unsent-marks.js'
import type { SavingStatus } from '../status.js'
import { EarlierWork } from './earlier-work.js'
import { KeeperReceipts } from './keeper-receipts.js'
import { Marks } from './marks.js'

/** Time between two looks while something is awaited, ms. No event tells that signaling has fallen silent. */
const lookEvery = 250
/** Other tabs learn of work that has been only in memory for this long, ms. Most writes end sooner, and need no second mark. */
const tellTabsAfter = 500

/** How far a server has the work of this page. */
export interface Confirmation {
  /** `loading`: the room may lack what the server has. `sending`: the server may lack a change. */
  readonly stage: 'loading' | 'sending' | 'confirmed'
  /** True if the server may lack work of this page. */
  readonly hasWork: boolean
  /** Why the server cannot confirm anything now. */
  readonly obstacle?: ComityError | undefined
  /** A fault that does not keep the work from being saved. */
  readonly loss?: ComityError | undefined
}

/** The page's mailbox, as far as its work is concerned. */
export interface BoxRoute {
  readonly marks: MarkStore
  /** Null in a room with a keeper. */
  confirmation(): Confirmation | null
  /** How many of `room.unsaved` stand for the box. */
  counted(): number
  worked(document?: string): void
  /** Adds a document from the disk to the next copy. */
  take(name: string, updates: Updates, keepsDeleted: boolean | undefined): Promise<void>
  /** `isCollecting` may have changed. */
  changed(): void
}

export class Saving {
  readonly status: ObservableValue<SavingStatus> = new ObservableValue<SavingStatus>({ state: 'loading' })
  /** True if a server has confirmed all of this browser's work, also at an earlier visit. */
  readonly hasSentAll: ObservableValue<boolean> = new ObservableValue(false)
  readonly marks: Marks
  readonly #peer: EntryPeer
  readonly #box: BoxRoute | undefined
  readonly #keeper: KeeperReceipts
  readonly #earlier: EarlierWork
  /** The documents with unconfirmed edits, each with whether it keeps deleted content. */
  readonly #documents = new Map<string, boolean>()
  /** The documents that were edited while their providers were not connected. */
  readonly #withheld = new Set<OpenDocument>()
  /** All entries of `room.unmerged`, also those that the app's list hides. */
  #listed: readonly Entry[] = []
  /** Those of them that no server has. */
  #unmerged: readonly Entry[] = []
  /** An unconfirmed edit is on no disk. */
  #hasVolatile = false
  /** The page has worked since its mark was last removed. */
  #hasWorked = false
  /** The last history that the page was in. */
  #history: string | undefined
  /** Since when some work is only in this page's memory, ms of monotonic time. */
  #inMemorySince: number | undefined
  /** What the present worker has heard of the marks. */
  #toldMarks = ''
  #timer: Timer | undefined

  /** With `box`, the mailbox calls `look` after each change, and `worked` for each settled write. */
  constructor(peer: EntryPeer, box?: BoxRoute) {
    const { connection, documents } = peer
    const changed = box?.changed ?? this.look
    this.#peer = peer
    this.#box = box
    this.#keeper = new KeeperReceipts(peer, this.look)
    this.marks = new Marks(peer, box?.marks ?? noMarks, changed)
    this.#earlier = new EarlierWork(peer, this.marks, {
      changed,
      worked: () => this.worked(),
      takeDocument: async (name, updates, keepsDeleted) => {
        if (box?.confirmation()) await box.take(name, updates, keepsDeleted)
        this.#keeper.owe(name)
        this.#documents.set(name, keepsDeleted ?? this.#documents.get(name) ?? false)
        this.worked(name)
      },
    })
    if (box)
      unseenOf(peer).saved = {
        mayLack: () => this.#mayLackWork,
        isAlone: () => this.#isAlone,
        unsentSince: () => this.marks.since,
      }
    connection.unsaved.onadd = this.look
    connection.unsaved.count.onChange(this.look)
    // A status may be the first one of a new worker.
    const status = (): void => {
      this.#toldMarks = ''
      this.look()
    }
    connection.listen({ status, members: this.look, ended: this.look })
    documents.onedit = (document) => this.#edited(document)
    peer.unmerged.follow((list) => {
      this.#listed = list
      // The worker may have carried a pending write into the log, and the server lacks that yet.
      if (this.#unmerged.some(isPending)) this.worked()
      else this.look()
    })
    if (box) return
    connection.unsaved.onsettle = () => this.worked()
    for (const document of documents.open) this.#edited(document)
    this.look()
  }

  /** True while this page has yet to take over work of earlier pages, and can. */
  get isCollecting(): boolean {
    return this.#earlier.isDue && !this.#earlier.error && this.#peer.connection.status?.phase === 'ready'
  }

  /** A write of this page has settled, or the page has changed that document. */
  worked(document?: string): void {
    if (document !== undefined && !this.#documents.has(document)) this.#documents.set(document, false)
    this.#hasWorked = true
    this.#keeper.worked(document)
    this.#box?.worked(document)
    this.look()
  }

  readonly look = (): void => {
    const { connection, variables } = this.#peer
    // While the marks still tell which work is unsent.
    variables.unseen?.look()
    this.#releaseWithheld()
    const ofBox = this.#box?.confirmation()
    const server = ofBox ?? this.#keeper.confirmation()
    this.#unmerged = ofBox ? this.#listed.filter(isOutsideBox) : this.#listed
    const isWriting = connection.unsaved.count.current > (this.#box?.counted() ?? 0)
    const isWithholding = this.#withheld.size > 0 || this.#unmerged.some(isPending)
    const isHolding = isWriting || isWithholding || this.#earlier.hasLeft
    const hasWork = isHolding || (server?.hasWork ?? true)
    this.#hasWorked ||= isHolding
    this.#keepMark(connection.ended ? null : server, hasWork, isWriting)
    this.#tellMarks(Boolean(ofBox && !ofBox.obstacle))
    const [{ current }, next] = [this.status, this.#describe(server, isWriting, isWithholding, hasWork)]
    if (connection.ended) {
      this.#timer?.cancel()
      // The providers of a room that has failed still store their edits.
      this.marks.end(connection.ended.code === 'room-left')
    } else if (
      next.state === 'loading' ||
      next.state === 'saving' ||
      (server && next.state === 'local' && !server.obstacle)
    )
      this.#lookLater()
    if (!connection.ended && next.state !== 'local') this.marks.askOthers()
    const hasSentAll =
      next.state === 'saved' || (next.state === 'local' && this.#isSent(hasWork) && !this.#whyWaiting())
    if (hasSentAll !== this.hasSentAll.current) this.hasSentAll.set(hasSentAll)
    if (next.state === 'saved' && current.state !== 'saved') connection.notify({ type: 'saved' })
    if (next.state !== current.state || next.error?.message !== current.error?.message) this.status.set(next)
    if (connection.ended) this.status.end()
  }

  /** V4: in a visit, in a draft, without a majority, or alone without the box. */
  get #mayLackWork(): boolean {
    const { connection, mailbox } = this.#peer
    const { calls, status } = connection
    if (calls.isKeeping || calls.gate?.isClosed || status?.phase === 'no-quorum') return true
    return mailbox?.mayLackWork === true && this.#isAlone
  }

  get #isAlone(): boolean {
    const { members, peerId } = this.#peer
    const own = members.find((member) => member.peerId === peerId)?.browserId
    return !members.some(({ browserId, link }) => link && browserId !== own)
  }

  #edited(document: OpenDocument): void {
    this.#hasVolatile ||= !document.isStored
    this.#documents.set(document.name, document.keepsDeleted)
    if (document.isConnected()) this.worked(document.name)
    else {
      this.#withheld.add(document)
      this.look()
    }
  }

  #releaseWithheld(): void {
    const { documents, connection } = this.#peer
    for (const document of this.#withheld) {
      const isStored = !documents.open.has(document) && connection.unsaved.count.current <= (this.#box?.counted() ?? 0)
      if (!document.isConnected() && !isStored) continue
      this.#withheld.delete(document)
      if (isStored) this.#earlier.leave(document.name, document.keepsDeleted)
      else this.worked(document.name)
    }
  }

  #keepMark(server: Confirmation | null, hasWork: boolean, isWriting: boolean): void {
    const { connection, peerId, variables } = this.#peer
    const { unseen } = variables
    const now = connection.clock.now().monotonic
    this.#inMemorySince = isWriting || this.#hasVolatile ? (this.#inMemorySince ?? now) : undefined
    const isInMemory = now >= (this.#inMemorySince ?? now) + tellTabsAfter
    const isLoaded = server !== null && server.stage !== 'loading'
    this.#history = connection.status?.history ?? this.#history
    for (const { mark, isOrphan } of this.marks.others) if (isOrphan && mark.ownRules) unseen?.takeOver(mark.ownRules)
    this.#earlier.look(isLoaded && connection.status?.phase === 'ready' && !unseen?.isLoading)
    // In a busy room the page may never cease to send the work of others.
    if (!hasWork && isLoaded && (server.stage === 'confirmed' || !server.obstacle)) {
      this.#hasWorked = this.#hasVolatile = false
      this.#documents.clear()
      this.marks.clear()
      if (!this.#earlier.isDue) unseen?.noteSaved()
    } else if (this.#hasWorked)
      this.marks.set({
        documents: [...this.#documents],
        peerId,
        history: this.#history,
        ...(isInMemory && { isInMemory }),
        ...(unseen?.ownRules && { ownRules: unseen.ownRules }),
      })
  }

  /** The worker takes over the log of a tab that stands still only if that has unsent work (L4). */
  #tellMarks(hasBox: boolean): void {
    const { peerIds, isRead, hasUntracked } = this.marks
    const hasRest = hasBox && isRead && !hasUntracked
    const text = `${peerIds.size} ${hasRest}`
    if (text !== this.#toldMarks) this.#peer.connection.notify({ type: 'marks', peerIds: [...peerIds], hasRest })
    this.#toldMarks = text
  }

  #describe(server: Confirmation | null, isWriting: boolean, isWithholding: boolean, hasWork: boolean): SavingStatus {
    const { connection, storage } = this.#peer
    const marks = this.marks
    const hasNoDisk = storage === 'memory' && (hasWork || this.#unmerged.length > 0)
    const isInOtherTab = marks.others.some(({ mark, isOrphan }) => mark.isInMemory && !isOrphan)
    const isInMemory = isWriting || isInOtherTab || hasNoDisk || (hasWork && (this.#hasVolatile || !marks.isStored))
    if (!server) return { state: isInMemory ? 'saving' : 'local' }
    const { stage, loss } = server
    const isSent = this.#isSent(hasWork)
    // An action of an open game is stored too while it is on its way, so this looks only after all else has gone out.
    const waiting = stage === 'confirmed' && (isSent || isWithholding) ? this.#whyWaiting() : undefined
    if (stage === 'confirmed' && isSent && !waiting) return { state: 'saved', ...(loss && { error: loss }) }
    const error = server.obstacle ?? connection.ended ?? this.#earlier.error ?? waiting
    if (error) return { state: isInMemory ? 'saving' : 'local', error: marks.error ?? error }
    const isLoading = !hasWork && (stage === 'loading' || !marks.isRead)
    return { state: isLoading ? 'loading' : 'saving', ...(loss && { error: loss }) }
  }

  #isSent(hasWork: boolean): boolean {
    return !hasWork && !this.#earlier.isDue && this.marks.others.length === 0
  }

  #whyWaiting(): ComityError | undefined {
    const { localName, platform, hasDatabases, ownActions } = this.#peer
    const [document] = this.#withheld
    const why = whyWaiting(localName, {
      withheld: document?.name,
      unmerged: this.#unmerged,
      ownActions,
      storage: () => platform.textStorage?.() ?? (hasDatabases ? localStorage : undefined),
    })
    return why ? new ComityError('conflict', why) : undefined
  }

  #lookLater(): void {
    this.#timer ??= this.#peer.connection.clock.after(lookEvery, () => {
      this.#timer = undefined
      this.look()
    })
  }
}
