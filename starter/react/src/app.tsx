import { RoomProvider, useLock, useRoom } from 'comity/react'
import { type ReactNode, useEffect, useRef, useState } from 'react'
import { Header, Status } from './header.tsx'
import { copyInvite, inviteCode, inviteHint, isLocal } from './invite.ts'
import { showNote } from './note.ts'
import { meeting, name, type optionsOf } from './room.ts'
import { describeMicrophone } from './status.ts'

/** A room's page. Components below the provider use the hooks of Comity, and appear once there is a room. */
export function App({ options }: { options: ReturnType<typeof optionsOf> }): ReactNode {
  return (
    <RoomProvider name={name} options={options} fallback={<Header status="Opening…" />}>
      <Status />
      <Note />
      <Microphone />
      <Invite />
      <footer>{meeting.description}</footer>
    </RoomProvider>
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
  const [want, setWant] = useState(false)
  const { hold, view, error } = useLock('microphone', { want })
  // A lock can be lost, as when a laptop sleeps.
  if (want && error) setWant(false)
  return (
    <section>
      <h2>Microphone</h2>
      <div className={view?.isLive ? 'row' : 'row stale'}>
        <p id="microphone" role="status">
          {view ? describeMicrophone(room, view) : 'Not available yet'}
        </p>
        <button type="button" onClick={() => setWant(!want)}>
          {hold ? 'Done' : want ? 'Cancel' : 'Speak'}
        </button>
      </div>
    </section>
  )
}

function Invite(): ReactNode {
  const [label, setLabel] = useState('Copy')
  return (
    <section>
      <h2>
        <label htmlFor="link">Invite link</label>
      </h2>
      <p>{inviteHint()}</p>
      <img src={`data:image/svg+xml,${inviteCode()}`} alt="QR code of this room" hidden={isLocal} />
      <div className="row">
        <input id="link" value={location.href} readOnly />
        <button type="button" onClick={() => copyInvite().then(setLabel)}>
          {label}
        </button>
      </div>
    </section>
  )
}
