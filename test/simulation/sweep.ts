/** `npm run sweep`: each story of `goodbyes.ts` at each instant, and the instants at which the room is stuck. */
import process from 'node:process'
import { readOptions } from '../../scripts/command-line.js'
import { allGoodbyes, describeGoodbye, goesOn, instantsOf, latencies, mayStop } from './goodbyes.js'

const usage = `npm run sweep                                      all stories at each 10 ms
npm run sweep -- --only 'close during join'        the stories whose names match this regular expression
npm run sweep -- --latency 80                      browsers 80 ms apart instead of 40, at each 20 ms
npm run sweep -- --every 7                         each seventh instant
npm run sweep -- --only '^2 browsers, leader: close during join' --at 250    one run, with everything that happens in it`

const { values } = readOptions({
  usage,
  options: {
    only: { type: 'string', default: '' },
    every: { type: 'string', default: '1' },
    at: { type: 'string' },
    latency: { type: 'string', default: String(latencies[0]) },
  },
  numbers: ['every', 'at', 'latency'],
})
const totals = new Map<string, { runs: number; stuck: number }>()
const latency = Number(values.latency)
const stories = allGoodbyes(latency).filter((goodbye) => new RegExp(values.only).test(describeGoodbye(goodbye)))
for (const [number, goodbye] of stories.entries()) {
  const name = describeGoodbye(goodbye)
  const sample = instantsOf(latency).filter((_, i) => (i + number) % Number(values.every) === 0)
  const tried = values.at === undefined ? sample : [Number(values.at)]
  const stuck: number[] = []
  for (const at of tried) {
    try {
      if (!(await goesOn(goodbye, at, values.at === undefined ? undefined : console.log))) stuck.push(at)
    } catch (error) {
      console.log(`FAILED ${name} at ${at}: ${String(error).split('\n')[0]}`)
      process.exitCode = 1
    }
  }
  if (stuck.length > 0) console.log(`${name}: stuck at ${stuck.length} of ${tried.length} instants: ${stuck.join(' ')}`)
  if (stuck.some((at) => !mayStop(goodbye, at))) {
    console.log(`FAILED ${name}: the docs promise that the room goes on`)
    process.exitCode = 1
  }
  const kind = `${goodbye.how} during ${goodbye.during}`
  const total = totals.get(kind) ?? { runs: 0, stuck: 0 }
  totals.set(kind, { runs: total.runs + tried.length, stuck: total.stuck + stuck.length })
}
console.table(Object.fromEntries(totals))
