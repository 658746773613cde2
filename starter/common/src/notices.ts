import type { Room, Store, Unmerged } from 'comity'
import { describeError } from './status.ts'

/** The page offers to go on after this long without a majority, ms. Shorter outages mostly end by themselves. */
const offerAfter = 10_000
/** The most characters of a value that a notice shows: about two lines. */
const shownMax = 80

/** Shows what needs the person's decision: a wait that may not end, and conflicts. Returns a function that ends this. */
export function showNotices(room: Room, parent: HTMLElement): () => void {
  const [wait, conflicts] = [document.createElement('div'), document.createElement('div')]
  parent.replaceChildren(wait, conflicts)
  let timer: number | undefined
  const stopStatus = room.observeStatus().subscribe(({ status }) => {
    if (status === 'no-quorum') {
      // A page without the room has looked for a member for 10 s by now.
      const hasRoom = room.members.current.length > 0
      timer ??= window.setTimeout(() => wait.replaceChildren(wayOut(room, hasRoom)), hasRoom ? offerAfter : 0)
    } else {
      clearTimeout(timer)
      timer = undefined
      wait.replaceChildren()
    }
  })
  const stopConflicts = room.unmerged.subscribe((writes) => {
    // Comity decides on a pending write by itself.
    const open = writes.filter(({ reason }) => reason !== 'pending')
    conflicts.replaceChildren(...open.map((write) => conflict(room, write)))
  })
  return () => {
    clearTimeout(timer)
    stopStatus()
    stopConflicts()
  }
}

function wayOut(room: Room, hasRoom: boolean): HTMLElement {
  const goOn = (): Promise<void> => room.recover({ acceptDataLoss: true, create: true })
  return hasRoom
    ? notice('The others do not answer. Your changes merge when you meet again.', { 'Go on without them': goOn })
    : notice('No member is online. You can begin with an empty room.', { 'Start this room again': goOn })
}

/** A write from a time apart, which the room has not taken over. */
function conflict(room: Room, { id, kind, key, value = null }: Unmerged): HTMLElement {
  const discard = (): Promise<void> => room.dismiss([id])
  const keep = async (): Promise<void> => {
    // The type `Store` also takes keys that the app has not declared.
    const store: Store = room.store
    await (kind === 'key' ? store.set(key, value) : store.delete(key))
    await discard()
  }
  const text = JSON.stringify(value, (_, part) => (typeof part === 'bigint' ? String(part) : part))
  const mine = kind === 'deletion' ? 'You deleted it.' : `Yours: ${text.slice(0, shownMax)}`
  // Only the app knows whether two counts add up.
  const choices = { ...(kind !== 'counter' && { 'Keep mine': keep }), Discard: discard }
  return notice(`Your change of “${key}” conflicts with another one. ${mine}`, choices)
}

/** A sentence with a button for each choice. A choice that fails shows its error. */
function notice(text: string, choices: Record<string, () => Promise<void>>): HTMLElement {
  const box = Object.assign(document.createElement('div'), { className: 'notice', role: 'alert' })
  const sentence = box.appendChild(Object.assign(document.createElement('p'), { textContent: text }))
  for (const [label, choose] of Object.entries(choices)) {
    const button = box.appendChild(Object.assign(document.createElement('button'), { textContent: label }))
    button.onclick = async () => {
      button.disabled = true
      await choose().catch((error: unknown) => (sentence.textContent = `${text} That failed: ${describeError(error)}`))
      button.disabled = false
    }
  }
  return box
}
