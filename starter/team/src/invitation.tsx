import { type ReactNode, useEffect, useState } from 'react'
import { addDocument } from './account.ts'
import { Button, useAction } from './action.tsx'
import { type ApiError, api } from './api.ts'

/** The page of an invitation link, for a user with a login. */
export function Invitation({ code }: { code: string }): ReactNode {
  const { run, isBusy, alert } = useAction()
  const refusal = useRefusal('/memberships/check', code)
  // The link is used up, so it leaves the tab's history.
  const join = async (): Promise<void> => location.replace(`#document/${await addDocument('/memberships', { code })}`)
  if (refusal === undefined) return <p role="status">Waiting for the server…</p>
  return (
    <section className="card narrow">
      <h1>{refusal ? 'Invitation' : 'You are invited'}</h1>
      {refusal ? <p role="alert">{refusal}</p> : alert}
      {!refusal && <Button label="Join the document" className="primary" disabled={isBusy} onClick={() => run(join)} />}
      <a href="#documents">My documents</a>
    </section>
  )
}

/**
 * Asks that route about an invitation, unless `code` is null. Returns the server's refusal, '' if there is none or the
 * server is out of reach, and undefined until the answer.
 */
export function useRefusal(path: string, code: string | null): string | undefined {
  const [refusal, setRefusal] = useState<string>()
  useEffect(() => {
    if (code === null) return
    api('POST', path, { code }).then(
      () => setRefusal(''),
      ({ reason, message }: ApiError) => setRefusal(reason === 'no-invitation' ? message : ''),
    )
  }, [path, code])
  return refusal
}
