/** What open kept rooms cost a server: memory, and CPU time while they are idle. All on loopback. */
import { once } from 'node:events'
import { join as joinPath } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import WebSocket from 'ws'
import { join } from '../src/node/index.js'
import { signalingVersion } from '../src/signaling/protocol.js'
import { startKeeperProcess } from './keeper-process.js'
import type { Part } from './result.js'

const counts = [50, 500]
/** Rooms that are opened before the first look, so that code and libraries are not counted. */
const warmUp = 10
/** Rooms that are opened at once. */
const batch = 10
/** Rooms that are founded at once, before the keeper starts. They share their flushes. */
const foundedAtOnce = 50
/** The wait before idle rooms are watched, ms: a room slows down after 5 s. */
const calmAfter = 8_000

/** `folder` takes the keeper's directory. `seconds`: how long idle rooms are watched. */
export async function benchKeeper(folder: string, seconds: number): Promise<Part> {
  const directory = joinPath(folder, 'kept')
  const found = async (i: number) => (await join(`room ${i}`, { directory, onWaiting: () => {} })).leave()
  for (let first = 0; first < Math.max(...counts); first += foundedAtOnce)
    await Promise.all(Array.from({ length: foundedAtOnce }, (_, i) => found(first + i)))
  const { url, ask, stop } = await startKeeperProcess(directory)
  const rows: string[][] = []
  try {
    let opened = 0
    const openUpTo = async (count: number): Promise<void> => {
      while (opened < count) await Promise.all(Array.from({ length: batch }, () => knock(url, `room ${opened++}`)))
    }
    await openUpTo(warmUp)
    const base = await ask('collect')
    for (const count of counts) {
      await openUpTo(count)
      await sleep(calmAfter)
      const full = await ask('collect')
      await sleep(seconds * 1_000)
      const end = await ask('look')
      const each = (key: 'resident' | 'heap') => ((full[key] - base[key]) / (count - warmUp) / 2 ** 20).toFixed(2)
      const share = (100 * (end.cpu - full.cpu)) / (end.at - full.at)
      rows.push([String(end.openRooms), each('heap'), each('resident'), share.toFixed(1)])
    }
  } finally {
    await stop()
  }
  return {
    id: 'keeper',
    title: 'comity signal --keep: empty rooms that stay open after their pages have left',
    rows: [],
    tables: [{ head: ['open rooms', 'heap, MiB each', 'resident, MiB each', 'idle, % of a core'], rows }],
    notes: ['aims: 0.5 MiB for each room, and 500 idle rooms under 10 % of a core'],
    problems: [],
  }
}

/** Enters the room as a page would, which opens it, and goes away. */
async function knock(url: string, room: string): Promise<void> {
  const socket = new WebSocket(url)
  await once(socket, 'open')
  socket.send(
    JSON.stringify({ type: 'enter', version: signalingVersion, room, peerId: 'visitor', browserId: 'visitor' }),
  )
  await once(socket, 'message')
  socket.close(1000)
}
