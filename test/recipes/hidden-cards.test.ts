import * as React from 'react'
import { flushSync } from 'react-dom'
import { expect, it, vi } from 'vitest'
import { type GuestGame, type Guests, serveGuests, type Visit } from '../../src/guests/index.js'
import * as limits from '../../src/guests/limits.js'
import { createParty } from '../../src/guests/test-party.js'
import { createSecret, type Room } from '../../src/index.js'
import { mailbox } from '../../src/mailbox/index.js'
import { useGuestGame } from '../../src/react/index.js'
import { eventually, render } from '../../src/react/test-render.js'
import { type Replicated, replicate } from '../../src/reducer/index.js'
import { createNetwork } from '../../src/testing/index.js'
import { tableOf } from './blocks.js'
import { blankPage, blockOf, evaluate, itRunsEveryBlock } from './harness.js'

// Only the DOM of jsdom: as an environment it also replaces `URL` and `Uint8Array`, which the harness needs.
await vi.hoisted(async () => {
  const { JSDOM } = await import('jsdom')
  const { window } = new JSDOM()
  for (const name of ['window', 'document', 'navigator']) vi.stubGlobal(name, window[name])
})

const page = ['docs/guide/hidden-cards.md', 'docs/reference/guests.md']
const rulesAndView = () => evaluate<object>(blockOf(page, 'const rules'), {}, '{ rules, view, isGuestAction }')

interface Table {
  readonly room: Room
  readonly game: Replicated<{ round: number; top: number }, unknown>
  readonly guests: Guests
  readonly ticket: string
  deal(): Promise<void>
}

interface Phone {
  readonly visiting: Visit
  readonly game: GuestGame<{ round: number; hand: number[]; top: number }, unknown>
  sit(): Promise<void>
}

it('a guest draws one card, and gets the same one in a second tab', async () => {
  const { network, soon } = await createParty()
  async function open(browser: string, link: string): Promise<string> {
    const [{ join, visit }, document] = [network.page(browser), blankPage()]
    const given = { join, visit, serveGuests, replicate, document, location: new URL(link) }
    await soon(evaluate(blockOf(page, "'/play'"), given))
    return document.body.textContent
  }
  const link = (await open('laptop', 'https://app.example.org/')).replace('Open ', '')
  const card = await open('phone', link)
  expect(card).toMatch(/^Your card is [1-9]$/)
  expect(await open('phone', link)).toBe(card)
})

/** The laptop has the table, and Ann has a seat. */
async function openLobby(latency = 10) {
  const party = await createParty({ latency })
  const { network, soon } = party
  const secret = await createSecret('cards')
  const shown = { showHand: vi.fn(), showError: vi.fn(), showWaiting: vi.fn() }
  const given = {
    ...(await rulesAndView()),
    ...shown,
    secret,
    signaling: 'ws://127.0.0.1/signal',
    serveGuests,
    replicate,
    mailbox,
  }

  async function openTable(browser: string) {
    const tab = network.page(browser)
    const names = '{ room, game, guests, ticket, deal }'
    return { tab, ...(await soon(evaluate<Table>(blockOf(page, 'const ticket'), { ...given, join: tab.join }, names))) }
  }

  async function scan(browser: string, ticket: string) {
    const tab = network.page(browser)
    const opening = evaluate<Phone>(
      blockOf(page, 'showHand'),
      { ...given, ticket, visit: tab.visit },
      '{ visiting, game, sit }',
    )
    const phone = await soon(opening)
    const { game } = phone
    await soon(game.loaded)
    const play = () => game.dispatch({ type: 'play', round: game.current?.round, card: game.current?.hand[0] })
    return { ...phone, tab, play }
  }

  const laptop = await openTable('laptop')
  const ann = await scan('ann', laptop.ticket)
  await soon(ann.sit())
  return { ...party, shown, openTable, scan, laptop, ann }
}

it('a phone that sleeps through a reload of the table and the deal plays, and a stranger stays out', async () => {
  const { laptop, ann, openTable, scan, soon, until } = await openLobby()
  ann.tab.freeze(20_000)
  laptop.tab.close()
  const { deal, ticket } = await openTable('laptop')
  await soon(deal())
  await until(() => ann.game.current?.hand.length === 1)
  await soon((await scan('ann', ticket)).play())
  await expect(scan('eve', laptop.ticket)).rejects.toMatchObject({ reason: 'revoked' })
})

