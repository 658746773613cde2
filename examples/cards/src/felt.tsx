/** What all may see: the seats, the deck, the pile, and whose turn it is. */
import type { ReactNode } from 'react'
import { Face, Logo, Pip } from './card'
import { playersMax, type Seat, type View } from './rules'

/** The keys of the card backs at a seat. More than seven do not fit. */
const backs = [1, 2, 3, 4, 5, 6, 7]

const rule = `For 2 to ${playersMax} players. Match the suit or the rank. An eight always fits. The first empty hand wins.`

export function Felt({ view, user }: { view: View; user: string }): ReactNode {
  const { phase, seats, turn, top, suit, deckSize, news } = view
  return (
    <section className="felt" data-phase={phase}>
      <ol className="seats" aria-label="Players">
        {seats.map((seat) => (
          <li key={seat.user} aria-current={seat.user === turn} data-away={seat.isAway}>
            <span className="fan">
              {backs.slice(0, seat.cards).map((key) => (
                <span key={key} className="card back" />
              ))}
            </span>
            <bdi>{seat.name}</bdi>
            <small>{describe(seat, view)}</small>
            {seat.wins > 0 && <span className="wins">{count(seat.wins, 'win')}</span>}
          </li>
        ))}
      </ol>
      {top ? (
        <div className="piles">
          <figure>
            <span className="card back" />
            <figcaption>{deckSize} left</figcaption>
          </figure>
          <figure className="pile">
            <Face key={top} card={top} />
            <figcaption>
              <Pip suit={suit} /> {suit}
            </figcaption>
          </figure>
        </div>
      ) : (
        <Logo />
      )}
      <header aria-live="polite">
        <h1>{headline(view, user)}</h1>
        <p>{phase === 'lobby' ? rule : news}</p>
      </header>
    </section>
  )
}

function headline({ phase, seats, turn }: View, user: string): string {
  const name = seats.find((seat) => seat.user === turn)?.name
  if (name === undefined) return 'Crazy Eights'
  if (phase === 'over') return turn === user ? 'You win!' : `${name} wins!`
  return turn === user ? 'Your turn' : `${name}’s turn`
}

function describe({ isAway, cards }: Seat, { phase }: View): string {
  if (isAway) return 'away'
  return phase === 'lobby' ? 'ready' : count(cards, 'card')
}

function count(number: number, thing: string): string {
  return `${number} ${thing}${number === 1 ? '' : 's'}`
}
