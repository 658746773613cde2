/** The words for a page that opens, waits or has no access. */
import type { GuestWaiting } from 'comity/guests'
import { type ReactNode, useEffect } from 'react'
import { Logo } from './card'
import { NewTable } from './new-table'

export const notices: Record<GuestWaiting['reason'] | 'old-member' | 'outdated' | 'dropped', string> = {
  signaling: 'No connection. Check the Wi-Fi.',
  'no-member': 'The table is closed. The game goes on when it is open again.',
  unreachable: 'The table does not answer. Trying again…',
  full: 'The table has too many guests. Trying again…',
  'no-quorum': 'A device of the table is missing. The game goes on in a moment.',
  'old-member': 'The game was updated. Reload the page on the table.',
  outdated: 'The game was updated. Reload to play on.',
  dropped: 'One of your moves may not have counted. Check your hand.',
}

type Words = readonly [title: string, advice: string]

/** By the `reason` of a `TicketError` or a `RoomAuthError`. */
const endings: Record<string, Words> = {
  removed: ['You were removed', 'The table has ended your access to this game.'],
  revoked: ['The lobby has closed', 'Scan the code that the table shows now.'],
  damaged: ['This link is incomplete', 'Scan the code on the table again.'],
  secret: ['This link is incomplete', 'Copy the whole link from the table.'],
}
const otherEnding: Words = ['The game cannot open', 'Check the Wi-Fi, and reload the page.']

export function Opening(): ReactNode {
  return (
    <main className="notice">
      <Logo />
      <h1>Looking for the table…</h1>
      <p className="late">
        Check that the table is open.
        <br />
        <NewTable />
      </p>
    </main>
  )
}

export function Closed({ error }: { error: Error & { reason?: string } }): ReactNode {
  useEffect(() => console.warn(error), [error])
  const [title, advice] = endings[error.reason ?? ''] ?? otherEnding
  return (
    <main className="notice" role="alert">
      <Logo />
      <h1>{title}</h1>
      <p>{advice}</p>
      <NewTable />
    </main>
  )
}
