import type { FormEvent, ReactNode } from 'react'
import type { Account } from '../server/shapes.ts'
import { addDocument, logOut, readAccount, refreshAccount } from './account.ts'
import { Button, useAction } from './action.tsx'
import { unsavedCopies } from './copies.ts'
import { useNotes } from './notes.ts'
import { sendUnsent } from './outbox.ts'

/** The documents that the user owns or has joined. */
export function List({ account }: { account: Account }): ReactNode {
  const { user, documents } = account
  const unsaved = useNotes(() => unsavedCopies(account))
  const lost = unsaved.filter(({ isLost }) => isLost).map((copy) => ({ ...copy, owner: '' }))
  const leaving = useAction()
  const { run, isBusy, alert } = useAction()

  function create(event: FormEvent<HTMLFormElement>): void {
    event.preventDefault()
    const title = new FormData(event.currentTarget).get('title')
    run(async () => location.assign(`#document/${await addDocument('/documents', { title })}`))
  }

  return (
    <>
      <header className="row">
        <div>
          <h1>My documents</h1>
          <p className="muted">
            {user.name} {user.isAdmin && <a href="#accounts">· Accounts</a>}
          </p>
        </div>
        <Button
          label={leaving.isBusy ? 'Sending…' : 'Log out'}
          disabled={leaving.isBusy}
          onClick={() => leaving.run(sendAndLogOut)}
        />
      </header>
      <form className="row" onSubmit={create}>
        <input name="title" aria-label="Title" placeholder="Title of a new document" required />
        <Button label="Create" type="submit" className="primary" disabled={isBusy} />
      </form>
      {alert || leaving.alert}
      {documents.length + lost.length === 0 && <p className="muted">You have no documents yet.</p>}
      <div className="tiles">
        {[...lost, ...documents].map(({ id, title, owner }) => (
          <a key={id} className="card" href={`#document/${id}`}>
            <h2>{title}</h2>
            {owner && <small className="muted">{owner === user.id ? 'Yours' : 'Shared with you'}</small>}
            <span className="badge danger">{unsaved.find((copy) => copy.id === id)?.why}</span>
          </a>
        ))}
      </div>
    </>
  )
}

/** Sends what the server lacks, and asks before the logout deletes any text that is left. */
async function sendAndLogOut(): Promise<void> {
  await refreshAccount().then(() => sendUnsent(0), console.warn)
  const lines = unsavedCopies(readAccount()).map(({ title, why }) => `${title}: ${why.toLowerCase()}`)
  const question = `A logout deletes text that the server does not have:\n\n${lines.join('\n')}\n\nLog out anyway?`
  if (lines.length === 0 || confirm(question)) logOut()
}
