/** Keeps the notes `missing`, `unsent` and `unmerged` of an open document true. */
import type { Room } from 'comity'
import type { ComityProvider } from 'comity/yjs'
import { readNote, writeNote } from './notes.ts'

/** The pause in typing after which the page asks whether its edits are stored, ms. It saves a question for each key. */
const pauseMs = 500

/** Whether the room goes on with the server. Pages that have gone on without it are kept again after their merge. */
export function isKept({ status, members }: Room): boolean {
  return status === 'ready' && members.current.some((one) => one.keeper && one.connected && one.role === 'voter')
}

/** Removes the note `missing` when the server has answered, or a colleague has sent the content. */
export function trackArrival(room: Room, provider: ComityProvider): void {
  function check(): void {
    const hasServer = room.members.current.some(({ keeper, connected }) => keeper && connected)
    if (provider.synced && (hasServer || provider.doc.store.clients.size > 0)) writeNote(`missing/${room.name}`, null)
  }
  provider.on('sync', check)
  room.members.subscribe(check)
}

/** Marks the document at each edit, until the server has stored that edit. Returns the function that marks it. */
export function trackEdits(room: Room, provider: ComityProvider, signal: AbortSignal): () => void {
  const key = `unsent/${room.name}` as const
  // The mark whose edits this provider has. Another tab's later mark is not this page's to remove.
  let covered = readNote(key)
  let timer: number | undefined

  function checkLater(): void {
    clearTimeout(timer)
    timer = window.setTimeout(check, pauseMs)
  }

  async function check(): Promise<void> {
    const mark = covered
    if (signal.aborted || !mark || mark !== readNote(key)) return
    const reached = isKept(room) ? await provider.flush({ signal }).catch(console.warn) : undefined
    if (!reached?.keepers.length || !isKept(room)) checkLater()
    else if (mark === readNote(key)) writeNote(key, null)
  }

  function markUnsent(): void {
    covered = String(Date.now())
    writeNote(key, covered)
    checkLater()
  }

  provider.doc.on('update', (_update, _origin, _doc, { local }) => local && markUnsent())
  room.unmerged.subscribe(({ length }) => {
    if (room.unmerged.isLoaded) writeNote(`unmerged/${room.name}`, length > 0 ? 'true' : null)
  })
  checkLater()
  return markUnsent
}
