import { RoomProvider } from 'comity/react'
import type { ComityProvider } from 'comity/yjs'
import { type ReactNode, useEffect, useState } from 'react'
import type { Entry, Person } from '../server/shapes.ts'
import { refreshAccount } from './account.ts'
import { Button, useAction, wordsFor } from './action.tsx'
import { api } from './api.ts'
import { Editor } from './editor.tsx'
import { LostCopy } from './lost.tsx'
import { readNote, useNotes } from './notes.ts'
import { Photos } from './photos.tsx'
import { useDocument } from './room.ts'
import { SharingPanel } from './sharing.tsx'
import { Status } from './status.tsx'
import { Summary } from './summary.tsx'

/** A member's page of a document. */
export function DocumentPage({ entry, user }: { entry: Entry; user: Person }): ReactNode {
  const opened = useDocument(entry, user)
  const isMissing = useNotes(() => readNote(`missing/${entry.id}`) !== null)
  if (!opened) return <p role="status">Opening…</p>
  if ('error' in opened) return <p role="alert">{wordsFor(opened.error)}</p>
  const { room, provider, markUnsent } = opened
  if (!entry.owner) return <LostCopy title={entry.title} room={room} provider={provider} />
  if (isMissing) return <Missing title={entry.title} provider={provider} />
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

/** Stands in for a document that has not arrived in this browser, which would look empty. */
function Missing({ title, provider }: { title: string; provider: ComityProvider }): ReactNode {
  const [isOutOfReach, setOutOfReach] = useState(false)
  // Without a copy, `loaded` resolves when the content is here or the room cannot be reached.
  useEffect(() => void provider.loaded.then(() => setOutOfReach(!provider.synced)), [provider])
  const words = 'This document is not on this device yet. It opens as soon as this page reaches the server.'
  return (
    <header>
      <h1>{title}</h1>
      <p role="status">{isOutOfReach ? words : 'Fetching this document from the server…'}</p>
    </header>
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
