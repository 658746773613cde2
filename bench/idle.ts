/**
 * Measures messages, bytes and CPU time of a room where nothing happens: while pages hold or wait, when it is idle, and
 * before its pages join. Uses plain browsers, which throttle background tabs.
 */
import { cpuSeconds } from './cpu.js'
import type { ClaimKind, PageState } from './page/protocol.js'
import type { Place } from './place.js'
import type { Part } from './result.js'
import { BenchRoom } from './room.js'
import { clock, sleep, until } from './waiting.js'

const size = 3
/** The aim for the messages per second of an idle room: two for each peer (M6). */
const idleMessagesMax = 2 * size
/** The aims while pages hold or wait: messages per second of the room, and CPU time as a multiple of the idle room's. */
const claimedMax = { messages: 12, timesIdle: 1.5 } as const
/** The wait after a change, ms, the same for every version. A room becomes idle 5 s after the last request, and needs a round to agree. */
const settlesIn = 8_000

/** The claims of the first and the second follower. */
const situations: Readonly<Record<string, readonly [ClaimKind, ClaimKind?]>> = {
  'a lock is held': ['lock'],
  'a leadership is held': ['leadership'],
  'a page waits in take()': ['wait for task'],
  'a lock is held, a page waits for it': ['lock', 'wait for lock'],
}

/** Rates of the whole room, per second. */
interface Watched {
  /** CPU time of all processes of all browsers, ms. */
  readonly cpu: number
  readonly frames: number
  readonly bytes: number
}

export async function benchIdle(place: Place, seconds: number): Promise<Pick<Part, 'tables' | 'notes'>> {
  const room = new BenchRoom(place)
  try {
    for (let i = 0; i < size; i += 1) await room.openPage()
    await settle(place)
    const empty = await watch(place, null, seconds)
    await room.joinAll()
    const claimed = new Map<string, Watched>()
    for (const [label, [first, second]] of Object.entries(situations)) {
      const { followers } = await room.whole()
      await followers[0].call('claim', first)
      if (second) await followers[1].call('claim', second)
      await sleep(settlesIn)
      claimed.set(label, await watch(place, room, seconds))
      if (second) await followers[1].call('endClaim')
      await followers[0].call('endClaim')
    }
    // Last, so that the work of starting does not raise the figure that the others are divided by.
    await sleep(settlesIn)
    return report(empty, await watch(place, room, seconds), claimed, seconds)
  } finally {
    await room.close()
  }
}

/** Waits until the browsers have finished starting: two samples of their CPU use agree. */
async function settle(place: Place): Promise<void> {
  let before = Number.NaN
  await until(
    'browsers at rest',
    async () => {
      const begun = await cpuSeconds(place)
      await sleep(1_000)
      const took = (await cpuSeconds(place)) - begun
      const isCalm = Math.abs(took - before) < 0.05
      before = took
      return isCalm ? true : null
    },
    30_000,
  )
}

async function watch(place: Place, room: BenchRoom | null, seconds: number): Promise<Watched> {
  const states = async () => (room ? room.states() : [])
  // Reading the metrics is work for the pages, so it lies outside the CPU time.
  const [before, cpuBefore, begun] = [await states(), await cpuSeconds(place), clock()]
  await sleep(seconds * 1_000)
  const [cpuAfter, ended, after] = [await cpuSeconds(place), clock(), await states()]
  const perSecond = (amount: number): number => (amount * 1_000) / (ended - begun)
  return {
    cpu: perSecond((cpuAfter - cpuBefore) * 1_000),
    frames: perSecond(sum(after, 'framesSent') - sum(before, 'framesSent')),
    bytes: perSecond(sum(after, 'frameBytes') - sum(before, 'frameBytes')),
  }
}

function sum(states: readonly PageState[], key: 'framesSent' | 'frameBytes'): number {
  return states.reduce((total, state) => total + state[key], 0)
}

function report(
  empty: Watched,
  idle: Watched,
  claimed: ReadonlyMap<string, Watched>,
  seconds: number,
): Pick<Part, 'tables' | 'notes'> {
  const verdict = (isMet: boolean): string => (isMet ? 'ok' : 'MISS')
  const figures = ({ frames, bytes, cpu }: Watched): string[] => [
    frames.toFixed(1),
    bytes.toFixed(0),
    cpu.toFixed(1),
    (cpu / idle.cpu).toFixed(2),
  ]
  const rows = [
    ['pages that have not joined', ...figures(empty), '', ''],
    ['idle', ...figures(idle), `<= ${idleMessagesMax} ${verdict(idle.frames <= idleMessagesMax)}`, ''],
    ...[...claimed].map(([label, watched]) => [
      label,
      ...figures(watched),
      `<= ${claimedMax.messages} ${verdict(watched.frames <= claimedMax.messages)}`,
      `<= ${claimedMax.timesIdle} ${verdict(watched.cpu <= claimedMax.timesIdle * idle.cpu)}`,
    ]),
  ]
  const head = ['the whole room', 'messages/s', 'bytes/s', 'CPU ms/s', 'CPU / idle', 'aim: messages', 'aim: CPU / idle']
  return {
    tables: [{ head, rows }],
    notes: [
      `each for ${seconds} s, from ${settlesIn / 1_000} s after the last change; CPU is of all processes of the browsers`,
    ],
  }
}
