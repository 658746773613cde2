import { inspect } from 'comity/inspector'
import { useRoom } from 'comity/react'
import { type ReactNode, useEffect, useState } from 'react'
import { backUp } from './backup'
import { Editor } from './editor'
import { Reactions } from './reactions'
import { ReadyCheck } from './ready-check'
import { Title } from './title'

/** Shows an error above the note. */
export type Tell = (error: Error) => void

export function Note(): ReactNode {
  const room = useRoom()
  const [error, tell] = useState<Error | null>(null)
  useEffect(() => inspect(room), [room])

  return (
    <main className="note">
      <nav className="row spread">
        <a href="#all">All notes</a>
        <button type="button" onClick={() => backUp(room).catch(tell)}>
          Back up
        </button>
      </nav>
      {error && (
        <p className="banner row spread">
          <span role="alert">{error.message}</span>
          <button type="button" onClick={() => tell(null)}>
            OK
          </button>
        </p>
      )}
      <article>
        <Title />
        <Editor tell={tell} />
      </article>
      <footer className="row spread">
        <Reactions tell={tell} />
        <ReadyCheck tell={tell} />
      </footer>
    </main>
  )
}
