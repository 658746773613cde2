/** A keeper that serves guests on demand, beside Hocuspocus: the wait for a closed room, and the cost of stored and open ones. */
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import type { KeeperProcess } from './keeper-process.js'
import type { Part, Table } from './result.js'
import { comitySide, hocuspocusSide, type Side } from './serving-sides.js'
import { SlowLine } from './slow-line.js'
import { sleep } from './waiting.js'

const line = { bitsPerSecond: 50e6, roundTrip: 150 }
const letters = { large: 100_000, small: 1_000 }
const stored = { few: 500, many: 5_000 }
const open = { few: 20, many: 200 }
/** The first rounds load and compile code, and are left out. */
const warmUp = 2
/** The clients that work at once. */
const lanes = 8
/** A room is idle this long after its last change, ms. */
const idleAfter = 15_000
/** The time between two looks at a server, ms. */
const lookEvery = 250

const namesOf = (from: number, to: number): string[] => Array.from({ length: to - from }, (_, n) => `room ${from + n}`)

/** The wait for a closed room. `folder` takes the servers' data. */
export async function benchServing(folder: string, rounds: number): Promise<Part> {
  return {
    id: 'serving',
    title: 'keep.serve beside Hocuspocus with SQLite: a guest opens a room',
    rows: [],
    tables: [await measureWaits(await sidesIn(folder), rounds)],
    notes: ["aim: a closed room's text takes at most 1.5 times the time of Hocuspocus"],
    problems: [],
  }
}

/** The cost of stored and open rooms. Each of four states is watched for `seconds`. */
export async function benchServedRooms(folder: string, seconds: number): Promise<Part> {
  const costs = await Promise.all((await sidesIn(folder)).map((side) => measureCosts(side, seconds)))
  return {
    id: 'served-rooms',
    title: 'keep.serve beside Hocuspocus with SQLite: stored and open rooms',
    rows: [],
    tables: [{ head: ['', 'stored rooms', 'open rooms', 'heap, MB', 'idle CPU, ms a second'], rows: costs.flat() }],
    notes: [`aim: ${stored.many} closed rooms take at most 1.2 times the heap and the CPU time of ${stored.few}`],
    problems: [],
  }
}

async function sidesIn(folder: string): Promise<Side[]> {
  const data = mkdtempSync(join(folder, 'serving-'))
  return [comitySide(data), await hocuspocusSide(folder, data)]
}

async function measureWaits(sides: readonly Side[], rounds: number): Promise<Table> {
  const slow = new SlowLine(line)
  const runs = await Promise.all(
    sides.map(async (side) => ({ side, server: await side.start(), times: [] as number[] })),
  )
  try {
    for (const { side, server } of runs) await side.write(server.url, 'large', 'x'.repeat(letters.large))
    for (let round = -warmUp; round < rounds; round++)
      for (const { side, server, times } of runs) {
        for (const run of runs) await allClosed(run.server)
        // A new address, so that no client has a socket from the round before.
        const url = await slow.to(server.url)
        const begin = performance.now()
        const leave = await side.read(url, 'large')
        if (round >= 0) times.push(performance.now() - begin)
        leave()
      }
  } finally {
    slow.close()
    for (const { server } of runs) await server.stop()
  }
  const medians = runs.map(({ times }) => times.sort((a, b) => a - b)[times.length >> 1] ?? 0)
  return {
    head: ["a closed room's text", 'least, ms', 'p50, ms', 'p50 / Hocuspocus'],
    rows: runs.map(({ side, times }, n) => {
      const median = medians[n] ?? 0
      return [side.name, Math.min(...times).toFixed(0), median.toFixed(0), (median / (medians.at(-1) ?? 1)).toFixed(2)]
    }),
  }
}

async function measureCosts(side: Side, seconds: number): Promise<string[][]> {
  const rows: string[][] = []
  const watch = async (server: KeeperProcess, rooms: number): Promise<void> => {
    await sleep(idleAfter)
    const before = await server.ask('look')
    await sleep(seconds * 1_000)
    const after = await server.ask('look')
    const { heap, openRooms } = await server.ask('collect')
    const cpu = ((after.cpu - before.cpu) / (after.at - before.at)) * 1_000
    rows.push([side.name, String(rooms), String(openRooms), (heap / 1e6).toFixed(1), cpu.toFixed(2)])
  }
  const watchClosed = async (server: KeeperProcess, rooms: number): Promise<void> => {
    const leave = await side.read(server.url, 'room 0')
    leave()
    await allClosed(server)
    await watch(server, rooms)
  }
  await withServer(side, async (server) => {
    await inLanes(namesOf(0, open.many), (name) => side.write(server.url, name, 'x'.repeat(letters.small)))
    await allClosed(server)
  })
  await side.copy(namesOf(open.many, stored.few))
  await withServer(side, (server) => watchClosed(server, stored.few))
  await side.copy(namesOf(stored.few, stored.many))
  await withServer(side, async (server) => {
    await watchClosed(server, stored.many)
    const readers: (() => void)[] = []
    for (const count of [open.few, open.many]) {
      await inLanes(namesOf(readers.length, count), async (name) => readers.push(await side.read(server.url, name)))
      await watch(server, stored.many)
    }
    for (const leave of readers) leave()
  })
  return rows
}

async function withServer(side: Side, use: (server: KeeperProcess) => Promise<void>): Promise<void> {
  const server = await side.start()
  await use(server).finally(() => server.stop())
}

async function inLanes(names: readonly string[], work: (name: string) => Promise<unknown>): Promise<void> {
  const queue = names.values()
  const lane = async (): Promise<void> => {
    for (const name of queue) await work(name)
  }
  await Promise.all(Array.from({ length: lanes }, lane))
}

export async function allClosed(server: KeeperProcess): Promise<void> {
  for (let isOpen = true; isOpen; await sleep(lookEvery)) {
    const { openRooms, openDocuments } = await server.ask('look')
    isOpen = openRooms + openDocuments > 0
  }
}
