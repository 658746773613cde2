/** The page of the device on the table. It is a member: it has all cards, and shows only a view of them. */
import { createSecret, join, type Room } from 'comity'
import { useObservable } from 'comity/react'
import { type ReactNode, useCallback, useState, useSyncExternalStore } from 'react'
import { type Dealer, startDealer } from './dealer'
import { Felt } from './felt'
import { Invite } from './invite'
import { notices } from './notices'
import { Place } from './place'
import { type View, viewOf } from './rules'
import { useTask } from './use-task'

/** The key of the room's secret in `localStorage`. In the address bar, each player at the table could read it. */
const secretKey = 'cards-table'

/** Opens the table of the link, or else this browser's last table, or else a new one. Resolves with the page. */
export async function openTable(link: URLSearchParams): Promise<ReactNode> {
  const known = link.has('new') ? null : (link.get('table') ?? localStorage.getItem(secretKey))
  const secret = known ?? (await createSecret('cards'))
  const room = await join('cards', { signaling: '/signal', secret, create: known === null })
  localStorage.setItem(secretKey, secret)
  history.replaceState(null, '', location.pathname)
  return <TablePage room={room} dealer={await startDealer(room)} secret={secret} />
}

function TablePage({ room, dealer, secret }: { room: Room; dealer: Dealer; secret: string }): ReactNode {
  const { game } = dealer
  const { user } = room
  const subscribe = useCallback((listener: () => void) => game.subscribe(listener), [game])
  // `current` is a prediction, which could show a card that then goes to another player.
  const state = useSyncExternalStore(subscribe, () => game.confirmed)
  const outdated = useSyncExternalStore(subscribe, () => game.outdated)
  const { status } = useObservable(room.observeStatus())
  const [wantsSeat, setWantsSeat] = useState(false)
  const view = viewOf(state, { user })
  const isLobby = view.phase === 'lobby'
  const ticket = state.tickets?.[isLobby ? 'player' : 'spectator']
  const hasPlace = view.hand !== null || (isLobby && wantsSeat)
  return (
    <>
      <p role="status">{outdated ? notices.outdated : status === 'no-quorum' && notices[status] /* failure */}</p>
      <div className="table" data-phase={view.phase}>
        <main className="game">
          <Felt view={view} user={user} />
          {hasPlace && <Place view={view} user={user} dispatch={(move) => game.dispatch(move)} />}
        </main>
        <aside>
          <Invite label={isLobby ? 'Scan to play' : 'Scan to watch'} fragment={`ticket=${ticket}`} />
          <Controls dealer={dealer} view={view} />
          <footer>
            {isLobby && !hasPlace && (
              <button type="button" className="quiet" onClick={() => setWantsSeat(true)}>
                Play on this device
              </button>
            )}
            <details>
              <summary>Open the table on a second device</summary>
              <p>It takes over if this one closes. This link gives access to all cards, so hide it from the players.</p>
              <Invite label="Link of the table" fragment={`table=${secret}`} />
            </details>
            {view.phase !== 'playing' && <a href="#new">Start a new table</a>}
          </footer>
        </aside>
      </div>
    </>
  )
}

function Controls({ dealer, view: { phase, seats, turn } }: { dealer: Dealer; view: View }): ReactNode {
  const { run, isBusy, refusal } = useTask()
  const watching = useObservable(dealer.guests.online).filter(({ user }) => !seats.some((seat) => seat.user === user))
  // Closing the lobby would lock this player out.
  const awaited = phase === 'lobby' ? seats.find(({ isAway }) => isAway) : undefined
  const mayDeal = seats.length >= 2 && !awaited
  return (
    <fieldset className="controls" disabled={isBusy}>
      {phase !== 'playing' && (
        <button type="button" className="primary" disabled={!mayDeal} onClick={() => run(dealer.deal())}>
          {phase === 'lobby' ? 'Deal' : 'Rematch'}
        </button>
      )}
      {phase === 'over' && (
        <button type="button" onClick={() => run(dealer.openLobby())}>
          Let more players in
        </button>
      )}
      {awaited && <small>{awaited.name} is away. Wake that phone, or remove the player.</small>}
      <output>{refusal}</output>
      <ul>
        {seats.map(({ user, name }) => (
          <li key={user}>
            <bdi>{name}</bdi>
            {phase === 'playing' && user === turn && (
              <button
                type="button"
                className="quiet"
                aria-label={`Skip ${name}`}
                onClick={() => run(dealer.game.dispatch({ type: 'skip', user }))}
              >
                Skip
              </button>
            )}
            <button
              type="button"
              className="quiet"
              aria-label={`Remove ${name}`}
              onClick={() => confirm(`Remove ${name} from the game?`) && run(dealer.remove(user))}
            >
              Remove
            </button>
          </li>
        ))}
      </ul>
      {watching.length > 0 && <small>{watching.length} watching</small>}
    </fieldset>
  )
}
