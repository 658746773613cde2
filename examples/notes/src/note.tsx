import { inspect } from 'comity/inspector'
import { useObservable, useRoom } from 'comity/react'
import { type ReactNode, useEffect, useState } from 'react'
import { Editor } from './editor'
import { Menu } from './menu'
import { Reactions } from './reactions'
import { ReadyCheck } from './ready-check'
import { hueOf, type NoteRoom } from './room'
import { Status } from './status'
import { Title } from './title'

export function Note({ name, onLogOut }: { name: string; onLogOut: (room: NoteRoom) => void }): ReactNode {
  const room = useRoom()
  const people = useObservable(room.presence)
  const [notice, tell] = useState<string | Error | null>(null)
  useEffect(() => room.presence.declare({ name }), [room, name])
  useEffect(() => inspect(room), [room])

  return (
    <main className="note">
      <nav className="row spread">
        <a href="./">Notes</a>
        <Menu tell={tell} onLogOut={() => onLogOut(room)} />
      </nav>
      <Status tell={tell} />
      {notice && (
        <p className="banner row spread">
          <span role="alert">{typeof notice === 'string' ? notice : notice.message}</span>
          <button type="button" onClick={() => tell(null)}>
            OK
          </button>
        </p>
      )}
      <article>
        <Title tell={tell} />
        <ul className="row people" aria-label="People here">
          {[...people].map(([peerId, person]) => (
            <li key={peerId} style={{ color: `hsl(${hueOf(person.name)} 65% 35%)` }}>
              {person.name}
              {peerId === room.peerId && ' (you)'}
            </li>
          ))}
        </ul>
        <Editor name={name} tell={tell} />
      </article>
      <footer className="row spread">
        <Reactions tell={tell} />
        <ReadyCheck />
      </footer>
    </main>
  )
}
