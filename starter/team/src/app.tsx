import { type ReactNode, useEffect, useState } from 'react'
import { refreshAccount, useAccount } from './account.ts'
import { DocumentPage } from './document.tsx'
import { Invitation, List } from './list.tsx'
import { Login } from './login.tsx'

/** Chooses a member's page by the address: the list, `#document/ID` or `#join/CODE`. */
export function App(): ReactNode {
  const account = useAccount()
  const [hash, setHash] = useState(location.hash)
  const [isChecked, setChecked] = useState(false)
  useEffect(() => {
    const update = (): void => {
      setHash(location.hash)
      refreshAccount()
        .catch(console.warn)
        .finally(() => setChecked(true))
    }
    const listening = new AbortController()
    for (const event of ['hashchange', 'online', 'focus']) addEventListener(event, update, { signal: listening.signal })
    update()
    return () => listening.abort()
  }, [])

  const [page, id = ''] = hash.slice(1).split('/')
  if (!account) return <Login invitation={page === 'join' ? id : ''} />
  if (page === 'join') return <Invitation code={id} />
  if (page !== 'document') return <List account={account} />
  const entry = account.documents.find((entry) => entry.id === id)
  return (
    <>
      <nav>
        <a href="#documents">← My documents</a>
      </nav>
      <DocumentPage key={`${account.user.id}/${id}`} listed={entry} user={account.user} isChecked={isChecked} />
    </>
  )
}
