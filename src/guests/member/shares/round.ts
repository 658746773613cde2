/** The views of one value for many guests, each as the difference from the view that its guest has (U7). */
import { guarded } from '../../../client/guard.js'
import { encodeValue } from '../../../shared/value.js'
import { ShareError } from '../../errors.js'
import { viewBytesMax } from '../../limits.js'
import { writeMessage } from '../../messages.js'
import type { Guest, ShareOptions } from '../types.js'
import { copyView } from './copier.js'
import { bytesOf, type Copy, isSame, restored } from './copy.js'
import { patchBetween } from './copy-patch.js'

/** How many different views of a round are kept for further guests. Most apps have one for each role. */
const recentMax = 8
/** How many of those with the same size a new view is compared with. Views for each user often have one size. */
const comparedMax = 2

/** A view as one or more guests have it. */
interface Shown {
  readonly copy: Copy
  /** Its encoded size. */
  readonly bytes: number
}

/** A view of one round, and the messages that lead to it from each earlier view. */
interface Rendered {
  readonly shown: Shown
  readonly messages: WeakMap<Shown, Uint8Array | null>
  /** The message with all of it, once a guest has needed that. */
  whole?: Uint8Array
}

/** The latest views of a round, the oldest first. */
export type RecentViews = Rendered[]

export interface Viewer {
  /** The view that the guest has, if any. Guests with equal views mostly share it. */
  shown?: Shown
  /** Set while its view fails, so that the guest and the app hear that once. */
  isFailing: boolean
}

export class Round<T> {
  /** For the member's `onError`: set if the view of a guest has begun to fail. */
  fault: ShareError | null = null
  readonly #name: string
  readonly #value: T
  readonly #view: ShareOptions<T>['view']
  readonly #recent: RecentViews
  /** What all guests get if there is no `view`. */
  #common: Rendered | ShareError | undefined

  /** Serves one task, since the value may change before the next. `recent` is shared by the tasks of one round. */
  constructor(name: string, value: T, view: ShareOptions<T>['view'], recent: RecentViews = []) {
    this.#recent = recent
    this.#name = name
    this.#value = value
    this.#view = view
  }

  /** Null if nothing has changed for this guest. The caller has to send the message, since `viewer` now counts on it. */
  messageFor(guest: Guest, viewer: Viewer): Uint8Array | null {
    const { shown: before, isFailing } = viewer
    const rendered = this.#common ?? this.#render(guest, before)
    if (!this.#view) this.#common = rendered
    viewer.isFailing = rendered instanceof ShareError
    if (rendered instanceof ShareError) {
      if (isFailing) return null
      this.fault = rendered
      return writeMessage({ type: 'fault', name: this.#name, reason: rendered.reason })
    }
    const { shown, messages } = rendered
    viewer.shown = shown
    if (!before) return this.#wholeOf(rendered)
    if (!messages.has(before)) messages.set(before, this.#changeOf(before.copy, rendered))
    return messages.get(before) ?? null
  }

  #render(guest: Guest, before: Shown | undefined): Rendered | ShareError {
    const [name, value, recent] = [this.#name, this.#value, this.#recent]
    let copy: Copy
    try {
      copy = copyView(this.#view ? guarded(this.#view(value, guest)) : value, (before ?? recent.at(-1)?.shown)?.copy)
    } catch (cause) {
      return new ShareError('view', name, { cause })
    }
    const bytes = bytesOf(copy)
    if (bytes > viewBytesMax) return new ShareError('too-large', name)
    const alike = recent.filter(({ shown }) => shown.bytes === bytes).slice(-comparedMax)
    const known = alike.find(({ shown }) => isSame(shown.copy, copy))
    if (known) return known
    const rendered: Rendered = { shown: { copy, bytes }, messages: new WeakMap() }
    if (recent.push(rendered) > recentMax) recent.shift()
    return rendered
  }

  /** Null if nothing has changed. */
  #changeOf(before: Copy, rendered: Rendered): Uint8Array | null {
    const after = rendered.shown.copy
    if (isSame(before, after)) return null
    const patch = patchOf(before, after)
    if (!patch || patch.length >= rendered.shown.bytes) return this.#wholeOf(rendered)
    return writeMessage({ type: 'patch', name: this.#name, patch })
  }

  #wholeOf(rendered: Rendered): Uint8Array {
    rendered.whole ??= writeMessage({
      type: 'view',
      name: this.#name,
      value: encodeValue(restored(rendered.shown.copy)),
    })
    return rendered.whole
  }
}

function patchOf(before: Copy, after: Copy): Uint8Array | null {
  const patch = patchBetween(before, after)
  try {
    return patch && encodeValue(patch)
  } catch {
    // A patch is nested twice as deep as its view, which can be too deep to encode.
    return null
  }
}
