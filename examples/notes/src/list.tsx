/** The start page: the notes that this browser has opened. */
import type { ListedRoom, Rooms } from 'comity/app'
import { useObservable } from 'comity/react'
import { type ReactNode, useState } from 'react'
import { restore } from './backup'

/** A link to an anchor keeps the page, which goes on sending the last typing. A new page would ask "Leave site?". */
export const listAnchor = '#all'

/** With seconds, since two restored backups have one title and may be of the same minute. */
const dates = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'medium' })

const titleOf = ({ title }: ListedRoom): string => title || 'Untitled'
const describe = (note: ListedRoom): string => `“${titleOf(note)}”, last opened ${dates.format(note.openedAt)}`

export function List({ notes }: { notes: Rooms }): ReactNode {
  const listed = useObservable(notes)
  const [state, setState] = useState<'creating' | Error | null>(null)

  function open(creating: Promise<ListedRoom>): void {
    setState('creating')
    creating.then(({ invite }) => (location.hash = invite), setState)
  }

  function remove(note: ListedRoom): void {
    const { invite, hasUnsentWork } = note
    const loss = hasUnsentWork ? 'Its unsent work is lost.' : 'Only its link opens it again.'
    if (!confirm(`Remove ${describe(note)}, from this browser? ${loss}`)) return
    notes.remove(invite, { acceptDataLoss: hasUnsentWork }).then(() => setState(null), setState)
  }

  if (state === 'creating') return <p className="card">Creating the note…</p>
  return (
    <main className="card">
      <h1>Your notes</h1>
      <ul>
        {listed.map((note) => (
          <li key={note.invite} className="row">
            <div>
              <a href={`#${note.invite}`}>{titleOf(note)}</a>
              <small>
                <time>{dates.format(note.openedAt)}</time>
                {note.hasUnsentWork && ' · Not sent yet'}
              </small>
            </div>
            <button type="button" aria-description={describe(note)} onClick={() => remove(note)}>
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
