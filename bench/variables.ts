/**
 * Measures the time from a `set` in one page until another page sees the value, for variables, for
 * Yjs over `y-webrtc`, and for a bare message between workers. They alternate in short runs, so
 * that a changing load affects all alike.
 */
import type { Means, Traffic } from './page/protocol.js'
import type { Place } from './place.js'
import type { Limit, Part, Row } from './result.js'
import { BenchRoom } from './room.js'
import { median } from './samples.js'
import { connectProbes } from './yardstick.js'
import { openYjsSignaling } from './yjs-signaling.js'

const blocks = 6
const names = { variables: 'variable', yjs: 'y-webrtc' } as const
const kinds = ['variables', 'yjs'] as const
/** Pauses before each sample, ms: none, and about the time between two keys of a fast typist. */
const rests = [0, 50] as const

/** A room of three tabs that share a Yjs document too. */
export async function openSharing(place: Place): Promise<{ readonly room: BenchRoom; close(): Promise<void> }> {
  // Tabs of one browser need no server to find each other.
  const signaling = place.id === 'one-browser' ? null : await openYjsSignaling()
  const room = await BenchRoom.open(place)
  const close = async () => {
    await room.close()
    await signaling?.close()
  }
  try {
    const name = crypto.randomUUID()
    for (const tab of room.tabs) await tab.call('openYjs', name, signaling ? [signaling.url] : [])
  } catch (error) {
    await close()
    throw error
  }
  return { room, close }
}

export async function benchVariables(place: Place, count: number): Promise<Pick<Part, 'rows' | 'notes'>> {
  const { room, close } = await openSharing(place)
  try {
    const samples = await measure(place, room, count)
    const medianOf = (what: Measured, rest: number) => median(samples.get(`${what} ${rest}`) ?? [])
    const times = rests.map((rest) => (medianOf('variables', rest) / medianOf('yjs', rest)).toFixed(2))
    return {
      rows: [...rests.flatMap((rest) => rowsOf(samples, rest)), ...(await savingRows(room, count))],
      notes: [
        `a variable takes ${times.join(' and, after a rest, ')} times as long as y-webrtc`,
        ...(place.id === 'one-browser' ? [] : await traffic(room)),
      ],
    }
  } finally {
    await close()
  }
}

type Measured = Means | 'message'
/** Samples by their subject and the pause before them. */
type Samples = ReadonlyMap<`${Measured} ${number}`, readonly number[]>

async function measure(place: Place, { tabs }: BenchRoom, count: number): Promise<Samples> {
  const [asks, answers] = tabs
  if (!asks || !answers) throw new Error('an empty room')
  await connectProbes(place, [asks, 0], [answers, 1])
  for (const means of kinds) {
    await answers.call('answerSets', means)
    // Not counted: links are made, code is compiled.
    await asks.call('askBySet', means, 50, 0)
  }
  const samples = new Map<`${Measured} ${number}`, number[]>()
  const add = (what: Measured, rest: number, more: readonly number[]) =>
    samples.set(`${what} ${rest}`, [...(samples.get(`${what} ${rest}`) ?? []), ...more])
  const each = Math.ceil(count / blocks)
  for (let block = 0; block < blocks; block += 1)
    for (const rest of rests) {
      const trips = await asks.call('roundTrips', 1, each, rest)
      const messages = trips.map((trip) => trip / 2)
      add('message', rest, messages)
      for (const means of kinds) add(means, rest, await asks.call('askBySet', means, each, rest))
    }
  return samples
}

function rowsOf(all: Samples, rest: number): Row[] {
  const after = rest > 0 ? ` after ${rest} ms of rest` : ''
  const samples = (what: Measured) => all.get(`${what} ${rest}`) ?? []
  const limit: Limit = { formula: '1 message', ms: median(samples('message')) }
  // The aim is to be no slower than Yjs.
  const aim = { belowMs: Math.round(median(samples('yjs')) * 100) / 100 }
  return [
    { id: `message-${rest}`, label: `machine: a message, worker to worker${after}`, samples: samples('message') },
    { id: `yjs-${rest}`, label: `y-webrtc: set to seen${after}`, samples: samples('yjs'), limit },
    { id: `variable-${rest}`, label: `variable: set to seen${after}`, samples: samples('variables'), limit, aim },
  ]
}

/** What the flush of `durability: 'strict'` costs. */
async function savingRows({ tabs: [tab] }: BenchRoom, count: number): Promise<Row[]> {
  if (!tab) throw new Error('an empty room')
  const rows: Row[] = []
  for (const durability of ['strict', 'relaxed'] as const) {
    const { set, flush } = await tab.call('timeSaves', durability, count)
    rows.push(
      { id: `saved-${durability}`, label: `variable: set to saved, ${durability}`, samples: set },
      { id: `flushed-${durability}`, label: `comity/yjs: edit to saved, ${durability}`, samples: flush },
    )
  }
  return rows
}

/** What an update of a short text costs on all links of the room. */
async function traffic(room: BenchRoom): Promise<string[]> {
  const sets = 200
  const notes: string[] = []
  for (const means of kinds) {
    const before = await sent(room, means)
    await room.tabs[0]?.call('askBySet', means, sets / 2, 0)
    const after = await sent(room, means)
    const per = (key: keyof Traffic) => (after[key] - before[key]) / sets
    notes.push(
      `an update of a short text by ${names[means]}, from a page to two others: ${per('messages').toFixed(1)} messages with ${per('bytes').toFixed(0)} bytes`,
    )
  }
  return notes
}

async function sent({ tabs }: BenchRoom, means: Means): Promise<Traffic> {
  const all = await Promise.all(
    tabs.map(async (tab): Promise<Traffic> => {
      if (means === 'yjs') return tab.call('yjsTraffic')
      const { framesSent, frameBytes } = await tab.call('state')
      return { messages: framesSent, bytes: frameBytes }
    }),
  )
  const sum = (key: keyof Traffic) => all.reduce((total, one) => total + one[key], 0)
  return { messages: sum('messages'), bytes: sum('bytes') }
}
