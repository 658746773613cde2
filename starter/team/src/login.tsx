import { type FormEvent, type ReactNode, useState } from 'react'
import { refreshAccount } from './account.ts'
import { useAction } from './action.tsx'
import { api } from './api.ts'

/** Logs in, or makes an account. Each account but the server's first needs the code of an invitation. */
export function Login({ invitation }: { invitation: string }): ReactNode {
  const [isNew, setNew] = useState(invitation !== '')
  const { run, isBusy, alert } = useAction()

  function submit(event: FormEvent<HTMLFormElement>): void {
    event.preventDefault()
    const fields = { ...Object.fromEntries(new FormData(event.currentTarget)), invitation }
    run(() => api('POST', isNew ? '/auth/sign-up/email' : '/auth/sign-in/email', fields).then(refreshAccount))
  }

  return (
    <form className="card narrow" onSubmit={submit}>
      <h1>Documents</h1>
      <p className="muted">
        {invitation ? 'A colleague has invited you to a document.' : 'Write together, also offline.'}
      </p>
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
      <button type="submit" className="primary" disabled={isBusy}>
        {isNew ? 'Create account' : 'Log in'}
      </button>
      <button type="button" onClick={() => setNew(!isNew)}>
        {isNew ? 'I have an account' : 'I am new here'}
      </button>
    </form>
  )
}
