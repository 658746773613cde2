import type { Room } from 'comity'
import { RoomProvider, useLock, useObservable, useRoom } from 'comity/react'
import { type ReactNode, useEffect, useRef, useState } from 'react'
import { copyInvite, inviteCode, inviteHint, isLocal } from './invite.ts'
import { showNote } from './note.ts'
import { showNotices } from './notices.ts'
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
        {room && <Notices room={room} />}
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

/** Whether work reaches absent people, a way out of a long wait, and the writes that conflict after a time apart. */
function Notices({ room }: { room: Room }): ReactNode {
  const parent = useRef<HTMLDivElement>(null)
  useEffect(() => showNotices(room, parent.current as HTMLElement), [room])
  return <div ref={parent} />
}

/** A shared text: all pages may type at once, also offline. */
function Note(): ReactNode {
  const room = useRoom()
  const isSaving = useObservable(room.unsaved, (count) => count > 0)
  const parent = useRef<HTMLDivElement>(null)
  useEffect(() => showNote(room, parent.current as HTMLElement), [room])
  return (
    <section>
      <h2>Note {isSaving && <small>Saving…</small>}</h2>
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
          {view && describeMicrophone(room, view)}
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
