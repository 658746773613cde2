/** What open kept rooms cost a server: memory, and CPU time while they are idle. All on loopback. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join as joinPath } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { root } from '../scripts/tree.js'
import { join } from '../src/node/index.js'
import type { Usage } from './keeper-server.js'
import type { Part } from './result.js'

const counts = [50, 500]
/** Rooms that are founded before the first look, so that code and libraries are not counted. */
const warmUp = 10
/** Rooms that are founded at once. */
const batch = 10
/** The wait before idle rooms are watched, ms: a room slows down after 5 s. */
const calmAfter = 8_000

/** `folder` takes the keeper's directory. `seconds`: how long idle rooms are watched. */
export async function benchKeeper(folder: string, seconds: number): Promise<Part> {
  const args = [joinPath(root, 'bench/keeper-server.ts'), joinPath(folder, 'kept')]
  const child = fork(joinPath(root, 'scripts/run.mjs'), args, { execArgv: ['--expose-gc'] })
  const exited = once(child, 'exit')
  const next = async (): Promise<Usage> => {
    const usage = await Promise.race([once(child, 'message'), exited.then(() => null)])
    if (!usage) throw new Error('the keeper has ended')
    return usage[0]
  }
  const ask = (message: 'collect' | 'look'): Promise<Usage> => {
    child.send(message)
    return next()
  }
  const rows: string[][] = []
  try {
    const { url } = await next()
    let founded = 0
    const foundUpTo = async (count: number): Promise<void> => {
      const found = async () => (await join(`room ${founded++}`, { signaling: url, webrtc: false })).leave()
      while (founded < count) await Promise.all(Array.from({ length: batch }, found))
    }
    await foundUpTo(warmUp)
    const base = await ask('collect')
    for (const count of counts) {
      await foundUpTo(count)
      await sleep(calmAfter)
      const full = await ask('collect')
      await sleep(seconds * 1_000)
      const end = await ask('look')
      const each = (key: 'resident' | 'heap') => ((full[key] - base[key]) / (count - warmUp) / 2 ** 20).toFixed(2)
      const share = (100 * (end.cpu - full.cpu)) / (end.at - full.at)
      rows.push([String(end.openRooms), each('heap'), each('resident'), share.toFixed(1)])
    }
  } finally {
    child.kill()
    await exited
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
