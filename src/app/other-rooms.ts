/** The rooms of this browser that the page does not show. It opens those with unsent work until the server has that. */
import { peerOf } from '../client/entry-peer.js'
import { forget } from '../client/join.js'
import { roomAddress } from '../client/secret.js'
import { hasUnsentWork, observeSaving } from '../mailbox/index.js'
import type { AnyRoom } from './opened.js'
import { forgetUser } from './person.js'
import { findRoom, type KnownRoom, listRooms, unlist } from './rooms.js'

/** The most rooms that are open only to send their work. Each has a worker, so 200 at once would stall the device. */
const openAtOnce = 3
/** A room makes way for waiting ones after this long, ms. Each further turn is twice as long, so a slow upload ends. */
const firstTurn = 15_000

/** `unfinished`: the rest needs a person, such as a conflict. Each is also the key of its text in `Words`. */
export type Warning = 'unsent' | 'unfinished'

export interface OtherRoomsOwner {
  readonly name: string
  readonly signal: AbortSignal
  /** Without a mailbox there is no place to send to. */
  readonly hasMailbox: boolean
  readonly worker: (() => Worker) | undefined
  /** The secret of the room that the page shows. */
  present(): string | undefined
  join(room: KnownRoom): Promise<AnyRoom>
}

interface Sender {
  readonly end: AbortController
  readonly left: Promise<void>
}

export class OtherRooms {
  /** By secret. */
  readonly warnings = new Map<string, Warning>()
  /** Called when the warning of that room has changed. */
  onwarning: ((secret: string) => void) | undefined
  readonly #owner: OtherRoomsOwner
  /** The length of each waiting room's next turn, ms, by its secret and in the order of the turns. */
  readonly #turns = new Map<string, number>()
  readonly #senders = new Map<string, Sender>()
  #maySend = false

  constructor(owner: OtherRoomsOwner) {
    this.#owner = owner
    owner.signal.addEventListener('abort', () => {
      for (const { end } of this.#senders.values()) end.abort()
    })
  }

  /** The secret of the room that the page shows. */
  present(): string | undefined {
    return this.#owner.present()
  }

  /** Finds the rooms with unsent work. */
  async check(): Promise<void> {
    const { name, hasMailbox, present, signal } = this.#owner
    for (const { secret } of hasMailbox ? await listRooms(name) : []) {
      if (signal.aborted) return
      if (secret === present() || this.#senders.has(secret)) continue
      const isUnsent = await hasUnsentWork(name, { secret })
      if (isUnsent === this.warnings.has(secret)) continue
      if (isUnsent) this.#turns.set(secret, firstTurn)
      else this.#turns.delete(secret)
      this.#warn(secret, isUnsent ? 'unsent' : null)
      this.#openNext()
    }
  }

  /** The server answers, so it is worth a worker to open a room. */
  send(): Promise<void> {
    this.#maySend = true
    this.#openNext()
    return this.check()
  }

  /** Deletes this browser's copy of the room. Rejects as `forget` does, and then goes on sending. */
  async remove(secret: string, how: { ifSaved: true } | { acceptDataLoss: true }): Promise<void> {
    const { name, worker } = this.#owner
    const [sender, wasWaiting] = [this.#senders.get(secret), this.#turns.delete(secret)]
    sender?.end.abort()
    await sender?.left
    await forget(name, { secret, ...how, ...(worker && { worker }) }).catch((error: unknown) => {
      if (wasWaiting) this.#turns.set(secret, firstTurn)
      this.#openNext()
      throw error
    })
    unlist(secret)
    this.warnings.delete(secret)
    forgetUser(await roomAddress(name, secret))
  }

  #warn(secret: string, warning: Warning | null): void {
    if (warning) this.warnings.set(secret, warning)
    else this.warnings.delete(secret)
    this.onwarning?.(secret)
  }

  #openNext(): void {
    for (const [secret, turn] of this.#turns) {
      if (!this.#maySend || this.#owner.signal.aborted || this.#senders.size >= openAtOnce) return
      const known = findRoom(secret)
      // Another tab may have removed the room meanwhile.
      if (!known) this.#turns.delete(secret)
      if (!known || this.#senders.has(secret)) continue
      const end = new AbortController()
      const left = this.#takeTurn(known, turn, end)
        .catch((error: unknown) => {
          console.warn(error)
          this.#turns.delete(secret)
        })
        .then(() => {
          this.#senders.delete(secret)
          this.#openNext()
        })
      this.#senders.set(secret, { end, left })
    }
  }

  async #takeTurn(known: KnownRoom, turn: number, end: AbortController): Promise<void> {
    const room = await this.#owner.join(known)
    const { clock } = peerOf(room).connection
    const makeWay = (): void => {
      // Offline, the next room would fare no better.
      if (globalThis.navigator?.onLine !== false && this.#turns.size > this.#senders.size) end.abort()
      else timer = clock.after(turn, makeWay)
    }
    let timer = clock.after(turn, makeWay)
    const outcome = await outcomeOf(room, end.signal)
    timer.cancel()
    await room.leave()
    if (!this.#turns.delete(known.secret)) return
    if (outcome === 'unsent') this.#turns.set(known.secret, 2 * turn)
    else this.#warn(known.secret, outcome)
  }
}

/** Resolves with the room's warning once nothing is left to send, or with `unsent` if `signal` aborts first. */
function outcomeOf(room: AnyRoom, signal: AbortSignal): Promise<Warning | null> {
  return new Promise((resolve) => {
    const saving = observeSaving(room)
    function look(): void {
      const { state, error } = saving.current
      // Comity decides on a pending write by itself, but only while the room is open.
      const isPending = room.unmerged.current.some(({ reason }) => reason === 'pending')
      if (state === 'saved') resolve(null)
      else if (room.error || (state === 'local' && error?.code === 'conflict' && !isPending)) resolve('unfinished')
      else if (signal.aborted) resolve('unsent')
    }
    for (const source of [room.unmerged, saving, room.observeStatus()]) source.subscribe(look)
    signal.addEventListener('abort', look)
  })
}
