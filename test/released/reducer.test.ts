/** Games that a release has stored or still plays, in today's `comity/reducer`. Only the public API is used. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import type { Room } from '../../src/index.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import { type Replicated, replicate } from '../../src/reducer/index.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import type { TestNetwork } from '../../src/testing/index.js'
import { createRepeatingNetwork } from '../../src/testing/test-repeating.js'
import { everyNth, isThorough } from '../thorough.js'
import { isInHistory } from './builds.js'
import { loadReleasedReducer } from './reducer.js'
import { type GameFacts, type Move, roomName, rules, spell, type Table } from './stored-games.js'

interface Opened {
  readonly game: Replicated<Table, Move>
  /** What `onError` got. */
  readonly errors: readonly unknown[]
}

function startNetwork(): TestNetwork {
  const network = createRepeatingNetwork()
  onTestFinished(() => network.close())
  return network
}

/** `code`: today's `replicate`, or that of a release. */
async function open(room: Room, name: string, code = replicate): Promise<Opened> {
  const errors: unknown[] = []
  const game = code(room, name, { ...rules, onError: (error) => errors.push(error) })
  await game.loaded
  return { game, errors }
}

/** Rolls once as `user`, and expects that only this roll is new. */
async function rollOnce({ game, errors }: Opened, user: string): Promise<void> {
  const before = game.confirmed
  await game.dispatch({ type: 'roll' })
  const { rolls, seats, notes } = game.confirmed
  expect(spell([rolls.slice(0, -1), seats, notes])).toEqual(spell([before.rolls, before.seats, before.notes]))
  expect(rolls.at(-1)?.user).toBe(user)
  expect(rolls.at(-1)?.time).toBeGreaterThanOrEqual(before.rolls.at(-1)?.time ?? 0)
  expect(errors).toEqual([])
}

const releases = ['0.4.0', '0.5.0', '0.6.0', '0.7.0']

describe.each(releases)('a game that release %s has stored', (release) => {
  const read = (name: string): Buffer => readFileSync(new URL(`reducer-${release}/${name}`, import.meta.url))
  const games = JSON.parse(read('facts.json').toString()) as readonly GameFacts[]
  const exported = everyNth(games, 3, releases.indexOf(release)).map(({ name }) => name)

  describe.each(games)('$name', ({ name, state }) => {
    it('opens from a directory with the same state, takes an action, and opens again', async () => {
      const directory = temporaryPath()
      writeFileSync(join(directory, 'rooms.mdb'), gunzipSync(read('rooms.mdb.gz')), { mode: 0o600 })
      const enter = async (user: string): Promise<Room> => {
        const room = await createNodeRooms().join(roomName, { directory, user, create: false })
        onTestFinished(() => room.leave())
        return room
      }
      const room = await enter('max')
      const first = await open(room, name)
      expect(spell(first.game.confirmed)).toEqual(state)
      await rollOnce(first, 'max')
      await room.leave()
      const next = await open(await enter('eve'), name)
      expect(spell(next.game.confirmed)).toEqual(spell(first.game.confirmed))
      await rollOnce(next, 'eve')
    })

    it.runIf(exported.includes(name))(
      'opens from an export with the same state, takes an action, and a newcomer agrees',
      async () => {
        const network = startNetwork()
        const room = await network.page().join(roomName, { user: 'max' })
        expect((await room.import(gunzipSync(read('export.bin.gz')))).skipped).toEqual([])
        const first = await open(room, name)
        expect(spell(first.game.confirmed)).toEqual(state)
        await rollOnce(first, 'max')
        const newcomer = await open(await network.page().join(roomName, { user: 'eve' }), name)
        await network.settle()
        expect(spell(newcomer.game.confirmed)).toEqual(spell(first.game.confirmed))
        await rollOnce(newcomer, 'eve')
        await network.settle()
        expect(spell(first.game.confirmed)).toEqual(spell(newcomer.game.confirmed))
        expect(first.errors).toEqual([])
      },
    )
  })
})

describe.runIf(isInHistory('0.4.0'))('beside a page with the reducer of 0.4.0', () => {
  let released: typeof replicate
  beforeAll(async () => {
    released = (await loadReleasedReducer('0.4.0')).replicate
  })

  it.runIf(isThorough)(
    "it is told after today's first action, and a move that was on its way changes nothing",
    async () => {
      const network = startNetwork()
      const enter = (user: string): Promise<Room> => network.page(user).join(roomName, { user, onWaiting() {} })
      const [today, other] = [await open(await enter('max'), 'live'), await open(await enter('eve'), 'live')]
      const old = await open(await enter('zoe'), 'live', released)
      await rollOnce(old, 'zoe')
      await network.settle()
      network.partition(['zoe'])
      old.game.dispatch({ type: 'roll' }).catch(() => {})
      await network.advance(2_000)
      await rollOnce(today, 'max')
      network.heal()
      await network.advance(10_000)
      expect(old.errors).toContainEqual(expect.objectContaining({ name: 'ReducerError', reason: 'unreadable' }))
      await expect(old.game.dispatch({ type: 'roll' })).rejects.toMatchObject({ reason: 'unreadable' })
      const reloaded = await open(await enter('zoe'), 'live')
      for (const { game } of [today, other, reloaded])
        expect(game.confirmed.rolls.map(({ user }) => user)).toEqual(['zoe', 'max'])
      expect(reloaded.game.dropped).toMatchObject([{ action: { type: 'roll' }, reason: 'outdated' }])
    },
  )

  it.each([10, 70])(
    'a page with a version takes over its game of %i rolls, and says that it has judged them',
    async (count) => {
      const network = startNetwork()
      const old = await open(await network.page().join(roomName, { user: 'zoe' }), 'live', released)
      for (let i = 0; i < count; i++) await rollOnce(old, 'zoe')
      const errors: unknown[] = []
      const room = await network.page().join(roomName, { user: 'max' })
      const game = replicate(room, 'live', { ...rules, version: 1, onError: (error) => errors.push(error) })
      await game.loaded
      await network.advance(1_000)
      expect(spell(game.confirmed)).toEqual(spell(old.game.confirmed))
      expect(await room.store.entries('reducer/live/')).toHaveLength(3)
      expect(errors).toMatchObject([{ reason: 'diverged' }])
    },
  )
})

describe.runIf(isInHistory('0.5.0'))('beside a page with the reducer of 0.5.0', () => {
  it('[U12] secret dice keep its past rolls, and it is told to reload', async () => {
    const { replicate: released } = await loadReleasedReducer('0.5.0')
    const network = startNetwork()
    const old = await open(await network.page().join(roomName, { user: 'zoe' }), 'live', released)
    await rollOnce(old, 'zoe')
    const game = replicate(await network.page().join(roomName, { user: 'max' }), 'live', { ...rules, dice: 'secret' })
    await game.dispatch({ type: 'roll' })
    await network.advance(5_000)
    expect(game.confirmed.rolls).toMatchObject([...old.game.confirmed.rolls, { user: 'max' }])
    expect(old.errors).toContainEqual(expect.objectContaining({ reason: 'unreadable' }))
    await expect(old.game.dispatch({ type: 'roll' })).rejects.toMatchObject({ reason: 'unreadable' })
  })
})
