import { expect, it, vi } from 'vitest'
import type { JoinOptions, Room } from '../../src/index.js'
import { replicate } from '../../src/reducer/index.js'
import { createNetwork } from '../../src/testing/index.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const page = 'docs/games.md'

it('seats follow their users, a third person watches, and the game outlives its founder', async () => {
  await using network = createNetwork()
  const open = async (playerName: string) => {
    const [tab, draw, showError] = [network.page(playerName), vi.fn(), vi.fn()]
    const given = { join: tab.join, replicate, playerName, draw, showError }
    const own = await evaluate<{ room: Room; take(count: number): Promise<void> }>(
      blockOf(page, "'nim'"),
      given,
      '{ room, take }',
    )
    return { ...own, tab, draw, showError }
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
  expect(cy.draw).toHaveBeenLastCalledWith({ seats: ['Ada', 'Ben'], turn: 1, sticks: 15 })
  expect([ada, ben, cy, again].map(({ showError }) => showError.mock.calls.length)).toEqual([1, 0, 1, 0])
})

it('neither player sees a hand before both have chosen', async () => {
  await using network = createNetwork()
  const show = vi.fn()
  const play = async (user: string, hand: string) =>
    evaluate(blockOf(page, 'round.wait'), { room: await network.page(user).join('room', { user }), hand, show })
  const first = play('Ada', 'rock')
  await network.advance(40_000)
  expect(show).not.toHaveBeenCalled()
  await Promise.all([first, play('Ben', 'paper')])
  const values = new Map(Object.entries({ Ada: 'rock', Ben: 'paper' }))
  expect(show.mock.calls).toEqual([[values], [values]])
})

it('a party goes on while most phones are locked, and counts a late answer', async () => {
  await using network = createNetwork()
  const open = async (user: string) => {
    const [tab, draw, showBanner, showError] = [network.page(user), vi.fn(), vi.fn(), vi.fn()]
    const join = (name: string, options: JoinOptions) => tab.join(name, { ...options, user })
    const given = { join, replicate, draw, showBanner, showError }
    const answer = await evaluate<(text: string) => Promise<void>>(blockOf(page, "'party'"), given, 'answer')
    return { tab, answer, draw, showBanner, showError }
  }
  const [ada, ben, cy] = [await open('Ada'), await open('Ben'), await open('Cy')]
  await network.settle()
  for (const { tab } of [ada, ben]) tab.freeze(8_000)
  void cy.answer('seven')
  await network.advance(6_000)
  expect(cy.draw).toHaveBeenLastCalledWith({ online: ['Cy'], round: 1, answers: [{ Cy: 'seven' }] })
  expect(cy.showBanner.mock.calls).toEqual(expect.arrayContaining([['Looking for the others…']]))
  await ada.answer('six')
  await network.advance(6_000)
  for (const { draw, showBanner, showError } of [ada, ben, cy]) {
    expect(draw.mock.lastCall?.[0]).toMatchObject({ round: 1, answers: [{ Ada: 'six', Cy: 'seven' }] })
    expect([showBanner.mock.lastCall?.[0] ?? '', showError.mock.calls]).toEqual(['', []])
  }
})

itRunsEveryBlock(page)
