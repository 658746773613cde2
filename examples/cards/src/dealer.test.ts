/** What guests really get from a table, in a room in memory. */
import { createSecret } from 'comity'
import { createNetwork } from 'comity/testing'
import { expect, it, onTestFinished } from 'vitest'
import { startDealer } from './dealer'
import { allCards, type Move, type Tickets, type View, version } from './rules'

/** A table that has seated Ann and Ben. */
async function seat() {
  const network = createNetwork()
  onTestFinished(() => network.close())
  const dealer = await startDealer(await network.page().join('cards', { secret: await createSecret('cards') }))
  const tickets = dealer.game.confirmed.tickets as Tickets

  async function scan(browser: string, ticket: string) {
    const table = await network.page(browser).visit(ticket, { onError: () => {} })
    const game = table.game<View, Move>('cards', { version })
    const views: unknown[] = []
    game.subscribe((view) => views.push(view))
    await game.loaded
    return { table, game, views }
  }

  const [ann, ben] = [await scan('ann', tickets.player), await scan('ben', tickets.player)]
  await ann.game.dispatch({ type: 'sit', name: 'Ann' })
  await ben.game.dispatch({ type: 'sit', name: 'Ben' })
  await network.settle()
  return { network, dealer, tickets, scan, ann, ben }
}

/** The same table after the deal. */
async function begin() {
  const table = await seat()
  await table.dealer.deal()
  return table
}

it('deals to a player whose phone is away, and lets that phone in again', async () => {
  const { network, dealer, tickets, scan, ben } = await seat()
  ben.table.leave()
  await network.advance(20_000)
  await dealer.deal()
  const { game } = await scan('ben', tickets.player)
  expect(game.current?.hand).toHaveLength(7)
})

it("lets a player move after a scan of the spectators' code, and no spectator", async () => {
  const { tickets, scan, ann } = await begin()
  ann.table.leave()
  const [again, spectator] = [await scan('ann', tickets.spectator), await scan('cy', tickets.spectator)]
  await again.game.dispatch({ type: 'draw', turnNumber: 1 })
  expect(again.game.current?.hand).toHaveLength(8)
  await expect(spectator.game.dispatch({ type: 'pass', turnNumber: 1 })).rejects.toThrow('not your turn')
})

it('keeps the lobby open if the deal is refused', async () => {
  const { dealer, tickets, scan, ben } = await seat()
  await dealer.remove(ben.table.user)
  await expect(dealer.deal()).rejects.toThrow('two players')
  expect((await scan('cy', tickets.player)).game.current?.phase).toBe('lobby')
})

it('shows a guest its own hand and the top card, and no other card or ticket', async () => {
  const { network, dealer, tickets, scan, ann, ben } = await begin()
  const spectator = await scan('cy', tickets.spectator)
  await ann.game.dispatch({ type: 'draw', turnNumber: 1 })
  await network.settle()

  const { players, pile } = dealer.game.confirmed
  const secrets = [...allCards, ...Object.values(tickets)]
  for (const { table, views } of [ann, ben, spectator]) {
    const hand = players.find(({ user }) => user === table.user)?.hand ?? []
    const seen = secrets.filter((secret) => JSON.stringify(views).includes(secret))
    expect(seen.sort()).toEqual([...hand, ...pile].sort())
  }
})

it('keeps a removed player out after the lobby has closed, also in another browser', async () => {
  const { dealer, tickets, scan, ben } = await begin()
  await dealer.remove(ben.table.user)
  await expect(scan('ben', tickets.player)).rejects.toMatchObject({ reason: 'removed' })
  await expect(scan('other', tickets.player)).rejects.toMatchObject({ reason: 'revoked' })
})

it('seats a new player beside the old ones in a new lobby, and no spectator', async () => {
  const { dealer, tickets, scan, ben } = await begin()
  await dealer.remove(ben.table.user)
  await dealer.openLobby()
  const spectator = await scan('cy', tickets.spectator)
  await expect(spectator.game.dispatch({ type: 'sit', name: 'Cy' })).rejects.toMatchObject({ reason: 'not-allowed' })
  const dee = await scan('dee', (dealer.game.confirmed.tickets as Tickets).player)
  await dee.game.dispatch({ type: 'sit', name: 'Dee' })
  await dealer.deal()
  const { game } = await scan('ann', tickets.player)
  expect(game.current?.seats.map(({ name, cards }) => `${name} ${cards}`)).toEqual(['Ann 7', 'Dee 7'])
})
