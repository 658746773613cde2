import { join, RemovedError, type Room, RoomAuthError } from 'comity'
import { ComityProvider } from 'comity/yjs'
import { useEffect, useState } from 'react'
import { Doc } from 'yjs'
import type { Entry, Person } from '../server/shapes.ts'
import { forgetDocument, refreshAccount } from './account.ts'

interface Opened {
  room: Room
  provider: ComityProvider
}

/** Keeps a document's room and content open while the component is mounted. `error` says why the room has ended. */
export function useDocument({ id, secret }: Entry, { id: user, name }: Person): Partial<Opened & { error: Error }> {
  const [state, setState] = useState<Opened | { error: Error }>()
  useEffect(() => {
    const mounted = new AbortController()
    const { signal } = mounted
    let room: Room | undefined

    async function open(): Promise<void> {
      room = await join(id, {
        signaling: '/signal',
        secret,
        user,
        state: name,
        // Only the server introduces pages to each other, so it can remove a person.
        admission: 'server',
        // Links begin on the server's relay while WebRTC connects.
        relayFirst: true,
        // This browser's copy opens at once, also offline.
        until: 'local',
        signal,
      })
      if (signal.aborted) return room.leave()
      room.addEventListener('error', ({ detail }) =>
        detail instanceof RoomAuthError ? end(detail) : console.warn(detail),
      )
      const provider = new ComityProvider(room, 'content', new Doc())
      provider.awareness.setLocalStateField('user', { name, ...colorsOf(user) })
      setState({ room, provider })
      room.observeStatus().subscribe(({ status, error }) => status === 'failed' && error && end(error))
    }

    async function end(error: Error): Promise<void> {
      if (signal.aborted) return
      setState({ error })
      // If the login has ended, this brings up the form.
      if (error instanceof RoomAuthError) refreshAccount().catch(console.warn)
      await room?.leave()
      // This fails while another tab has the room open. The last tab deletes it.
      if (error instanceof RemovedError) await forgetDocument(id).catch(console.warn)
    }

    open().catch(end)
    return () => {
      mounted.abort()
      setState(undefined)
      room?.leave()
    }
  }, [id, secret, user, name])
  return state ?? {}
}

/** The colours of a user's cursor and selection. */
function colorsOf(user: string): { color: string; colorLight: string } {
  const hue = [...user].reduce((sum, letter) => (sum + letter.charCodeAt(0) * 67) % 360, 0)
  return { color: `hsl(${hue} 65% 40%)`, colorLight: `hsl(${hue} 65% 40% / 20%)` }
}
