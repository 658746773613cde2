import { describe, expect, it } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { type ReplicateOptions, replicate } from '../reducer/index.js'
import { inFlightMax } from './limits.js'
import { createTable, log } from './test-table.js'

describe('a guest of a game', () => {
  it('[U10] acts under its own user and role, and has its view when dispatch resolves', async () => {
    const { dealer, player, soon, network } = await createTable<Record<string, unknown>, string>(
      { initial: {}, reduce: (state, card, { user, guest }) => ({ ...state, [user]: { card, guest } }) },
      { view: (state, { user }) => state[user] ?? null },
    )
    const laptop = await dealer('laptop')
    const [ann, ben] = [await player(await laptop.invite('ann')), await player(await laptop.invite('ben'))]
    const seen = ann.game.dispatch('8♠').then(() => [ann.game.current, ann.game.pending])
    expect([ann.game.current, ann.game.pending]).toEqual([null, 1])
    expect(await soon(seen)).toEqual([{ card: '8♠', guest: { role: 'player' } }, 0])
    await soon(laptop.game.dispatch('2♥'))
    await network.advance(5_000)
    expect(ben.views).toEqual([null])
    const late = await dealer('tablet')
    expect(late.game.confirmed).toEqual({ ann: ann.game.current, laptop: { card: '2♥' } })
    expect(Math.abs(ann.game.now() - laptop.game.now())).toBeLessThan(100)
    expect([...laptop.errors, ...late.errors, ...ann.errors]).toEqual([])
  })

  it('[U11] hears of no state and no refusal before the majority has agreed', async () => {
    const { dealer, player, join, soon, network } = await createTable(log)
    const laptop = await dealer('laptop')
    const other = replicate((await join('b')).room, 'game', log)
    await join('c')
    const ann = await player(await laptop.invite('ann'), 'ann')
    await network.settle()
    network.partition(['laptop', 'ann'], ['b', 'c'])
    void laptop.game.dispatch('predicted')
    const refused = ann.game.dispatch('no').catch((error) => error)
    await soon(other.dispatch('first'))
    await network.advance(6_000)
    expect([ann.game.current, ann.game.pending, laptop.game.pending, ann.waits]).toEqual([[], 1, 1, ['no-quorum']])
    network.heal()
    expect(await soon(refused)).toMatchObject({ name: 'ActionRefusedError', message: 'not after 2' })
    expect(ann.game.current).toEqual(['first', 'predicted'])
  })

  it('[U10] gets a typed error for each bad action, and all go on', async () => {
    const { dealer, player, soon, until } = await createTable<unknown[], unknown>(
      {
        initial: [],
        reduce(state, action) {
          if (action === 'crash') return (state[99] as Record<string, never>)['hidden card'] as never
          if (action === 'date') return [{ 'hidden card': new Date(0) }]
          if (action === 'grow') return ['x'.repeat(300_000)]
          return [...state, action]
        },
      },
      { mayAct: ({ role }, action) => role === 'player' && (action as string).length !== 9 },
    )
    const laptop = await dealer('laptop')
    const ann = await player(await laptop.invite('ann'))
    const eve = await player(await laptop.invite('eve', 'spectator'))
    await expect(eve.act('a')).rejects.toMatchObject({ name: 'ShareError', reason: 'not-allowed' })
    expect(await soon(laptop.room.store.entries('reducer/'))).toEqual([])
    const fault = { name: 'ShareError', reason: 'rules', message: expect.not.stringMatching(/hidden|300/) }
    for (const action of ['crash', 'date', 'grow']) await expect(ann.act(action)).rejects.toMatchObject(fault)
    expect(laptop.errors).toMatchObject([{ reason: 'rules', cause: { cause: expect.any(TypeError) } }])
    await expect(ann.act(null)).rejects.toMatchObject({ reason: 'not-allowed' })
    for (const action of [() => {}, new Date(0)]) await expect(ann.act(action)).rejects.toThrow(TypeError)
    await expect(ann.act('x'.repeat(9_000))).rejects.toMatchObject({ limit: 'actionBytes' })
    const many = Array.from({ length: 101 }, (_, i) => (i === 3 ? 'forbidden' : i))
    const results = await soon(Promise.allSettled(many.map(ann.game.dispatch)))
    expect(results.flatMap((one) => (one.status === 'rejected' ? one.reason : []))).toMatchObject([
      { reason: 'not-allowed' },
      { limit: 'pendingActions' },
    ])
    await until(() => eve.game.current?.at(-1) === 99, 100)
    expect(eve.game.current).toEqual(many.slice(0, 100).filter((one) => one !== 'forbidden'))
  })

  it('is told of a name that is no game, and waits for a game that is shared again', async () => {
    const { dealer, player, soon, network, sharing } = await createTable(log)
    const laptop = await dealer('laptop')
    const ann = await player(await laptop.invite('ann'))
    await expect(soon(ann.table.game('title').dispatch('a'))).rejects.toMatchObject({ reason: 'not-shared' })
    expect(() => ann.table.observe('game')).toThrow('already')
    laptop.game.close()
    const waiting = ann.game.dispatch('a')
    await network.advance(3_000)
    expect(ann.errors.at(-1)).toMatchObject({ reason: 'not-shared', share: 'game' })
    laptop.guests.shareGame('game', replicate(laptop.room, 'game', log), sharing)
    await soon(waiting)
    expect(ann.game.current).toEqual(['a'])
  })

  it('[U6] that is removed has its waiting actions rejected', async () => {
    const { dealer, player, soon } = await createTable(log)
    const laptop = await dealer('laptop')
    const ann = await player(await laptop.invite('ann'))
    const results = Promise.allSettled(Array.from({ length: inFlightMax + 1 }, () => ann.game.dispatch('a')))
    await soon(laptop.guests.remove('ann'))
    expect(await soon(results)).toMatchObject([
      ...Array(inFlightMax).fill({ reason: { code: 'outcome-unknown' } }),
      { reason: { reason: 'removed' } },
    ])
    await expect(ann.act('c')).rejects.toMatchObject({ reason: 'removed' })
    expect(laptop.game.confirmed).toEqual([])
  })

  it('plays on after a deletion, without an action that was made for the deleted game', async () => {
    const { dealer, player, soon, network } = await createTable(log)
    const laptop = await dealer('laptop')
    const ann = await player(await laptop.invite('ann'), 'ann')
    await ann.act('a')
    network.partition(['laptop'], ['ann'])
    await network.advance(8_000)
    const late = ann.game.dispatch('b').catch((error) => error)
    await soon(laptop.game.delete())
    network.heal()
    expect(await soon(late)).toMatchObject({ name: 'ActionRefusedError', message: expect.stringContaining('deleted') })
    await ann.act('c')
    expect(ann.game.current).toEqual(['c'])
  })

  it('[U10] is outdated after a deploy, leaves an outdated member, and plays again after a reload', async () => {
    const { dealer, player, until } = await createTable(log)
    const laptop = await dealer('laptop')
    const ann = await player(await laptop.invite('ann'), 'ann')
    const early = await player(await laptop.invite('ben'), 'ben', { version: 1 })
    await ann.act('a')
    expect([early.game.current, early.errors]).toMatchObject([undefined, [{ reason: 'old-member' }]])
    await dealer('tablet', { version: 1, migrate: (state) => [...state, 'migrated'] })
    await until(() => ann.game.outdated && early.game.isLoaded)
    expect(ann.game.current).toEqual(['a'])
    await expect(ann.act('b')).rejects.toMatchObject({ name: 'GameError', reason: 'outdated' })
    const cached = await player(ann.ticket, 'ann', { version: 0 })
    await expect(cached.game.loaded).rejects.toMatchObject({ reason: 'outdated' })
    const again = await player(ann.ticket, 'ann')
    await again.act('c')
    await until(() => early.game.current?.length === 3)
    expect(early.game.current).toEqual(['a', 'migrated', 'c'])
  })

  it.each([
    [{}, ['a'], [{ action: 'b', reason: 'outdated' }]],
    [{ migrateAction: (word: string) => `old ${word}` }, ['a', 'old b'], []],
  ])('has an action that a deploy overtakes converted or listed: %o', async (rules, state, dropped) => {
    const { dealer, player, network } = await createTable(log)
    const laptop = await dealer('laptop')
    const ann = await player(await laptop.invite('ann'), 'ann')
    await ann.act('a')
    laptop.page.close()
    void ann.game.dispatch('b')
    ann.page.close()
    await network.advance(1_000)
    await dealer('laptop', { version: 1, ...rules })
    const { game } = await player(ann.ticket, 'ann')
    await network.settle()
    expect([game.current, game.dropped]).toMatchObject([state, dropped])
  })

  it('[U10] finds an action that a merge has refused in its own dropped alone, until it dismisses that', async () => {
    const { dealer, player, soon, until, network } = await createTable<string[], string>({
      initial: [],
      reduce(state, seat) {
        if (state.includes(seat)) throw new Error('taken')
        return [...state, seat]
      },
    })
    const apart = { partition: 'continue', continueAfter: 2_000 } as const
    const laptop = await dealer('laptop', {}, apart)
    const ann = await player(await laptop.invite('ann'), 'ann')
    const ben = await player(await laptop.invite('ben'), 'ben')
    const tablet = await dealer('tablet', {}, apart)
    await ann.act('a')
    await network.settle()
    network.partition(['laptop', 'ann', 'ben'], ['tablet'])
    await network.advance(15_000)
    await soon(Promise.all([...['b', 'c'].map(ann.game.dispatch), ...['b', 'x', 'y'].map(tablet.game.dispatch)]))
    network.heal()
    await until(() => ann.errors.length > 0)
    expect(ann.errors).toMatchObject([{ reason: 'dropped' }])
    const { game } = await player(ann.ticket, 'ann')
    expect([game.current, game.dropped]).toMatchObject([['a', 'b', 'x', 'y', 'c'], [{ action: 'b', message: 'taken' }]])
    expect(ben.game.current).toEqual(game.current)
    expect(ben.game.dropped).toEqual([])
    await soon(game.dismiss(game.dropped.map(({ id }) => id)))
    await ann.act('d')
    expect(ann.game.dropped).toEqual([])
  })
})

