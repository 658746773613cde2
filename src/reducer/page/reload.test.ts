import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import type { PagePeer } from '../../client/page/peer.js'
import { type ActionContext, type ReplicateOptions, replicate } from '../index.js'
import { list, Table, words } from '../test-pages.js'

const local = { until: 'local' } as const

describe('dice', () => {
  const dice = {
    initial: [] as number[],
    reduce: (all: number[], _: 0, { random }: ActionContext) => [...all, random()],
  }

  it.each([0, 1])(
    'are the same after close(), in a second tab and after a reload, with %i earlier rolls',
    async (earlier) => {
      const table = new Table()
      const ada = await table.open('ada', dice)
      await table.play(ada, Array(earlier).fill(0))
      const seen = new Set<number | undefined>()
      const peek = async ({ room }: typeof ada) => {
        const game = replicate(room, 'game', dice)
        await table.run(game.loaded)
        const roll = game.dispatch(0)
        seen.add(game.current.at(-1))
        game.close()
        await expect(roll).rejects.toMatchObject({ code: 'room-left' })
      }
      const tab = await table.open('ada', dice)
      for (const player of [ada, ada, tab]) await peek(player)
      for (const { page } of [ada, tab]) page.close()
      const again = await table.open('ada', dice)
      await table.play(again, [0])
      expect([...seen]).toEqual(again.game.confirmed.slice(earlier))
    },
  )

  it('differ by user, tab, game, room and rematch', async () => {
    const table = new Table()
    const [ada, tab, ben] = await table.seat(['ada', 'ada', 'ben'], dice)
    await table.play(ben, [0])
    await table.run(Promise.all([ada, tab, ben].map(({ game }) => game.dispatch(0))))
    await table.network.settle()
    const rolls = [...ada.game.current]
    await table.run(ada.game.delete())
    const elsewhere = await table.run(ada.page.join('other', { user: 'ada' }))
    for (const game of [ada.game, replicate(ada.room, 'other', dice), replicate(elsewhere, 'game', dice)]) {
      await table.run(game.dispatch(0))
      rolls.push(...game.confirmed)
    }
    expect(new Set(rolls).size).toBe(7)
  })
})

describe('a pending action', () => {
  /** Cy dispatches without a majority, and its page ends. */
  async function drawn(actions: string[], end: 'close' | 'crash' = 'close') {
    const table = new Table()
    const [ada, , cy] = await table.seat(['ada', 'ben', 'cy'], list)
    await table.play(ada, ['first'])
    table.network.partition(['cy'])
    for (const action of actions) {
      cy.game.dispatch(action).catch(() => {})
      await table.network.advance(10)
    }
    cy.page[end]()
    await table.network.advance(1_000)
    return { table, ada }
  }

  it.each(everyNth(['close', 'crash'] as const, 2, 1))(
    'survives a %s, is shown again, and goes in once from two tabs',
    async (end) => {
      const { table, ada } = await drawn(words(30), end)
      const cy = await table.open('cy', list, local)
      const second = await table.run(table.network.page('cy').join('room', { user: 'cy', onWaiting() {}, ...local }))
      const tab = { game: replicate(second, 'game', list) }
      expect([cy.game.current, cy.game.pending]).toEqual([['first', ...words(30)], 30])
      const later = cy.game.dispatch('later')
      await table.meet()
      await later
      expect(ada.heard).toEqual(['first', ...words(30), 'later'])
      const again = await table.open('cy', list)
      for (const { game } of [cy, tab, again]) expect([game.pending, game.dropped]).toEqual([0, []])
    },
  )

  it('counts in room.unsaved after a reload, until it is confirmed or its game is closed', async () => {
    const { table } = await drawn(['move'])
    const { room, game } = await table.open('cy', list, local)
    expect([game.pending, room.unsaved.current]).toEqual([1, 1])
    game.close()
    await table.network.advance(10)
    expect(room.unsaved.current).toBe(0)
    const again = replicate(room, 'game', list)
    await table.run(again.loaded)
    expect(room.unsaved.current).toBe(1)
    await table.meet()
    expect([again.confirmed, room.unsaved.current]).toEqual([['first', 'move'], 0])
  })

  it.each(everyNth([0, 10, 20, 30, 40, 50], 6, 2))('goes in once if its page crashes after %i ms', async (ms) => {
    const table = new Table()
    const sum = { initial: 0, reduce: (all: number, more: number) => all + more }
    const [ada, , cy] = await table.seat(['ada', 'ben', 'cy'], sum)
    cy.game.dispatch(1).catch(() => {})
    await table.network.advance(ms)
    cy.page.crash()
    await table.open('cy', sum)
    await table.meet()
    expect(ada.game.current).toBe(1)
  })

  it('[G2] is listed if the room refuses it, until the user dismisses that', async () => {
    const { table, ada } = await drawn(['seat', 'other'])
    await table.play(ada, ['seat'])
    table.network.heal()
    for (const isLast of [false, true]) {
      const cy = await table.open('cy', list)
      await table.network.advance(500)
      expect(cy.game.dropped).toMatchObject([{ action: 'seat', reason: 'refused' }])
      if (isLast) await table.run(cy.game.dismiss(cy.game.dropped.map(({ id }) => id)))
      cy.page.close()
    }
    expect([ada.game.current, (await table.open('cy', list)).game.dropped]).toEqual([['first', 'seat', 'other'], []])
  })

  it.runIf(isThorough)(
    '[G2] goes to onDropped once, and stays for the next page only if that function throws',
    async () => {
      const { table, ada } = await drawn(['seat', 'other'])
      await table.play(ada, ['seat'])
      table.network.heal()
      const [failure, reportError] = [new Error('no place to show it'), vi.fn()]
      vi.stubGlobal('reportError', reportError)
      onTestFinished(() => void vi.unstubAllGlobals())
      const onDropped = vi.fn().mockImplementationOnce(() => {
        throw failure
      })
      for (const [calls, listed] of [
        [1, 1],
        [2, 0],
        [2, 0],
      ]) {
        const cy = await table.open('cy', { ...list, onDropped })
        await table.play(cy, [`visit ${cy.game.confirmed.length} ${calls} ${listed}`])
        await table.network.advance(2_000)
        expect([onDropped.mock.calls.length, cy.game.dropped.length, cy.errors]).toEqual([calls, listed, []])
        cy.page.close()
      }
      expect(onDropped.mock.calls[0]).toMatchObject([{ action: 'seat', reason: 'refused', message: 'seat is taken' }])
      expect(reportError.mock.calls).toEqual([[failure]])
      expect(() => replicate(ada.room, 'other', { ...list, onDropped: 1 as never })).toThrow(
        'options.onDropped: expected a function',
      )
    },
  )

  it.each([
    [undefined, ['first'], [{ action: 'old', reason: 'outdated' }]],
    [(word: string) => `${word}!`, ['first', 'old!'], []],
  ])('of an older version is listed, or converted by migrateAction', async (migrateAction, state, dropped) => {
    const { table } = await drawn(['old'])
    table.network.heal()
    const cy = await table.open('cy', { ...list, version: 1, ...(migrateAction && { migrateAction }) })
    await table.meet()
    expect([cy.game.confirmed, cy.game.dropped]).toMatchObject([state, dropped])
  })

  it('[G2] waits for its own user, and is deleted by forget()', async () => {
    const { table, ada } = await drawn(['private'])
    table.network.heal()
    const other = await table.open('cy', list, { user: 'guest', linger: 0 })
    await table.run(other.room.leave())
    await table.run(other.page.forget('room', { acceptDataLoss: true }))
    await table.open('cy', list)
    await table.meet()
    expect(ada.game.current).toEqual(['first'])
  })

  it('that the browser cannot save is reported once, and still goes in', async () => {
    const table = new Table()
    const ada = await table.open('ada', list)
    const { platform } = Reflect.get(ada.room, Symbol.for('comity.peer')) as PagePeer
    vi.spyOn(platform as Required<typeof platform>, 'textStorage').mockImplementation(() => {
      throw new DOMException('the quota is exceeded', 'QuotaExceededError')
    })
    await table.play(ada, ['a', 'b'])
    expect([ada.game.confirmed, ada.errors]).toMatchObject([
      ['a', 'b'],
      [{ reason: 'unsaved', message: expect.stringContaining('Free some space') }],
    ])
  })
})

