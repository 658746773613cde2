/**
 * Finds the values that change without an event, as by a widget or a framework's state, and tells what has caused them.
 * Before the cause changes, all controls are checked under the old one.
 */
import { peerOf } from '../client/entry-peer.js'
import type { Room } from '../client/room.js'
import type { Clock } from '../shared/instant.js'
import { type Control, isTyped } from './controls.js'
import { isWriting } from './values.js'

/**
 * - `person`: her action has just happened.
 * - `late`: her action may have caused it, as through a request to a server.
 * - `drawing`: the app has answered a value that `bind` has drawn, such as a colleague's.
 * - `code`: none of these.
 */
export type Cause = 'person' | 'late' | 'drawing' | 'code'

interface Watched {
  readonly control: Control
  /** True if its value has changed without an event. */
  readonly isStray: boolean
  settle(cause: Cause): void
}

/** An action is the cause for so long, ms: time for a render, an animation or a quick request. */
const personFor = 1_000
/** A browser, too, lets an action count for so long, ms. */
const lateFor = 5_000
/** The time between two checks, ms. A check reads each control, so it waits for a pause in the letters. */
const checkEvery = 300
/** A found value waits so long, ms. The app may have filled the form for another key, which it is about to bind. */
const confirmAfter = 50

const actions = 'pointerdown pointermove pointerup click keydown beforeinput input change drop'.split(' ')
const all = new WeakMap<Room, WeakMap<Document, Causes>>()

/** One for all bindings of a room in a document, since a list may bind each of its rows. */
export class Causes {
  /** The number of new values that have been drawn. An app that changes a value twice between them insists on it. */
  news = 0
  readonly #document: Document
  readonly #clock: Clock
  /** Each with the number of actions before it came. Those have not changed it: they may have opened its form. */
  readonly #watched = new Map<Watched, number>()
  #listening = new AbortController()
  #actions = 0
  /** The time since the last action, ms. Only checks add to it, so a dialog or a busy page uses none of it up. */
  #age = Infinity
  #check: ReturnType<Clock['after']> | undefined
  /** A letter has been typed here, or a value drawn, since its timer was set. */
  #hasTyped = false
  #hasDrawn = false
  /** Set while the cause is `drawing`. */
  #drawn: ReturnType<Clock['after']> | undefined
  readonly #afterDrawing = new Map<object, () => void>()

  static of(room: Room, document: Document): Causes {
    const ofRoom = all.get(room) ?? new WeakMap<Document, Causes>()
    const causes = ofRoom.get(document) ?? new Causes(document, peerOf(room).connection.clock)
    all.set(room, ofRoom.set(document, causes))
    return causes
  }

  private constructor(document: Document, clock: Clock) {
    this.#document = document
    this.#clock = clock
  }

  add(watched: Watched): void {
    if (this.#watched.size === 0) {
      this.#listening = new AbortController()
      const options = { capture: true, passive: true, signal: this.#listening.signal }
      for (const type of actions) this.#document.addEventListener(type, (event) => this.#hear(event), options)
    }
    this.#watched.set(watched, this.#actions)
  }

  delete(watched: Watched): void {
    if (this.#watched.delete(watched) && this.#watched.size === 0) this.#listening.abort()
  }

  /** The number of the person's actions so far. */
  get actions(): number {
    return this.#actions
  }

  causeOf(watched: Watched): Cause {
    if (this.#drawn) return 'drawing'
    if (this.#age >= lateFor || this.#watched.get(watched) === this.#actions) return 'code'
    return this.#age < personFor ? 'person' : 'late'
  }

  /** Settles each stray value, or only this one if no action can have changed others with it. */
  settle(watched?: Watched): void {
    const isAlone = watched && (this.#drawn || this.#age >= lateFor)
    for (const one of isAlone ? [watched] : this.#strays) one.settle(this.causeOf(one))
  }

  /** Calls `write`, which shows a value. What the app makes of that value is not this person's change. */
  draw<T>(write: () => T): T {
    this.#hasDrawn = true
    if (this.#drawn) return write()
    const isActing = this.#age < lateFor
    if (isActing) this.settle()
    try {
      return write()
    } finally {
      this.#endDrawingAfter(isActing ? 0 : checkEvery)
    }
  }

  /** Calls `run` once the app has answered the present drawing. It replaces an earlier one for this part. */
  afterDrawing(part: object, run: () => void): void {
    this.#afterDrawing.set(part, run)
  }

  /** What changes from now on is not caused by an earlier action. */
  endAction(): void {
    this.settle()
    this.#age = Infinity
  }

  get #strays(): Watched[] {
    const strays: Watched[] = []
    for (const one of this.#watched.keys()) if (one.isStray) strays.push(one)
    return strays
  }

  #hear(event: Event): void {
    const { type } = event
    if (isWriting || (type === 'pointermove' && !(event as PointerEvent).buttons)) return
    const target = event.composedPath()[0] as Control
    const isInText = /^(INPUT|TEXTAREA)$/.test(target.nodeName) && isTyped(target)
    // She only places the caret, while the app may still be loading its own values.
    if (isInText && /^(pointer|click)/.test(type)) return
    if (this.#drawn || this.#age >= personFor)
      for (const one of this.#strays) {
        if (/^(pointer|key)/.test(type) || !isChangedWith(one.control, target)) one.settle(this.causeOf(one))
      }
    this.#drawn?.cancel()
    this.#drawn = undefined
    this.#actions++
    this.#age = 0
    this.#hasTyped = isInText
    if (type === 'click') this.#checkAfter(0)
    else if (!this.#check) this.#checkAfter(checkEvery)
  }

  #endDrawingAfter(ms: number): void {
    this.#hasDrawn = false
    this.#drawn = this.#clock.after(ms, () => {
      if (ms > 0 && this.#hasDrawn) return this.#endDrawingAfter(ms)
      this.settle()
      this.#drawn = undefined
      for (const run of this.#afterDrawing.values()) run()
      this.#afterDrawing.clear()
    })
  }

  #checkAfter(ms: number): void {
    this.#check?.cancel()
    this.#hasTyped = false
    this.#check = this.#clock.after(ms, () => {
      this.#check = undefined
      if (ms === confirmAfter) this.settle()
      else if (ms > 0 && this.#hasTyped) return this.#checkAfter(ms)
      else if (this.#strays.length > 0) return this.#checkAfter(confirmAfter)
      this.#age += checkEvery
      if (this.#age < lateFor && this.#watched.size > 0) this.#checkAfter(checkEvery)
      else this.#age = Infinity
    })
  }
}

/** Autofill and a click on a box change their control before the first event, and a radio also changes its group. */
function isChangedWith(control: Control, target: Control): boolean {
  if (control === target || (control.getRootNode() as ShadowRoot).host === target) return true
  return control.type === 'radio' && control.name === target.name
}
