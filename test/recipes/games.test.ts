import { describe, expect, it, vi } from 'vitest'
import { createSecret, type JoinOptions } from '../../src/index.js'
import { mailbox } from '../../src/mailbox/index.js'
import { type Replicated, replicate } from '../../src/reducer/index.js'
import type { TestNetwork } from '../../src/testing/index.js'
import { createRepeatingNetwork } from '../../src/testing/test-repeating.js'
import { everyNth, isThorough } from '../thorough.js'
import { blankPage, blockOf, evaluate, guideOptions, guideRoom, itRunsEveryBlock, loggedErrors } from './harness.js'
import { nimProgram } from './nim.js'

const page = 'docs/guide/games.md'
const reference = 'docs/reference/games.md'

/** A page with the guide's game, in that browser of that user. */
async function nim(network: TestNetwork, user: string, browser = user) {
  const [tab, document] = [network.page(browser), blankPage()]
  const join = (name: string, options: JoinOptions) => tab.join(name, { ...options, user })
  const confirm = vi.fn(() => true)
  await evaluate(nimProgram(), { join, replicate, document, confirm, yourName: user })
  await network.advance(5_000)
  const inPlaces = () => [...document.querySelectorAll('button')].filter(({ hidden }) => !hidden)
  const shown = () => inPlaces().filter(({ disabled }) => !disabled)
  const click = (text: string) =>
    shown()
      .find(({ textContent }) => textContent === text)
      ?.click()
  const press = async (text: string) => {
    click(text)
    await network.advance(1_000)
  }
  const [board, hint] = [0, 1].map((i) => () => document.querySelectorAll('p')[i]?.textContent) as [Text, Text]
  const buttons = () => shown().map(({ textContent }) => textContent)
  return { tab, inPlaces, click, press, board, hint, buttons, confirm }
}
type Text = () => string | undefined

async function begunNim(network: TestNetwork) {
  const [ada, ben] = [await nim(network, 'Ada'), await nim(network, 'Ben')]
  for (const { press } of [ada, ben]) await press('Sit down')
  await ada.press('Start')
  return { ada, ben }
}

it('the lobby seats each person once, a third one watches, and the game outlives its founder', async () => {
  await using network = createRepeatingNetwork()
  const ada = await nim(network, 'Ada')
  for (const text of ['Sit down', 'Sit down', 'Start']) await ada.press(text)
  expect([ada.board(), ada.hint()]).toEqual(['Players: Ada', 'A game needs two players'])
  const [ben, cy] = [await nim(network, 'Ben'), await nim(network, 'Cy')]
  for (const text of ['Sit down', 'Start']) await ben.press(text)
  expect(cy.buttons()).toEqual(['New game'])
  for (const { click } of [ada, ada, cy]) click('Take 3')
  await network.settle()
  expect([ada, ben, cy].map(({ hint }) => hint())).toEqual(['', '', ''])
  ada.tab.close()
  await ben.press('Take 2')
  const again = await nim(network, 'Ada')
  await again.press('Take 1')
  expect([again, ben, cy].map(({ board }) => board())).toEqual(Array(3).fill('15 sticks. Ben moves.'))
  for (const { press } of [ben, again, ben, again, ben]) await press('Take 3')
  expect([cy.board(), cy.buttons()]).toEqual(['Ben has won.', ['New game']])
})

it.runIf(isThorough)(
  'no button takes the place of another, so the second half of a double tap does nothing',
  async () => {
    await using network = createRepeatingNetwork()
    const [ada, ben] = [await nim(network, 'Ada'), await nim(network, 'Ben')]
    for (const { press } of [ada, ben]) await press('Sit down')
    async function doubleTap({ inPlaces }: typeof ada, text: string): Promise<void> {
      const place = inPlaces().findIndex(({ textContent }) => textContent === text)
      for (const _ of [1, 2]) {
        inPlaces()[place]?.click()
        await network.advance(400)
      }
    }
    await doubleTap(ada, 'Start')
    expect(ben.board()).toBe('21 sticks. Ada moves.')
    for (const { press } of [ada, ben, ada, ben, ada, ben]) await press('Take 3')
    await ada.press('Take 2')
    await doubleTap(ben, 'Take 1')
    expect(ada.board()).toBe('Ben has won.')
  },
)

it.runIf(isThorough)('the others play a new game without a player who has gone', async () => {
  await using network = createRepeatingNetwork()
  const [{ ada, ben }, cy] = [await begunNim(network), await nim(network, 'Cy')]
  ada.tab.close()
  ben.confirm.mockReturnValueOnce(false)
  await ben.press('New game')
  expect(cy.board()).toBe('21 sticks. Ada moves.')
  await ben.press('New game')
  for (const { press } of [ben, cy]) await press('Sit down')
  for (const text of ['Start', 'Take 2']) await cy.press(text)
  expect(ben.board()).toBe('19 sticks. Ben moves.')
})

