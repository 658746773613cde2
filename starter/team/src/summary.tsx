import type { Lock } from 'comity'
import { useHold, useObservable, useRoom, useStatus } from 'comity/react'
import { type ReactNode, useEffect, useRef, useState } from 'react'
import { Button, useAction } from './action.tsx'
import { deleteDraft, isOutdated, readDraft, setBase, writeDraft } from './draft.ts'
import { useNotes } from './notes.ts'
import { useHasServer } from './status.tsx'

/** How long a holder's page has to save its draft when a colleague takes over, ms: a few slow round trips. */
const graceMs = 5000

/** The most characters of a summary: about a page. A longer text stays a draft. */
const maxLength = 4000
const limit = `A summary has at most ${maxLength.toLocaleString('en')} characters`

/** A member can write any value to the store. */
export const textOf = (value: unknown): string => (typeof value === 'string' ? value : '')

/** The part that one person edits at a time. The fence makes the store refuse a page that has lost the lock. */
export function Summary({ markUnsent }: { markUnsent(): void }): ReactNode {
  const room = useRoom()
  const id = room.name
  const stored = room.store.observe('summary')
  const summary = textOf(useObservable(stored)?.value)
  const draft = useNotes(() => readDraft(id))
  const needsAnswer = useNotes(() => stored.isLoaded && isOutdated(id, summary))
  const [request, setRequest] = useState<{ takesOver: boolean } | null>(null)
  const { hold, state, error } = useHold(request && acquire, [room, request])
  const view = useObservable(room.locks.observe('summary'))
  const holder = useObservable(room.members, (members) => members.find(({ peerId }) => peerId === view.holder)?.state)
  const isTaken = view.isLive && view.holder && view.holder !== room.peerId
  const isAsking = request !== null && !error
  const excess = (draft?.length ?? 0) - maxLength
  const field = useRef<HTMLTextAreaElement>(null)
  const { run, isBusy, alert } = useAction()

  function acquire(signal: AbortSignal): Promise<Lock | null> {
    if (!request?.takesOver) return room.locks.acquire('summary', { signal })
    // This comes first, or it could revoke this page's own grant.
    room.locks.revoke('summary', { grace: graceMs, whenNoQuorum: 'reject' }).catch(console.warn)
    return room.locks.acquire('summary', { signal, priority: 1000 })
  }

  /** A draft that is outdated or too long stays a draft, also in a take-over. */
  async function save(fence: Lock): Promise<void> {
    const latest = textOf((await room.store.get('summary'))?.value)
    const text = isOutdated(id, latest) ? null : readDraft(id)
    const write = (): Promise<void> => room.store.set('summary', text, { fence }).then(markUnsent)
    // Going on without the server leaves a waiting write in doubt. The fence makes it safe to repeat.
    if (text !== null && text.length <= maxLength) {
      await write().catch((error) => (error.outcomeUnknown ? write() : Promise.reject(error)))
      // Another tab may have changed the draft meanwhile.
      if (text === readDraft(id)) deleteDraft(id)
    }
    setRequest(null)
  }

  function type(text: string): void {
    try {
      writeDraft(id, text, summary)
    } catch {
      run(() => Promise.reject(new Error(`This browser has no room for that text, so it was not added. ${limit}.`)))
    }
  }

  function cancel(): void {
    if (draft !== null && confirm('Also delete your draft of the summary?')) deleteDraft(id)
    setRequest(null)
  }

  function editAgain(text: string): void {
    writeDraft(id, draft ? `${draft}\n\n${text}` : text, summary)
    if (!isAsking) setRequest({ takesOver: false })
  }

  useEffect(() => {
    if (!hold) return
    const handOver = (): void => run(() => save(hold))
    if (hold.revoking.aborted) handOver()
    hold.revoking.addEventListener('abort', handOver)
    return () => hold.revoking.removeEventListener('abort', handOver)
  }, [hold])

  // The field takes the focus with the lock. A user who has turned to another part while in line keeps the focus there.
  useEffect(() => {
    const focused = document.activeElement
    if (!hold || !field.current) return
    if (focused !== document.body && !field.current.parentElement?.contains(focused)) return
    field.current.focus()
    field.current.selectionStart = field.current.value.length
  }, [hold])

  return (
    <section className="card">
      <div className="row">
        <h2>Summary</h2>
        {(request || draft !== null) && <Button label="Cancel" onClick={cancel} />}
        {!isAsking && <Button label="Lock and edit" onClick={() => setRequest({ takesOver: false })} />}
        {hold && (
          <Button
            label="Save"
            className="primary"
            disabled={isBusy || needsAnswer || excess > 0}
            onClick={() => run(() => save(hold))}
          />
        )}
      </div>
      <p className={summary ? 'prose' : 'muted'}>{summary || 'One person at a time edits this part.'}</p>
      {(hold || draft !== null) && (
        <textarea
          aria-label="Summary"
          rows={3}
          ref={field}
          readOnly={state !== 'held' || isBusy}
          value={draft ?? summary}
          onChange={({ target }) => type(target.value)}
        />
      )}
      {excess > 0 && (
        <p role="alert">
          {limit}. Shorten yours by {excess.toLocaleString('en')} to save it.
        </p>
      )}
      {needsAnswer && <Outdated id={id} summary={summary} />}
      {isTaken && (
        <div className="row">
          <p role="status">
            {textOf(holder) || 'A colleague'} is editing.{isAsking && ' You are in line.'}
          </p>
          {isAsking && <Button label="Take over" onClick={() => setRequest({ takesOver: true })} />}
        </div>
      )}
      {request && !isAsking && !alert && <p role="alert">Your lock has ended. Lock the summary again to go on.</p>}
      {state === 'unsure' && <p role="status">Editing is paused, since your lock may have ended. Your draft stays.</p>}
      {request && <Waiting />}
      {alert}
      <Unmerged onEdit={editAgain} />
    </section>
  )
}

