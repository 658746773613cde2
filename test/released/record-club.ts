/**
 * Records what partitions, deploys and `forget()` leave in the directories of two Node peers, for `club.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-club.ts VERSION`. It never overwrites a recording.
 */
import { deepStrictEqual, ok } from 'node:assert'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'
import { forget, join, type NodeJoinOptions, type Room } from '../../src/node/index.js'
import { replicate } from '../../src/reducer/index.js'
import { createSignalingServer } from '../../src/signaling/index.js'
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
  type Step,
  sightOf,
  type User,
  users,
  withOnline,
} from './stored-club.js'

const version = process.argv[2]
if (!/^\d+\.\d+\.\d+$/.test(version ?? ''))
  throw new Error('usage: test/released/record-club.ts VERSION, such as 0.5.0')
const folder = new URL(`club-${version}/`, import.meta.url)
mkdirSync(folder)

const home = mkdtempSync(joinPath(tmpdir(), 'comity-record-'))
const server = await createSignalingServer({ port: 0, host: '127.0.0.1' })
const together = { signaling: server.url, webrtc: false }
const alone = { partition: 'continue', continueAfter: 2_000 } as const
const roll: Step = { type: 'roll' }
const sit = (player: string): Step => ({ type: 'sit', seat: 'north', player })

function enter(name: string, user: User, options: NodeJoinOptions = {}): Promise<Room> {
  // With few entries between snapshots, the ties of a transaction leave the log and are stored by themselves.
  return join(name, { directory: joinPath(home, user), user, limits: { snapshotEvery: 20 }, ...options })
}

async function until(what: string, isTrue: () => boolean | Promise<boolean>): Promise<void> {
  for (const end = Date.now() + 60_000; !(await isTrue()); await sleep(20)) ok(Date.now() < end, what)
}

/** Ann and Ben, once both have a vote in one history. */
async function meet(name: string): Promise<[Room, Room]> {
  const ann = await enter(name, 'ann', together)
  const both: [Room, Room] = [ann, await enter(name, 'ben', together)]
  const seesBoth = ({ members }: Room) => members.current.filter((one) => one.role === 'voter' && one.connected).length
  await until('two voters', () => both.every((room) => room.status === 'ready' && seesBoth(room) === 2))
  return both
}

async function open(room: Room, name: string, options: Options = {}): Promise<Game> {
  const game = replicate(room, name, { ...clubRules, onError() {}, ...options })
  await game.loaded
  return game
}

/** Each step is a batch. */
async function play(room: Room, name: string, steps: readonly Step[], options: Options = {}): Promise<Game> {
  const game = await open(room, name, options)
  for (const step of steps) await game.dispatch(step)
  return game
}

async function keysOf(room: Room, name: string): Promise<string[]> {
  return (await room.store.entries(`reducer/${name}/`)).map(({ key }) => key.slice(`reducer/${name}/`.length))
}

/** Plays more actions than fit beside the state, and waits for the checkpoint. */
async function playLong(room: Room, name: string, rolls: number): Promise<void> {
  const game = await open(room, name)
  const note: Step = { type: 'note', note: 'long '.repeat(1_000) }
  await Promise.all([note, ...Array<Step>(rolls).fill(roll)].map((step) => game.dispatch(step)))
  await until('a checkpoint', async () => !(await keysOf(room, name)).some((key) => key.startsWith('log/')))
  ok((await keysOf(room, name)).includes('past/0'))
}

async function recordMerge(): Promise<void> {
  const shared = ['dropped in a merge', 'pending copy', 'listed copy']
  let [ann, ben] = await meet(rooms.games)
  for (const name of shared) await play(ann, name, [roll])
  const online = await open(ann, 'online', withOnline)
  await until('both online', () => online.confirmed.online.at(-1)?.length === 2)
  await play(ben, 'online', [roll], withOnline)
  await ben.leave()
  await until('ben gone', () => online.confirmed.online.at(-1)?.length === 1)
  for (const name of shared) await play(ann, name, [sit('ann'), roll, roll, roll])
  await (await open(ann, 'listed copy')).delete()
  await ann.leave()

  ben = await enter(rooms.games, 'ben', alone)
  for (const name of shared) await play(ben, name, [roll, sit('ben'), roll])
  await ben.leave()

  ;[ann, ben] = await meet(rooms.games)
  await until('three copies', () => shared.every((name) => ben.unmerged.current.some(({ key }) => key.includes(name))))
  for (const name of ['dropped in a merge', 'listed copy']) {
    const game = await open(ben, name)
    await until(name, () => isAtRest(ben, name, game))
  }
  await ann.leave()
  await ben.leave()
}

