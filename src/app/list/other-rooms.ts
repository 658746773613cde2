/** The rooms of this browser that the page does not show. It opens those with unsent work until the server has that. */
import { forgetUser } from '../../client/app-texts.js'
import { peerOf } from '../../client/entry-peer.js'
import { roomAddress } from '../../client/secret.js'
import { hasUnsentWork, observeSaving } from '../../mailbox/index.js'
import { peoplePrefix } from '../../shared/people.js'
import type { AnyRoom } from '../any-room.js'
import { Door } from '../link/door.js'
import { findRoom, type KnownRoom, listRooms, tellOfList } from '../link/known-rooms.js'
import type { Opening } from '../options.js'
import { presentPage, quietly } from '../page.js'
import { readUser } from '../people/person.js'
import { perPage } from '../per-page.js'
import type { Removal } from './how-to-remove.js'
import { forgetAll } from './removal.js'

/** The most rooms that are open only to send their work. Each has a worker, so 200 at once would stall the device. */
const openAtOnce = 3
/** A room makes way for waiting ones after this long, ms. Each further turn is twice as long, so a slow upload ends. */
const firstTurn = 15_000

/** `unfinished`: the rest needs a person, such as a conflict. Each is also the key of its text in `Words`. */
export type Warning = 'unsent' | 'unfinished'

interface Sender {
  readonly end: AbortController
  readonly left: Promise<void>
}

/** By the rooms' name. All visits and lists of a page share one, so that none opens a room that another one shows. */
const ofPage = /* @__PURE__ */ perPage(() => new Map<string, OtherRooms>())

export class OtherRooms {
  /** By secret. */
  readonly warnings = new Map<string, Warning>()
  /** Called when the warning of that room has changed. */
  onwarning: ((secret: string) => void) | undefined
  readonly #name: string
  readonly #page = presentPage()
  readonly #end = new AbortController()
  /** The options of the visits and lists that use this object. The rooms are opened with those of the last one. */
  readonly #users = new Set<Opening>()
  /** The visits that show a room. */
  readonly #shown = new Set<{ readonly secret: string }>()
  /** The length of each waiting room's next turn, ms, by its secret and in the order of the turns. */
  readonly #turns = new Map<string, number>()
  readonly #senders = new Map<string, Sender>()
  #maySend = false

