import { observeInviteLink, observePeople } from 'comity/app'
import { useLock, useObservable, useRoom } from 'comity/react'
import { type ReactNode, useEffect, useRef, useState } from 'react'
import { invitePhone } from './invite.ts'
import { describeMicrophone } from './microphone.ts'
import { showNote } from './note.ts'
import { meeting } from './room.ts'

export function App(): ReactNode {
  return (
    <>
      <h1>Stand-up</h1>
      <Note />
      <Microphone />
      <Invite />
      <footer>{meeting.description}</footer>
    </>
  )
}

/** A shared text: all pages may type at once, also offline. */
function Note(): ReactNode {
  const room = useRoom()
  const parent = useRef<HTMLDivElement>(null)
  useEffect(() => showNote(room, parent.current as HTMLElement), [room])
  return (
    <section>
      <h2>Note</h2>
      <div id="note" ref={parent} />
    </section>
  )
}

/** A lock: one page holds it, and the others wait in line. */
function Microphone(): ReactNode {
  const room = useRoom()
  const people = useObservable(observePeople(room))
  const [want, setWant] = useState(false)
  const { hold, view, error } = useLock('microphone', { want })
  // A lock can be lost, as when a laptop sleeps.
  if (want && error) setWant(false)
  return (
    <section>
      <h2>Microphone</h2>
      <div className={view?.isLive ? 'row' : 'row stale'}>
        <p id="microphone" role="status">
          {view ? describeMicrophone(room, people, view) : 'Not available yet'}
        </p>
        <button type="button" onClick={() => setWant(!want)}>
          {hold ? 'Done' : want ? 'Cancel' : 'Speak'}
        </button>
      </div>
    </section>
  )
}

function Invite(): ReactNode {
  const { hint, code } = invitePhone(useObservable(observeInviteLink(useRoom())))
  return (
    <section>
      <h2>Join by phone</h2>
      <p>{hint}</p>
      {code && <img src={`data:image/svg+xml,${code}`} alt="QR code of the invite link" />}
    </section>
  )
}
