/** A member's part: it runs the game, shows each guest its view, and decides which guests have access. */
import type { Room } from 'comity'
import { type Guests, type ServeOptions, serveGuests } from 'comity/guests'
import { type Replicated, replicate } from 'comity/reducer'
import { type Action, isMove, rules, type State, viewOf } from './rules'

export interface Dealer {
  readonly game: Replicated<State, Action>
  readonly guests: Guests
  /** Opens the lobby with a new ticket for players. The present players keep their seats. */
  openLobby(): Promise<void>
  /** Begins a game, and closes the players' ticket to all users without a seat. */
  deal(): Promise<void>
  /** Takes this user's access and seat. */
  remove(user: string): Promise<void>
}

/** Serves the game of this private room until the page leaves the room. Opens the lobby if the room is new. */
export async function startDealer(room: Room, options?: ServeOptions): Promise<Dealer> {
  const game = replicate(room, 'cards', rules)
  const guests = serveGuests(room, options)
  guests.shareGame('cards', game, {
    view: viewOf,
    isGuestAction: isMove,
    // Only taking a seat needs the players' ticket. The rules judge a move by its seat, whichever code the phone has scanned.
    mayAct: ({ role }, { type }) => type !== 'sit' || role === 'player',
  })

  async function openLobby(): Promise<void> {
    const player = await guests.invite({ role: 'player' })
    const spectator = game.confirmed.tickets?.spectator ?? (await guests.invite({ role: 'spectator' }))
    await game.dispatch({ type: 'open', tickets: { player, spectator } })
  }

  /** The seats are final only after the deal. A seated phone keeps its access, also if it sleeps now. */
  async function closeLobby(): Promise<void> {
    const { phase, tickets, players } = game.confirmed
    if (phase !== 'lobby' && tickets)
      await guests.revoke(tickets.player, { keepGuests: players.map(({ user }) => user) })
  }

  async function deal(): Promise<void> {
    await game.dispatch({ type: 'deal' })
    await closeLobby()
  }

  async function remove(user: string): Promise<void> {
    await guests.remove(user)
    await game.dispatch({ type: 'remove', user })
  }

  await game.loaded
  if (!game.confirmed.tickets) await openLobby()
  // The last page may have closed right after its deal.
  await closeLobby()
  return { game, guests, openLobby, deal, remove }
}
