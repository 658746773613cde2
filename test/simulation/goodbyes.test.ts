/** A sample of the sweeps: a fifth of the stories in CI, and each at a few instants in `test:all`. `npm run sweep` has all. */
import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../thorough.js'
import { allGoodbyes, describeGoodbye, goesOn, instantsOf, latencies, mayStop } from './goodbyes.js'

describe.each(isThorough ? latencies : [latencies[0]])('%i ms apart', (latency) => {
  const instants = instantsOf(latency)
  /** A prime, so that the stories take turns through all instants. */
  const every = isThorough && latency === latencies[0] ? 31 : instants.length

  const stories = allGoodbyes(latency).map((goodbye, number) => [describeGoodbye(goodbye), goodbye, number] as const)

  it.each(everyNth(stories, 5))('[M1, M2, M8] %s', async (_name, goodbye, number) => {
    for (const at of instants.filter((_, i) => (i + 37 * number) % every === 0))
      expect((await goesOn(goodbye, at)) || mayStop(goodbye, at), `the room goes on at ${at} ms`).toBe(true)
  })
})
