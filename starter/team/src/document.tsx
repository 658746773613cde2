import { RemovedError, RoomAuthError } from 'comity'
import { RoomProvider } from 'comity/react'
import { type ReactNode, useState } from 'react'
import type { Entry, Person } from '../server/shapes.ts'
import { Editor } from './editor.tsx'
import { Photos } from './photos.tsx'
import { useDocument } from './room.ts'
import { SharingPanel } from './sharing.tsx'
import { Status } from './status.tsx'
import { Summary } from './summary.tsx'

interface Props {
  listed: Entry | undefined
  user: Person
  /** Whether the server has been asked for the list. */
  isChecked: boolean
}

/** A member's page of a document. It stays when the list loses the document, so that the room can tell of a removal. */
export function DocumentPage({ listed, user, isChecked }: Props): ReactNode {
  const [entry, setEntry] = useState(listed)
  if (listed && !entry) setEntry(listed)
  if (entry) return <Content entry={entry} user={user} />
  return isChecked && <p role="alert">You have no access to this document.</p>
}

function Content({ entry, user }: { entry: Entry; user: Person }): ReactNode {
  const { room, provider, error } = useDocument(entry, user)
  if (error instanceof RemovedError) return <p role="alert">You were removed from this document.</p>
  if (error instanceof RoomAuthError) return <p role="alert">The server does not let you into this document.</p>
  if (error) return <p role="alert">The document has closed. Reload the page. The cause: {error.message}</p>
  if (!room || !provider) return <p role="status">Opening…</p>
  const isOwner = entry.owner === user.id
  return (
    <RoomProvider room={room}>
      <header>
        <h1>{entry.title}</h1>
        <Status provider={provider} />
      </header>
      <div className="columns">
        <article>
          <Summary isOwner={isOwner} />
          <Editor provider={provider} isEditable />
          <Photos id={entry.id} doc={provider.doc} />
        </article>
        <SharingPanel entry={entry} isOwner={isOwner} />
      </div>
    </RoomProvider>
  )
}
