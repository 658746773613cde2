import { expect, it, vi } from 'vitest'
import { createSecret, type JoinOptions, type Room } from '../../src/index.js'
import { mailbox } from '../../src/mailbox/index.js'
import { replicate } from '../../src/reducer/index.js'
import { createNetwork, type TestNetwork } from '../../src/testing/index.js'
import { blankPage, blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const page = 'docs/guide/games.md'
const reference = 'docs/reference/games.md'

it('seats follow their users, a third person watches, and the game outlives its founder', async () => {
  await using network = createNetwork()
  const open = async (playerName: string) => {
    const [tab, document, showError] = [network.page(playerName), blankPage(), vi.fn()]
    const given = { join: tab.join, replicate, document, showError, yourName: playerName }
    const own = await evaluate<{ room: Room; take(count: number): Promise<void> }>(
      blockOf(page, "'nim'"),
      given,
      '{ room, take }',
    )
    return { ...own, tab, document, showError }
  }
  const [ada, ben, cy] = [await open('Ada'), await open('Ben'), await open('Cy')]
  expect(cy.room.members.current.find(({ self }) => self)?.role).toBe('learner')
  await Promise.all([ada.take(3), ada.take(3), cy.take(1)])
  await network.settle()
  ada.tab.close()
  await ben.take(2)
  const again = await open('Ada')
  await again.take(1)
  await network.settle()
  expect([again, ben, cy].map(({ document }) => document.querySelector('p')?.textContent)).toEqual(
    Array(3).fill('15 sticks. Ben moves.'),
  )
  expect([ada, ben, cy, again].map(({ showError }) => showError.mock.calls.length)).toEqual([1, 0, 1, 0])
})

const secret = await createSecret('party')

/** A page with the party recipe. `isDeployed`: a later release of it, which gives five times the points. */
async function party(network: TestNetwork, user: string, { isDeployed = false, hasMailbox = true } = {}) {
  const [tab, draw, showBanner, showError] = [network.page(user), vi.fn(), vi.fn(), vi.fn()]
  const join = (name: string, options: JoinOptions) => tab.join(name, { ...options, user })
  const block = blockOf(reference, "'party'")
  let { text } = block
  if (isDeployed) text = text.replace('version = 1', 'version = 2').replace('{ 1: 1_000 }', '{ 1: 1_000, 2: 5_000 }')
  if (!hasMailbox) text = text.replace("mailbox: mailbox('/signal')", "partition: 'continue', continueAfter: 2_000")
  const given = { join, mailbox, secret, replicate, draw, showBanner, showError }
  const answer = await evaluate<(text: string) => Promise<void>>({ ...block, text }, given, 'answer')
  return { tab, answer, draw, showBanner, showError, state: () => draw.mock.lastCall?.[0] }
}

it.each([true, false])(
  'a party goes on while most phones are locked, and counts a late answer (mailbox: %s)',
  async (hasMailbox) => {
    await using network = createNetwork()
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

it('the answer of a phone without a network waits, and counts when the phone is back', async () => {
  await using network = createNetwork()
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

it('without a mailbox, a phone that plays on alone keeps its points through a deploy and a merge, and the others keep their round', async () => {
  await using network = createNetwork()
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
})

itRunsEveryBlock(page)
itRunsEveryBlock(reference)
