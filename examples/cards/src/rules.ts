/** The rules of Crazy Eights, and what each person may see of a game. All functions here are pure. */
import type { ActionContext, ReplicateOptions } from 'comity/reducer'

export const suits = ['spades', 'hearts', 'clubs', 'diamonds'] as const
const ranks = ['2', '3', '4', '5', '6', '7', '8', '9', '10', 'Jack', 'Queen', 'King', 'Ace'] as const
export type Suit = (typeof suits)[number]
export type Card = `${(typeof ranks)[number]} of ${Suit}`

/** All 52 cards, in the order in which a hand shows them. */
export const allCards: readonly Card[] = suits.flatMap((suit) => ranks.map((rank) => `${rank} of ${suit}` as const))
export const rankOf = (card: Card): string => card.split(' of ')[0] as string
export const suitOf = (card: Card): Suit => card.split(' of ')[1] as Suit

/** Raise it with each release that changes the rules or the view. */
export const version = 3
/** The most players: their hands leave 21 cards to draw. */
export const playersMax = 6
/** The longest name, in code units: it fits under a seat. */
export const nameMax = 12

export interface Player {
  readonly user: string
  readonly name: string
  readonly hand: readonly Card[]
  readonly wins: number
}

/** The tickets of the table's QR codes, by role. They are in the state so that each member shows the same codes. */
export type Tickets = Readonly<Record<'player' | 'spectator', string>>

export interface State {
  readonly phase: 'lobby' | 'playing' | 'over'
  readonly tickets: Tickets | null
  /** In the order of their turns. */
  readonly players: readonly Player[]
  /** The users that have the game open. */
  readonly online: readonly string[]
  /** The cards to draw, the next one first. */
  readonly deck: readonly Card[]
  /** The played cards, the top one first. */
  readonly pile: readonly Card[]
  /** The suit to follow: that of the top card, or the one that was named with an eight. */
  readonly suit: Suit
  /** The user whose turn it is. Once the game is over, the winner. */
  readonly turn: string | null
  /** Rises with each turn, also through a rematch. A move names it, so a late one counts in no later turn. */
  readonly turnNumber: number
  readonly hasDrawn: boolean
  /** The last move, as a sentence that all may read. */
  readonly news: string
}

/** What a player does. */
export type Move =
  | { readonly type: 'sit'; readonly name: string }
  | { readonly type: 'play'; readonly card: Card; readonly suit?: Suit; readonly turnNumber: number }
  | { readonly type: 'draw' | 'pass'; readonly turnNumber: number }

/** Whether a guest may send this at all. It can be any data. */
export function isMove(action: Action): action is Move {
  return ['sit', 'play', 'draw', 'pass'].includes(action?.type)
}

/** What only a member does. */
type TableAction =
  | { readonly type: 'open'; readonly tickets: Tickets }
  | { readonly type: 'deal' }
  | { readonly type: 'skip'; readonly user: string; readonly turnNumber: number }
  | { readonly type: 'remove'; readonly user: string }
  | { readonly type: 'online'; readonly users: readonly string[] }

export type Action = Move | TableAction

/** A player, as all see that player. */
export interface Seat extends Omit<Player, 'hand'> {
  readonly cards: number
  readonly isAway: boolean
}

export interface View extends Pick<State, 'phase' | 'suit' | 'turn' | 'turnNumber' | 'hasDrawn' | 'news'> {
  readonly seats: readonly Seat[]
  /** Null for a spectator. */
  readonly hand: readonly Card[] | null
  readonly top: Card | null
  readonly deckSize: number
}

/** All that this user learns of the game. It names each field, so a new field of the state stays hidden. */
export function viewOf(state: State, { user }: { readonly user: string }): View {
  const { phase, suit, turn, turnNumber, hasDrawn, news, players, online, pile, deck } = state
  const seats = players.map(({ user, name, wins, hand }) => {
    return { user, name, wins, cards: hand.length, isAway: !online.includes(user) }
  })
  const hand = players.find((player) => player.user === user)?.hand ?? null
  return { phase, suit, turn, turnNumber, hasDrawn, news, seats, hand, top: pile[0] ?? null, deckSize: deck.length }
}

