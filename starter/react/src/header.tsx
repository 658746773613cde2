import { SignalingError, type Store, type Unmerged } from 'comity'
import { observeSaving } from 'comity/mailbox'
import { useObservable, useRoom, useStatus, useWaiting } from 'comity/react'
import { type ReactNode, useEffect, useState } from 'react'
import { describeConflict } from './conflicts.ts'
import { Notice } from './notice.tsx'
import { hasServer } from './room.ts'
import { describeStatus, wayOut } from './status.ts'

export function Header({ status, children }: { status: string; children?: ReactNode }): ReactNode {
  return (
    <header>
      <div className="title">
        <h1>Stand-up</h1>
        {/* biome-ignore lint/a11y/useValidAnchor: the empty fragment is the address of the list */}
        <a href="#">Your rooms</a>
      </div>
      <p id="status" role="status">
        {status}
      </p>
      {children}
    </header>
  )
}

/** The header of an open room: one line of status, and the questions that only a person can answer. */
export function Status(): ReactNode {
  const room = useRoom()
  const [saving, waiting, { status }] = [useObservable(observeSaving(room)), useWaiting(), useStatus()]
  // Comity decides on a pending write by itself.
  const conflict = useObservable(room.unmerged).find(({ reason }) => reason !== 'pending')
  const [failure, setFailure] = useState('')
  const [isOnline, setOnline] = useState(navigator.onLine)
  useEffect(() => {
    const end = new AbortController()
    for (const type of ['online', 'offline']) addEventListener(type, () => setOnline(navigator.onLine), end)
    // With dead relays, `useWaiting` only says that no member is found. This event names the cause.
    room.addEventListener('error', ({ detail }) => detail instanceof SignalingError && setFailure(detail.message), end)
    room.addEventListener('error', ({ detail }) => console.warn(detail), end)
    room.addEventListener('statuschange', () => room.status === 'ready' && setFailure(''), end)
    return () => end.abort()
  }, [room])
  const line = useObservable(room.members, () => describeStatus(room, { saving, waiting, isOnline, failure }))
  return (
    <Header status={line}>
      {!hasServer && status === 'no-quorum' && <WayOut />}
      {conflict && <Conflict key={conflict.id} write={conflict} />}
    </Header>
  )
}

function WayOut(): ReactNode {
  const { delay, ...question } = wayOut(useRoom())
  const [isDue, setDue] = useState(false)
  useEffect(() => {
    const timer = setTimeout(setDue, delay, true)
    return () => clearTimeout(timer)
  }, [delay])
  return isDue && <Notice {...question} />
}

function Conflict({ write }: { write: Unmerged }): ReactNode {
  const room = useRoom()
  const view = (room.store as Store).observe(write.key)
  const current = useObservable(view)
  return view.isLoaded && <Notice {...describeConflict(room, write, current)} />
}
