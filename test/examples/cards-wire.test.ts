/** Searches each byte that the table of examples/cards sends to a phone, before the link encrypts it. */
import { createSecret } from 'comity'
import { expect, it, onTestFinished, vi } from 'vitest'
import { startDealer } from '../../examples/cards/src/dealer'
import { allCards, type Card, fits, type Move, type Tickets, type View, version } from '../../examples/cards/src/rules'
import { Link } from '../../src/guests/link.js'
import { readMemberMessage } from '../../src/guests/messages.js'
import { type GuestPort, guestPortKey } from '../../src/reducer/page/guest-port.js'
import { createRepeatingNetwork } from '../../src/testing/test-repeating.js'

/** Returns a function that gives what each user was sent since the last call. A link's first message names its user. */
function tapLinks(): () => Map<string, string> {
  const users = new Map<unknown, string>()
  const send = vi.spyOn(Link.prototype, 'send')
  onTestFinished(() => send.mockRestore())
  return () => {
    const sent = new Map<string, string>()
    for (const [i, [bytes]] of send.mock.calls.entries()) {
      const [link, message] = [send.mock.contexts[i], readMemberMessage(bytes)]
      if (message?.type === 'welcome') users.set(link, message.user)
      const user = users.get(link)
      if (user) sent.set(user, (sent.get(user) ?? '') + String.fromCharCode(...bytes))
    }
    send.mockClear()
    return sent
  }
}

it('no phone is sent another hand, the deck, the seed or a ticket: in moves, refusals, a reload, a removal and a rematch', async () => {
  const network = createRepeatingNetwork()
  onTestFinished(() => network.close())
  const takeSent = tapLinks()
  const dealer = await startDealer(await network.page().join('cards', { secret: await createSecret('cards') }))
  const tickets = dealer.game.confirmed.tickets as Tickets
  const port: GuestPort<unknown, unknown> = Reflect.get(dealer.game, guestPortKey)

  /** In each of these steps, a phone is sent only cards of its own hand, and the top card. */
  async function check<T>(steps: () => Promise<T>): Promise<T> {
    const before = dealer.game.confirmed
    const result = await steps()
    await network.advance(500)
    const states = [before, dealer.game.confirmed]
    const secrets = [...allCards, ...Object.values(tickets), port.stored()?.point.seed.slice(0, -1) as string]
    const sent = takeSent()
    for (const { user } of dealer.guests.online.current) sent.set(user, sent.get(user) ?? '')
    for (const [user, bytes] of sent) {
      const [had, has] = states.map(({ players }) => players.find((one) => one.user === user)?.hand ?? [])
      const known: unknown[] = [had, has, states.map(({ pile }) => pile[0])].flat()
      const found = secrets.filter((secret) => bytes.includes(secret))
      expect(found.filter((secret) => !known.includes(secret))).toEqual([])
      // The search does find cards.
      expect(found).toEqual(expect.arrayContaining(has?.filter((card) => !had?.includes(card)) ?? []))
    }
    return result
  }

  async function scan(browser: string, ticket: string) {
    const table = await network.page(browser).visit(ticket, { onError: () => {} })
    const game = table.game<View, Move>('cards', { version })
    await game.loaded
    return { table, game }
  }
  const phones = new Map<string, Awaited<ReturnType<typeof scan>>>()
  for (const name of ['Ann', 'Ben', 'Cy']) {
    const phone = await check(() => scan(name, tickets.player))
    await check(() => phone.game.dispatch({ type: 'sit', name }))
    phones.set(phone.table.user, phone)
  }
  await check(() => dealer.deal())
  await check(() => scan('spectator', tickets.spectator))
  const [ann, , cy] = [...phones.keys()] as [string, string, string]
  phones.get(ann)?.table.leave()
  phones.set(ann, await check(() => scan('Ann', tickets.player)))

  for (let moves = 0; dealer.game.confirmed.phase === 'playing'; moves++) {
    const { players, turn, turnNumber, pile, suit, hasDrawn } = dealer.game.confirmed
    const { game } = phones.get(turn as string) ?? expect.unreachable()
    if (moves < 3) {
      const other = players.find(({ user }) => user !== turn)?.hand[0] as Card
      await check(() => expect(game.dispatch({ type: 'play', card: other, turnNumber })).rejects.toThrow('do not have'))
    }
    const card = game.current?.hand?.find((card) => fits(card, pile[0] as Card, suit))
    const move: Move = card
      ? { type: 'play', card, suit: 'clubs', turnNumber }
      : { type: hasDrawn ? 'pass' : 'draw', turnNumber }
    await check(() => game.dispatch(move))
    // The removed hand goes under the pile.
    if (moves === 3) await check(() => dealer.remove(cy))
  }
  await check(() => dealer.deal())
  expect(phones.get(ann)?.game.current?.hand).toHaveLength(7)
})
