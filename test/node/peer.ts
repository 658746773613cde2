/** A Node peer for the tests of this folder: `peer.ts TASK ROOM OPTIONS`, with the options as JSON. */
import { writeSync } from 'node:fs'
import process from 'node:process'
import { join, type Room } from '../../src/node/index.js'

const [task = '', name = '', options = '{}'] = process.argv.slice(2)
const say = (value: unknown): number => writeSync(1, `${JSON.stringify(value)}\n`)

/** Says what the room has, then each write that is acknowledged. The padding makes the log compact itself. */
async function write(room: Room): Promise<never> {
  const variable = room.variable<number>('count')
  await variable.loaded
  const found = { key: (await room.store.get<number[]>('count'))?.value[0] ?? 0, variable: variable.current ?? 0 }
  say(found)
  const count = async (what: keyof typeof found, set: (n: number) => Promise<unknown>): Promise<never> => {
    for (let n = found[what] + 1; ; n++) {
      await set(n)
      say({ [what]: n })
    }
  }
  return Promise.race([
    count('key', (n) => room.store.set('count', [n, 'x'.repeat(30_000)])),
    count('variable', (n) => variable.set(n)),
  ])
}

const tasks: Record<string, (room: Room) => Promise<unknown>> = {
  write,
  /** The process has to end by itself afterwards. */
  async visit(room) {
    await room.locks.request('door', () => room.counter('visits').add(1))
    const links = room.members.current.flatMap(({ link }) => link ?? [])
    await room.leave()
    say({ links })
  },
  /** Says its process id and its count of visits, and stays. */
  async stay(room) {
    say({ pid: process.pid, visits: await room.counter('visits').add(1) })
  },
  /** Says the number of its try, and exits at once after `leave()`. */
  async leaveTask(room) {
    say((await room.queue('jobs/').take()).tries)
    await room.leave()
    process.exit()
  },
  async dropTask(room) {
    say((await room.queue('jobs/').take()).tries)
    process.exit()
  },
  /** Writes, leaves when the key `leave` appears, and exits at once. */
  async leave(room) {
    await room.store.set(room.peerId, true)
    say('written')
    await new Promise<void>((resolve) => room.store.observe('leave').subscribe((entry) => entry && resolve()))
    await room.leave()
    process.exit(0)
  },
  async throw(room) {
    void write(room)
    await room.store.set('last', true)
    throw new RangeError('the program has a bug')
  },
}

try {
  await tasks[task]?.(await join(name, JSON.parse(options)))
} catch (error) {
  if (error instanceof RangeError) throw error
  console.error((error as Error).message)
  process.exitCode = 1
}
