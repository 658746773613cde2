/**
 * Shares awareness over a channel of its own, so that cursors do not wait behind a document. A page
 * sends only its own state and those of its guests. An empty message asks the receiver for its state.
 */
import type * as protocol from 'y-protocols/awareness'
import type { Awareness } from 'y-protocols/awareness'
import { ChannelError } from '../client/errors.js'
import { onlyColors } from '../shared/cursor-colors.js'
import { guestOrigin } from '../shared/guest-documents.js'
import type { Timer } from '../shared/instant.js'
import type { Context } from './context.js'
import type { PeerChannel } from './peer-channel.js'

/** A document's channel for awareness is named by this and the document's name. */
export const awarenessPrefix = 'yjs/awareness/'
/** The shortest time between two states, ms: as for presence. */
const sendEvery = 50

type Changes = Readonly<Record<'added' | 'updated' | 'removed', readonly number[]>>

interface AwarenessContext extends Context {
  /** The provider, which is the origin of all changes that come from other pages. */
  readonly origin: object
  /** A keeper loads `y-protocols` late, so this file does not import it. */
  readonly protocol: Pick<typeof protocol, `${'apply' | 'encode' | 'modify'}AwarenessUpdate` | 'removeAwarenessStates'>
}

/** The clock of the last state that was sent for each document. Other pages ignore states up to it. */
const lastClocks = new WeakMap<Awareness['doc'], number>()

export class AwarenessSync {
  readonly #context: AwarenessContext
  readonly #channel: PeerChannel<Uint8Array>
  readonly #awareness: Awareness
  readonly #tellPage: (update: Uint8Array) => void
  /** For each client id of another provider, the peer id of its page. */
  readonly #pages = new Map<number, string>()
  /** The client ids of this page's guests, until their removal is sent. */
  readonly #guests = new Set<number>()
  /** The page whose update is being applied. */
  #from: string | null = null
  #pause: Timer | null = null
  #isDue = false

  /** `tellPage` passes an update to the other providers of this page. */
  constructor(
    context: AwarenessContext,
    channel: PeerChannel<Uint8Array>,
    awareness: Awareness,
    tellPage: (update: Uint8Array) => void,
  ) {
    this.#context = context
    this.#channel = channel
    this.#awareness = awareness
    this.#tellPage = tellPage
    const { signal } = context
    const { encodeAwarenessUpdate } = context.protocol
    const own = awareness.meta.get(awareness.clientID)
    // A new `Awareness` of the same document counts from 0.
    if (own) own.clock = Math.max(own.clock, lastClocks.get(awareness.doc) ?? 0)
    const updated = (changes: Changes, origin: unknown) => this.#updated(changes, origin)
    signal.addEventListener('abort', () => {
      awareness.off('update', updated)
      this.#pause?.cancel()
      this.#send(encodeAwarenessUpdate(awareness, [awareness.clientID, ...this.#guests], new Map()))
      this.#remove([...this.#pages.keys()])
    })
    channel.listen((update, from) => this.receive(update as Uint8Array, from))
    awareness.on('update', updated)
    channel.follow(
      () => this.#repeat(),
      ({ peerId }) => this.#remove([...this.#pages].flatMap(([client, page]) => (page === peerId ? client : []))),
    )
  }

  /** Exchanges states with the pages and providers that are there already. */
  greet(): void {
    this.#send(new Uint8Array())
    this.#repeat()
  }

  receive(update: Uint8Array, from: string): void {
    const { name, origin, fail } = this.#context
    const { applyAwarenessUpdate, modifyAwarenessUpdate } = this.#context.protocol
    let checked = update
    try {
      // The decoder would read any object up to its `length`, and a huge one would block this thread for good.
      if (!ArrayBuffer.isView(update)) throw new TypeError('expected bytes')
      if (update.length === 0) this.#repeat()
      // Reads all of it, so that nothing of a damaged update is applied.
      else checked = modifyAwarenessUpdate(update, (state) => JSON.parse(JSON.stringify(state, onlyColors)))
    } catch (cause) {
      const text = `${from} sent a damaged awareness update for the Yjs document ${JSON.stringify(name)}`
      fail(new ChannelError(text, 'damaged', from, { cause }))
      return
    }
    if (update.length === 0) return
    this.#from = from
    try {
      applyAwarenessUpdate(this.#awareness, checked, origin)
    } finally {
      this.#from = null
    }
  }

  /** Raises the state's clock, since a page that has had this state ignores it with the same clock. */
  #repeat(): void {
    const state = this.#awareness.getLocalState()
    if (state !== null) this.#awareness.setLocalState(state)
  }

  #updated({ added, updated, removed }: Changes, origin: unknown): void {
    for (const client of [...added, ...updated, ...removed]) {
      if (origin === guestOrigin) this.#guests.add(client)
      if (client === this.#awareness.clientID || origin === guestOrigin) this.#sendOwn()
      else if (removed.includes(client)) this.#pages.delete(client)
      else if (this.#from !== null) this.#pages.set(client, this.#from)
    }
  }

  #sendOwn(): void {
    const { encodeAwarenessUpdate } = this.#context.protocol
    this.#isDue = this.#pause !== null
    if (this.#isDue) return
    this.#pause = this.#context.clock.after(sendEvery, () => {
      this.#pause = null
      if (this.#isDue) this.#sendOwn()
    })
    this.#send(encodeAwarenessUpdate(this.#awareness, [this.#awareness.clientID, ...this.#guests]))
    for (const client of this.#guests) if (!this.#awareness.states.has(client)) this.#guests.delete(client)
  }

  #send(update: Uint8Array): void {
    const { doc, meta, clientID } = this.#awareness
    lastClocks.set(doc, meta.get(clientID)?.clock ?? 0)
    // Awareness repeats its state every 15 s.
    this.#channel.offer(update)
    this.#tellPage(update)
  }

  #remove(clients: number[]): void {
    this.#context.protocol.removeAwarenessStates(this.#awareness, clients, this.#context.origin)
  }
}
