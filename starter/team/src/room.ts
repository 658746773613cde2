/** How a page opens a document's room. */
import { join, RemovedError, type Room, RoomAuthError } from 'comity'
import { ComityProvider } from 'comity/yjs'
import { useEffect, useState } from 'react'
import { Doc } from 'yjs'
import type { Entry, Person } from '../server/shapes.ts'
import { refreshAccount } from './account.ts'
import { eraseDropped, noteCopy } from './copies.ts'
import { readNote, writeNote } from './notes.ts'
import { isKept, trackArrival, trackEdits } from './saving.ts'

/** The time until a refused page joins again, ms. The server keeps a user out for 4 s after it has ended a login. */
const rejoinMs = 5000

interface Opened {
  room: Room
  provider: ComityProvider
  /** Notes an edit that the server may lack. Edits of the provider's document are noted by themselves. */
  markUnsent(): void
}

/** Opens a document until `signal` aborts. An entry without an owner is a lost copy, which opens without the server. */
export async function openDocument(entry: Entry, user: Person, signal: AbortSignal): Promise<Opened> {
  await eraseDropped(entry.id).catch((error) => {
    // Firefox before 126 cannot erase a room.
    if (error.code !== 'unsupported') throw error
    writeNote(`erase/${entry.id}`, null)
  })
  signal.throwIfAborted()
  noteCopy(entry)
  const room = await join(entry.id, {
    // Only the server introduces pages, so it can remove a person. Links begin on its relay while WebRTC connects.
    ...(entry.owner && { signaling: '/signal', admission: 'server', relayFirst: true }),
    secret: entry.secret,
    user: user.id,
    state: user.name,
    // This browser's copy opens at once, also offline.
    until: 'local',
    signal,
  })
  if (signal.aborted) room.leave()
  signal.throwIfAborted()
  const provider = new ComityProvider(room, 'content', new Doc())
  provider.on('error', console.warn)
  signal.addEventListener('abort', () => {
    // A connected provider would hold the room open for a last flush.
    if (!isKept(room) || !readNote('account')) provider.disconnect()
    room.leave()
  })
  trackArrival(room, provider)
  return { room, provider, markUnsent: trackEdits(room, provider, signal) }
}

/** Keeps a document open while the component is mounted. `error` says why its room has ended. */
export function useDocument(entry: Entry, user: Person): Opened | { error: Error } | undefined {
  const [state, setState] = useState<Opened | { error: Error }>()
  const [attempt, setAttempt] = useState(0)
  useEffect(() => {
    const open = new AbortController()

    function show(opened: Opened): void {
      const { room, provider } = opened
      provider.awareness.setLocalStateField('user', { name: user.name, ...colorsOf(user.id) })
      setState(opened)
      // An error with a `peerId` is about another page.
      room.addEventListener('error', ({ detail }) =>
        detail instanceof RoomAuthError && !detail.peerId ? end(detail) : console.warn(detail),
      )
      room.observeStatus().subscribe(({ status, error }) => status === 'failed' && error && end(error))
    }

    function end(error: Error): void {
      if (open.signal.aborted) return
      console.warn(error)
      setState({ error })
      open.abort()
      // Only the account tells an ended login from a removal. If it still has the document, the page joins again.
      refreshAccount().catch(console.warn)
      if (error instanceof RoomAuthError || error instanceof RemovedError)
        setTimeout(() => setAttempt(attempt + 1), rejoinMs)
    }

    openDocument(entry, user, open.signal).then(show).catch(end)
    return () => {
      open.abort()
      setState(undefined)
    }
  }, [entry.id, user.id, attempt])
  return state
}

/** The colours of a user's cursor and selection. */
function colorsOf(user: string): { color: string; colorLight: string } {
  const hue = [...user].reduce((sum, letter) => (sum + letter.charCodeAt(0) * 67) % 360, 0)
  return { color: `hsl(${hue} 65% 40%)`, colorLight: `hsl(${hue} 65% 40% / 20%)` }
}