/** Resolves with what `localStorage` has if the page crashes right after each of these dispatches. */
async function recordSaved(): Promise<Map<string, string>> {
  const [stored, left] = [new Map<string, string>(), new Map<string, string>()]
  const ben = await enter(rooms.games, 'ben')
  giveStorage(ben, stored)
  const dispatch = (game: Game, steps: readonly Step[]): Promise<unknown> => {
    const ends = steps.map((step) => game.dispatch(step))
    for (const [key, text] of stored) left.set(key, text)
    return Promise.allSettled(ends)
  }
  for (const name of Object.keys(games).filter((name) => name.startsWith('saved'))) {
    const hasBegun = !name.endsWith('begun')
    const game = await play(ben, name, hasBegun ? [roll] : [])
    // The room has this one, so it must not go in again.
    if (hasBegun) await dispatch(game, [roll])
    const ended = dispatch(game, [roll, sit('ben'), { type: 'note', note: { z: 1, a: new Set([2n]) } }, roll])
    game.close()
    await ended
  }
  await ben.leave()
  const ann = await enter(rooms.games, 'ben', { user: 'ann' })
  await play(ann, 'saved actions', [sit('ann')])
  await ann.leave()
  return left
}

async function recordAlone(): Promise<Uint8Array> {
  const ben = await enter(rooms.games, 'ben')
  for (const version of [0, 1, 2]) (await play(ben, 'migrated', [roll, roll], atVersion(version))).close()
  for (const name of ['deleted', 'deleted and restarted']) await (await play(ben, name, [sit('old'), roll])).delete()
  await play(ben, 'deleted and restarted', [roll, sit('new')])
  const name = 'checkpoint with history, and batches'
  await playLong(ben, name, 20)
  await play(ben, name, [roll, sit('ben'), roll])
  const exported = await ben.export()
  deepStrictEqual((await keysOf(ben, name)).filter((key) => key.startsWith('log/')).length, 3)
  await ben.leave()
  return exported
}

async function recordApart(): Promise<void> {
  let [ann, ben] = await meet(rooms.apart)
  for (const key of ['title', 'draft']) await ann.store.set(key, 'old')
  await play(ann, 'game', [roll])
  await play(ben, 'game', [roll])
  await ben.leave()
  await ann.store.set('title', 'new')
  await play(ann, 'game', [sit('ann')])
  await playLong(ann, 'game', 12)
  await ann.leave()

  ben = await enter(rooms.apart, 'ben', alone)
  await ben.store.transact({ then: [{ delete: 'draft' }, { set: 'final', value: 'moved' }] })
  await ben.store.set('final', 'edited')
  for (let i = 0; i < 60; i++) await ben.store.set('note', i)
  await play(ben, 'game', [sit('ben')])
  await playLong(ben, 'game', 5)
  await play(ben, 'game', [roll])
  await ben.leave()
}

async function recordForgotten(): Promise<void> {
  const [ann, ben] = await meet(rooms.forgotten)
  await ann.store.set('title', 'of two')
  await ann.leave()
  await ben.store.set('title', 'alone')
  await ben.leave()
  await forget(rooms.forgotten, { directory: joinPath(home, 'ben'), acceptDataLoss: true })
}

/** Opens the recording as `club.test.ts` does. */
async function readFacts(saved: ReadonlyMap<string, string>): Promise<ClubFacts> {
  const ben = await enter(rooms.games, 'ben')
  giveStorage(ben, new Map(saved))
  await ben.unmerged.loaded
  const seen: Record<string, ClubFacts['games'][string]> = {}
  for (const [name, options] of Object.entries(games)) {
    const game = await open(ben, name, options)
    await until(name, () => isAtRest(ben, name, game))
    const sight = sightOf(ben, game)
    await game.dispatch(roll)
    seen[name] = { ...sight, next: game.confirmed.rolls.at(-1)?.dice ?? [] }
  }
  await ben.leave()
  const both = await meet(rooms.apart)
  await until('a copy', () => both[1].unmerged.current.some(({ key }) => key === 'reducer/game/'))
  const game = await open(both[1], 'game')
  await until('the merge', () => isAtRest(both[1], 'game', game))
  const merged = sightOf(both[1], game)
  for (const room of both) await room.leave()
  return { games: seen, merged, saved: Object.fromEntries(saved) }
}

await recordMerge()
const saved = await recordSaved()
writeFileSync(new URL('export.bin.gz', folder), gzipSync(await recordAlone()))
await recordApart()
await recordForgotten()
for (const user of users)
  writeFileSync(new URL(`${user}.mdb.gz`, folder), gzipSync(readFileSync(joinPath(home, user, 'rooms.mdb'))))
writeFileSync(new URL('facts.json', folder), JSON.stringify(await readFacts(saved)))
await server.close()
rmSync(home, { recursive: true })
