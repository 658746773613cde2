/**
 * Measures a channel beside a bare data channel between the same two pages, and `comity/yjs` beside
 * `y-webrtc`. They alternate in short runs, so that a changing load affects all alike.
 */
import type { LineName, Means } from './page/protocol.js'
import type { Place } from './place.js'
import type { Part, Row } from './result.js'
import { median } from './samples.js'
import type { Tab } from './tab.js'
import { openSharing } from './variables.js'
import { until } from './waiting.js'
import { connectProbes } from './yardstick.js'

const blocks = 6
/** Pauses before each sample, ms: none, and about the time between two keys of a fast typist. */
const rests = [0, 50] as const
/** The bytes of one measurement of throughput: enough for every window to open. */
const pumpBytes = 16 * 1024 * 1024
/** The aims, as multiples of the bare data channel's latency and throughput. */
const latencyAim = 1.3
const throughputAim = 0.8

/** Each subject, and what it is compared with. */
const pairs = [
  { own: 'channel', other: 'bare', timesLimit: latencyAim },
  { own: 'provider', other: 'yjs', timesLimit: 1 },
] as const
const labels: Record<Exclude<Means, 'variables'>, string> = {
  bare: 'bare data channel: send to heard',
  workers: 'bare data channel through two workers',
  channel: 'channel: send to heard',
  yjs: 'y-webrtc: edit to seen',
  provider: 'comity/yjs: edit to seen',
}

/** Needs a place of several browsers, since the tabs of one have no data channel. */
export async function benchChannel(place: Place, count: number): Promise<Partial<Part>> {
  const { room, close } = await openSharing(place)
  try {
    const [asks, answers] = room.tabs
    if (!asks || !answers) throw new Error('an empty room')
    await asks.call('negotiateBare', await answers.call('negotiateBare', await asks.call('negotiateBare', null)))
    await connectProbes(place, [asks, 0], [answers, 1])
    for (const tab of room.tabs) await tab.call('openProvider')
    for (const tab of [asks, answers]) await tab.call('openChannel')
    await until('streams in both directions', async () => {
      const counts = await Promise.all([asks, answers].map((tab) => tab.call('openChannel')))
      return counts.every((peers) => peers === 1) || null
    })
    return { rows: await latencies(asks, answers, count), ...(await throughputs(asks)) }
  } finally {
    await close()
  }
}

async function latencies(asks: Tab, answers: Tab, count: number): Promise<Row[]> {
  const all = ['workers' as const, ...pairs.flatMap(({ own, other }) => [other, own])]
  for (const means of all) {
    await answers.call('answerSets', means)
    // Not counted: links are made, code is compiled.
    await asks.call('askBySet', means, 200, 0)
  }
  const samples = new Map<string, number[]>()
  const samplesOf = (means: Means, rest: number) => samples.get(`${means} ${rest}`) ?? []
  for (let block = 0; block < blocks; block += 1)
    for (const rest of rests)
      for (const means of all) {
        const more = await asks.call('askBySet', means, Math.ceil(count / blocks), rest)
        samples.set(`${means} ${rest}`, [...samplesOf(means, rest), ...more])
      }
  const rowOf = (means: keyof typeof labels, rest: number): Row => ({
    id: `line-${means}-${rest}`,
    label: labels[means] + (rest > 0 ? ` after ${rest} ms of rest` : ''),
    samples: samplesOf(means, rest),
  })
  const compared = pairs.flatMap(({ own, other, timesLimit }) =>
    rests.flatMap((rest) => [
      rowOf(other, rest),
      {
        ...rowOf(own, rest),
        limit: { formula: 'the row above', ms: median(samplesOf(other, rest)) },
        aim: { timesLimit },
      },
    ]),
  )
  return [...rests.map((rest) => rowOf('workers', rest)), ...compared]
}

async function throughputs(sender: Tab): Promise<Pick<Part, 'tables'>> {
  const rates: Record<LineName, number[]> = { bare: [], channel: [] }
  for (let block = 0; block < blocks; block += 1)
    for (const line of ['bare', 'channel'] as const)
      rates[line].push(pumpBytes / 1_000 / (await sender.call('pump', line, pumpBytes)))
  const [bare, channel] = [median(rates.bare), median(rates.channel)]
  const ratio = channel / bare
  const verdict = ratio >= throughputAim ? 'ok' : 'MISS'
  const row = ['MB/s, p50', bare.toFixed(1), channel.toFixed(1), ratio.toFixed(2), `>= ${throughputAim}`, verdict]
  return { tables: [{ head: ['throughput', 'bare data channel', 'channel', 'ratio', 'aim', ''], rows: [row] }] }
}