it.each(['sleeps', 'closes last'])('the laptop goes on when a second device %s', async (fault) => {
  const { network, laptop, ann, openTable, soon } = await openLobby()
  await soon(laptop.deal())
  const tablet = await openTable('tablet')
  await network.advance(3_000)
  laptop.tab.close()
  await network.advance(3_000)
  if (fault === 'closes last') tablet.tab.close()
  const { game } = await openTable('laptop')
  await network.advance(12_000)
  if (fault === 'sleeps') tablet.tab.freeze(600_000)
  const card = ann.game.current?.hand[0]
  await soon(ann.play(), 15_000)
  expect(game.confirmed.top).toBe(card)
})

it('the table asks for a wake lock, its round outlasts a sleep, and a late move counts in no other round', async () => {
  const { network, laptop, ann, soon, until } = await openLobby()
  const [request, setInterval] = [vi.fn().mockRejectedValue(new Error('not allowed')), vi.fn()]
  const document = new EventTarget()
  const given = { ...laptop, document, setInterval, navigator: { wakeLock: { request } }, showSeconds: vi.fn() }
  await evaluate(blockOf(page, 'stayAwake'), given)
  for (const type of ['click', 'visibilitychange']) document.dispatchEvent(new Event(type))
  expect(request.mock.calls).toEqual(Array(3).fill(['screen']))
  const [tick, every] = setInterval.mock.lastCall ?? []
  async function passAwake(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += every) await network.advance(every).then(tick)
  }

  await soon(laptop.deal())
  await passAwake(10_000)
  laptop.tab.freeze(60_000)
  await network.advance(60_000)
  await passAwake(15_000)
  await soon(ann.play())
  expect(laptop.game.confirmed.round).toBe(1)

  await passAwake(20_000)
  await until(() => ann.game.current?.round === 2)
  const late = ann.game.dispatch({ type: 'play', round: 1, card: ann.game.current?.hand[0] })
  await expect(soon(late)).rejects.toThrow('That round is over')
})

it("a phone gets a card, cannot send the table's action, and plays in React", async () => {
  const { network, laptop, ann, shown } = await openLobby(0)
  const { visiting, game } = ann
  await laptop.deal()
  await network.settle()
  const card = shown.showHand.mock.lastCall?.[0].hand[0]
  expect(Object.keys(game.current ?? {})).toEqual(['hand', 'round', 'top'])
  for (const action of [null, { type: 'next', round: 1 }])
    await expect(game.dispatch(action)).rejects.toMatchObject({ reason: 'not-allowed' })
  await expect(game.dispatch({ type: 'play', round: 1, card: card + 1 })).rejects.toThrow('You cannot do that')

  const Hand = await evaluate<React.FC<{ visiting: Visit }>>(
    blockOf(page, 'function Hand'),
    { ...shown, React, useGuestGame },
    'Hand',
  )
  const { element, until } = render(React.createElement(Hand, { visiting }))
  await until(String(card))
  flushSync(() => element.querySelector('button')?.click())
  expect(element.querySelector('button')?.disabled).toBe(true)
  await eventually(() => expect(element.querySelector('button')).toBeNull())

  expect(shown.showHand).toHaveBeenLastCalledWith({ round: 1, hand: [], top: card })
  expect(shown.showError).not.toHaveBeenCalled()
})

it('the test of the view passes, and fails for a view that returns the whole state', async () => {
  const run = async (changes: object) => {
    const test = vi.fn()
    const given = {
      ...(await rulesAndView()),
      ...changes,
      test,
      expect,
      createSecret,
      createNetwork,
      serveGuests,
      replicate,
    }
    await evaluate(blockOf(page, 'createNetwork()'), given)
    await test.mock.lastCall?.[1]()
  }
  await run({})
  await expect(run({ view: (state: unknown) => state })).rejects.toMatchObject({
    actual: { hands: expect.any(Object) },
  })
})

it('[U13] the reference has the values of the limits', () => {
  expect(tableOf('docs/reference/guests.md', 'Limits of a game').map(([, value]) => Number(value))).toEqual([
    ...[limits.actionBytesMax / 1024, limits.pendingMax, limits.inFlightMax, limits.actionRate.perSecond],
    ...[limits.userAuthorRate.burst, limits.authorRate.burst, limits.droppedMax],
  ])
})

itRunsEveryBlock(page, { 'const preview': 'guests.test.ts runs it' })
