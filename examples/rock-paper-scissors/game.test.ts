// @vitest-environment node
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { namesOf } from '../../src/app/people/people.js'
import { createNetwork, type TestNetwork } from '../../src/testing/index.js'
import { blankPage, countPeople, guideOptions, guideRoom, loggedErrors } from '../../test/recipes/harness.js'
import { showGame } from './game.js'

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }))
afterEach(() => void vi.useRealTimers())

const watching = 'This game goes on without you. You play in the next one.'

/** A page with the game. */
async function player(network: TestNetwork, user: string) {
  const [tab, document] = [network.page(user), blankPage()]
  tab
    .join(guideRoom, { ...guideOptions, user })
    .then((room) => {
      countPeople(room)
      void namesOf(room).get(user).set(user)
      return showGame(room, document.body)
    })
    .catch(expect.unreachable)
  // A page waits up to 15 s after others have left together.
  for (let ms = 0; ms < 20_000 && !document.querySelector('pre')?.textContent; ms += 100) await network.advance(100)
  await network.settle()
  const button = (text: string) =>
    [...document.querySelectorAll('button')].find((one) => one.textContent === text && !one.hidden)
  /** `after` is the time since the screen has changed, ms. */
  const press = async (text: string, after = 1_000) => {
    vi.advanceTimersByTime(after)
    button(text)?.click()
    await network.settle()
  }
  const notice = () => document.querySelector('aside')?.textContent
  return {
    tab,
    press,
    button,
    notice,
    text: () => [...document.querySelectorAll('pre, p')].map((one) => one.textContent),
  }
}

it('the game waits for its Start button, hides open moves, and counts each round once for people who come in turn', async () => {
  await using network = createNetwork()
  const open = (user: string) => player(network, user)
  const host = await open('ada')
  expect([host.text(), host.button('Start')?.disabled]).toEqual([['Players: ada', 'Invite a second player'], true])
  host.tab.close()
  const bob = await open('bob')
  expect(bob.text()).toEqual(['Players: ada, bob', ''])
  await bob.press('Start')
  await bob.press('Rock')
  expect(bob.text()).toEqual(['ada: 0 \nbob: 0 ', 'Round 1: you have moved'])
  bob.tab.close()
  const [ada, eve] = [await open('ada'), await open('eve')]
  expect([eve.text(), eve.button('Rock')]).toEqual([['ada: 0 \nbob: 0 ', 'Round 1: 1 moved'], undefined])
  await ada.press('Paper')
  await ada.press('Scissors')
  for (const { tab } of [ada, eve]) tab.close()
  const again = await open('bob')
  expect(again.text()).toEqual(['ada: 1 Paper\nbob: 0 Rock', 'Round 2: 1 moved'])
  await again.press('Rock')
  expect(again.text()).toEqual(['ada: 1 Scissors\nbob: 1 Rock', 'Round 3: 0 moved'])
})

it('two of three players go on without the third, keep their points, and play a new game with her', async () => {
  await using network = createNetwork()
  const [ada, bob, cy] = [await player(network, 'ada'), await player(network, 'bob'), await player(network, 'cy')]
  await ada.press('Start')
  await ada.press('Paper')
  for (const { press } of [bob, cy]) await press('Rock')
  for (const { press } of [ada, bob]) await press('Rock')
  expect(ada.button('Go on without cy')).toBeUndefined()
  cy.tab.close()
  await network.advance(15_000)
  // Both press at once.
  vi.advanceTimersByTime(1_000)
  for (const { button } of [ada, bob]) button('Go on without cy')?.click()
  await network.settle()
  await ada.press('Paper')
  await bob.press('Rock')
  expect(bob.text()).toEqual(['ada: 2 Paper\nbob: 0 Rock', 'Round 2: 0 moved'])

  const back = await player(network, 'cy')
  expect(back.button('Rock')).toBeUndefined()
  await back.press('New game')
  await back.press('End it for all')
  await bob.press('Start')
  for (const { press } of [ada, bob]) await press('Rock')
  await back.press('Paper')
  expect(ada.text()[0]?.split('\n').sort()).toEqual(['ada: 0 Rock', 'bob: 0 Rock', 'cy: 1 Paper'])
})

it('a tap that was meant for the last screen does nothing on the next', async () => {
  await using network = createNetwork()
  const [ada, bob] = [await player(network, 'ada'), await player(network, 'bob')]
  async function expectNoEffect(...buttons: string[]): Promise<void> {
    const before = ada.text()
    vi.advanceTimersByTime(400)
    for (const { press } of [ada, bob]) for (const text of buttons) await press(text, 0)
    expect(ada.text()).toEqual(before)
  }
  await ada.press('Start')
  await expectNoEffect('Rock', 'New game')
  await ada.press('Rock')
  await bob.press('Paper')
  await expectNoEffect('Paper')
  expect(ada.text()[1]).toBe('Round 2: 0 moved')
  await bob.press('New game')
  await expectNoEffect('End it for all')
  await bob.press('End it for all')
  await expectNoEffect('Start')
})

it('a late visitor reads why she has no move, and is asked before she ends the game of the others', async () => {
  await using network = createNetwork()
  const [ada, bob] = [await player(network, 'ada'), await player(network, 'bob')]
  await ada.press('Start')
  await ada.press('Rock')
  await bob.press('Paper')
  const eve = await player(network, 'eve')
  expect([eve.notice(), ada.notice()]).toEqual([watching, ''])
  await eve.press('New game')
  expect(eve.notice()).toBe('End this game? All points are lost.')
  await eve.press('Cancel')
  expect([eve.notice(), ada.text()[0]]).toEqual([watching, 'ada: 0 Rock\nbob: 1 Paper'])
  await eve.press('New game')
  await eve.press('End it for all')
  await ada.press('Start')
  expect([eve.notice(), eve.button('Rock')?.disabled, eve.button('Cancel')]).toEqual(['', false, undefined])
})

it('a person whose seat a merge has dropped is told, and the console gets no error', async () => {
  const errors = loggedErrors()
  await using network = createNetwork()
  const [ada, bob] = [await player(network, 'ada'), await player(network, 'bob')]
  network.page('cy').close()
  network.partition(['cy'])
  const cy = await player(network, 'cy')
  await network.advance(10_000)
  network.cutMailbox()
  await ada.press('Start')
  await ada.press('Rock')
  await bob.press('Paper')
  network.heal()
  network.healMailbox()
  await network.advance(30_000)
  expect(errors).toEqual([])
  expect([cy.text(), cy.notice()]).toEqual([['ada: 0 Rock\nbob: 1 Paper', 'Round 2: 0 moved'], watching])
})