it.each(everyNth([false, true], 2, 1))(
  'the move of an offline phone counts in no later turn (reloaded: %s)',
  async (isReloaded) => {
    const errors = loggedErrors()
    await using network = createRepeatingNetwork()
    const { ada, ben } = await begunNim(network)
    const laptop = await nim(network, 'Ada', 'laptop')
    network.goOffline('Ada')
    await network.advance(10_000)
    await ada.press('Take 3')
    if (isReloaded) ada.tab.close()
    await laptop.press('Take 3')
    await ben.press('Take 1')
    network.goOnline('Ada')
    const phone = isReloaded ? await nim(network, 'Ada') : ada
    await network.advance(20_000)
    expect([phone, laptop, ben].map(({ board }) => board())).toEqual(Array(3).fill('17 sticks. Ada moves.'))
    expect([phone, laptop].map(({ hint }) => hint())).toContain('That turn is over')
    expect(errors).toEqual([])
  },
)

it.runIf(isThorough)("a click on a waking laptop's old board counts in no later turn", async () => {
  await using network = createRepeatingNetwork()
  const { ada, ben } = await begunNim(network)
  const laptop = await nim(network, 'Ada', 'laptop')
  laptop.tab.freeze(30_000)
  await network.advance(10_000)
  await ada.press('Take 1')
  await ben.press('Take 1')
  expect(laptop.board()).toBe('21 sticks. Ada moves.')
  await laptop.press('Take 3')
  await network.advance(40_000)
  expect([laptop.board(), ben.board()]).toEqual(Array(2).fill('19 sticks. Ada moves.'))
})

describe('a game with three days for a move', () => {
  const day = 24 * 60 * 60 * 1_000
  type Post = { game: Replicated<{ turn: number; dueAt: number | null; winner: string | null }, unknown> }
  type Send = (type: 'move' | 'claim') => Promise<void>

  /** Opens the game on a device that reads its date from `today`, in days. */
  async function visit(network: TestNetwork, user: string, today: () => number) {
    const tab = network.page(user)
    const room = await tab.join(guideRoom, { ...guideOptions, user })
    const given = { room, replicate, seats: ['Ada', 'Ben'], Date: { now: () => today() * day }, showError: vi.fn() }
    const own = await evaluate<Post & { send: Send }>(blockOf(reference, 'threeDays'), given, '{ game, send }')
    await network.advance(20_000)
    const leave = async () => {
      await network.advance(5_000)
      tab.close()
    }
    return { ...own, leave }
  }

  it('counts the days between visits', async () => {
    await using network = createRepeatingNetwork()
    const first = await visit(network, 'Ada', () => 0)
    await first.send('move')
    await first.leave()
    const early = await visit(network, 'Ada', () => 2.9)
    await expect(early.send('claim')).rejects.toThrow('There is time left')
    await early.leave()
    const ben = await visit(network, 'Ben', () => 3.1)
    await expect(ben.send('move')).rejects.toThrow('Your time is up')
    await expect(ben.send('claim')).rejects.toThrow('You cannot do that')
    await ben.leave()
    const ada = await visit(network, 'Ada', () => 4)
    await ada.send('claim')
    expect(ada.game.confirmed.winner).toBe('Ada')
  })

  it.each(everyNth([false, true], 2))(
    'judges a move that was made offline in time (claimed first: %s)',
    async (isClaimed) => {
      await using network = createRepeatingNetwork()
      let today = 0
      const [ada, ben] = [await visit(network, 'Ada', () => today), await visit(network, 'Ben', () => today)]
      await ada.send('move')
      await network.settle()
      network.goOffline('Ben')
      await network.advance(10_000)
      today = 1
      const move = ben.send('move').then(
        () => 'counted',
        ({ cause }) => cause.message,
      )
      today = 5
      if (isClaimed) await ada.send('claim')
      network.goOnline('Ben')
      await network.advance(20_000)
      expect([await move, ada.game.confirmed]).toEqual(
        isClaimed
          ? ['That turn is over', { turn: 1, dueAt: 3 * day, winner: 'Ada' }]
          : ['counted', { turn: 2, dueAt: 8 * day, winner: null }],
      )
    },
  )
})

const secret = await createSecret('party')

