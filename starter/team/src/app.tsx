import { type ReactNode, useState } from 'react'
import type { Account, Entry } from '../server/shapes.ts'
import { readAccount, refreshAccount } from './account.ts'
import { Accounts } from './admin.tsx'
import { api } from './api.ts'
import { eraseDropped } from './copies.ts'
import { DocumentPage } from './document.tsx'
import { Invitation } from './invitation.tsx'
import { List } from './list.tsx'
import { Login } from './login.tsx'
import { idsWith, readNote, useNotes } from './notes.ts'
import { sendUnsent } from './outbox.ts'
import { useChecks } from './updates.tsx'

/** A younger edit is left to the page on which it was typed, ms. That page normally saves within a second. */
const typingMs = 3000

/** Chooses a member's page by the address: the list, `#document/ID`, `#join/CODE` or `#accounts`. */
export function App(): ReactNode {
  const account = useNotes(readAccount)
  const [hash, setHash] = useState(location.hash)
  const [isChecked, setChecked] = useState(false)
  useChecks(async () => {
    setHash(location.hash)
    for (const id of idsWith('erase')) eraseDropped(id, 0).catch(console.warn)
    await refreshAccount().finally(() => setChecked(true))
    // This call renews the session and its cookie while the user is at the page.
    if (readAccount() && document.hasFocus()) await api('GET', '/auth/get-session')
    // The second call is for a document that the user has just closed.
    for (const ms of [0, typingMs]) setTimeout(sendUnsent, ms, typingMs)
  }, account?.user.id)

  // Mail programs append signs to a link.
  const [, page, id = ''] = /^#(\w+)\/?([\da-f-]{0,36})/.exec(hash) ?? []
  const entry = useNotes(() => entryOf(account, id))
  const invitation = page === 'join' ? id : ''
  if (!account) return <Login key={invitation} invitation={invitation} />
  if (page === 'join') return <Invitation key={id} code={id} />
  if (page !== 'document' && page !== 'accounts') return <List account={account} />
  const refusal = account.ended?.includes(id)
    ? 'This document was deleted, or you are no longer a member.'
    : 'You have no access to this document.'
  return (
    <>
      <nav>
        <a href="#documents">← My documents</a>
      </nav>
      {page === 'accounts' && <Accounts self={account.user.id} />}
      {entry && <DocumentPage key={`${account.user.id}/${id}/${!entry.owner}`} entry={entry} user={account.user} />}
      {page === 'document' && !entry && isChecked && <p role="alert">{refusal}</p>}
    </>
  )
}

/** A document of the list, or else a copy that the server has lost, which has no owner. */
function entryOf(account: Account | null, id: string): Entry | null {
  const [title, secret] = [readNote(`title/${id}`), readNote(`room/${id}`)]
  const lost = title && secret && !account?.ended?.includes(id) ? { id, title, secret, owner: '' } : null
  return account?.documents.find((entry) => entry.id === id) ?? lost
}
