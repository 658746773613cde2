/** The page of a player's or a spectator's phone. It is a guest, and has only its own view of the game. */
import { type Visit, visit } from 'comity/guests'
import { useGuestGame, useObservable } from 'comity/react'
import type { ReactNode } from 'react'
import { Felt } from './felt'
import { Closed, notices, Opening } from './notices'
import { Place } from './place'
import { type Move, type View, version } from './rules'

/** Resolves with the page once a member has admitted this ticket. */
export async function openGuest(ticket: string): Promise<ReactNode> {
  return <GuestPage table={await visit(ticket, { signaling: '/signal' })} />
}

function GuestPage({ table }: { table: Visit }): ReactNode {
  const { view, dispatch, outdated, dropped, dismiss } = useGuestGame<View, Move>(table, 'cards', { version })
  const { waiting, error } = useObservable(table.observeStatus())
  const notice = outdated ? 'outdated' : (waiting?.cause ?? waiting?.reason ?? (dropped.length > 0 && 'dropped'))
  const send = (move: Move): Promise<unknown> => Promise.all([dispatch(move), dismiss(dropped.map(({ id }) => id))])
  if (error) return <Closed error={error} /> // the table has removed this guest
  return (
    <>
      <p role="status">{notice && notices[notice]}</p>
      {view ? (
        <main className="game">
          <Felt view={view} user={table.user} />
          {view.hand || (table.role === 'player' && view.phase === 'lobby') ? (
            <Place view={view} user={table.user} dispatch={send} />
          ) : (
            <p className="place">You are watching.</p>
          )}
        </main>
      ) : (
        <Opening />
      )}
    </>
  )
}
