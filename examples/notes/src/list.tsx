/** The start page: the notes that this browser has opened. */
import type { ListedRoom, Rooms } from 'comity/app'
import { useObservable } from 'comity/react'
import { type ReactNode, useState } from 'react'
import { restore } from './backup'

export function List({ notes }: { notes: Rooms }): ReactNode {
  const listed = useObservable(notes)
  const [state, setState] = useState<'creating' | Error | null>(null)

  function open(creating: Promise<ListedRoom>): void {
    setState('creating')
    creating.then(({ invite }) => (location.hash = invite), setState)
  }

  function remove({ invite, hasUnsentWork }: ListedRoom): void {
    const loss = hasUnsentWork ? 'Its unsent work is lost.' : 'Only its link opens it again.'
    if (!confirm(`Remove this note from this browser? ${loss}`)) return
    notes.remove(invite, { acceptDataLoss: hasUnsentWork }).then(() => setState(null), setState)
  }

  if (state === 'creating') return <p className="card">Creating the note…</p>
  return (
    <main className="card">
      <h1>Your notes</h1>
      <ul>
        {listed.map((note) => (
          <li key={note.invite} className="row">
            <a href={`#${note.invite}`}>{note.title || 'Untitled'}</a>
            {note.hasUnsentWork && <small>Not sent yet</small>}
            <button type="button" onClick={() => remove(note)}>
              Remove
            </button>
          </li>
        ))}
      </ul>
      <div className="row">
        <button type="button" className="primary" onClick={() => open(notes.create())}>
          New note
        </button>
        <label className="button">
          Restore a backup
          <input type="file" onChange={({ target }) => target.files?.[0] && open(restore(notes, target.files[0]))} />
        </label>
      </div>
      {state && <p role="alert">That did not work: {state.message}.</p>}
    </main>
  )
}
