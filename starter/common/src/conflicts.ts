// A browser lists the writes of all people that it worked with while apart, so no sentence here names an author.
import type { Room, Store, Unmerged, Value } from 'comity'
import type { Question } from './status.ts'

const uuid = /([\da-f]{4})[\da-f]{4}(?:-[\da-f]{4}){3}-[\da-f]{12}/g

/** Asks about a write that a merge or a lost edit has set aside. `current` is what the store has under its key. */
export function describeConflict(room: Room, write: Unmerged, current: { value: Value } | undefined): Question {
  const { id, kind, key, value, reason } = write
  const keep = () => room.dismiss([id])
  async function replace(): Promise<void> {
    // The type `Store` also takes keys that the app has not declared.
    const { succeeded } = await (room.store as Store).transact({
      compare: [current ? { key, value: current.value } : { key, exists: false }],
      then: [kind === 'key' ? { set: key, value } : { delete: key }],
    })
    if (!succeeded) throw new Error('The current value has just changed. Please choose again.')
    await keep()
  }
  const cause = reason === 'limit' ? 'did not fit into the room' : 'was set aside, since the room changed meanwhile'
  const other = ['Unsaved', kind === 'deletion' ? '(deleted)' : inWords(value)]
  // Only the app knows whether two counts add up.
  const isCount = kind === 'counter'
  return {
    title: reason === 'limit' ? 'The room is full' : 'Two changes collided',
    text: `A change of “${keyInWords(key)}” ${cause}.`,
    values: isCount ? [other] : [['Current', inWords(current?.value)], other],
    choices: { 'Keep the current value': keep, ...(!isCount && { 'Use the unsaved value': replace }) },
  }
}

/** Leaves out UUIDs and times in ms, with the marks that join them to the rest. */
function keyInWords(key: string): string {
  const parts = key.replace(uuid, '/').split(/\/|\d{13,}/)
  const words = parts.map((part) => part.replace(/^[-_.:\s]+|[-_.:\s]+$/g, ''))
  return words.filter(Boolean).join(' ') || 'an entry'
}

/** The whole value, since two values may differ only at their ends. An id keeps its first four digits. */
function inWords(value: unknown): string {
  if (value === undefined || value === null) return '(none)'
  if (value instanceof Date) return value.toLocaleString()
  if (value instanceof ArrayBuffer || ArrayBuffer.isView(value)) return `${value.byteLength} bytes of data`
  if (typeof value !== 'object') return String(value).replace(uuid, '#$1') || '(empty)'
  const part = (inner: unknown) => (inner && typeof inner === 'object' ? `(${inWords(inner)})` : inWords(inner))
  if (Array.isArray(value) || value instanceof Set) return [...value].map(part).join(', ') || '(empty)'
  const fields = value instanceof Map ? [...value] : Object.entries(value)
  return fields.map(([name, inner]) => `${part(name)}: ${part(inner)}`).join(', ') || '(empty)'
}
