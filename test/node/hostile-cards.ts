/** A card game for the hostile guest. Each card is a long text, so that a search of bytes finds it only if it was sent. */
import type { GameOptions } from '../../src/guests/index.js'
import type { ReplicateOptions } from '../../src/reducer/index.js'

export interface Cards {
  readonly deck: readonly string[]
  readonly hands: Readonly<Record<string, readonly string[]>>
  readonly pile: readonly string[]
  /** The players, beginning with the one whose turn it is. */
  readonly order: readonly string[]
  /** What players have said, each line with its user and role. */
  readonly talk: readonly string[]
  readonly online: readonly string[]
}

export type Move =
  | { readonly type: 'deal'; readonly players: readonly string[] }
  | { readonly type: 'online'; readonly users: readonly string[] }
  | { readonly type: 'play'; readonly card: string }
  | { readonly type: 'say'; readonly text: string }
  /** `shuffle` changes no view. The rules fail on the last two, with errors that quote the deck's top card. */
  | { readonly type: 'draw' | 'shuffle' | 'crash' | 'spoil' }

export type View = Pick<Cards, 'pile' | 'order' | 'talk'> & { readonly hand: readonly string[] }

export const allCards: readonly string[] = ['clubs', 'diamonds', 'hearts', 'spades'].flatMap((suit) =>
  ['seven', 'eight', 'nine', 'ten', 'jack', 'queen', 'king', 'ace'].map((rank) => `${rank} of ${suit}`),
)

export const rules: ReplicateOptions<Cards, Move> = {
  initial: { deck: allCards, hands: {}, pile: [], order: [], talk: [], online: [] },
  dice: 'secret',
  online: (users) => ({ type: 'online', users }),
  reduce(state, move, { user, guest, random }) {
    const [top = '', ...rest] = state.deck
    if (move.type === 'online') return { ...state, online: move.users }
    if (move.type === 'say') return { ...state, talk: [...state.talk, `${user} as ${guest?.role}: ${move.text}`] }
    if (move.type === 'shuffle') return { ...state, deck: shuffled(state.deck, random) }
    if (move.type === 'crash') return (state.hands['nobody'] as never)[top]
    if (move.type === 'spoil') return { ...state, [top]: new Date(0) }
    if (move.type === 'deal') {
      if (guest) throw new Error('only the table deals')
      const deck = shuffled(allCards, random)
      const hands = Object.fromEntries(move.players.map((player) => [player, deck.splice(0, 5)]))
      return { ...state, deck, hands, order: move.players }
    }
    if (move.type !== 'draw' && move.type !== 'play') throw new Error('that is no move')
    if (state.order[0] !== user) throw new Error('it is not your turn')
    const hand = state.hands[user] ?? []
    const next = { ...state, order: [...state.order.slice(1), user] }
    if (move.type !== 'play') return { ...next, deck: rest, hands: { ...state.hands, [user]: [...hand, top] } }
    if (!hand.includes(move.card)) throw new Error('that is not your card')
    const kept = hand.filter((card) => card !== move.card)
    return { ...next, pile: [...state.pile, move.card], hands: { ...state.hands, [user]: kept } }
  },
}

export const view: GameOptions<Cards, Move>['view'] = ({ hands, pile, order, talk }, { user }): View => ({
  hand: hands[user] ?? [],
  ...{ pile, order, talk },
})

function shuffled(cards: readonly string[], random: () => number): string[] {
  const rest = [...cards]
  return cards.flatMap(() => rest.splice(Math.floor(random() * rest.length), 1))
}
