/** One shared observable: each guest gets its own view of it, as a difference from the last one (U7). */
import type { Loadable } from '../../client/observable.js'
import { decodeValue, encodeValue } from '../../shared/value.js'
import { ShareError } from '../errors.js'
import { viewBytesMax } from '../limits.js'
import { writeMessage } from '../messages.js'
import { difference } from '../patch.js'
import { type Seat, type Share, type ShareContext, sendFault } from './shares.js'
import type { Guest, ShareOptions, Source } from './types.js'

/** How many different views of a round are compared with the next one. Most apps have one for each role. */
const recentMax = 8

/** An encoded view of one round, and the messages that lead to it from each earlier view. */
interface Rendered {
  readonly bytes: Uint8Array
  readonly messages: Map<Uint8Array | null, Uint8Array | null>
}

interface Viewer {
  /** The view that the guest has. Guests with equal views mostly share the bytes. */
  bytes: Uint8Array | null
  /** Set while its view fails, so that the guest and the app hear that once. */
  isFailing: boolean
}

export class ViewShare<T> implements Share {
  readonly answers = 'observe'
  readonly #context: ShareContext
  readonly #source: Source<T>
  readonly #view: ShareOptions<T>['view']
  readonly #viewers = new Map<Seat, Viewer>()
  /** The guests whose views may be out of date. */
  readonly #due = new Set<Seat>()
  readonly close: () => void

  constructor(context: ShareContext, source: Source<T>, view: ShareOptions<T>['view']) {
    this.#context = context
    this.#source = source
    this.#view = view
    this.close = source.subscribe(() => {
      for (const seat of this.#viewers.keys()) this.#due.add(seat)
      if (this.#due.size > 0) context.changed()
    })
  }

  add(seat: Seat): void {
    this.#viewers.set(seat, { bytes: null, isFailing: false })
    this.#due.add(seat)
    this.#context.changed()
  }

  delete(seat: Seat): void {
    this.#viewers.delete(seat)
    this.#due.delete(seat)
  }

  flush(): void {
    if (this.#due.size === 0 || (this.#source as Source<T> & Partial<Pick<Loadable<T>, 'isLoaded'>>).isLoaded === false)
      return
    const value = this.#source.current
    const recent: Rendered[] = []
    let common: Rendered | ShareError | undefined
    let fault: ShareError | undefined
    for (const seat of [...this.#due]) {
      const viewer = this.#viewers.get(seat)
      if (!viewer || !seat.link.isIdle) continue
      this.#due.delete(seat)
      const rendered = common ?? this.#render(value, seat.guest, recent)
      if (!this.#view) common = rendered
      if (!(rendered instanceof ShareError)) this.#send(seat, viewer, rendered)
      else if (!viewer.isFailing) {
        viewer.isFailing = true
        fault = rendered
        sendFault(seat, this.#context.name, rendered.reason)
      }
    }
    if (fault) this.#context.fail(fault)
  }

  /** Views are compared by their bytes, since a `view` may return one object again with other content. */
  #render(value: T, guest: Guest, recent: Rendered[]): Rendered | ShareError {
    const { name } = this.#context
    let bytes: Uint8Array
    try {
      bytes = encodeValue(this.#view ? this.#view(value, guest) : value, 'the view')
    } catch (cause) {
      return new ShareError('view', name, { cause })
    }
    if (bytes.length > viewBytesMax) return new ShareError('too-large', name)
    const rendered = recent.find((known) => isEqual(known.bytes, bytes)) ?? { bytes, messages: new Map() }
    if (recent.length < recentMax && !recent.includes(rendered)) recent.push(rendered)
    return rendered
  }

  #send({ link }: Seat, viewer: Viewer, { bytes, messages }: Rendered): void {
    if (!messages.has(viewer.bytes)) messages.set(viewer.bytes, this.#messageOf(viewer.bytes, bytes))
    const message = messages.get(viewer.bytes)
    viewer.bytes = bytes
    viewer.isFailing = false
    if (message) link.send(message)
  }

  /** Null if nothing has changed. */
  #messageOf(before: Uint8Array | null, after: Uint8Array): Uint8Array | null {
    const { name } = this.#context
    if (before && isEqual(before, after)) return null
    const patch = before && patchOf(before, after)
    return writeMessage(
      patch && patch.length < after.length ? { type: 'patch', name, patch } : { type: 'view', name, value: after },
    )
  }
}

function patchOf(before: Uint8Array, after: Uint8Array): Uint8Array | null {
  try {
    const patch = difference(decodeValue(before), decodeValue(after))
    return patch && encodeValue(patch)
  } catch {
    // A patch is nested twice as deep as its view, which can be too deep to encode.
    return null
  }
}

function isEqual(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i])
}
