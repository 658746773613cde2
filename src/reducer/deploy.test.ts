import { describe, expect, it, vi } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { type ReplicateOptions, replicate } from './index.js'
import { list, Table, words } from './test-pages.js'

type Score = { score: number; jokers?: number }
type Rules = ReplicateOptions<Score, string>

const old: Rules = {
  initial: { score: 0 },
  reduce: (state, action) => (action === 'goal' ? { ...state, score: state.score + 1 } : state),
}
/** Gives three points for a goal, and has a new kind of action. */
const changed: Rules = {
  initial: { score: 0 },
  reduce: (state, action) =>
    action === 'goal' ? { ...state, score: state.score + 3 } : { ...state, jokers: (state.jokers ?? 0) + 1 },
}
const next: Rules = {
  ...changed,
  initial: { score: 0, jokers: 0 },
  version: 1,
  migrate: (state) => ({ ...state, jokers: 0 }),
}

/** Two actions race, and both pages crash as soon as they are confirmed. Ada's arrives first. */
async function crashAfterRace(table: Table, rules: Rules, second: string) {
  const [ada, ben] = await table.seat(['ada', 'ben', 'cy', 'dee', 'eve'], rules).then((all) => {
    for (const { game } of all.slice(2)) game.close()
    return all
  })
  await table.play(ada, ['goal'])
  const calls = [
    ada.game.dispatch('goal').then(() => ada.page.crash()),
    ben.game.dispatch(second).then(() => ben.page.crash()),
  ]
  await table.run(Promise.all(calls))
}

