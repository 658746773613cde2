import { type ReactNode, useEffect, useState } from 'react'
import { Notice } from './notice.tsx'
import { describeVisit, type KnownRoom, listRooms, titleOf } from './rooms.ts'
import type { Question } from './status.ts'
import { removeRoom, sendWork } from './unsent.ts'

/** Lists this browser's rooms, and sends their unsent work. */
export function List(): ReactNode {
  const [rooms, setRooms] = useState(listRooms)
  return (
    <>
      <header className="title">
        <h1>Your rooms</h1>
        <a className="button" href="#new">
          New
        </a>
      </header>
      {rooms.map((known) => (
        <Row key={known.secret} known={known} onRemoved={() => setRooms((all) => all.filter((one) => one !== known))} />
      ))}
    </>
  )
}

function Row({ known, onRemoved }: { known: KnownRoom; onRemoved: () => void }): ReactNode {
  const [warning, setWarning] = useState('')
  const [question, ask] = useState<Question>()
  useEffect(() => {
    sendWork(known, (warning) => {
      setWarning(warning)
      // A question about unsent work ends when that work is sent.
      if (!warning) ask(undefined)
    }).catch(console.warn)
  }, [known])
  return (
    <section>
      <h2>
        <a href={`#${known.secret}`}>{titleOf(known)}</a>
      </h2>
      <p>{describeVisit(known)}</p>
      {warning && <p className="warning">{warning}</p>}
      {question && <Notice {...question} />}
      <button
        className="quiet"
        type="button"
        hidden={!!question}
        onClick={() => removeRoom(known.secret, ask, onRemoved)}
      >
        Remove from this device
      </button>
    </section>
  )
}
