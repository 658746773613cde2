/** What a secret costs: `join` and locks in private and in open rooms, in turns. */
import { createSecret } from '../src/index.js'
import type { Place } from './place.js'
import type { Part, Row } from './result.js'
import { BenchRoom } from './room.js'
import { median } from './samples.js'

/** The locks of each room: those that warm its code up, and those that are timed. */
const locks = { warmUp: 50, timed: 100 }
const labels = { founding: 'join, founding', third: 'join, third tab', lock: 'acquire + release, follower' }

type Samples = Record<keyof typeof labels, number[]>

export async function benchSecret(place: Place, rounds: number): Promise<Pick<Part, 'rows'>> {
  const open: Samples = { founding: [], third: [], lock: [] }
  const closed: Samples = { founding: [], third: [], lock: [] }
  for (let round = 0; round < rounds; round += 1) {
    const order = round % 2 === 0 ? [open, closed] : [closed, open]
    for (const samples of order) await measure(place, samples === closed, samples)
  }
  const rows = (['founding', 'third', 'lock'] as const).flatMap((id): Row[] => [
    { id: `open-${id}`, label: `${labels[id]}, open room`, samples: open[id] },
    {
      id: `secret-${id}`,
      label: `${labels[id]}, with a secret`,
      samples: closed[id],
      limit: { formula: 'open room', ms: median(open[id]) },
      aim: { timesLimit: 1.05 },
    },
  ])
  return { rows }
}

async function measure(place: Place, isPrivate: boolean, samples: Samples): Promise<void> {
  const room = new BenchRoom(place)
  if (isPrivate) room.secret = await createSecret(room.name)
  try {
    samples.founding.push((await room.join()).joinMs)
    await room.join()
    samples.third.push((await room.join()).joinMs)
    const [follower] = (await room.whole()).followers
    await follower.call('acquireAndRelease', locks.warmUp)
    const { acquire, release } = await follower.call('acquireAndRelease', locks.timed)
    samples.lock.push(...acquire.map((ms, i) => ms + (release[i] ?? 0)))
  } finally {
    await room.close()
  }
}
