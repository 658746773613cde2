import { type ReactNode, useEffect, useState } from 'react'
import type { ListedUser } from '../server/shapes.ts'
import { refreshAccount } from './account.ts'
import { Button, useAction } from './action.tsx'
import { api } from './api.ts'

const linksEnd = 'The invitations and view-only links of their documents end.'

/** The administrator's page. `self` is the id of that user. */
export function Accounts({ self }: { self: string }): ReactNode {
  const [users, setUsers] = useState<ListedUser[]>([])
  const [result, setResult] = useState('')
  const { run, isBusy, alert } = useAction()
  const load = (): Promise<void> => api<ListedUser[]>('GET', '/users').then(setUsers)
  useEffect(() => run(load), [])

  function change(done: string, ...request: Parameters<typeof api>): void {
    setResult('')
    run(async () => {
      await api(...request)
      await Promise.all([load(), refreshAccount()])
      setResult(done)
    })
  }

  function givePassword({ id, name }: ListedUser): void {
    const password = prompt(`New password for ${name}. All logins of this account end.`)
    if (password !== null) change(`${name} has the new password.`, 'POST', `/users/${id}/password`, { password })
  }

  function suspend({ id, name, isSuspended }: ListedUser): void {
    if (isSuspended) change(`${name} can log in again.`, 'DELETE', `/users/${id}/suspension`)
    else if (confirm(`Suspend ${name}? ${linksEnd}`)) change(`${name} is suspended.`, 'POST', `/users/${id}/suspension`)
  }

  function pass({ id, name }: ListedUser, user: string): void {
    const next = users.find((other) => other.id === user)?.name
    if (confirm(`Pass all documents of ${name} to ${next}? ${linksEnd}`))
      change(`${next} now owns the documents of ${name}.`, 'POST', `/users/${id}/successor`, { user })
  }

  return (
    <>
      <h1>Accounts</h1>
      <div className="pinned">{alert || <p role="status">{isBusy ? 'Working…' : result}</p>}</div>
      {users.map((user) => (
        <fieldset key={user.id} className="card" aria-label={user.name} disabled={isBusy}>
          <p>
            {user.name} {user.isSuspended && <span className="badge danger">suspended</span>}
            <small className="muted">
              {user.email} · owns {user.owned} {user.owned === 1 ? 'document' : 'documents'}
            </small>
          </p>
          <div className="buttons">
            <Button label="New password" onClick={() => givePassword(user)} />
            {user.id !== self && (
              <Button label={user.isSuspended ? 'Let in again' : 'Suspend'} onClick={() => suspend(user)} />
            )}
            {user.owned > 0 && (
              <select aria-label="Pass documents to" value="" onChange={({ target }) => pass(user, target.value)}>
                <option value="">Pass documents to…</option>
                {users.map(({ id, name, email, isSuspended }) => (
                  <option key={id} value={id} disabled={isSuspended || id === user.id}>
                    {name} ({email})
                  </option>
                ))}
              </select>
            )}
          </div>
        </fieldset>
      ))}
    </>
  )
}
