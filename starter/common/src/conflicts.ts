// A browser lists the writes of all people that it worked with while apart, so no sentence here names an author.
import type { Room, Store, Unmerged, Value } from 'comity'
import { create, notice } from './notice.ts'

/** Shows the writes that a merge has set aside, one at a time. Returns a function that ends this. */
export function showConflicts(room: Room, parent: HTMLElement): () => void {
  const title = create('h2')
  let shown: Unmerged | undefined
  let stopShown: (() => void) | undefined
  const stop = room.unmerged.subscribe((writes) => {
    // Comity decides on a pending write by itself.
    const open = writes.filter(({ reason }) => reason !== 'pending')
    title.textContent = open.length > 1 ? `Conflict 1 of ${open.length}` : 'Conflict'
    if (shown && open.includes(shown)) return
    stopShown?.()
    parent.replaceChildren()
    shown = open[0]
    stopShown = shown && showConflict(room, shown, title, parent)
  })
  return () => {
    stop()
    stopShown?.()
  }
}

/** Shows a write beside the room's current value, as soon as that has loaded. */
function showConflict(room: Room, write: Unmerged, title: HTMLElement, parent: HTMLElement): () => void {
  const { id, kind, key, value } = write
  // The type `Store` also takes keys that the app has not declared.
  const store: Store = room.store
  let seen: { value: Value } | undefined

  const keep = (): Promise<void> => room.dismiss([id])
  async function replace(): Promise<void> {
    const { succeeded } = await store.transact({
      compare: [seen ? { key, value: seen.value } : { key, exists: false }],
      then: [kind === 'key' ? { set: key, value } : { delete: key }],
    })
    if (!succeeded) throw new Error('The current value has just changed. Please choose again.')
    await room.dismiss([id])
  }

  const [values, current] = [create('dl'), create('dd')]
  const other = create('dd', kind === 'deletion' ? '(deleted)' : format(value))
  values.append(create('dt', 'Current'), current, create('dt', 'Other'), other)
  // Only the app knows whether two counts add up.
  const choices = { 'Keep the current value': keep, ...(kind !== 'counter' && { 'Use the other value': replace }) }
  const box = notice([title, create('p', explain(write)), values], choices)

  if (kind === 'counter') {
    // Neither number can be observed. A semaphore tells only how many of its permits are free.
    const reading =
      write.semaphore === undefined
        ? room.counter(key).get()
        : room
            .semaphore(write.semaphore, { permits: Number(value) })
            .available()
            .then((free) => `${free} free`)
    void reading.then(String, () => '(unknown)').then((text) => (current.textContent = text))
    parent.append(box)
    return () => {}
  }
  const view = store.observe(key)
  return view.subscribe((found) => {
    if (!view.isLoaded) return
    seen = found
    current.textContent = found ? format(found.value) : '(none)'
    if (!box.parentNode) parent.append(box)
  })
}

function explain({ key, reason }: Unmerged): string {
  if (reason === 'limit') return `The room had no space for a change of “${key}”.`
  if (reason === 'conditional') return `A change of “${key}” relied on data that may be different now.`
  return `“${key}” was changed in two places that were not connected.`
}

/** The whole value as text, since two values may differ only at their ends. */
function format(value: Value): string {
  if (typeof value !== 'object') return value === '' ? '(empty)' : String(value)
  return JSON.stringify(value, (_key, part: unknown) => {
    if (part instanceof ArrayBuffer) return [...new Uint8Array(part)]
    if (part instanceof Map || part instanceof Set || part instanceof Uint8Array) return [...part]
    return typeof part === 'bigint' ? String(part) : part
  })
}
