/** The app's code in one kept room: it runs `serve`, runs it again after a fault, and lends the room to `withRoom` (W1, W3). */
import { setMaxListeners } from 'node:events'
import { inspect } from 'node:util'
import { RoomLeftError } from '../client/errors.js'
import { guard } from '../client/guard.js'
import type { Room } from '../client/room.js'
import type { Keeping } from '../guests/member/context.js'
import { type KeeperGuests, serveGuestsAs } from '../guests/member/serve.js'
import type { KeepOptions } from '../signaling/server/keeping.js'
import type { ServedDocument, ServedRoom } from '../signaling/server/served-room.js'
import type { RunningPeer } from './keep-room.js'

/** How long guests and `withRoom` wait for `serve`, ms: a slow query of the app's database. */
export const serveWithin = 10_000
/** How long guests wait for the keeper to read the tickets, ms. A guest that is refused pauses before it asks again. */
const ticketsWithin = 1_000
/** The least time between two runs of `serve`, ms, so that a fault in each run leaves the process to other rooms. */
const runEvery = 1_000

export interface KeptAppOptions extends Pick<Keeping, 'createSocket' | 'ends'> {
  readonly address: string
  readonly name: string
  readonly isPrivate: boolean
  readonly serve: KeepOptions['serve']
  /** Gets a sentence about this room, without its name. */
  log(text: string): void
  /** The first guest was admitted, or the last one has gone. */
  onGuests(hasGuests: boolean): void
}

export class KeptApp {
  readonly #options: KeptAppOptions
  readonly #waiting = new Set<{ resolve(served: ServedRoom): void; reject(error: Error): void }>()
  #peer: RunningPeer | null = null
  /** Why there is no peer. Null while the first one starts. */
  #failure: Error | null = null
  /** Ends the present run. */
  #run: AbortController | null = null
  /** Set from the end of the wait for `serve` to the end of that run. */
  #served: ServedRoom | null = null
  /** Set for `runEvery` from the start of a run. */
  #pause: NodeJS.Timeout | undefined

  constructor(options: KeptAppOptions) {
    this.#options = options
  }

  /** The keeper's peer runs, and has the room. */
  start(peer: RunningPeer): void {
    this.#peer = peer
    this.#failure = null
    this.#review()
  }

  /** The peer has failed, or is about to leave. */
  stop(reason: Error): void {
    this.#peer = null
    this.#failure = reason
    clearTimeout(this.#pause)
    this.#pause = undefined
    this.#run?.abort(reason)
    for (const { reject } of this.#waiting) reject(reason)
    this.#waiting.clear()
  }

  /** Resolves when `serve` has had its time. Rejects with the reason of `stop`. */
  async served(): Promise<ServedRoom> {
    if (this.#failure) throw this.#failure
    if (this.#served) return this.#served
    return new Promise((resolve, reject) => {
      this.#waiting.add({ resolve, reject })
      this.#review()
    })
  }

  #review(): void {
    const isWanted = this.#options.serve || this.#waiting.size > 0
    if (!this.#peer || this.#run || this.#pause || !isWanted) return
    const run = new AbortController()
    // The app may give the signal to any number of subscriptions.
    setMaxListeners(Number.POSITIVE_INFINITY, run.signal)
    guard?.listeners(run.signal)
    this.#run = run
    this.#pause = setTimeout(() => {
      this.#pause = undefined
      this.#review()
    }, runEvery)
    run.signal.addEventListener('abort', () => {
      this.#run = null
      this.#served = null
      setImmediate(() => this.#review())
    })
    this.#begin(this.#peer, run).catch((error: Error) => {
      if (run.signal.aborted) return
      this.#options.log(`cannot run the app's code: ${error.message}`)
      for (const { reject } of this.#waiting) reject(error)
      this.#waiting.clear()
      run.abort(error)
    })
  }

  async #begin(peer: RunningPeer, run: AbortController): Promise<void> {
    const { address, name, isPrivate, serve } = this.#options
    const { signal } = run
    // Each run has a handle of its own, so that its locks, games and subscriptions end with it.
    const room = await peer.join()
    if (signal.aborted) return room.leave()
    guard?.listeners(room)
    let guests: KeeperGuests | undefined
    signal.addEventListener('abort', () => {
      guests?.close()
      room.leave().catch(() => {})
    })
    room.addEventListener('statuschange', () => room.status === 'left' && run.abort(new RoomLeftError()))
    if (isPrivate) guests = this.#serveGuests(room, peer)
    const served: ServedRoom = {
      address,
      name,
      room,
      signal,
      document: documentsOf(peer, run),
      get guests() {
        if (guests) return guests
        throw new TypeError('guests: expected a private room, since any page can enter an open one as a member')
      },
    }
    await Promise.all([this.#callServe(served), serve && guests && settles(guests.whenCurrent, ticketsWithin, signal)])
    if (signal.aborted) return
    if (serve) guests?.openDoor()
    this.#served = served
    for (const { resolve } of this.#waiting) resolve(served)
    this.#waiting.clear()
  }

  #serveGuests(room: Room, { whenStored }: RunningPeer): KeeperGuests {
    const { createSocket, ends, onGuests, log } = this.#options
    const onError = ({ message, cause }: Error): void =>
      log(`reports: ${message}${cause === undefined ? '' : ` (${textOf(cause)})`}`)
    return serveGuestsAs({ createSocket, ends, whenStored, onGuests }, room, { onError })
  }

  /** Never rejects. */
  async #callServe(served: ServedRoom): Promise<void> {
    const { serve, log } = this.#options
    const { signal } = served
    const call = async (): Promise<unknown> => serve?.(served)
    const called = call().catch(
      (error: unknown) => signal.aborted || log(`is kept, but its serve() has failed: ${textOf(error)}`),
    )
    if (!(await settles(called, serveWithin, signal)) && !signal.aborted)
      log(
        `is kept, but its serve() has not ended within ${serveWithin / 1_000} s: guests get what it has shared so far`,
      )
  }
}

/** The function `document` of one run. That run ends when the keeper drops one of its documents. */
function documentsOf(peer: RunningPeer, run: AbortController): ServedRoom['document'] {
  const { signal } = run
  const end = (): void => run.abort(new RoomLeftError('the keeper has replaced a Yjs document, and runs serve() again'))
  const watched = new Set<AbortSignal>()
  signal.addEventListener('abort', () => {
    for (const dropped of watched) dropped.removeEventListener('abort', end)
  })
  return async <D extends object>(name: string) => {
    signal.throwIfAborted()
    const provider = await peer.document(name)
    if (provider.signal.aborted) end()
    signal.throwIfAborted()
    watched.add(provider.signal)
    provider.signal.addEventListener('abort', end)
    return provider as ServedDocument as ServedDocument<D>
  }
}

/** Whether the promise settles within `ms`, and before the signal aborts. */
function settles(promise: Promise<unknown>, ms: number, signal: AbortSignal): Promise<boolean> {
  return new Promise((resolve) => {
    const end = (hasSettled: boolean) => (): void => {
      clearTimeout(timer)
      resolve(hasSettled)
    }
    const timer = setTimeout(end(false), ms)
    signal.addEventListener('abort', end(false))
    promise.then(end(true), end(true))
  })
}

/** The app may throw any value. */
function textOf(thrown: unknown): string {
  return thrown instanceof Error ? `${thrown.name}: ${thrown.message}` : inspect(thrown)
}
