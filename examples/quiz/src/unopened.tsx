/** What a player sees in place of a quiz that cannot open. */
import { RoomAuthError } from 'comity'
import { type ReactNode, useEffect } from 'react'

export function Unopened({ error }: { error: unknown }): ReactNode {
  useEffect(() => console.error(error), [error])
  const isCut = error instanceof RoomAuthError && error.reason === 'secret'
  return (
    <main className="card unopened" role="alert">
      <h1>{isCut ? 'This link is incomplete' : 'The quiz cannot open'}</h1>
      <p>
        {isCut
          ? 'Scan the QR code on another player’s screen, or ask for the link again.'
          : 'Check that this device is in the party’s Wi-Fi, and reload the page.'}
      </p>
      <a href="./">Start a quiz of your own</a>
    </main>
  )
}
