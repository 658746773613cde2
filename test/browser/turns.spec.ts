import type { Revealed } from '../../src/index.js'
import { expect, type Meadow, onlyInAll, type Tab, test } from './kit.js'

declare global {
  interface Window {
    /** What the page's clicks have come to. */
    turns: Revealed<undefined, string>[]
  }
}

const options = { parties: 2, count: 'users', timeout: Infinity } as const

/** A tab of this user, with a button that plays the move. */
async function sit(meadow: Meadow, user: string, move: string): Promise<Tab> {
  const tab = await meadow.open()
  await tab.reload(meadow.room, { ...meadow.options, user })
  await tab.page.evaluate(
    ({ move, options }) => {
      window.turns = []
      const button = document.body.appendChild(document.createElement('button'))
      button.textContent = 'Play'
      button.onclick = async () =>
        window.turns.push(await window.kit.room.barrier<string>('turn', options).wait({ value: move }))
    },
    { move, options },
  )
  return tab
}

const buttonOf = ({ page }: Tab) => page.getByRole('button', { name: 'Play' })
const turnsOf = ({ page }: Tab) => page.evaluate(() => window.turns.map(({ values }) => Object.fromEntries(values)))

/** What a page sees of the turn, after all that the room has agreed on so far. */
function viewOf({ page }: Tab): Promise<{ ready: string[]; last: object | null }> {
  return page.evaluate(async (options) => {
    const { room } = window.kit
    const view = room.barrier('turn', options).observe()
    await Promise.all([view.loaded, room.store.get('anything')])
    const { parties, last } = view.current
    return { ready: parties.map(({ user }) => user), last: last && Object.fromEntries(last.values) }
  }, options)
}

test('a double click and a second tab pass no turn, and no page sees a move before both have moved', async ({
  meet,
}) => {
  const meadow = await meet('three browsers')
  const [ada, again, bob] = [
    await sit(meadow, 'ada', 'rock'),
    await sit(meadow, 'ada', 'well'),
    await sit(meadow, 'bob', 'paper'),
  ]
  await buttonOf(ada).dblclick()
  await expect.poll(() => viewOf(bob)).toEqual({ ready: ['ada'], last: null })
  await buttonOf(again).click()
  for (const tab of [again, ada, bob]) expect(await viewOf(tab)).toEqual({ ready: ['ada'], last: null })
  expect(await bob.page.evaluate(async () => new TextDecoder().decode(await window.kit.room.export()))).not.toContain(
    'rock',
  )
  await buttonOf(bob).click()
  const moves = { ada: 'rock', bob: 'paper' }
  await expect.poll(() => Promise.all([ada, again, bob].map(turnsOf))).toEqual([[moves, moves], [moves], [moves]])
  await bob.reload(meadow.room, { ...meadow.options, user: 'bob' })
  await expect.poll(() => viewOf(bob)).toEqual({ ready: [], last: moves })
})

test('two tabs of one browser are one user, and carry no ballot of two', async ({ meet }) => {
  const meadow = await meet('one browser')
  const tabs = [await meadow.open(), await meadow.open()] as const
  for (const { page } of tabs)
    await page.evaluate(async () => void (await window.kit.room.ballots.respond('undo', () => ({ vote: 'accept' }))))
  const refusal = await tabs[0].page.evaluate(() =>
    window.kit.room.ballots.propose('undo', 1, { parties: 2, count: 'users' }).catch((error: Error) => error.message),
  )
  expect(refusal).toBe('1 users vote on the key "undo", and the ballot needs 2')
})

test("a player can think for longer than the room's time-out of barriers", onlyInAll, async ({ meet }) => {
  const meadow = await meet('one browser', { timing: { barrier: 500 } })
  const [ada, bob] = [await sit(meadow, 'ada', 'rock'), await sit(meadow, 'bob', 'paper')]
  await buttonOf(ada).click()
  await expect.poll(() => viewOf(bob)).toMatchObject({ ready: ['ada'] })
  // A barrier with the default time-out, which began later, shows that this time has passed.
  const wait = () =>
    window.kit.room
      .barrier('timer', { parties: 2 })
      .wait()
      .catch((error: Error) => error.name)
  expect(await bob.page.evaluate(wait)).toBe('BarrierBrokenError')
  await buttonOf(bob).click()
  await expect.poll(() => turnsOf(ada)).toEqual([{ ada: 'rock', bob: 'paper' }])
})

test('a player who has moved and reloads keeps the move', async ({ meet }) => {
  const meadow = await meet('three browsers')
  const [ada, bob] = [await sit(meadow, 'ada', 'rock'), await sit(meadow, 'bob', 'paper')]
  await buttonOf(ada).click()
  await expect.poll(() => viewOf(bob)).toEqual({ ready: ['ada'], last: null })
  await ada.reload(meadow.room, { ...meadow.options, user: 'ada' })
  await ada.page.evaluate(async (options) => void (await window.kit.room.barrier('turn', options).join()), options)
  await buttonOf(bob).click()
  await expect.poll(() => turnsOf(bob)).toEqual([{ ada: 'rock', bob: 'paper' }])
})

test('a player who has missed a round and votes again is counted and waited for', async ({ meet }) => {
  const meadow = await meet('three browsers')
  const timed = { ...options, timeout: 5_000 }
  const tabs = { ada: await sit(meadow, 'ada', ''), bob: await sit(meadow, 'bob', ''), cy: await sit(meadow, 'cy', '') }
  for (const { page } of Object.values(tabs))
    await page.evaluate(async (timed) => void (await window.kit.room.barrier('turn', timed).join()), timed)
  const rounds = [
    ['ada', 'bob'],
    ['ada', 'cy', 'bob'],
    ['ada', 'bob', 'cy'],
    ['ada', 'bob', 'cy'],
  ] as const
  for (const [i, users] of rounds.entries()) {
    const value = `round ${i + 1}`
    for (const user of users)
      await tabs[user].page.evaluate(
        async ({ timed, value }) => {
          const { room } = window.kit
          void room
            .barrier<string>('turn', timed)
            .wait({ value })
            .then((turn) => window.turns.push(turn))
          // A read follows the page's earlier commands, so the next player votes after this one.
          await room.store.get('anything')
        },
        { timed, value },
      )
    const last = Object.fromEntries(users.map((user) => [user, value]))
    for (const tab of Object.values(tabs))
      await expect.poll(async () => (await viewOf(tab)).last, { timeout: 15_000 }).toEqual(last)
  }
  expect((await turnsOf(tabs.cy)).map(({ cy }) => cy)).toEqual(['round 2', 'round 3', 'round 4'])
})