describe('online', () => {
  const lists: ReplicateOptions<string[], { type: string; users: string[] }> = {
    initial: [],
    online: (users) => ({ type: 'online', users }),
    reduce: (state, { users }) => [...state, users.join()],
  }

  it.runIf(isThorough)(
    '[U10] counts a guest once through a reload and a change of member, beside a member that serves none',
    async () => {
      const { dealer, player, join, network, until } = await createTable(lists, { isGuestAction: () => false })
      const plain = replicate((await join('plain', { user: 'plain' })).room, 'game', lists)
      const laptop = await dealer('laptop')
      const ann = await player(await laptop.invite('ann'), 'ann')
      await network.advance(20_000)
      ann.page.close()
      const again = await player(ann.ticket, 'ann')
      await dealer('tablet')
      await network.advance(20_000)
      laptop.page.crash()
      await network.advance(30_000)
      await expect(again.act({ type: 'online', users: [] })).rejects.toMatchObject({ reason: 'not-allowed' })
      again.page.freeze(30_000)
      expect(await until(() => plain.confirmed.at(-1) === 'plain,tablet')).toBeLessThan(21_000)
      await network.advance(20_000)
      expect(plain.confirmed.slice(1)).toEqual([
        ...['plain,laptop', 'plain,laptop,ann', 'plain,laptop,ann,tablet'],
        ...['plain,ann,tablet', 'plain,tablet', 'plain,tablet,ann'],
      ])
    },
  )
})

