import { type FormEvent, type ReactNode, useEffect, useState } from 'react'
import type { EndedLogin } from '../server/shapes.ts'
import { finishLogout, refreshAccount } from './account.ts'
import { Button, useAction } from './action.tsx'
import { api } from './api.ts'
import { unsavedCopies } from './copies.ts'
import { useRefusal } from './invitation.tsx'
import { idsWith, readNote, useNotes } from './notes.ts'
import { useChecks } from './updates.tsx'

/** Logs in, or makes an account. The server's first account needs its setup code, and each later one an invitation. */
export function Login({ invitation }: { invitation: string }): ReactNode {
  const [wantsAccount, setWantsAccount] = useState(invitation !== '')
  const [isFirst, setFirst] = useState(false)
  const refusal = useRefusal('/auth/sign-up/check', wantsAccount ? invitation : null)
  const isNew = isFirst || (wantsAccount && refusal === '')
  const { run, isBusy, alert } = useAction()
  const hasEnded = useNotes(() => Boolean(readNote('email')))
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

  if (invitation && refusal === undefined) return <p role="status">Waiting for the server…</p>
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
          {invitation && !refusal ? 'A colleague has invited you to a document.' : 'Write together, also offline.'}
        </p>
      )}
      {hasEnded && !isNew && <Ended />}
      {wantsAccount && refusal && (
        <p role="alert">{invitation ? refusal : 'A new account needs an invitation link. Ask a colleague for one.'}</p>
      )}
      {isNew && (
        <label>
          Name
          <input name="name" autoComplete="name" required />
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
      <Button label={isNew ? 'Create account' : 'Log in'} type="submit" className="primary" disabled={isBusy} />
      {!isFirst && !(wantsAccount && refusal) && (
        <Button label={isNew ? 'I have an account' : 'I am new here'} onClick={() => setWantsAccount(!isNew)} />
      )}
      {/* Last, so that no button moves under the pointer when it goes. */}
      {isErasing && <p className="muted">Deleting your documents here… If this stays, clear this site's data.</p>}
    </form>
  )
}

const causes: Record<EndedLogin['cause'], string> = {
  suspension: 'The administrator has suspended your account.',
  password: 'Your account has a new password. Log in with that one.',
  expiry: 'Your login has expired. Log in again.',
}

/** Says why a login has ended without a logout. */
function Ended(): ReactNode {
  const [words, setWords] = useState('Your login has ended.')
  useChecks(async () => setWords(causes[(await api<EndedLogin>('GET', '/auth/ended')).cause]))
  return (
    <p className="notice" role="status">
      {words} Your text stays on this device.
    </p>
  )
}