describe('online', () => {
  const rules: ReplicateOptions<string[], string[]> = {
    initial: [],
    reduce: (_, users) => users,
    online: (users) => users,
  }

  it('gives one action for each change, and none for a reload or a second tab', async () => {
    const table = new Table()
    const ada = await table.open('ada', rules)
    const players = []
    for (const user of ['ben', 'cy', 'cy']) {
      players.push(await table.open(user, rules))
      await table.network.advance(1_000)
    }
    for (const player of players.slice(0, 2)) player.page.close()
    await table.network.advance(2_000)
    const ben = await table.open('ben', rules)
    await table.network.advance(20_000)
    expect(ada.heard).toEqual([['ada'], ['ada', 'ben'], ['ada', 'ben', 'cy']])
    ben.page.close()
    await table.network.advance(6_000)
    expect(ada.heard.slice(3)).toEqual([['ada', 'cy']])
    expect([ada.game.pending, ada.errors]).toEqual([0, []])
  })

  it('tells a rematch of the users again', async () => {
    const table = new Table()
    const ada = await table.open('ada', rules)
    await table.network.advance(1_000)
    await table.run(ada.game.delete())
    await table.network.advance(1_000)
    expect(ada.game.confirmed).toEqual(['ada'])
  })

  it.runIf(isThorough)('follows a silent page through its absence and the merge', async () => {
    const table = new Table({ partition: 'continue', continueAfter: 2_000 })
    const players = await table.seat(['ada', 'ben', 'cy'], rules)
    table.network.partition(['cy'])
    await table.network.advance(20_000)
    expect([players[0].game.current, players[2].game.current]).toEqual([['ada', 'ben'], ['cy']])
    await table.meet()
    for (const { game, room } of players)
      expect([game.current, game.dropped, room.unmerged.current]).toEqual([['ada', 'ben', 'cy'], [], []])
  })
})

it('an action keeps the order of its keys, on every page', async () => {
  const table = new Table()
  const rules = { initial: [] as string[], reduce: (_: string[], scores: object) => Object.keys(scores) }
  const [ada, ben] = await table.seat(['ada', 'ben'], rules)
  await table.play(ada, [{ Zoe: 0, Max: 0, Ada: 0 }])
  for (const { game, heard } of [ada, ben])
    expect([game.current, Object.keys(heard[0] ?? {})]).toEqual(Array(2).fill(['Zoe', 'Max', 'Ada']))
  const points = Array.from({ length: 8_000 }, () => ({ x: 1, y: 1 }))
  await table.play(ada, [{ points }])
  expect(ben.heard[1]).toEqual({ points })
})
