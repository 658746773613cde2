/** A sample of the sweeps: a twentieth of the stories in CI, and more of them at a few instants in `test:all`. `npm run sweep` has all. */
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Raft } from '../../src/raft/raft.js'
import { everyNth, isThorough } from '../thorough.js'
import { allGoodbyes, describeGoodbye, goesOn, instantsOf, latencies, mayStop } from './goodbyes.js'

describe.each(isThorough ? latencies : [latencies[0]])('%i ms apart', (latency) => {
  const instants = instantsOf(latency)
  /** A prime, so that the stories take turns through all instants. */
  const every = isThorough && latency === latencies[0] ? 31 : instants.length

  const stories = allGoodbyes(latency).map((goodbye, number) => [describeGoodbye(goodbye), goodbye, number] as const)

  it.each(everyNth(stories, 20))('[M1, M2, M8] %s', async (_name, goodbye, number) => {
    for (const at of instants.filter((_, i) => (i + 37 * number) % every === 0))
      expect((await goesOn(goodbye, at)) || mayStop(goodbye, at), `the room goes on at ${at} ms`).toBe(true)
  })
})

it('[M2, M8] the worker of a leader does not hang if both voters leave during a hand-over', async () => {
  const { proposeConfiguration } = Raft.prototype
  // A refused change would repeat within one turn, where no time-out can end the test.
  const spy = vi.spyOn(Raft.prototype, 'proposeConfiguration').mockImplementation(function (this: Raft, ...args) {
    const result = proposeConfiguration.apply(this, args)
    expect(result).toMatchObject({ accepted: true })
    return result
  })
  onTestFinished(() => spy.mockRestore())
  const goodbye = { browsers: 2, keeper: false, latency: 40, who: 'all', how: 'leave', during: 'election' } as const
  for (let at = 0; at <= 150; at += 10) expect(await goesOn(goodbye, at), `at ${at} ms`).toBe(true)
})

it.each([
  ['its heir lacks entries', 720],
  ['the next leader is about to lose its vote', 1_040],
])('[M1] five distant browsers go on if the leader reloads while another closes, and %s', async (_name, at) => {
  const goodbye = { browsers: 5, keeper: false, latency: 160, who: 'leader', how: 'reload', during: 'close' } as const
  expect(await goesOn(goodbye, at)).toBe(true)
})
