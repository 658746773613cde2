import type { Room } from 'comity'
import { useObservable } from 'comity/react'
import type { ComityProvider } from 'comity/yjs'
import { type ReactNode, useEffect, useState } from 'react'
import { Button } from './action.tsx'
import { dropCopy } from './copies.ts'
import { readNote } from './notes.ts'
import { textOf } from './summary.tsx'

/** All text of a document that this browser has and the server has lost, ready to be copied. */
export function LostCopy({
  title,
  room,
  provider,
}: {
  title: string
  room: Room
  provider: ComityProvider
}): ReactNode {
  const [text, setText] = useState('')
  useEffect(() => void provider.loaded.then(() => setText(provider.doc.getText('text').toString())), [provider])
  const summaries = [useObservable(room.store.observe('summary')), ...useObservable(room.unmerged)]
  const parts = [...summaries.map((one) => textOf(one?.value)), readNote(`draft/${room.name}`), text]

  function drop(): void {
    if (!confirm(`Delete "${title}" from this device? It may be the last copy.`)) return
    location.hash = 'documents'
    dropCopy(room.name)
  }

  return (
    <article>
      <h1>{title}</h1>
      <p className="notice">
        The server no longer lists this document for you, perhaps because a backup was restored. Copy its text into a
        new document.
      </p>
      <textarea aria-label="Text" rows={14} readOnly value={parts.filter(Boolean).join('\n\n')} />
      <div className="buttons">
        <Button label="Delete from this device" className="danger" onClick={drop} />
      </div>
    </article>
  )
}