/** A page with the party recipe. `isDeployed`: a later release of it, which gives five times the points. */
async function party(network: TestNetwork, user: string, { isDeployed = false, hasMailbox = true } = {}) {
  const [tab, draw, showBanner, showError] = [network.page(user), vi.fn(), vi.fn(), vi.fn()]
  const goingOn: JoinOptions = hasMailbox
    ? { mailbox: mailbox('/signal') }
    : { partition: 'continue', continueAfter: 2_000 }
  const onWaiting = () => showBanner('Looking for the others…')
  const room = await tab.join('party', { secret, signaling: '/signal', user, onWaiting, ...goingOn })
  room.observeStatus().subscribe(({ status }) => status === 'ready' && showBanner(''))
  const block = blockOf(reference, "'party'")
  let { text } = block
  if (isDeployed) text = text.replace('version = 1', 'version = 2').replace('{ 1: 1_000 }', '{ 1: 1_000, 2: 5_000 }')
  const given = { room, replicate, draw, showError }
  const answer = await evaluate<(text: string) => Promise<void>>({ ...block, text }, given, 'answer')
  return { tab, answer, draw, showBanner, showError, state: () => draw.mock.lastCall?.[0] }
}

it.each(everyNth([true, false], 2))(
  'a party goes on while most phones are locked, and counts a late answer (mailbox: %s)',
  async (hasMailbox) => {
    await using network = createRepeatingNetwork()
    const open = (user: string) => party(network, user, { hasMailbox })
    const points = expect.any(Number)
    const [ada, ben, cy] = [await open('Ada'), await open('Ben'), await open('Cy')]
    await network.settle()
    for (const { tab } of [ada, ben]) tab.freeze(8_000)
    void cy.answer('seven')
    await network.advance(6_000)
    expect(cy.draw).toHaveBeenLastCalledWith(
      expect.objectContaining({ online: ['Cy'], round: 1, answers: [{ Cy: ['seven', points] }] }),
    )
    expect(cy.showBanner.mock.calls).toEqual(expect.arrayContaining([['Looking for the others…']]))
    await ada.answer('six')
    await network.advance(6_000)
    for (const { draw, showBanner, showError } of [ada, ben, cy]) {
      expect(draw.mock.lastCall?.[0]).toMatchObject({
        round: 1,
        answers: [{ Ada: ['six', points], Cy: ['seven', points] }],
      })
      expect([showBanner.mock.lastCall?.[0] ?? '', showError.mock.calls]).toEqual(['', []])
    }
  },
)

it.runIf(isThorough)('the answer of a phone without a network waits, and counts when the phone is back', async () => {
  await using network = createRepeatingNetwork()
  const [ada, ben, cy] = [await party(network, 'Ada'), await party(network, 'Ben'), await party(network, 'Cy')]
  await network.advance(3_000)
  network.goOffline('Cy')
  await network.advance(7_000)
  const settled = vi.fn()
  void cy.answer('late').then(settled)
  await Promise.all([ada.answer('one'), ben.answer('two')])
  await network.advance(15_000)
  expect([settled.mock.calls, ada.state().round]).toEqual([[], 1])
  network.goOnline('Cy')
  await network.advance(15_000)
  for (const { state } of [ada, ben, cy]) expect(Object.keys(state().answers[0]).sort()).toEqual(['Ada', 'Ben', 'Cy'])
  expect([settled.mock.calls.length, cy.showError.mock.calls]).toEqual([1, []])
})

it.runIf(isThorough)(
  'without a mailbox, a phone that plays on alone keeps its points through a deploy and a merge, and the others keep their round',
  async () => {
    await using network = createRepeatingNetwork()
    const open = (user: string, isDeployed = false) => party(network, user, { isDeployed, hasMailbox: false })
    const [ada, ben, cy] = [await open('Ada'), await open('Ben'), await open('Cy')]
    await network.settle()
    network.partition(['Cy'])
    await network.advance(7_000)
    for (const text of ['one', 'two', 'three']) {
      await cy.answer(text)
      await network.advance(1_000)
    }
    const { round, answers } = cy.state()
    for (const { tab } of [cy, ben, ada]) {
      tab.close()
      await network.advance(1_000)
    }
    const again = [await open('Ada', true), await open('Ben', true)]
    await again[0]?.answer('new')
    network.heal()
    again.push(await open('Cy', true))
    await network.advance(8_000)
    expect([round, answers[1].Cy[1]]).toEqual([3, expect.toSatisfy((points: number) => points > 900)])
    for (const { state } of again) {
      expect(state()).toMatchObject({ round: 0, answers })
      expect(state().answers[0].Ada[1]).toBeGreaterThan(1_000)
    }
  },
)

itRunsEveryBlock(page)
itRunsEveryBlock(reference)
