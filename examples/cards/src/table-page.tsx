/** The page of the device on the table. It is a member: it has all cards, and shows only a view of them. */
import { createSecret, join, type Room } from 'comity'
import { ShareError } from 'comity/guests'
import { useObservable } from 'comity/react'
import { type ReactNode, useCallback, useEffect, useState, useSyncExternalStore } from 'react'
import { type Dealer, startDealer } from './dealer'
import { Felt } from './felt'
import { Invite } from './invite'
import { notices } from './notices'
import { Place } from './place'
import { type View, viewOf } from './rules'
import { stayAwake } from './stay-awake'
import { useTask } from './use-task'

/** The key of the room's secret in `localStorage`. In the address bar, each player at the table could read it. */
const secretKey = 'cards-table'

/** This device goes on once a second one has been silent for 5 s. It would otherwise wait for that one's vote. */
const goOnAlone = { partition: 'continue', continueAfter: 5_000 } as const

/** Opens the table of the link, or else this browser's last table, or else a new one. Resolves with the page. */
export async function openTable(link: URLSearchParams): Promise<ReactNode> {
  const known = link.has('new') ? null : (link.get('table') ?? localStorage.getItem(secretKey))
  const secret = known ?? (await createSecret('cards'))
  const room = await join('cards', { signaling: '/signal', secret, create: known === null, ...goOnAlone })
  localStorage.setItem(secretKey, secret)
  history.replaceState(null, '', location.pathname)
  stayAwake()
  let noteNewerPhone = (): void => {}
  const newerPhone = new Promise<void>((resolve) => {
    noteNewerPhone = resolve
  })
  const dealer = await startDealer(room, {
    onError: (error) =>
      error instanceof ShareError && error.reason === 'old-member' ? noteNewerPhone() : console.error(error),
  })
  return <TablePage room={room} dealer={dealer} secret={secret} newerPhone={newerPhone} />
}

interface Props {
  readonly room: Room
  readonly dealer: Dealer
  readonly secret: string
  /** Resolves when a phone has newer rules than this page. */
  readonly newerPhone: Promise<void>
}

function TablePage({ room, dealer, secret, newerPhone }: Props): ReactNode {
  const { game } = dealer
  const { user } = room
  const subscribe = useCallback((listener: () => void) => game.subscribe(listener), [game])
  // `current` is a prediction, which could show a card that then goes to another player.
  const state = useSyncExternalStore(subscribe, () => game.confirmed)
  const [hasNewerPhone, setHasNewerPhone] = useState(false)
  useEffect(() => void newerPhone.then(() => setHasNewerPhone(true)), [newerPhone])
  const outdated = useSyncExternalStore(subscribe, () => game.outdated) || hasNewerPhone
  const { status } = useObservable(room.observeStatus())
  const [wantsSeat, setWantsSeat] = useState(false)
  const view = viewOf(state, { user })
  const isLobby = view.phase === 'lobby'
  const ticket = state.tickets?.[isLobby ? 'player' : 'spectator']
  const hasPlace = view.hand !== null || (isLobby && wantsSeat)
  return (
    <>
      <p role="status">{outdated ? notices.outdated : status === 'no-quorum' && notices[status]}</p>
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

function Controls({ dealer, view: { phase, seats, turn, turnNumber } }: { dealer: Dealer; view: View }): ReactNode {
  const { run, isBusy, refusal } = useTask()
  const watching = useObservable(dealer.guests.online).filter(({ user }) => !seats.some((seat) => seat.user === user))
  const mayDeal = seats.length >= 2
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
                onClick={() => run(dealer.game.dispatch({ type: 'skip', user, turnNumber }))}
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