/** Whether the card may go on this top card while this suit has to be followed. */
export function fits(card: Card, top: Card, suit: Suit): boolean {
  return rankOf(card) === '8' || rankOf(card) === rankOf(top) || suitOf(card) === suit
}

const undealt = { phase: 'lobby', deck: [], pile: [], suit: 'spades', turn: null, hasDrawn: false, news: '' } as const

export const rules: ReplicateOptions<State, Action> = {
  initial: { ...undealt, turnNumber: 0, tickets: null, players: [], online: [] },
  reduce(state, action, context) {
    const next = apply(state, action, context)
    return skipAbsent(next, action.type === 'online' ? '' : next.news)
  },
  online: (users) => ({ type: 'online', users }),
  dice: 'secret-no-reroll',
  version,
  migrate: (state) => ({ turnNumber: 0, ...state }),
}

/** Refuses the action unless the condition holds. The player reads the text, so it must name no hidden card. */
function demand(condition: unknown, refusal: string): asserts condition {
  if (!condition) throw new Error(refusal)
}

/** A guest's action can be any data, whatever its type says. */
function apply(state: State, action: Action, { user, guest, random }: ActionContext): State {
  switch (action?.type) {
    case 'sit':
      return sit(state, user, action.name)
    case 'play':
      return play(state, playerInTurn(state, user, action.turnNumber), action.card, action.suit)
    case 'draw':
      return draw(state, playerInTurn(state, user, action.turnNumber), random)
    case 'pass': {
      const { name } = playerInTurn(state, user, action.turnNumber)
      demand(state.hasDrawn, 'Draw a card before you pass.')
      return endTurn(state, `${name} passed.`)
    }
    default:
      demand(!guest, 'That is no move of a player.')
      return applyOfTable(state, action, random)
  }
}

function applyOfTable(state: State, action: TableAction, random: () => number): State {
  switch (action.type) {
    case 'open': {
      if (state.tickets && state.phase !== 'over') return state
      const players = state.players.map((player) => ({ ...player, hand: [] }))
      return { ...state, ...undealt, players, tickets: action.tickets }
    }
    case 'deal':
      return deal(state, random)
    case 'skip':
      if (state.phase !== 'playing' || state.turn !== action.user || state.turnNumber !== action.turnNumber)
        return state
      return endTurn(state, `${playerInTurn(state, action.user, action.turnNumber).name} was skipped.`)
    case 'remove':
      return remove(state, action.user)
    case 'online':
      return { ...state, online: action.users }
  }
}

function sit(state: State, user: string, given: unknown): State {
  const { phase, players } = state
  demand(phase === 'lobby', 'The game has begun.')
  demand(!players.some((player) => player.user === user), 'You have a seat already.')
  demand(players.length < playersMax, 'All seats are taken.')
  const name = typeof given === 'string' ? given.replace(/\s+/g, ' ').trim() : ''
  demand(keyOf(name) && name.length <= nameMax, `Enter a name of 1 to ${nameMax} letters.`)
  demand(!players.some((player) => keyOf(player.name) === keyOf(name)), `“${name}” is taken. Choose another name.`)
  return { ...state, players: [...players, { user, name, hand: [], wins: 0 }] }
}

/** Equal for names that differ only in case, spaces, invisible characters or the encoding of an accent. */
function keyOf(name: string): string {
  return name
    .normalize('NFKC')
    .toLowerCase()
    .replace(/[\s\p{Cc}\p{Default_Ignorable_Code_Point}]/gu, '')
}

/** The first player begins, or in a rematch the player after the winner. */
function deal(state: State, random: () => number): State {
  demand(state.phase !== 'playing', 'The game has begun.')
  demand(state.players.length >= 2, 'A game needs two players.')
  const cards = shuffled(allCards, random)
  const size = state.players.length === 2 ? 7 : 5
  const players = state.players.map((player) => ({ ...player, hand: sorted(cards.splice(0, size)) }))
  const top = cards.find((card) => rankOf(card) !== '8') as Card
  const deck = cards.filter((card) => card !== top)
  return endTurn({ ...state, phase: 'playing', players, deck, pile: [top], suit: suitOf(top) }, 'The cards are dealt.')
}

