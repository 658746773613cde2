import { useLock, useObservable, useRoom, useStatus } from 'comity/react'
import { type ReactNode, useState } from 'react'
import { useAction } from './action.tsx'
import { useIsKept } from './status.tsx'

const recoverWarning = 'Go on without them? If they are still working elsewhere, their last summary may be replaced.'

/** The part that one person edits at a time. The fence makes the store refuse a page that has lost the lock. */
export function Summary({ isOwner }: { isOwner: boolean }): ReactNode {
  const room = useRoom()
  const stored = useObservable(room.store.observe('summary'))?.value
  const summary = typeof stored === 'string' ? stored : ''
  const [want, setWant] = useState(false)
  const [draft, setDraft] = useState<string | null>(null)
  const { hold, view, error, retry } = useLock('summary', { want })
  const holder = useObservable(room.members, (members) => members.find(({ peerId }) => peerId === view?.holder)?.state)
  const isTaken = view?.isLive && view.holder && view.holder !== room.peerId
  const { run, isBusy, alert } = useAction()

  function close(): void {
    setWant(false)
    setDraft(null)
  }

  async function save(): Promise<void> {
    if (!hold) return
    if (draft !== null) await room.store.set('summary', draft, { fence: hold })
    close()
  }

  return (
    <section className="card">
      <div className="row">
        <h2>Summary</h2>
        {!want && (
          <button type="button" onClick={() => setWant(true)}>
            Lock and edit
          </button>
        )}
        {want && (
          <button type="button" onClick={close}>
            Cancel
          </button>
        )}
        {want && error instanceof Error && (
          <button type="button" onClick={retry}>
            Lock again
          </button>
        )}
        {hold && (
          <button type="button" className="primary" disabled={isBusy} onClick={() => run(save)}>
            Save
          </button>
        )}
      </div>
      {!hold && <p className={summary ? 'prose' : 'muted'}>{summary || 'One person at a time edits this part.'}</p>}
      {(hold || draft !== null) && (
        <textarea
          aria-label="Summary"
          rows={3}
          maxLength={4000}
          readOnly={!hold || isBusy}
          value={draft ?? summary}
          onChange={({ target }) => setDraft(target.value)}
        />
      )}
      {isTaken && (
        <p role="status">
          {typeof holder === 'string' ? holder : 'A colleague'} is editing.{want && !error && ' You are in line.'}
        </p>
      )}
      {want && error instanceof Error && <p role="alert">You do not have the lock: {error.message}</p>}
      {want && <Waiting isOwner={isOwner} />}
      {alert}
    </section>
  )
}

/** A lock needs a majority of the room. If most devices have vanished at once, the owner may go on without them. */
function Waiting({ isOwner }: { isOwner: boolean }): ReactNode {
  const room = useRoom()
  const { status } = useStatus()
  const isKept = useIsKept()
  const { run, isBusy, alert } = useAction()
  if (status === 'ready') return null
  if (!isKept) return <p role="status">The lock waits for a connection.</p>
  const recover = (): unknown => confirm(recoverWarning) && run(() => room.recover({ acceptDataLoss: true }))
  return (
    <>
      <p role="status">The lock waits for the devices that last had this document open.</p>
      {isOwner && status === 'no-quorum' && (
        <button type="button" disabled={isBusy} onClick={recover}>
          Go on without them
        </button>
      )}
      {alert}
    </>
  )
}
