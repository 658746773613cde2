/** Asks about the writes of `room.unmerged`. A browser also lists those of people that it worked with, so no text names an author. */
import type { Unmerged } from '../../client/unmerged.js'
import { isCopyId } from '../../shared/reducer-copy.js'
import type { Value } from '../../shared/value.js'
import type { AnyRoom } from '../opened.js'
import type { Words } from '../words.js'
import { element, fill } from './dom.js'
import { notice, type Question } from './notice.js'

const uuid = /([\da-f]{4})[\da-f]{4}(?:-[\da-f]{4}){3}-[\da-f]{12}/g

/** Shows one write at a time, beside the room's current value. */
export function showConflicts(room: AnyRoom, words: Words, parent: HTMLElement): void {
  let shown: Unmerged | undefined
  let stop: (() => void) | undefined
  room.unmerged.subscribe((writes) => {
    // Comity decides on a pending write by itself.
    const write = writes.find(({ reason }) => reason !== 'pending')
    if (write === shown) return
    shown = write
    stop?.()
    fill(parent)
    if (!write) return
    const [view, failure] = [room.store.observe(write.key), element('p', 'warning')]
    stop = view.subscribe((current) => {
      if (view.isLoaded) fill(parent, notice(words, questionOf(room, words, write, current), failure))
    })
  })
}

function questionOf(room: AnyRoom, words: Words, write: Unmerged, current: { value: Value } | undefined): Question {
  const { id, kind, key, value, reason } = write
  const keep = (): Promise<void> => room.dismiss([id])
  async function replace(): Promise<unknown> {
    const { succeeded } = await room.store.transact({
      compare: [current ? { key, value: current.value } : { key, exists: false }],
      then: [kind === 'key' ? { set: key, value } : { delete: key }],
    })
    return succeeded ? keep() : words.changedAgain
  }
  const name = keyInWords(key) || words.someEntry
  const about =
    reason === 'limit'
      ? { title: words.full, text: words.didNotFit(name) }
      : { title: words.collided, text: words.setAside(name) }
  const keeping = [words.keepCurrent, keep] as const
  // The copy of a game is no value for its key.
  if (isCopyId(id)) return { ...about, choices: [keeping] }
  const unsaved = [words.unsavedValue, kind === 'deletion' ? words.deleted : inWords(value, words)] as const
  // Only the app knows whether two counts add up.
  if (kind === 'counter') return { ...about, values: [unsaved], choices: [keeping] }
  const values = [[words.currentValue, inWords(current?.value, words)], unsaved] as const
  return { ...about, values, choices: [keeping, [words.useUnsaved, replace]] }
}

/** Leaves out UUIDs and times in ms, with the marks that join them to the rest. */
function keyInWords(key: string): string {
  const parts = key.replace(uuid, '/').split(/\/|\d{13,}/)
  return parts
    .map((part) => part.replace(/^[-_.:\s]+|[-_.:\s]+$/g, ''))
    .filter(Boolean)
    .join(' ')
}

/** The whole value, since two values may differ only at their ends. An id keeps its first four digits. */
function inWords(value: unknown, words: Words): string {
  if (value === undefined || value === null) return words.none
  if (value instanceof Date) return value.toLocaleString()
  if (value instanceof ArrayBuffer || ArrayBuffer.isView(value)) return words.bytes(value.byteLength)
  if (typeof value !== 'object') return String(value).replace(uuid, '#$1') || words.empty
  const part = (inner: unknown): string =>
    inner && typeof inner === 'object' ? `(${inWords(inner, words)})` : inWords(inner, words)
  if (Array.isArray(value) || value instanceof Set) return [...value].map(part).join(', ') || words.empty
  const fields = value instanceof Map ? [...value] : Object.entries(value)
  return fields.map(([name, inner]) => `${part(name)}: ${part(inner)}`).join(', ') || words.empty
}