function play(state: State, player: Player, card: Card, named: Suit | undefined): State {
  demand(player.hand.includes(card), 'You do not have that card.')
  demand(fits(card, state.pile[0] as Card, state.suit), 'That card does not fit.')
  const suit = rankOf(card) === '8' ? named : suitOf(card)
  demand(suit && suits.includes(suit), 'Name a suit for your eight.')
  const hand = player.hand.filter((held) => held !== card)
  const played = { ...withPlayer(state, { ...player, hand }), pile: [card, ...state.pile], suit }
  const news = `${player.name} played the ${card}.`
  return hand.length === 0 ? win(played, { ...player, hand }, news) : endTurn(played, news)
}

function draw(state: State, player: Player, random: () => number): State {
  demand(!state.hasDrawn, 'You have drawn already.')
  const isUsedUp = state.deck.length === 0
  const [card, ...deck] = isUsedUp ? shuffled(state.pile.slice(1), random) : state.deck
  if (!card) return { ...state, hasDrawn: true, news: 'No card is left to draw.' }
  const pile = isUsedUp ? state.pile.slice(0, 1) : state.pile
  const hand = sorted([...player.hand, card])
  return { ...withPlayer(state, { ...player, hand }), deck, pile, hasDrawn: true, news: `${player.name} drew a card.` }
}

/** The player's cards go under the pile, so they are shuffled before they are drawn. The last player left wins. */
function remove(state: State, user: string): State {
  const removed = state.players.find((player) => player.user === user)
  if (!removed) return state
  const players = state.players.filter((player) => player !== removed)
  const news = `${removed.name} was removed.`
  const isPlaying = state.phase === 'playing'
  const passed = isPlaying && state.turn === user ? endTurn(state, news) : state
  const next = { ...passed, players, pile: [...state.pile, ...removed.hand], news }
  return isPlaying && players.length === 1 ? win(next, players[0] as Player, news) : next
}

function win(state: State, winner: Player, news: string): State {
  return { ...withPlayer(state, { ...winner, wins: winner.wins + 1 }), phase: 'over', turn: winner.user, news }
}

function endTurn(state: State, news: string): State {
  const { players, turn } = state
  const next = players[(players.findIndex(({ user }) => user === turn) + 1) % players.length] as Player
  return { ...state, turn: next.user, turnNumber: state.turnNumber + 1, hasDrawn: false, news }
}

/** Passes the turn on to the next player that is online, and says so after `news`. While all are away, the turn stays. */
function skipAbsent(state: State, news: string): State {
  const { phase, players, turn, online } = state
  const at = players.findIndex(({ user }) => user === turn)
  const inOrder = [...players.slice(at), ...players.slice(0, at)]
  const count = inOrder.findIndex(({ user }) => online.includes(user))
  if (phase !== 'playing' || count <= 0) return state
  const names = inOrder.slice(0, count).map(({ name }) => name)
  const skipped =
    count === 1
      ? `${names[0]} is away, and was skipped.`
      : `${names.slice(0, -1).join(', ')} and ${names.at(-1)} are away, and were skipped.`
  return names.reduce((next) => endTurn(next, `${news} ${skipped}`.trim()), state)
}

function playerInTurn({ phase, players, turn, turnNumber }: State, user: string, named: number): Player {
  demand(phase === 'playing' && turn === user, 'It is not your turn.')
  demand(named === turnNumber, 'That turn is over.')
  return players.find((player) => player.user === user) as Player
}

function withPlayer(state: State, changed: Player): State {
  return { ...state, players: state.players.map((player) => (player.user === changed.user ? changed : player)) }
}

function sorted(cards: readonly Card[]): Card[] {
  return allCards.filter((card) => cards.includes(card))
}

function shuffled(cards: readonly Card[], random: () => number): Card[] {
  const left = [...cards]
  return cards.flatMap(() => left.splice(Math.floor(random() * left.length), 1))
}
