import { useObservable, useRoom } from 'comity/react'
import { type ReactNode, useState } from 'react'
import type { Entry, Person, Sharing } from '../server/shapes.ts'
import { Button, useAction } from './action.tsx'
import { type ApiError, api } from './api.ts'
import { useChecks } from './updates.tsx'

/** The people of a document. Its owner invites and removes them, and makes the view-only link. */
export function SharingPanel({ entry, isOwner }: { entry: Entry; isOwner: boolean }): ReactNode {
  const path = `/documents/${entry.id}`
  const [sharing, setSharing] = useState<Sharing>()
  const [invitation, setInvitation] = useState('')
  const { run, isBusy, alert } = useAction()
  const here = useObservable(useRoom().members, (members) =>
    members
      .filter(({ connected }) => connected)
      .map(({ user }) => user)
      .join(' '),
  )
  const load = (): Promise<void> => api<Sharing>('GET', `${path}/sharing`).then(setSharing)
  // A page that comes or goes may be that of a new or removed colleague. No event tells of an absent one.
  useChecks(load, here)
  // A link that is used or has ended is no longer offered.
  useChecks(async () => {
    if (!invitation) return
    await api('POST', '/memberships/check', { code: invitation }).catch(({ reason }: ApiError) => {
      if (reason === 'no-invitation') setInvitation((shown) => (shown === invitation ? '' : shown))
    })
  }, `${invitation} ${here}`)

  const change = (method: 'POST' | 'DELETE', part: string): void => run(() => api(method, `${path}/${part}`).then(load))

  async function invite(): Promise<void> {
    setInvitation('')
    setInvitation((await api<{ code: string }>('POST', `${path}/invitations`)).code)
  }

  function remove({ id, name }: Person): void {
    if (!confirm(`Remove ${name} from this document? Unused invitation links end too.`)) return
    setInvitation('')
    change('DELETE', `people/${id}`)
  }

  return (
    <>
      {alert}
      <section className="card">
        <h2>People</h2>
        {!sharing && <p className="muted">Waiting for the server…</p>}
        {sharing?.people.map((person) => (
          <div key={person.id} className="row">
            <p>
              {person.name} {here.includes(person.id) && <span className="badge">here</span>}{' '}
              {person.isSuspended && <span className="badge danger">suspended</span>}{' '}
              {person.isBarred && <span className="badge danger">not fully removed</span>}
              <small className="muted">{person.email}</small>
            </p>
            {person.id === entry.owner ? (
              <small className="muted">Owner</small>
            ) : (
              isOwner && (
                <Button
                  label="Remove"
                  aria-label={`Remove ${person.name}`}
                  disabled={isBusy}
                  onClick={() => remove(person)}
                />
              )
            )}
          </div>
        ))}
        {isOwner && sharing && <Button label="Invite a colleague" disabled={isBusy} onClick={() => run(invite)} />}
        {invitation && <Link label="Invitation link" hash={`join/${invitation}`} />}
        {invitation && <small className="muted">This link admits one person, within a week.</small>}
      </section>
      {isOwner && sharing && (
        <section className="card">
          <h2>View-only link</h2>
          <small className="muted">A client can read this document at any time, without an account.</small>
          {sharing.ticket && <Link label="View-only link" hash={`view/${sharing.ticket}`} />}
          <Button
            label={sharing.ticket ? 'End the link' : 'Make a link'}
            disabled={isBusy}
            onClick={() => change(sharing.ticket ? 'DELETE' : 'POST', 'link')}
          />
        </section>
      )}
    </>
  )
}

function Link({ label, hash }: { label: string; hash: string }): ReactNode {
  const [word, setWord] = useState('Copy')
  const link = `${location.origin}/#${hash}`
  const copy = (): unknown =>
    navigator.clipboard.writeText(link).then(
      () => setWord('Copied'),
      () => setWord('Not copied'),
    )
  return (
    <div className="row">
      <input aria-label={label} value={link} readOnly onFocus={({ target }) => target.select()} />
      <Button label={word} className="primary" onClick={copy} />
    </div>
  )
}
