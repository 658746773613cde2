/** Draws cards. The suits are paths, since phones show their characters as emoji. */
import type { ReactNode } from 'react'
import { type Card, rankOf, type Suit, suitOf, suits } from './rules'

const outlines: Record<Suit, string> = {
  spades: 'M10 0C7 5 1 8 1 12c0 4 5.5 5.5 8.2 2Q9 18 6.5 20h7Q11 18 10.8 14c2.7 3.5 8.2 2 8.2-2 0-4-6-7-9-12z',
  hearts: 'M10 19.5C7 14.5.5 11 .5 6 .5 0 8.5-.5 10 5c1.5-5.5 9.5-5 9.5 1 0 5-6.5 8.5-9.5 13.5z',
  clubs: 'M7.3 8.3a4.5 4.5 0 1 1 5.4 0 4.4 4.4 0 1 1-1.9 5.2Q11 18 13.5 20h-7Q9 18 9.2 13.5a4.4 4.4 0 1 1-1.9-5.2z',
  diamonds: 'M10 0q3.5 5.5 8 10-4.5 4.5-8 10-3.5-5.5-8-10 4.5-4.5 8-10z',
}

export function Pip({ suit }: { suit: Suit }): ReactNode {
  return (
    <svg className="pip" data-suit={suit} viewBox="0 0 20 20" aria-hidden="true">
      <path d={outlines[suit]} />
    </svg>
  )
}

export function Face({ card }: { card: Card }): ReactNode {
  const [rank, suit] = [rankOf(card), suitOf(card)]
  return (
    <span className="card" data-suit={suit} role="img" aria-label={card}>
      <b>{rank === '10' ? rank : rank[0]}</b>
      <Pip suit={suit} />
      <Pip suit={suit} />
    </span>
  )
}

export function Logo(): ReactNode {
  return (
    <div className="logo" aria-hidden="true">
      {suits.map((suit) => (
        <Face key={suit} card={`8 of ${suit}`} />
      ))}
    </div>
  )
}
