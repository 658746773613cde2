import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { editKey } from '../../client/store/edit.js'
import { replicate } from '../../reducer/index.js'
import { observeSaving } from '../index.js'
import { planTrip } from '../test-trip.js'

const rules = { initial: [], reduce: (moves: string[], move: string) => [...moves, move] }

async function plan() {
  const trip = await planTrip()
  const { network, secret, until, done } = trip
  type Person = Awaited<ReturnType<typeof trip.open>>
  const savingOf = ({ room }: Person) => observeSaving(room).current
  const reach = (person: Person, state: string) => until(() => savingOf(person).state === state)
  /** Resolves with the message, once the server has all else. */
  async function stuck(person: Person) {
    await until(() => ['saved', 'conflict'].includes(savingOf(person).error?.code ?? savingOf(person).state))
    expect(savingOf(person).state).toBe('local')
    return savingOf(person).error?.message
  }
  const isUnsent = () => done(network.page('ann').hasUnsentWork('trip', { secret }))
  /** From a new tab. Resolves with the refusal, if there is one. */
  const logOut = () =>
    done(network.page('ann').forget('trip', { secret, ifSaved: true })).then(
      () => 'deleted',
      (error) => `${error}`,
    )
  async function close({ room, crash }: Person) {
    await done(room.leave())
    await crash()
  }
  return { ...trip, close, savingOf, reach, stuck, isUnsent, logOut }
}

describe('[X8] an edit that is pending behind a lock', () => {
  async function returnToLock() {
    const trip = await plan()
    const { enter, visit, network, done, until } = trip
    await visit('ann', ({ set }) => set('text', 'first'))
    network.goOffline('ann')
    const ann = await enter('ann')
    const edit = editKey<string>(ann.room.store, 'text')
    edit.update(() => 'of Ann')
    expect(await done(edit.finish())).toBe(true)
    const ben = await enter('ben')
    const lock = await done(ben.room.locks.acquire('text'))
    await ben.saved()
    network.goOnline('ann')
    await until(() => ann.room.unmerged.current[0]?.reason === 'pending')
    return { ...trip, ann, ben, lock }
  }

  it('is local and unsent, and her next visit delivers it', async () => {
    const { ann, ben, lock, stuck, isUnsent, logOut, enter, reach, done, close } = await returnToLock()
    expect(await stuck(ann)).toContain('pending')
    await close(ann)
    expect(await isUnsent()).toBe(true)
    expect(await logOut()).toMatch(/^UnsentWorkError: .*pending/)
    await done(lock.release())
    const back = await enter('ann')
    await reach(back, 'saved')
    await back.crash()
    expect([await logOut(), await ben.store()]).toEqual(['deleted', { text: 'of Ann' }])
  })

  it('is saved only when the box has the carried edit, and is marked until then', async () => {
    const { ann, ben, stuck, until, reach, visit, isUnsent } = await returnToLock()
    await stuck(ann)
    void ben.room.leave()
    await until(() => ann.room.unmerged.current.length === 0)
    expect([observeSaving(ann.room).current.state, await isUnsent()]).toEqual(['saving', true])
    await reach(ann, 'saved')
    await ann.crash()
    expect([await isUnsent(), await visit('cat', ({ store }) => store())]).toEqual([false, { text: 'of Ann' }])
  })
})

describe('[X8] a listed conflict', () => {
  it('is local in each tab and visit, and keeps forget from deleting it until she has dismissed it', async () => {
    const { enter, visit, network, stuck, reach, done, isUnsent, logOut, savingOf, close } = await plan()
    await visit('ann', ({ set }) => set('text', 'first'))
    network.goOffline('ann')
    const ann = await enter('ann')
    await ann.set('text', 'of Ann')
    await visit('ben', ({ set }) => set('text', 'of Ben'))
    network.goOnline('ann')
    expect(await stuck(ann)).toContain('conflict')
    await close(ann)
    expect(await isUnsent()).toBe(true)
    expect(await logOut()).toMatch(/^UnsentWorkError: .*conflict.*dismiss/)

    const tabs = [await enter('ann'), await enter('ann')] as const
    for (const tab of tabs) expect(await stuck(tab)).toContain('conflict')
    void tabs[0].room.store.set('city', 'Porto')
    expect(savingOf(tabs[0])).toEqual({ state: 'saving' })
    await stuck(tabs[0])
    const [entry] = await done(tabs[0].room.unmerged.loaded.then(() => tabs[0].room.unmerged.current))
    expect(entry?.value).toBe('of Ann')
    await done(tabs[0].room.dismiss([entry?.id ?? '']))
    for (const tab of tabs) await reach(tab, 'saved')
    for (const tab of tabs) await close(tab)
    expect([await isUnsent(), await logOut()]).toEqual([false, 'deleted'])
  })
})