/** Asks about a draft that was not made of this summary. No answer saves anything yet. */
function Outdated({ id, summary }: { id: string; summary: string }): ReactNode {
  function keepBoth(): void {
    setBase(id, summary)
    writeDraft(id, `${summary}\n\n${readDraft(id)}`.trim(), summary)
  }

  return (
    <div className="notice">
      <p role="status">Your draft may lack changes of the summary above. Saving it would replace that summary.</p>
      <div className="buttons">
        <Button label="Keep both" onClick={keepBoth} />
        <Button label="Go on with my draft" onClick={() => setBase(id, summary)} />
        <Button label="Delete my draft" className="danger" onClick={() => deleteDraft(id)} />
      </div>
    </div>
  )
}

/** The server grants the lock. Going on without it can give the lock a second holder, so a person decides that. */
function Waiting(): ReactNode {
  const room = useRoom()
  const { status } = useStatus()
  // A room in which browsers still vote can wait although its server runs.
  const absent = useHasServer() ? 'the absent devices' : 'the server'
  const { run, isBusy, alert } = useAction()
  if (status === 'ready') return null
  if (status !== 'no-quorum') return <p role="status">The lock waits for a connection.</p>
  const recover = (): void => run(() => room.recover({ acceptDataLoss: true }))
  return (
    <div className="notice">
      <p>
        The lock waits for {absent}. If you go on, a colleague elsewhere may change the summary too. When you are
        connected again, your lock ends, your draft stays, and you see both summaries.
      </p>
      <Button label={`Go on without ${absent}`} disabled={isBusy} onClick={recover} />
      {alert}
    </div>
  )
}

/** The summaries that were saved without the server, and that a merge has not carried into the room. */
function Unmerged({ onEdit }: { onEdit(text: string): void }): ReactNode {
  const room = useRoom()
  const writes = useObservable(room.unmerged)
  const dismiss = (id: string): unknown => room.dismiss([id]).catch(console.warn)

  function edit(id: string, text: string): void {
    onEdit(text)
    dismiss(id)
  }

  return writes.map(({ id, value }) => (
    <div key={id} className="notice">
      <h2>Another summary was saved without the server</h2>
      <p className="prose">{textOf(value)}</p>
      <div className="buttons">
        <Button label="Edit this one" onClick={() => edit(id, textOf(value))} />
        <Button label="Keep the one above" onClick={() => dismiss(id)} />
      </div>
    </div>
  ))
}
