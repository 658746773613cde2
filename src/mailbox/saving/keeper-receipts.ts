/** Finds out whether the room's keeper has the work of this browser: its writes, its variables and its documents (X8). */

import type { EntryPeer } from '../../client/entry-peer.js'
import { ComityError } from '../../client/errors.js'
import type { ShownVersion } from '../../contract/variables.js'
import type { Dot } from '../../replica/batch.js'
import { isKeeperId } from '../../shared/keeper.js'
import type { Confirmation } from './saving.js'

/** The keeper is asked this long after a change, ms, so that a typist's keys share one question. */
const askAfter = 300
/** The same after a refusal, ms. A full keeper does not recover sooner. */
const askAgainAfter = 10_000
/** While a page follows any variable, its worker tells it of the updates of all authors. */
const anyVariable = '=comity:saving'

export class KeeperReceipts {
  readonly #peer: EntryPeer
  readonly #changed: () => void
  /** Counts the work: all, and what the keeper has. That of earlier visits counts as one. */
  readonly #work = { made: 1, saved: 0 }
  /** By the name of a document, the number of its last edit that the keeper may lack. */
  readonly #edited = new Map<string, number>()
  /** The documents that go to the keeper from the disk. */
  readonly #onDisk = new Set<string>()
  /** The updates of variables that the keeper has confirmed, by their authors. */
  readonly #savedUpdates = new Map<string, number>()
  /** The history that has the writes of all ended ones. */
  #carriedInto: string | undefined
  #error: ComityError | undefined
  #isAsking = false
  /** A keeper has been a member. One that shuts down leaves the room. */
  #isKept = false

  constructor(peer: EntryPeer, changed: () => void) {
    this.#peer = peer
    this.#changed = changed
  }

  worked(document?: string): void {
    this.#work.made += 1
    if (document !== undefined) this.#edited.set(document, this.#work.made)
  }

  /** The disk may have edits of that document which no provider of this page has. */
  owe(document: string): void {
    this.#onDisk.add(document)
  }

  /** Asks the keeper if that is due. Null if the room has neither a keeper nor a mailbox. */
  confirmation(): Confirmation | null {
    const { connection, members, mailbox } = this.#peer
    const keepers = members.filter(({ browserId }) => isKeeperId(browserId))
    const { phase = 'joining', history } = connection.status ?? {}
    this.#isKept ||= keepers.length > 0
    if (!this.#isKept && !mailbox) return null
    const hasWork = this.#work.made > this.#work.saved
    if (!hasWork && (phase !== 'ready' || history === this.#carriedInto)) return { stage: 'confirmed', hasWork }
    if (this.#leads) this.#askSoon()
    const isInReach = phase === 'ready' && keepers.some(({ connected }) => connected)
    const isAwaited = phase === 'joining' && this.#peer.waiting.why.reason === 'loading'
    const obstacle =
      isInReach || isAwaited ? this.#error : new ComityError('no-quorum', "the room's keeper is out of reach")
    return { stage: 'sending', hasWork, obstacle }
  }

  /** A leader has each committed write, and a keeper in reach soon leads (M7). */
  get #leads(): boolean {
    const { connection, members } = this.#peer
    const { phase, raftLeader } = connection.status ?? {}
    return phase === 'ready' && members.some(({ peerId, browserId }) => peerId === raftLeader && isKeeperId(browserId))
  }

  #askSoon(): void {
    if (this.#isAsking) return
    this.#isAsking = true
    this.#peer.connection.clock.after(this.#error ? askAgainAfter : askAfter, async () => {
      try {
        if (this.#leads && !this.#peer.connection.ended) await this.#ask()
        this.#error = undefined
      } catch (error) {
        this.#error = error as ComityError
      }
      this.#isAsking = false
      this.#changed()
    })
  }

  async #ask(): Promise<void> {
    const { connection } = this.#peer
    const [{ made }, history] = [this.#work, connection.status?.history]
    const names = [...this.#edited.keys()]
    // This read waits until the writes of an ended history are carried.
    if (history !== this.#carriedInto)
      await connection.call({ type: 'view', primitive: 'store', name: '', consistency: 'linearizable' })
    await Promise.all([this.#askForVariables(), ...names.map((name) => this.#askForDocument(name))])
    if (!this.#leads || history !== connection.status?.history) return
    this.#carriedInto = history
    this.#work.saved = made
    for (const [name, last] of this.#edited) if (last <= made) this.#edited.delete(name)
  }

  async #askForVariables(): Promise<void> {
    const { variables } = this.#peer
    if (!variables.isLoaded(anyVariable)) {
      variables.hold(anyVariable)
      let stop = (): void => {}
      await new Promise<void>((resolve) => {
        stop = variables.watch(anyVariable, resolve)
      }).finally(() => stop())
    }
    const asked = [...variables.clock].map(async ([author, number]) => {
      const dot: Dot = `${author}:${number}`
      if (!variables.isMine({ dot } as ShownVersion) || this.#savedUpdates.get(author) === number) return
      await untilKept(this.#peer, dot)
      this.#savedUpdates.set(author, number)
    })
    await Promise.all(asked)
  }

  async #askForDocument(name: string): Promise<void> {
    const { documents } = this.#peer
    const open = [...documents.open].find((one) => one.name === name && one.isConnected())
    let isKept = !open || (await open.flush()).keepers.length > 0
    const copies = documents.copies()
    if (isKept && (!open || this.#onDisk.has(name)) && (await copies?.names())?.includes(name))
      isKept = (await documents.keepers.request({ name, updates: (await copies?.read(name)) ?? [] })) !== null
    else if (!open) await Promise.all(documents.closing)
    if (isKept) this.#onDisk.delete(name)
    else throw new ComityError('storage', `the room's keeper stores no Yjs documents, such as ${JSON.stringify(name)}`)
  }
}

/** Resolves when a keeper has saved that update of variables. Rejects if the room ends. */
export async function untilKept(peer: EntryPeer, dot: Dot): Promise<void> {
  const isKeeper = (id: string): boolean => peer.members.some((one) => one.peerId === id && isKeeperId(one.browserId))
  let stop = (): unknown => null
  await new Promise<void>((resolve, reject) => {
    stop = peer.variables.savedByPeers.ask(dot, (savedBy) => savedBy.some(isKeeper) && resolve(), reject)
  }).finally(() => stop())
}
