/** What a served room costs its server while people join, rest, type and read, beside Hocuspocus with SQLite. */

import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { isBefore, oldestLive, type Release } from '../test/released/builds.js'
import type { KeeperProcess } from './keeper-process.js'
import type { Part } from './result.js'
import { allClosed } from './serving.js'
import { comitySide, hocuspocusSide, type Member, type Side } from './serving-sides.js'
import { sleep } from './waiting.js'

const rooms = Array.from({ length: 20 }, (_, n) => `room ${n}`)
const firstText = 'x'.repeat(1_000)
const keysPerSecond = 5
/** The wait before a room is watched, ms: the 5 s after which it rests, and the time for its direct links. */
const restsAfter = 6_000
/** Typing is watched from this long after its first key, ms, when both servers have begun to write. */
const warmAfter = 2_000
/** A member that lacks the other's text for this long has lost it, ms. A busy machine needs a few seconds. */
const arrivesWithin = 60_000

const labels = {
  typing: 'one member types, CPU ms a second',
  written: 'KB written for a keystroke',
  idle: 'two idle members, CPU ms a second',
  joining: 'until a new room has two members, CPU ms',
  reader: 'one reader, CPU ms a second',
}
type Figure = keyof typeof labels

interface Run {
  readonly side: Side
  readonly server: KeeperProcess
  /** For one room. */
  readonly costs: Partial<Record<Figure, number>>
}

/** Each state is watched for `seconds`. `folder` takes the servers' data, and `release` adds its server, if today's members can share its rooms. */
export async function benchRoomCost(folder: string, seconds: number, release: Release | null): Promise<Part> {
  const data = (): string => mkdtempSync(join(folder, 'room-cost-'))
  const sides = [await hocuspocusSide(folder, data()), comitySide(data(), 'keepers'), comitySide(data())]
  if (release && !isBefore(release, oldestLive)) sides.push(comitySide(data(), 'all', release))
  const runs: Run[] = []
  try {
    for (const side of sides) runs.push({ side, server: await side.start(), costs: {} })
    // This process can run the members of only one Comity server without stalls.
    await Promise.all(runs.slice(0, 2).map((run) => measureMembers(run, seconds)))
    for (const run of runs.slice(2)) await measureMembers(run, seconds)
    await Promise.all(runs.map((run) => measureReaders(run, seconds)))
  } finally {
    for (const { server } of runs) await server.stop()
  }
  const rows = (Object.keys(labels) as Figure[]).map((figure) => {
    const [theirs = Number.NaN, ...ours] = runs.map(({ costs }) => costs[figure] ?? Number.NaN)
    return [
      labels[figure],
      theirs.toFixed(2),
      ...ours.map((cost) => `${cost.toFixed(2)} (${(cost / theirs).toFixed(2)})`),
    ]
  })
  return {
    id: 'room-cost',
    title: `the server's cost of one of ${rooms.length} served rooms, and in brackets its ratio to Hocuspocus with SQLite`,
    rows: [],
    tables: [{ head: ['', ...sides.map(({ name }) => name)], rows }],
    notes: [
      "aims with voters: 'keepers', row by row: ratios of 0.8, 2 and 3, half the time of 0.7.0, and a ratio of 4",
    ],
    problems: [],
  }
}

async function measureMembers({ side, server, costs }: Run, seconds: number): Promise<void> {
  const pairs: [author: Member, other: Member][] = []
  const empty = await server.ask('look')
  for (const room of rooms) {
    const author = await side.enter(server.url, room)
    author.doc.getText().insert(0, firstText)
    const other = await side.enter(server.url, room)
    await whenEqual(author, other)
    pairs.push([author, other])
  }
  costs.joining = ((await server.ask('look')).cpu - empty.cpu) / rooms.length
  await sleep(restsAfter)
  const typed = type(
    pairs.map(([author]) => author),
    seconds + warmAfter / 1_000,
  )
  await sleep(warmAfter)
  const { cpu, written } = await watch(server, seconds)
  costs.typing = cpu
  costs.written = written / keysPerSecond / 1_000
  await typed
  // A page pings its server more often for 20 s after it has used the relay, as for joining. So rest comes after typing.
  await sleep(restsAfter)
  costs.idle = (await watch(server, seconds)).cpu
  for (const [author, other] of pairs) {
    await whenEqual(author, other)
    await other.leave()
    await author.invite()
    await author.leave()
  }
}

async function measureReaders({ side, server, costs }: Run, seconds: number): Promise<void> {
  await allClosed(server)
  const readers: (() => void)[] = []
  for (const room of rooms) readers.push(await side.read(server.url, room))
  await sleep(restsAfter)
  costs.reader = (await watch(server, seconds)).cpu
  for (const leave of readers) leave()
}

/** The authors take turns, so that their keys do not reach the server together. Each key moves a cursor, as in an editor. */
export async function type(authors: readonly Member[], seconds: number): Promise<void> {
  let dueAt = performance.now()
  for (let key = 0; key < seconds * keysPerSecond; key++)
    for (const { doc, awareness } of authors) {
      dueAt += 1_000 / keysPerSecond / authors.length
      if (dueAt > performance.now()) await sleep(dueAt - performance.now())
      const { length } = doc.getText()
      doc.getText().insert(length, 'k')
      awareness.setLocalStateField('cursor', { anchor: length, head: length })
    }
}

/** CPU ms and written bytes, for each room and second. */
async function watch(server: KeeperProcess, seconds: number): Promise<{ cpu: number; written: number }> {
  const before = await server.ask('look')
  await sleep(seconds * 1_000)
  const after = await server.ask('look')
  const roomSeconds = (rooms.length * (after.at - before.at)) / 1_000
  const written = (after.written ?? Number.NaN) - (before.written ?? 0)
  return { cpu: (after.cpu - before.cpu) / roomSeconds, written: written / roomSeconds }
}

export async function whenEqual(author: Member, other: Member): Promise<void> {
  const giveUpAt = performance.now() + arrivesWithin
  while (other.doc.getText().length !== author.doc.getText().length) {
    if (performance.now() > giveUpAt) throw new Error("a member has not got the other member's text")
    await sleep(5)
  }
}
