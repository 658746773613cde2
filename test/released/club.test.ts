/** What partitions, deploys and `forget()` have left in the directories of a release, in today's code. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { NodeJoinOptions, Room } from '../../src/node/index.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import { replicate } from '../../src/reducer/index.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { createRepeatingNetwork } from '../../src/testing/test-repeating.js'
import {
  atVersion,
  type ClubFacts,
  clubRules,
  type Game,
  games,
  giveStorage,
  isAtRest,
  type Options,
  rooms,
  type Sight,
  sightOf,
  type User,
  withOnline,
} from './stored-club.js'
import { spell } from './stored-games.js'

const patiently = { timeout: 60_000 }

/** Resolves once the game's copy and saved actions have gone in. `errors` gets what `onError` gets. */
async function open(room: Room, name: string, options: Options = {}, errors: unknown[] = []): Promise<Game> {
  const game = replicate(room, name, { ...clubRules, ...options, onError: (error) => errors.push(error) })
  // An app that reads this list gets no error for its entries.
  void game.dropped
  await Promise.all([game.loaded, room.unmerged.loaded])
  await vi.waitFor(() => expect(isAtRest(room, name, game), 'at rest').toBe(true), patiently)
  return game
}

/** An action that goes in after the opening gets its `time` from the room's clock, which differs in each run. */
function withoutTimes(sight: Sight): unknown {
  return JSON.parse(JSON.stringify(sight).replace(/\["time",\d+\]/g, '["time"]'))
}

async function serve(): Promise<NodeJoinOptions> {
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1' })
  onTestFinished(() => server.close())
  return { signaling: server.url, webrtc: false, onWaiting() {} }
}

describe.each(['0.5.0'] as const)('what release %s has stored', (release) => {
  const read = (name: string): Buffer => readFileSync(new URL(`club-${release}/${name}`, import.meta.url))
  const facts = JSON.parse(read('facts.json').toString()) as ClubFacts

  /** Copies the user's directory and `localStorage`. The result opens a room from them. */
  function deviceOf(user: User) {
    const directory = temporaryPath()
    writeFileSync(join(directory, 'rooms.mdb'), gunzipSync(read(`${user}.mdb.gz`)), { mode: 0o600 })
    const saved = new Map(user === 'ben' ? Object.entries(facts.saved) : [])
    return async (name: string, options: NodeJoinOptions = {}): Promise<Room> => {
      const room = await createNodeRooms().join(name, { directory, user, ...options })
      onTestFinished(() => room.leave())
      giveStorage(room, saved)
      return room
    }
  }

  describe('a game', () => {
    it.each(Object.entries(facts.games))(
      '%s: opens as in that release, has the same next dice, and opens again',
      async (name, { next, ...recorded }) => {
        const enter = deviceOf('ben')
        const errors: unknown[] = []
        const room = await enter(rooms.games)
        const game = await open(room, name, games[name], errors)
        if (/^(saved|pending)/.test(name)) expect(withoutTimes(sightOf(room, game))).toEqual(withoutTimes(recorded))
        else expect(sightOf(room, game)).toEqual(recorded)
        await game.dispatch({ type: 'roll' })
        // A game that has not begun has no dice yet.
        if (name !== 'deleted' && name !== 'listed copy') expect(game.confirmed.rolls.at(-1)?.dice).toEqual(next)
        const before = sightOf(room, game)
        await room.leave()
        const again = await enter(rooms.games)
        expect(sightOf(again, await open(again, name, games[name], errors))).toEqual(before)
        expect(errors).toEqual([])
      },
    )

    it.each(['dropped in a merge', 'saved actions'])('%s: a dismissed entry of `dropped` stays away', async (name) => {
      const enter = deviceOf('ben')
      const room = await enter(rooms.games)
      const game = await open(room, name)
      expect(game.dropped).toMatchObject([{ action: { type: 'sit' }, message: expect.stringContaining('is taken') }])
      await game.dismiss(game.dropped.map(({ id }) => id))
      await room.leave()
      expect((await open(await enter(rooms.games), name)).dropped).toEqual([])
    })

    it('remembers the users that were online, and reports one change', async () => {
      const game = await open(await deviceOf('ben')(rooms.games), 'online', withOnline)
      await vi.waitFor(() => expect(game.confirmed.online.at(-1)).toEqual(['ben']), patiently)
      expect(game.confirmed.online).toEqual([['ann', 'ben'], ['ann'], ['ann', 'ben'], ['ben']])
    })

    it('keeps its version: a lower one is outdated, and a higher one migrates from it', async () => {
      const room = await deviceOf('ben')(rooms.games)
      expect((await open(room, 'migrated', atVersion(1))).outdated).toBe(true)
      expect((await open(room, 'migrated', atVersion(3))).confirmed.migrations).toEqual([0, 1, 2])
    })

    it('takes the saved actions of an older version that `migrateAction` converts', async () => {
      const options: Options = { ...atVersion(1), migrateAction: (step) => step }
      const game = await open(await deviceOf('ben')(rooms.games), 'saved actions of an older version', options)
      const { rolls, seats, notes } = game.confirmed
      expect([rolls.length, [...seats], game.dropped]).toEqual([4, [['north', 'ben']], []])
      expect(spell(notes)).toEqual(spell([{ z: 1, a: new Set([2n]) }]))
    })

    it('opens from an export', async () => {
      const network = createRepeatingNetwork()
      onTestFinished(() => network.close())
      const room = await network.page().join(rooms.games, { user: 'ben' })
      expect((await room.import(gunzipSync(read('export.bin.gz')), { tickets: true })).skipped).toEqual([])
      // An export has neither the copies nor the saved actions of its browser.
      for (const name of Object.keys(facts.games).filter((name) => !/^saved|copy$/.test(name))) {
        const { state, dropped } = sightOf(room, await open(room, name, games[name]))
        expect(facts.games[name], name).toMatchObject({ state, dropped })
      }
    })
  })

  it('two groups meet: their games merge by the stored history, and tied keys are listed together', async () => {
    const together = await serve()
    const ann = await deviceOf('ann')(rooms.apart, together)
    const ben = await deviceOf('ben')(rooms.apart, together)
    const listed = () => ben.unmerged.current.map(({ kind, key, reason }) => `${kind} ${key} ${reason}`).sort()
    const expected = ['deletion draft conditional', 'key final conditional', 'key reducer/game/ pending']
    await vi.waitFor(() => expect(listed()).toEqual(expected), patiently)
    const game = await open(ben, 'game')
    expect(withoutTimes(sightOf(ben, game))).toEqual(withoutTimes(facts.merged))
    const other = await open(ann, 'game')
    await vi.waitFor(() => expect(spell(other.confirmed)).toEqual(spell(game.confirmed)), patiently)
    const entries = (await ann.store.entries('')).filter(({ key }) => !key.startsWith('reducer/'))
    const values = Object.fromEntries(entries.map(({ key, value }) => [key, value]))
    expect(values).toEqual({ title: 'new', draft: 'old', note: 59 })
  })

  describe('a room whose only voter has forgotten it', () => {
    it('goes on by its tombstone', async () => {
      const together = await serve()
      const ann = await deviceOf('ann')(rooms.forgotten, { ...together, until: 'local' })
      const ben = await deviceOf('ben')(rooms.forgotten, { ...together, create: false, until: 'local' })
      await vi.waitFor(() => expect([ann.status, ben.status]).toEqual(['ready', 'ready']), patiently)
      expect((await ben.store.get('title'))?.value).toBe('of two')
    })
  })
})