  /** The caller uses the result until `signal` aborts, or else for the life of the page. */
  static of(name: string, opening: Opening, signal?: AbortSignal): OtherRooms {
    const all = ofPage()
    const others = all.get(name) ?? new OtherRooms(name)
    all.set(name, others)
    others.#users.add(opening)
    signal?.addEventListener('abort', () => {
      others.#users.delete(opening)
      if (others.#users.size > 0) return
      all.delete(name)
      others.#end.abort()
      for (const { end } of others.#senders.values()) end.abort()
    })
    return others
  }

  private constructor(name: string) {
    this.#name = name
    const { signal } = this.#end
    globalThis.addEventListener?.('online', () => this.#maySend && this.send().catch(console.warn), { signal })
  }

  /** A visit shows that room until `signal` aborts. Resolves when the room is no longer open to send its work. */
  async show(secret: string, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    const visit = { secret }
    this.#shown.add(visit)
    signal.addEventListener('abort', () => this.#shown.delete(visit))
    // The person can finish it now, and what is left then deserves another turn.
    if (this.warnings.has(secret)) this.warn(secret, 'unsent')
    await this.#stop(secret)
  }

  /** Finds the rooms with unsent work, among all or only that one. Without a mailbox there is no place to send to. */
  async check(only?: string): Promise<void> {
    const name = this.#name
    const isOpen = (secret: string): boolean => this.#senders.has(secret) || this.#isShown(secret)
    for (const { secret } of this.#options?.mailbox ? await listRooms(name) : []) {
      // In a test, another page may have been installed meanwhile.
      if (this.#end.signal.aborted || presentPage() !== this.#page) return
      if ((only ?? secret) !== secret || isOpen(secret)) continue
      const isUnsent = await hasUnsentWork(name, { secret })
      if (isOpen(secret) || (isUnsent && this.warnings.get(secret) === 'unfinished')) continue
      if (isUnsent) this.#turns.set(secret, this.#turns.get(secret) ?? firstTurn)
      else this.#turns.delete(secret)
      this.warn(secret, isUnsent ? 'unsent' : null)
      this.#openNext()
    }
  }

  /** From now on it is worth a worker to open a room, unless the browser is offline. */
  send(): Promise<void> {
    this.#maySend = true
    this.#openNext()
    return this.check()
  }

  /** Resolves when the room's row tells whether its link still works, as far as the server says. Never rejects. */
  async askServer(known: KnownRoom): Promise<void> {
    await roomAddress(this.#name, known.secret)
      .then((address) => Door.of(this.#name, known, address, this.#options ?? {})?.try(''))
      .catch(() => {})
  }

  /**
   * Deletes this browser's copy of the room, and the unused rooms that the person has left by "I have a link". The other
   * unused rooms lose only her name, since she may have sent their links. Rejects as `forget` does, and then goes on sending.
   */
  async remove(secret: string, how: Removal): Promise<void> {
    await this.#remove(secret, how)
    for (const room of await listRooms(this.#name)) {
      if (!room.unused || this.#isShown(room.secret)) continue
      const isDeclined = room.unused === 'declined'
      await (isDeclined ? this.#remove(room.secret, { acceptDataLoss: true }) : this.#dropName(room)).catch(
        console.warn,
      )
    }
  }

  /** The next person at this browser is then asked for a name there. Only a browser that has given one has a stored user. */
  async #dropName(known: KnownRoom): Promise<void> {
    const address = await roomAddress(this.#name, known.secret)
    if (readUser(address) === undefined) return
    await this.#stop(known.secret)
    const room = await this.#join(known)
    try {
      const names = room.variables(peoplePrefix, { until: 'local' })
      await names.loaded
      await names.get(room.user).delete()
    } finally {
      await room.leave()
    }
    forgetUser(address, false)
    this.check(known.secret).catch(console.warn)
  }

  #isShown(secret: string): boolean {
    return [...this.#shown].some((visit) => visit.secret === secret)
  }

  async #remove(secret: string, how: Removal): Promise<void> {
    const [opening, wasWaiting] = [[...this.#users].at(-1), this.#turns.has(secret)]
    await this.#stop(secret)
    await forgetAll(this.#name, secret, how, opening).catch((error: unknown) => {
      if (wasWaiting) this.#turns.set(secret, firstTurn)
      this.#openNext()
      throw error
    })
    this.warnings.delete(secret)
  }

  /** Null stands for a room whose work is all sent. */
  warn(secret: string, warning: Warning | null): void {
    if (warning === (this.warnings.get(secret) ?? null)) return
    if (warning) this.warnings.set(secret, warning)
    else this.warnings.delete(secret)
    this.onwarning?.(secret)
    tellOfList()
  }

  get #options(): Opening['join'] | undefined {
    return [...this.#users].at(-1)?.join
  }

  async #stop(secret: string): Promise<void> {
    const sender = this.#senders.get(secret)
    this.#turns.delete(secret)
    sender?.end.abort()
    await sender?.left
  }

  #openNext(): void {
    for (const [secret, turn] of this.#turns) {
      if (!this.#maySend || isOffline() || this.#end.signal.aborted || this.#senders.size >= openAtOnce) return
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
    const room = await this.#join(known)
    const { clock } = peerOf(room).connection
    const makeWay = (): void => {
      // Offline, the next room would fare no better.
      if (!isOffline() && this.#turns.size > this.#senders.size) end.abort()
      else timer = clock.after(turn, makeWay)
    }
    let timer = clock.after(turn, makeWay)
    const outcome = await outcomeOf(room, end.signal)
    timer.cancel()
    await room.leave()
    if (!this.#turns.delete(known.secret)) return
    if (outcome === 'unsent') this.#turns.set(known.secret, 2 * turn)
    else this.warn(known.secret, outcome)
  }

  async #join(known: KnownRoom): Promise<AnyRoom> {
    const { secret, isOwn } = known
    const { signal: _ofCall, ...given } = this.#options ?? {}
    const address = await roomAddress(this.#name, secret)
    const door = Door.of(this.#name, known, address, given)
    const chosen = { secret, user: given.user ?? readUser(address), ...door?.options }
    const room = await this.#page.join(this.#name, { create: isOwn, ...given, ...chosen, ...quietly })
    door?.guard(room)
    return room
  }
}

function isOffline(): boolean {
  return globalThis.navigator?.onLine === false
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
