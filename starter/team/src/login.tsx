import { type FormEvent, type ReactNode, useEffect, useState } from 'react'
import { finishLogout, refreshAccount } from './account.ts'
import { Button, useAction } from './action.tsx'
import { api } from './api.ts'
import { unsavedCopies } from './copies.ts'
import { idsWith, readNote, useNotes } from './notes.ts'

/** Logs in, or makes an account. The server's first account needs its setup code, and each later one an invitation. */
export function Login({ invitation }: { invitation: string }): ReactNode {
  const [wantsAccount, setWantsAccount] = useState(invitation !== '')
  const [isFirst, setFirst] = useState(false)
  const isNew = isFirst || wantsAccount
  const { run, isBusy, alert } = useAction()
  const isLeaving = useNotes(() => readNote('logout'))
  const isErasing = useNotes(() => idsWith('erase').length > 0)

  // The answer may have changed when a request ends. Offline, the form stays as it is.
  useEffect(() => {
    if (isBusy) return
    api<{ isNeeded: boolean }>('GET', '/auth/setup').then(({ isNeeded }) => setFirst(isNeeded), console.warn)
  }, [isBusy])

  function submit(event: FormEvent<HTMLFormElement>): void {
    event.preventDefault()
    const fields = Object.fromEntries(new FormData(event.currentTarget))
    const last = readNote('email')
    const losesText = last && last !== String(fields['email']).toLowerCase() && unsavedCopies(null).length > 0
    if (losesText && !confirm(`This browser has unsaved text of ${last}. Another account deletes it. Go on?`)) return
    run(async () => {
      await finishLogout()
      await api('POST', isNew ? '/auth/sign-up/email' : '/auth/sign-in/email', { ...fields, invitation })
      await refreshAccount()
    })
  }

  return (
    <form className="card narrow" onSubmit={submit}>
      <h1>Documents</h1>
      {isFirst ? (
        <>
          <p className="muted">
            Create the first account, which administers this app. The server has printed the setup code at its start.
          </p>
          <label>
            Setup code
            <input name="setupCode" autoComplete="off" autoCapitalize="none" spellCheck={false} required />
          </label>
        </>
      ) : (
        <p className="muted">
          {invitation ? 'A colleague has invited you to a document.' : 'Write together, also offline.'}
        </p>
      )}
      {isNew && (
        <label>
          Name
          <input name="name" autoComplete="name" maxLength={60} required />
        </label>
      )}
      <label>
        Email
        <input name="email" type="email" autoComplete="email" required />
      </label>
      <label>
        Password
        <input
          name="password"
          type="password"
          autoComplete={isNew ? 'new-password' : 'current-password'}
          minLength={8}
          required
        />
      </label>
      {alert}
      {isLeaving && <p role="status">Your session ends as soon as this page reaches the server.</p>}
      {isErasing && <p className="muted">Deleting your documents here… If this stays, clear this site's data.</p>}
      <Button label={isNew ? 'Create account' : 'Log in'} type="submit" className="primary" disabled={isBusy} />
      {!isFirst && (
        <Button label={isNew ? 'I have an account' : 'I am new here'} onClick={() => setWantsAccount(!isNew)} />
      )}
    </form>
  )
}
