/**
 * Records games of `comity/reducer` as a directory of `comity/node` and as an export, for `reducer.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-reducer.ts VERSION`. It never overwrites a recording.
 */
import { deepStrictEqual, ok } from 'node:assert'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import process from 'node:process'
import { gzipSync } from 'node:zlib'
import { join, type Room } from '../../src/node/index.js'
import { type Replicated, replicate } from '../../src/reducer/index.js'
import { type GameFacts, type Move, roomName, rules, spell, type Table } from './stored-games.js'

type Game = Replicated<Table, Move>

const version = process.argv[2]
if (!/^\d+\.\d+\.\d+$/.test(version ?? ''))
  throw new Error('usage: test/released/record-reducer.ts VERSION, such as 0.4.0')
const folder = new URL(`reducer-${version}/`, import.meta.url)
mkdirSync(folder)

/** Each call gives another author, since it passes another function. */
async function open(room: Room, name: string): Promise<Game> {
  const game = replicate<Table, Move>(room, name, { ...rules, reduce: (...given) => rules.reduce(...given) })
  await game.loaded
  return game
}

async function roll(game: Game, batches: number): Promise<void> {
  for (let i = 0; i < batches; i++) await game.dispatch({ type: 'roll' })
}

/** Two authors ask for one seat and roll. Both predict success, so the store gets an action that the room refuses. */
async function contest(room: Room, name: string, game: Game): Promise<void> {
  const rival = await open(room, name)
  const seat = `seat of ${room.user}`
  const ask = (one: Game, player: string) => [
    one.dispatch({ type: 'sit', seat, player }),
    one.dispatch({ type: 'roll' }),
  ]
  const results = await Promise.allSettled([...ask(game, 'first'), ...ask(rival, 'second')])
  deepStrictEqual(
    results.map(({ status }) => status),
    ['fulfilled', 'fulfilled', 'rejected', 'fulfilled'],
  )
}

function note(game: Game): Promise<void> {
  const kinds = [new Map(Object.entries({ z: 1, a: 2 })), new Set([3, 1, 2]), 2n ** 70n, undefined, null, 'größer 🙂']
  return game.dispatch({ type: 'note', note: { Zoe: 0, Max: kinds, Ada: { long: 1, b: 2 } } })
}

/** What each user does in a game. A checkpoint is due after 64 batches. */
const turns: Record<string, (game: Game, room: Room, name: string) => Promise<void>> = {
  async 'no checkpoint'(game) {
    await Promise.all([note(game), roll(game, 1), roll(game, 1)])
    await roll(game, 1)
  },
  async 'checkpoint and batches'(game, room, name) {
    await roll(game, 24)
    await note(game)
    await contest(room, name, game)
  },
  async 'several parts'(game) {
    await game.dispatch({ type: 'fill', length: 50_000 })
    await roll(game, 22)
  },
  async 'only a checkpoint, 100%/odd name'(game) {
    await roll(game, Math.min(22, 64 - game.confirmed.rolls.length))
  },
}

const directory = mkdtempSync(joinPath(tmpdir(), 'comity-record-'))
const played = new Map<string, unknown>()
for (const user of ['zoe', 'max', 'ada']) {
  const room = await join(roomName, { directory, user })
  for (const [name, turn] of Object.entries(turns)) {
    const game = await open(room, name)
    await turn(game, room, name)
    // Its answer comes after that of a checkpoint, and after the last action of a rival.
    await room.counter('turns').add(1)
    played.set(name, spell(game.confirmed))
  }
  await room.leave()
}

const room = await join(roomName, { directory })
const facts: GameFacts[] = []
for (const [name, state] of played) {
  deepStrictEqual(spell((await open(room, name)).confirmed), state)
  const entries = await room.store.entries(`reducer/${name.replaceAll('%', '%25').replaceAll('/', '%2F')}/`)
  ok(entries.length > 0)
  const count = (kind: RegExp): number => entries.filter(({ key }) => kind.test(key)).length
  facts.push({ name, keys: { batches: count(/\/log\//), parts: count(/\/state\/\d$/) }, state })
}
writeFileSync(new URL('export.bin.gz', folder), gzipSync(await room.export()))
await room.leave()

writeFileSync(new URL('rooms.mdb.gz', folder), gzipSync(readFileSync(joinPath(directory, 'rooms.mdb'))))
writeFileSync(new URL('facts.json', folder), JSON.stringify(facts))
rmSync(directory, { recursive: true })
for (const { name, keys } of facts) console.log(name, keys)