describe('[X8] a move that a reducer has stored offline', () => {
  it('stays unsent through a visit without replicate, and goes out with the game', async () => {
    const { enter, visit, network, stuck, reach, done, isUnsent, logOut, close } = await plan()
    const ann = await enter('ann')
    const game = replicate(ann.room, 'chess', rules)
    await done(game.dispatch('e4'))
    await reach(ann, 'saved')
    network.goOffline('ann')
    await network.advance(1_000)
    game.dispatch('e5').catch(() => {})
    await network.advance(1_000)
    await ann.crash()
    network.goOnline('ann')

    const list = await enter('ann')
    expect(await stuck(list)).toContain('replicate')
    await close(list)
    expect(await isUnsent()).toBe(true)
    expect(await logOut()).toMatch(/^UnsentWorkError: .*replicate/)

    const back = await enter('ann')
    await stuck(back)
    replicate(back.room, 'chess', rules)
    await reach(back, 'saved')
    await back.crash()
    expect(await logOut()).toBe('deleted')
    const moves = await visit('ben', async ({ room }) => {
      const his = replicate(room, 'chess', rules)
      await done(his.loaded)
      return his.current
    })
    expect(moves).toEqual(['e4', 'e5'])
  })
})

describe('[X8] a stored move that no open game sends', () => {
  /** A game of two moves. */
  const short = {
    initial: [],
    reduce(moves: string[], move: string) {
      if (moves.length === 2) throw new Error('the game is over')
      return [...moves, move]
    },
  }

  async function moveOffline() {
    const trip = await plan()
    const { enter, network, reach, done } = trip
    const ann = await enter('ann')
    const game = replicate(ann.room, 'chess', short)
    await done(game.dispatch('e4'))
    await reach(ann, 'saved')
    network.goOffline('ann')
    await network.advance(1_000)
    game.dispatch('e5').catch(() => {})
    await network.advance(1_000)
    await ann.crash()
    network.goOnline('ann')
    return trip
  }

  it.each(
    everyNth<[string, number, string]>(
      [
        ['the rules', 0, 'the game is over'],
        ['a new version', 1, 'version'],
      ],
      2,
      1,
    ),
  )('is no unsent work after a refusal by %s, and stays in `dropped`', async (_, version, why) => {
    const { enter, visit, reach, done, until, logOut, close } = await moveOffline()
    await visit('ben', ({ room }) => done(replicate(room, 'chess', short).dispatch('d5')))
    for (const opensGame of [true, false, true]) {
      const ann = await enter('ann')
      if (opensGame) {
        const game = replicate(ann.room, 'chess', { ...short, version, migrate: (moves) => moves as string[] })
        await until(() => game.dropped.length > 0)
        expect(game.dropped).toMatchObject([{ action: 'e5', message: expect.stringContaining(why) }])
      }
      await reach(ann, 'saved')
      await close(ann)
    }
    expect(await logOut()).toBe('deleted')
  })

  it.each([
    ['name', 'draughts', 'ann'],
    ['user', 'chess', 'anna'],
  ])(
    'is no work of a page whose game has another %s, and still keeps forget from deleting it',
    async (_, name, user) => {
      const { enter, reach, logOut, close } = await moveOffline()
      const ann = await enter('ann', { user })
      replicate(ann.room, name, short)
      await reach(ann, 'saved')
      await close(ann)
      expect(await logOut()).toMatch(/^UnsentWorkError: .*replicate/)
    },
  )

  it('is local in the page that has closed its game, also beside an open one', async () => {
    const { enter, network, stuck, reach } = await moveOffline()
    network.goOffline('ann')
    const ann = await enter('ann')
    replicate(ann.room, 'draughts', short)
    replicate(ann.room, 'chess', short).close()
    network.goOnline('ann')
    await network.advance(10_000)
    expect(await stuck(ann)).toContain('replicate')
    replicate(ann.room, 'chess', short)
    await reach(ann, 'saved')
  })
})

describe('[X8] the pending copy of a game', () => {
  it.runIf(isThorough)('is saved, since another browser merges it from the box', async () => {
    const { enter, network, reach, done, until, logOut, close } = await plan()
    async function play(name: string, move: string, state: string) {
      const person = await enter(name)
      // An offline page decides a move only after the app has asked for that.
      if (state === 'local') await done(person.room.recover({ acceptDataLoss: true }))
      await done(replicate(person.room, 'chess', rules).dispatch(move))
      await reach(person, state)
      await person.crash()
    }
    await play('ann', 'e4', 'saved')
    network.goOffline('ann')
    await play('ann', 'of Ann', 'local')
    await play('ben', 'of Ben', 'saved')
    network.goOnline('ann')
    const list = await enter('ann')
    await reach(list, 'saved')
    await done(list.room.unmerged.loaded)
    expect(list.room.unmerged.current).toMatchObject([{ key: 'reducer/chess/', reason: 'pending' }])
    await close(list)
    expect(await logOut()).toBe('deleted')
    const game = replicate((await enter('cat')).room, 'chess', rules)
    await until(() => game.current.length === 3)
    expect([...game.current].sort()).toEqual(['e4', 'of Ann', 'of Ben'])
  })
})
