/** Measures rooms of up to the largest size in the simulator, whose counts do not depend on the machine. */
import { membersMax } from '../src/shared/room-size.js'
import { isBefore, type Release } from '../test/released/builds.js'
import { ManyBrowsers } from '../test/scenario/many-browsers.js'
import { beside } from './beside.js'
import { crowdFigures, type Figures } from './crowd-figures.js'
import { importRelease } from './release.js'
import type { Part } from './result.js'

/** How long the idle leader is watched, ms: four of its heartbeats. */
const idleWatched = 10_000
/** A room is idle after this long, ms. Sooner than a real one, since each second of an awake crowd takes long to run. */
const idleAfter = 2_000

export async function benchSimulatedCrowd(sizes: readonly number[] = [10, 25, 50, 100, membersMax]): Promise<Part> {
  const bySize = new Map<number, Figures>()
  const notes: string[] = []
  for (const size of sizes) bySize.set(size, await measure(size, notes))
  return {
    id: 'crowd-simulated',
    title: 'many browsers in the simulator: virtual time, links of about 8 ms, connections in about 120 ms',
    rows: [],
    ...crowdFigures('crowd-simulated', 'simulated browsers', bySize),
    notes,
    problems: [],
  }
}

/** `release`: measured too, by its own simulator, unless it has no crowds. */
export async function benchSimulatedCrowdBeside(release: Release | null): Promise<Part> {
  const part = await benchSimulatedCrowd()
  if (release === null || isBefore(release, '0.3.0')) return part
  const files = ['bench/crowd-simulated.ts']
  const released = await importRelease<{ benchSimulatedCrowd: typeof benchSimulatedCrowd }>(release, files)
  return { ...part, ...beside(part, release, await released.benchSimulatedCrowd()) }
}

async function measure(size: number, notes: string[]): Promise<Figures> {
  const room = new ManyBrowsers(`crowd of ${size}`, { idleAfter })
  const all = await room.costOf(() => room.fill(size - 1))
  await room.rest()
  const join = await room.join()
  const lock = await room.lock()
  const spread = await room.spreadVariable()
  const idle = await room.costOf(() => room.story.pass(idleWatched))
  const [links, leaderLinks] = [room.links, room.linksOf(room.leader)]
  if (size === membersMax) notes.push(await oneTooMany(room))
  return {
    'all-join': all.ms,
    'all-join-links': all.linksOpened,
    join: join.ms,
    'join-bytes': join.bytes / 1_000,
    lock: lock.ms,
    'lock-messages': lock.leaderFrames,
    'idle-messages': (idle.leaderFrames * 1_000) / idleWatched,
    'leader-links': leaderLinks,
    links,
    spread: spread.ms,
    'spread-messages': spread.frames,
  }
}

async function oneTooMany(room: ManyBrowsers): Promise<string> {
  const since = room.story.now
  const answer = await room.story.settle(room.knock().page.room.ready).then(() => 'admitted', String)
  return `peer ${membersMax + 1}, after ${Math.round(room.story.now - since)} ms: ${answer}`
}
