import type { Room } from 'comity'
import { RoomProvider, useLock, useRoom, useVariable } from 'comity/react'
import { type ReactNode, useState } from 'react'
import { copyInvite, inviteCode, inviteHint, isLocal } from './invite.ts'
import { meeting } from './room.ts'
import { describeMicrophone } from './status.ts'

/** The whole page. Components below the provider use the hooks of Comity, and appear once there is a room. */
export function App({ room, status }: { room: Room | null; status: string }): ReactNode {
  return (
    <>
      <header>
        <h1>Stand-up</h1>
        <p id="status" role="status">
          {status}
        </p>
      </header>
      <RoomProvider room={room}>
        <Note />
        <Microphone />
        <Invite />
      </RoomProvider>
      <footer>
        {meeting.description} <a href="./">Start a new room</a>
      </footer>
    </>
  )
}

/** A variable: each page may set it at any time, also offline. */
function Note(): ReactNode {
  const [note, setNote, isLoaded] = useVariable('note', { initial: '' })
  return (
    <section>
      <h2>
        <label htmlFor="note">Note</label>
      </h2>
      <textarea
        id="note"
        rows={3}
        placeholder="Every page in this room sees what you type"
        value={note}
        disabled={!isLoaded}
        onChange={(event) => setNote(event.target.value)}
      />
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
      <div className="row">
        <p id="microphone" role="status">
          {view && describeMicrophone(room, view.holder, view.waiters.length)}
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