describe('shareGame', () => {
  const roll: ReplicateOptions<number[], boolean> = {
    initial: [],
    reduce(state, isKept, { random }) {
      if (!isKept) throw new Error(String(random()))
      return [...state, random()]
    },
  }

  it('[U12] shows no game that draws without secret dice', async () => {
    const { dealer, player, soon, network, sharing } = await createTable(roll)
    const laptop = await dealer('laptop')
    const ann = await player(await laptop.invite('ann'))
    await soon(laptop.game.dispatch(true))
    await network.settle()
    expect([ann.game.current, ann.errors, laptop.errors]).toMatchObject([
      [],
      [{ reason: 'dice' }],
      [{ reason: 'dice' }],
    ])
    await expect(ann.act(true)).rejects.toMatchObject({ reason: 'dice' })
    expect(() => laptop.guests.shareGame('again', laptop.game, sharing)).toThrow("dice: 'secret-no-reroll'")
  })

  it('[U12] spends the dice that a refusal has shown', async () => {
    const { dealer, player } = await createTable({ ...roll, dice: 'secret' })
    const laptop = await dealer('laptop')
    const tablet = await dealer('tablet')
    const ann = await player(await laptop.invite('ann'))
    const peek = () => ann.act(false).catch(({ message }) => Number(message))
    const shown = [await peek(), await peek()]
    await ann.act(true)
    expect(new Set([...shown, ...(ann.game.current ?? [])]).size).toBe(3)
    expect([...laptop.errors, ...tablet.errors]).toEqual([])
  })

  it('names a wrong argument', async () => {
    const { dealer, sharing } = await createTable(log)
    const [{ guests, game }, other] = [await dealer('laptop'), await dealer('tablet')]
    for (const wrong of [null, {}, other.game])
      expect(() => guests.shareGame('x', wrong as never, sharing)).toThrow(/^game:/)
    for (const wrong of [undefined, {}, { ...sharing, mayAct: true }, { ...sharing, mayact() {} }])
      expect(() => guests.shareGame('x', game, wrong as never)).toThrow(/^options\./)
    game.close()
    expect(() => guests.shareGame('x', game, sharing)).toThrow('closed')
  })
})
