import { RoomProvider } from 'comity/react'
import type { ReactNode } from 'react'
import type { Entry, Person } from '../server/shapes.ts'
import { refreshAccount } from './account.ts'
import { Button, useAction, wordsFor } from './action.tsx'
import { api } from './api.ts'
import { Editor } from './editor.tsx'
import { LostCopy } from './lost.tsx'
import { Photos } from './photos.tsx'
import { useDocument } from './room.ts'
import { SharingPanel } from './sharing.tsx'
import { Status } from './status.tsx'
import { Summary } from './summary.tsx'

/** A member's page of a document. */
export function DocumentPage({ entry, user }: { entry: Entry; user: Person }): ReactNode {
  const opened = useDocument(entry, user)
  if (!opened) return <p role="status">Opening…</p>
  if ('error' in opened) return <p role="alert">{wordsFor(opened.error)}</p>
  const { room, provider, markUnsent } = opened
  if (!entry.owner) return <LostCopy title={entry.title} room={room} provider={provider} />
  return (
    <RoomProvider room={room}>
      <header>
        <h1>{entry.title}</h1>
        <Status provider={provider} markUnsent={markUnsent} />
      </header>
      <div className="columns">
        <article>
          <Summary markUnsent={markUnsent} />
          <Editor provider={provider} isEditable />
          <Photos id={entry.id} doc={provider.doc} />
        </article>
        <aside>
          <SharingPanel key={entry.owner} entry={entry} isOwner={entry.owner === user.id} />
          <Actions entry={entry} user={user} />
        </aside>
      </div>
    </RoomProvider>
  )
}

/** The owner renames or deletes a document, and another member leaves it. */
function Actions({ entry: { id, title, owner }, user }: { entry: Entry; user: Person }): ReactNode {
  const { run, isBusy, alert } = useAction()
  const isOwner = owner === user.id

  function rename(): void {
    const next = prompt('New title', title)
    if (next !== null) run(() => api('POST', `/documents/${id}/title`, { title: next }).then(refreshAccount))
  }

  function end(): void {
    const question = isOwner
      ? `Delete "${title}" and its photos for all members? This cannot be undone.`
      : `Leave "${title}"? This deletes it from your devices, with any text that is not saved on the server.`
    const path = isOwner ? `/documents/${id}` : `/documents/${id}/people/${user.id}`
    if (confirm(question)) run(() => api('DELETE', path).then(refreshAccount))
  }

  return (
    <>
      <div className="buttons">
        {isOwner && <Button label="Rename" disabled={isBusy} onClick={rename} />}
        <Button label={isOwner ? 'Delete' : 'Leave'} className="danger" disabled={isBusy} onClick={end} />
      </div>
      {alert}
    </>
  )
}
