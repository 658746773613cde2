/** What a reducer costs after 1,000 and after 100,000 actions, how long many dispatches block their page, and what a merge costs. */
import type { Room } from '../src/index.js'
import { createNodeRooms } from '../src/node/rooms.js'
import { type Replicated, type Rules, replicate } from '../src/reducer/index.js'
import { createSignalingServer } from '../src/signaling/index.js'
import { createNetwork } from '../src/testing/index.js'
import type { Part } from './result.js'

type Move = { readonly field: number }
type Board = { readonly moves: number; readonly fields: readonly string[] }
type Game = Replicated<Board, Move>

const rules: Rules<Board, Move> = {
  initial: { moves: 0, fields: Array.from({ length: 64 }, () => '') },
  reduce: ({ moves, fields }, { field }, { user }) => ({
    moves: moves + 1,
    fields: fields.map((owner, i) => (i === field ? user : owner)),
  }),
}

/** The actions that a game has had before it is measured. */
const ages = [1_000, 100_000]
/** The dispatches of one task. */
const bursts = [100, 1_000]
/** The actions that a merge applies again. */
const merges = [100, 1_000]
/** Actions of one write while a game ages: 5,000 writes and about 80 checkpoints for the older one. */
const agingBurst = 20
/** Timed dispatches in each round. Four rounds then include a checkpoint. */
const perRound = 16

/** `rounds`: how often the two games take turns. */
export async function benchReducer(rounds: number): Promise<Part> {
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0 })
  const rooms: Room[] = []
  const enter = async (name: string): Promise<{ room: Room; game: Game }> => {
    const room = await createNodeRooms().join(name, {
      create: true,
      signaling: server.url,
      iceServers: [],
      webrtc: false,
    })
    const game = replicate(room, 'board', rules)
    await game.loaded
    rooms.push(room)
    return { room, game }
  }
  try {
    const games = []
    for (const age of ages) {
      const { game } = await enter(`aged-${age}`)
      for (let done = 0; done < age; done += agingBurst) await burst(game, agingBurst).done
      games.push({ age, game, dispatches: [] as number[], loads: [] as number[] })
    }
    const blocks = bursts.map((count) => ({ count, samples: [] as number[] }))
    const { game: busy } = await enter('bursts')
    for (let round = 0; round < rounds; round++) {
      for (const { game, dispatches } of games) {
        for (let i = 0; i < perRound; i++) dispatches.push(await timed(() => game.dispatch({ field: i })))
      }
      for (const { count, samples } of blocks) {
        const { blocked, done } = burst(busy, count)
        samples.push(await blocked)
        await done
      }
    }
    for (let round = 0; round < rounds; round++) {
      for (const { age, loads } of games) {
        loads.push(await timed(() => enter(`aged-${age}`)))
        await rooms.pop()?.leave()
      }
    }
    const merged = merges.map((count) => ({ count, samples: [] as number[] }))
    for (let round = 0; round < rounds; round++) {
      for (const { count, samples } of merged) samples.push(await timeMerge(count))
    }
    return {
      id: 'reducer',
      title: 'A reducer with a board of 64 fields',
      rows: [
        ...games.map(({ age, dispatches }) => row(`dispatch-${age}`, `a dispatch after ${age} actions`, dispatches)),
        ...games.map(({ age, loads }) => row(`load-${age}`, `a newcomer joins and loads after ${age} actions`, loads)),
        ...blocks.map(({ count, samples }) => row(`burst-${count}`, `${count} dispatches block their page`, samples)),
        ...merged.map(({ count, samples }) => row(`merge-${count}`, `a merge of ${count} actions`, samples)),
      ],
      tables: [],
      notes: [
        'aims: the age of a game changes nothing, and 1000 dispatches or merged actions take at most 12 times as long as 100',
      ],
      problems: [],
    }
  } finally {
    await Promise.all(rooms.map((room) => room.leave()))
    await server.close()
  }
}

/** From the end of a partition until both pages show the `count` actions of each, ms. */
async function timeMerge(count: number): Promise<number> {
  const network = createNetwork()
  const options = { partition: 'continue', continueAfter: 2_000, onWaiting(): void {} } as const
  try {
    const [office, alone] = [await network.page('a').join('r', options), await network.page('b').join('r', options)]
    const games = [office, alone].map((room) => replicate(room, 'board', rules))
    await network.settle()
    network.partition(['b'])
    await network.advance(15_000)
    for (const game of games) await burst(game, count).done
    return await timed(async () => {
      network.heal()
      for (const game of games) for await (const { moves } of game) if (moves === 2 * count) break
    })
  } finally {
    await network.close()
  }
}

/** `blocked`: the time of the calls, and of the microtask that encodes their write, ms. */
function burst(game: Game, count: number): { blocked: Promise<number>; done: Promise<unknown> } {
  const began = performance.now()
  const done = Promise.all(Array.from({ length: count }, (_, i) => game.dispatch({ field: i % 64 })))
  return { blocked: Promise.resolve().then(() => performance.now() - began), done }
}

async function timed(run: () => Promise<unknown>): Promise<number> {
  const began = performance.now()
  await run()
  return performance.now() - began
}

function row(id: string, label: string, samples: number[]): Part['rows'][number] {
  return { id, label, samples }
}
