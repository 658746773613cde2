import { whenAborted } from '../client/aborted.js'
import { checkDuration, checkSignal, typeOf } from '../client/arguments.js'
import { peerOf } from '../client/entry-peer.js'
import { optionsOf } from '../client/ignored-options.js'
import type { Room } from '../client/room.js'
import { checkKey } from '../client/store/arguments.js'
import { Binding } from './binding.js'
import { plain } from './dom.js'

/** The largest `idle`, ms: a day, as for the room's other times. */
const idleMax = 86_400_000

export interface BindOptions {
  /**
   * Releases a field this long after its last change: 1 ms to a day. Default: 5,000 ms.
   *
   * Blur and a hidden page release it at once. Autofill, a paste and a drop are saved, and keep no lock.
   */
  readonly idle?: number | undefined
  /** The text of the name tag on a field that another page has locked. Default: "Ann is editing". */
  readonly editing?: ((name: string) => string) | undefined
  /** Ends the binding. */
  readonly signal?: AbortSignal | undefined
}

/**
 * Shares a form. Each of its fields is then live, locked while a person types, marked with her name, and kept offline.
 * Returns a function that ends the binding, so it fits React's `ref` and Svelte's attachments.
 *
 * A single control gets `key`. In any other element, each named control gets `key + name`, also one that is added later,
 * or that names this form in its attribute `form`. A `<fieldset name>` is one record with one lock, which also holds its
 * named buttons. Passwords, files, hidden inputs, card numbers, one-time codes and all inside `data-comity-ignore` are
 * never shared. Nor are choices whose options are objects or radios without a `value`, which the console names.
 *
 * A change that the person's action causes is saved, also without an event, as by a widget or `setValue`. It has to come
 * within a second, or within five if the field is empty. Other code changes a field by writing the store. A value that it
 * puts only into the control stands for a missing key, as the markup's value does, and is never written.
 *
 * A colleague's change fires `input` and `change`, and a submit in their handlers is cancelled. Controls are read-only
 * until they have loaded, and after the room has ended. Text that the person has typed before is saved, or is listed in
 * `room.unmerged` if the room has another one.
 *
 * A control belongs to the nearest bound element. Another call for an element replaces its binding. With the same room
 * and key, an open edit goes on, also if the old binding has just been ended. So a `ref` may bind at each render.
 *
 * Throws `TypeError`, `RangeError` or `LimitExceededError` for a wrong argument.
 *
 * An edit of a record keeps the members that this page has no control for. A stored value of another type than its
 * control's counts as missing. In a room of `join`, the name tag says "Anonymous". Radios that share their name with
 * those of another record get a hidden form of their own, so the app's `FormData` lacks them.
 */
export function bind<P, S>(element: HTMLElement, room: Room<P, S>, key: string, options?: BindOptions): () => void {
  // Not `instanceof`, which would refuse an element of a frame.
  if (!('nodeType' in Object(element)) || plain(element).nodeType !== 1)
    throw new TypeError(`element: expected an element, got ${typeOf(element)}`)
  peerOf(room)
  checkKey(key)
  const given = optionsOf(options, 'bind()', 'idle, editing, signal')
  const idle = checkDuration(given['idle'], 'options.idle', 1, idleMax) ?? 5_000
  const signal = checkSignal(given['signal'], 'options.signal')
  const editing = options?.editing ?? ((name: string) => `${name} is editing`)
  if (typeof editing !== 'function') throw new TypeError(`options.editing: expected a function, got ${typeOf(editing)}`)
  if (signal?.aborted) return () => {}

  const settings = { idle, editing }
  const binding = Binding.of(element, room as Room, key, settings)
  const end = (): void => {
    forgetSignal?.()
    // React ends an inline `ref` at each render, and calls the new one right afterwards.
    queueMicrotask(() => binding.settings === settings && binding.end())
  }
  const forgetSignal = signal && whenAborted(signal, end)
  return end
}
