import type { FormEvent, ReactNode } from 'react'
import type { Account } from '../server/shapes.ts'
import { logOut, refreshAccount } from './account.ts'
import { useAction } from './action.tsx'
import { api } from './api.ts'

const logOutWarning =
  'Log out? This deletes the documents from this device, with any edits that the server does not have yet.'

/** The documents that the user owns or has joined. */
export function List({ account: { user, documents } }: { account: Account }): ReactNode {
  const { run, isBusy, alert } = useAction()

  function create(event: FormEvent<HTMLFormElement>): void {
    event.preventDefault()
    const title = new FormData(event.currentTarget).get('title')
    run(() => addAndOpen('/documents', { title }))
  }

  return (
    <>
      <header className="row">
        <div>
          <h1>My documents</h1>
          <p className="muted">{user.name}</p>
        </div>
        <button type="button" disabled={isBusy} onClick={() => confirm(logOutWarning) && run(logOut)}>
          Log out
        </button>
      </header>
      <form className="row" onSubmit={create}>
        <input name="title" aria-label="Title" placeholder="Title of a new document" maxLength={120} required />
        <button type="submit" className="primary" disabled={isBusy}>
          Create
        </button>
      </form>
      {alert}
      {documents.length === 0 && <p className="muted">You have no documents yet.</p>}
      <div className="tiles">
        {documents.map(({ id, title, owner }) => (
          <a key={id} className="card" href={`#document/${id}`}>
            <h2>{title}</h2>
            <small className="muted">{owner === user.id ? 'Yours' : 'Shared with you'}</small>
          </a>
        ))}
      </div>
    </>
  )
}

/** The page of an invitation link. */
export function Invitation({ code }: { code: string }): ReactNode {
  const { run, isBusy, alert } = useAction()
  return (
    <section className="card narrow">
      <h1>You are invited</h1>
      {alert}
      <button
        type="button"
        className="primary"
        disabled={isBusy}
        onClick={() => run(() => addAndOpen('/memberships', { code }))}
      >
        Join the document
      </button>
      <a href="#documents">My documents</a>
    </section>
  )
}

async function addAndOpen(path: string, body: object): Promise<void> {
  const { id } = await api<{ id: string }>('POST', path, body)
  await refreshAccount()
  location.hash = `document/${id}`
}
