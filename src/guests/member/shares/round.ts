/** The views of one value for many guests, each as the difference from the view that its guest has (U7). */
import { decodeValue, encodeValue } from '../../../shared/value.js'
import { ShareError } from '../../errors.js'
import { viewBytesMax } from '../../limits.js'
import { writeMessage } from '../../messages.js'
import { difference } from '../../patch.js'
import type { Guest, ShareOptions } from '../types.js'

/** How many different views of a round are compared with the next one. Most apps have one for each role. */
const recentMax = 8

/** An encoded view of one round, and the messages that lead to it from each earlier view. */
interface Rendered {
  readonly bytes: Uint8Array
  readonly messages: Map<Uint8Array | null, Uint8Array | null>
}

export interface Viewer {
  /** The view that the guest has. Guests with equal views mostly share the bytes. */
  bytes: Uint8Array | null
  /** Set while its view fails, so that the guest and the app hear that once. */
  isFailing: boolean
}

export class Round<T> {
  /** For the member's `onError`: set if the view of a guest has begun to fail. */
  fault: ShareError | null = null
  readonly #name: string
  readonly #value: T
  readonly #view: ShareOptions<T>['view']
  readonly #recent: Rendered[] = []
  /** What all guests get if there is no `view`. */
  #common: Rendered | ShareError | undefined

  constructor(name: string, value: T, view: ShareOptions<T>['view']) {
    this.#name = name
    this.#value = value
    this.#view = view
  }

  /** Null if nothing has changed for this guest. The caller has to send the message, since `viewer` now counts on it. */
  messageFor(guest: Guest, viewer: Viewer): Uint8Array | null {
    const rendered = this.#common ?? this.#render(guest)
    const { bytes: before, isFailing } = viewer
    if (!this.#view) this.#common = rendered
    viewer.isFailing = rendered instanceof ShareError
    if (rendered instanceof ShareError) {
      if (isFailing) return null
      this.fault = rendered
      return writeMessage({ type: 'fault', name: this.#name, reason: rendered.reason })
    }
    const { bytes, messages } = rendered
    if (!messages.has(before)) messages.set(before, this.#messageOf(before, bytes))
    viewer.bytes = bytes
    return messages.get(before) ?? null
  }

  /** Views are compared by their bytes, since a `view` may return one object again with other content. */
  #render(guest: Guest): Rendered | ShareError {
    const [name, value, recent] = [this.#name, this.#value, this.#recent]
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

  /** Null if nothing has changed. */
  #messageOf(before: Uint8Array | null, after: Uint8Array): Uint8Array | null {
    const name = this.#name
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