describe('with a version', () => {
  it.each([10, 100])('%i goals keep their points, also if their page has crashed at once', async (goals) => {
    const table = new Table()
    const ada = await table.open('ada', old)
    for (let i = 1; i < goals; i++) await table.run(ada.game.dispatch('goal'))
    await table.run(ada.game.dispatch('goal').then(() => ada.page.crash()))
    const again = await table.open('ada', next)
    expect(again.game.current).toEqual({ score: goals, jokers: 0 })
    await table.play(again, ['goal', 'joker'])
    expect([again.game.confirmed, again.game.dropped, again.errors]).toEqual([{ score: goals + 3, jokers: 1 }, [], []])
  })

  it('[G12] an older page is told, keeps its state and writes nothing', async () => {
    const table = new Table()
    const [ada] = await table.seat(['ada'], old)
    await table.play(ada, ['goal'])
    const told = vi.fn(() => ada.game.outdated)
    ada.game.subscribe(told)
    const ben = await table.open('ben', next)
    await table.play(ben, Array(20).fill('joker'))
    expect(told).toHaveLastReturnedWith(true)
    const outdated = { name: 'GameError', reason: 'outdated', message: expect.stringMatching(/reload.*rollback/) }
    await expect(ada.game.dispatch('goal')).rejects.toMatchObject(outdated)
    await expect(ada.game.delete()).rejects.toMatchObject(outdated)
    await table.network.advance(10_000)
    expect([ada.game.current, ada.errors, ben.game.current]).toMatchObject([
      { score: 1 },
      [outdated],
      { score: 1, jokers: 20 },
    ])
    const rolledBack = await table.open('cy', { ...old, version: 2, migrate: ({ score }) => ({ score }) })
    await table.play(rolledBack, ['goal'])
    expect([rolledBack.game.current, ben.game.outdated]).toEqual([{ score: 2 }, true])
  })

  it.each(everyNth([0, 20, 40, 60, 80, 100, 120, 160], 8, 2))(
    'each old action counts or is rejected, %i ms into a migration',
    async (ms) => {
      const table = new Table()
      const [ada, ben, cy] = await table.seat(['ada', 'ben', 'cy'], old)
      await table.play(ada, ['goal'])
      cy.game.close()
      const game = replicate(cy.room, 'game', next)
      await table.network.advance(ms)
      const results = await table.run(Promise.allSettled([ada.game.dispatch('goal'), ben.game.dispatch('goal')]))
      await table.network.advance(5_000)
      const refused = results.filter((result) => result.status === 'rejected')
      for (const { reason } of refused) expect(reason).toMatchObject({ reason: 'outdated' })
      expect(game.confirmed).toEqual({ score: 3 - refused.length, jokers: 0 })
    },
  )

  it('two pages that open at once migrate once', async () => {
    const table = new Table()
    const players = await table.seat(['ada', 'ben', 'cy'], old)
    await table.play(players[0], ['goal'])
    const doubling = { ...old, version: 1, migrate: ({ score }: Score) => ({ score: 2 * score }) }
    const games = players.map(({ room }) => replicate(room, 'game', doubling))
    await table.run(Promise.all(games.map((game) => game.dispatch('goal'))))
    await table.network.settle()
    for (const game of games) expect(game.current).toEqual({ score: 5 })
  })

  it('without migrate the state stays', async () => {
    const table = new Table()
    await table.play(await table.open('ada', old), ['goal'])
    const ben = await table.open('ben', { ...changed, version: 7 })
    await table.play(ben, ['goal'])
    expect([ben.game.current, ben.errors]).toEqual([{ score: 4 }, []])
  })

  it.each(
    everyNth(
      [
        ['from version 0 to 1', () => JSON.parse('')],
        ['must not be async', async () => ({ score: 0 })],
        ['at most 204800 bytes', () => ({ score: 0, text: 'x'.repeat(300_000) })],
        ['migrate returned undefined', () => undefined],
        ['migrate tried to change', (state: Score) => Object.assign(state, { jokers: 0 })],
      ] as const,
      5,
      4,
    ),
  )('a faulty migrate is named, and changes nothing: %s', async (text, migrate) => {
    const table = new Table()
    const ada = await table.open('ada', old)
    await table.play(ada, ['goal'])
    const before = await table.run(ada.room.store.entries('reducer/'))
    const ben = await table.open('ben', { ...next, migrate: migrate as () => Score })
    const error = { reason: 'migrate', message: expect.stringContaining(text) }
    await expect(ben.game.dispatch('goal')).rejects.toMatchObject(error)
    await table.network.advance(5_000)
    expect([...(await table.run(ada.room.store.entries('reducer/')))]).toEqual([...before])
    await table.play(ada, ['goal'])
    expect([ada.game.current, ben.errors]).toMatchObject([{ score: 2 }, [error]])
  })

  it.each([1.5, -1, Number.NaN, '2', null])('the version %o is refused', async (version) => {
    const { room } = await new Table().open('ada', old)
    expect(() => replicate(room, 'other', { ...old, version: version as number })).toThrow(
      /^options.version: expected a whole number/,
    )
  })

  it('an old action whose result no page has stored is dropped, and its author is told', async () => {
    const table = new Table()
    await crashAfterRace(table, old, 'goal')
    const players = [await table.open('ada', next), await table.open('ben', next)]
    await table.network.advance(5_000)
    expect(players[0]?.game.confirmed).toEqual({ score: 2, jokers: 0 })
    expect(players.flatMap(({ game }) => game.dropped)).toMatchObject([{ action: 'goal', reason: 'outdated' }])
  })

  it.runIf(isThorough)('migrateAction lets the new rules judge such an action', async () => {
    const table = new Table()
    await crashAfterRace(table, old, 'goal')
    const migrateAction = vi.fn(() => 'joker')
    const ben = await table.open('ben', { ...next, migrateAction })
    await table.network.advance(5_000)
    expect([ben.game.confirmed, ben.game.dropped]).toEqual([{ score: 2, jokers: 1 }, []])
    expect(migrateAction).toHaveBeenLastCalledWith('goal', 0)
  })

  it('a merge keeps the actions of a group that still has the old version', async () => {
    const table = new Table({ partition: 'continue', continueAfter: 2_000 })
    const [ada, , cy] = await table.seat(['ada', 'ben', 'cy'], old)
    await table.play(ada, ['goal'])
    table.network.partition(['cy'])
    await table.play(cy, ['goal', 'goal'])
    const dee = await table.open('dee', next)
    await table.play(dee, Array(5).fill('joker'))
    await table.meet()
    expect(cy.game.outdated).toBe(true)
    cy.page.close()
    const again = await table.open('cy', next)
    await table.meet()
    expect([dee.game.current, again.game.dropped]).toEqual([{ score: 3, jokers: 5 }, []])
  })
})

