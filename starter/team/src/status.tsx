import { useObservable, useRoom } from 'comity/react'
import type { ComityProvider } from 'comity/yjs'
import { type ReactNode, useEffect, useLayoutEffect, useState } from 'react'
import { wordsFor } from './action.tsx'
import { readNote, useNotes } from './notes.ts'
import { uploading } from './uploads.tsx'

/** Whether this page is connected to the server's copy of the room. */
export function useHasServer(): boolean {
  return useObservable(useRoom().members, (members) => members.some(({ keeper, connected }) => keeper && connected))
}

/** Says whether all that the user has typed is on the server's disk. */
export function Status({ provider, markUnsent }: { provider: ComityProvider; markUnsent(): void }): ReactNode {
  const room = useRoom()
  const hasServer = useHasServer()
  const isUnsent = useNotes(() => readNote(`unsent/${room.name}`) !== null || uploading.includes(room.name))
  const hasDraft = useNotes(() => readNote(`draft/${room.name}`) !== null)
  const [failure, setFailure] = useState('')
  useEffect(() => {
    const fail = (error: Error): void => setFailure(wordsFor(error))
    provider.on('error', fail)
    return () => provider.off('error', fail)
  }, [provider])
  // A server that comes back may lack what it once had, as after a restore.
  useLayoutEffect(() => void (hasServer && markUnsent()), [hasServer, markUnsent])
  useEffect(() => void (isUnsent || setFailure('')), [isUnsent])

  const saved = hasDraft ? 'Your draft is only on this device.' : 'Saved on the server'
  const progress = isUnsent ? 'Saving…' : saved
  return (
    <>
      <p role="status">{hasServer ? progress : 'Not connected to the server. Your edits stay on this device.'}</p>
      {failure && <p role="alert">{failure}</p>}
    </>
  )
}
