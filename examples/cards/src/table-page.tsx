/** The page of the device on the table. It is a member: it has all cards, and shows only a view of them. */
import type { Room } from 'comity'
import { roomsOf } from 'comity/app'
import { ShareError } from 'comity/guests'
import { useObservable } from 'comity/react'
import { type ReactNode, useCallback, useEffect, useState, useSyncExternalStore } from 'react'
import { type Dealer, startDealer } from './dealer'
import { Felt } from './felt'
import { Invite } from './invite'
import { NewTable } from './new-table'
import { notices } from './notices'
import { Place } from './place'
import { type View, viewOf } from './rules'
import { stayAwake } from './stay-awake'
import { useIsNew } from './use-is-new'
import { useTask } from './use-task'

/** The bar's invite link makes a member, so its words must keep it from the players. */
const warning = 'A device with this link takes over if this one closes. It has all cards, so hide it from the players.'
const words = { invite: 'Second table', inviteLink: 'Link of the table', inviteHint: warning, localhostHint: warning }

/** `openRoom` would put the room's key into the address bar, where each player at the table could read it. */
const tables = roomsOf('cards', { link: (invite) => `#table=${invite}`, words })

/** Opens the table of the link, or else this browser's last table, or else a new one. Resolves with the page. */
export async function openTable(link: URLSearchParams): Promise<ReactNode> {
  await tables.loaded
  const known = link.has('new') ? undefined : (link.get('table') ?? tables.current[0]?.invite)
  // The dealer opens or closes the lobby at its start, so it needs the room's present state.
  const room = await tables.open(known ?? (await tables.create()).invite, { until: 'ready' })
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
  return <TablePage room={room} dealer={dealer} newerPhone={newerPhone} />
}

interface Props {
  readonly room: Room
  readonly dealer: Dealer
  /** Resolves when a phone has newer rules than this page. */
  readonly newerPhone: Promise<void>
}

function TablePage({ room, dealer, newerPhone }: Props): ReactNode {
  const { game } = dealer
  const { user } = room
  const subscribe = useCallback((listener: () => void) => game.subscribe(listener), [game])
  // `current` is a prediction, which could show a card that then goes to another player.
  const state = useSyncExternalStore(subscribe, () => game.confirmed)
  const [hasNewerPhone, setHasNewerPhone] = useState(false)
  useEffect(() => void newerPhone.then(() => setHasNewerPhone(true)), [newerPhone])
  const outdated = useSyncExternalStore(subscribe, () => game.outdated) || hasNewerPhone
  const hasDropped = useSyncExternalStore(subscribe, () => game.dropped.length > 0)
  const dismiss = (): Promise<void> => game.dismiss(game.dropped.map(({ id }) => id)).catch(console.warn)
  const [wantsSeat, setWantsSeat] = useState(false)
  const view = viewOf(state, { user })
  const isLobby = view.phase === 'lobby'
  const ticket = state.tickets?.[isLobby ? 'player' : 'spectator']
  const hasPlace = view.hand !== null || (isLobby && wantsSeat)
  return (
    <>
      <p role="status">{outdated && notices.outdated}</p>
      {hasDropped && (
        <p role="status">
          A move of this table did not count.{' '}
          <button type="button" onClick={dismiss}>
            OK
          </button>
        </p>
      )}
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
            {view.phase !== 'playing' && <NewTable />}
          </footer>
        </aside>
      </div>
    </>
  )
}

function Controls({ dealer, view: { phase, seats, turn, turnNumber } }: { dealer: Dealer; view: View }): ReactNode {
  const { run, isBusy, refusal } = useTask()
  const watching = useObservable(dealer.guests.online).filter(({ user }) => !seats.some((seat) => seat.user === user))
  const isNew = useIsNew(`${phase} ${turnNumber}`)
  const mayDeal = seats.length >= 2
  return (
    <fieldset className="controls" disabled={isBusy || isNew}>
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