describe('with a forgotten version', () => {
  const diverged = [{ reason: 'diverged', message: expect.stringContaining('Raise the option version') }]

  it('an old tab erases no action of a new kind', async () => {
    const table = new Table()
    const [tab, ada] = [await table.open('old', old), await table.open('ada', changed)]
    await table.play(tab, ['goal'])
    for (let i = 0; i < 20; i++) await table.run(ada.game.dispatch('joker'))
    await table.play(tab, ['goal'])
    await table.network.advance(5_000)
    for (const { game } of [tab, ada, await table.open('late', old)])
      expect(game.current).toEqual({ score: 2, jokers: 20 })
    expect([tab.errors, ada.errors]).toMatchObject([diverged, diverged])
  })

  it('[G3] each action has the result of its own rules, also in races', async () => {
    const table = new Table()
    const [tab, ada, ben] = [
      await table.open('old', old),
      await table.open('ada', changed),
      await table.open('ben', changed),
    ]
    const calls: Promise<void>[] = []
    for (let round = 0; round < 15; round++) {
      calls.push(tab.game.dispatch('goal'), ada.game.dispatch('joker'), ben.game.dispatch('goal'))
      await table.network.advance(round * 15)
    }
    await table.run(Promise.all(calls))
    await table.network.advance(5_000)
    for (const { game } of [tab, ada, ben])
      expect([game.current, game.dropped]).toEqual([{ score: 60, jokers: 15 }, []])
  })

  it('past goals keep their points', async () => {
    const table = new Table()
    const ada = await table.open('ada', old)
    for (let i = 0; i < 10; i++) await table.run(ada.game.dispatch('goal'))
    ada.page.crash()
    const again = await table.open('ada', changed)
    await table.play(again, ['goal'])
    expect([again.game.current, again.errors]).toMatchObject([{ score: 13 }, diverged])
  })

  it.runIf(isThorough)(
    'an action that only other rules can judge after a crash is applied, or its author is told',
    async () => {
      const table = new Table()
      await crashAfterRace(table, changed, 'joker')
      const tab = await table.open('old', old)
      await table.play(tab, ['goal'])
      const ben = await table.open('ben', changed)
      expect(ben.game.current).toEqual({ score: 7 })
      expect(ben.game.dropped).toMatchObject([{ action: 'joker', reason: 'diverged' }])
    },
  )

  it('a changed initial is named', async () => {
    const table = new Table()
    await table.play(await table.open('ada', old), ['goal'])
    const ben = await table.open('ben', { ...old, initial: { score: 0, jokers: 0 } })
    expect([ben.game.current, ben.errors]).toMatchObject([{ score: 1 }, diverged])
  })

  it('a result that is too large for its batch reaches pages with other rules by a checkpoint', async () => {
    const table = new Table()
    const many: typeof list = { initial: [], reduce: (state, stem) => [...state, ...words(2_000, stem)] }
    const [tab, ada] = [await table.open('old', list), await table.open('ada', many)]
    await table.run(ada.game.dispatch('a'))
    await table.play(tab, ['b'])
    for (const { game } of [tab, ada]) expect(game.current).toEqual([...words(2_000, 'a'), 'b'])
  })
})

it('a reduce that is new in each render is named, and the game loads', async () => {
  const table = new Table()
  const ada = await table.open('ada', old)
  await table.play(ada, ['goal'])
  const onError = vi.fn()
  const render = () => replicate(ada.room, 'game', { ...old, onError, reduce: (...given) => old.reduce(...given) })
  let game = render()
  for (let renders = 0; renders < 20 && !game.isLoaded; renders++) {
    await table.run(game.loaded)
    game = render()
  }
  await table.run(game.dispatch('goal'))
  expect(render().current).toEqual({ score: 2 })
  expect(onError.mock.calls).toMatchObject([[{ reason: 'inline', message: expect.stringContaining('useReplicated') }]])
})
