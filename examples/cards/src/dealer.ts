/** A member's part: it runs the game, shows each guest its view, and decides which guests have access. */
import type { Room } from 'comity'
import { type Guests, serveGuests } from 'comity/guests'
import { type Replicated, replicate } from 'comity/reducer'
import { type Action, rules, type State, viewOf } from './rules'

export interface Dealer {
  readonly game: Replicated<State, Action>
  readonly guests: Guests
  /** Opens the lobby with a new ticket for players. The present players keep their seats. */
  openLobby(): Promise<void>
  /** Begins a game. In the lobby, it first closes the players' ticket to all but the guests that are online. */
  deal(): Promise<void>
  /** Takes this user's access and seat. */
  remove(user: string): Promise<void>
}

/** Serves the game of this private room until the page leaves the room. Opens the lobby if the room is new. */
export async function startDealer(room: Room): Promise<Dealer> {
  const game = replicate(room, 'cards', rules)
  const guests = serveGuests(room)
  guests.shareGame('cards', game, { view: viewOf, mayAct: ({ role }) => role === 'player' })

  async function openLobby(): Promise<void> {
    const player = await guests.invite({ role: 'player' })
    const spectator = game.confirmed.tickets?.spectator ?? (await guests.invite({ role: 'spectator' }))
    await game.dispatch({ type: 'open', tickets: { player, spectator } })
  }

  async function deal(): Promise<void> {
    const { phase, tickets } = game.confirmed
    if (phase === 'lobby' && tickets) await guests.revoke(tickets.player, { keepGuests: true })
    await game.dispatch({ type: 'deal' })
  }

  async function remove(user: string): Promise<void> {
    await guests.remove(user)
    await game.dispatch({ type: 'remove', user })
  }

  await game.loaded
  if (!game.confirmed.tickets) await openLobby()
  return { game, guests, openLobby, deal, remove }
}
