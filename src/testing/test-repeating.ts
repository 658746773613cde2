/** A test network whose run follows from the test's name and `COMITY_SEED`, and not from the speed of the machine. */
import process from 'node:process'
import { setTimeout } from 'node:timers/promises'
import { expect, onTestFinished } from 'vitest'
import { seedRandomness } from '../../test/simulation/doubles/seeded-crypto.js'
import { Prng } from '../simulation/doubles/prng.js'
import { doublesOf } from './doubles.js'
import { durationMax } from './duration.js'
import { createNetwork, type NetworkOptions, type TestNetwork } from './index.js'

/** The virtual time of one step while the test waits for a call, ms: as in a hurried network. */
const idleStep = 5
/** Each `advance` lasts up to this much longer, ms. So seeds differ in their timing, as runs on real time do. */
const driftMax = 1

/** The draws of the present test, which all its networks share. */
let draws: Prng | undefined
/** The calls of WebCrypto that are under way. They take real time, in which no virtual time may pass by itself. */
const working = new Set<Promise<unknown>>()

/**
 * Seeds `crypto` until the test ends. The pages' clocks do not start from the machine's. Virtual time passes by `advance`
 * and `settle`, and in equal steps while the test waits for anything but WebCrypto.
 */
export function createRepeatingNetwork(options: NetworkOptions = {}): TestNetwork {
  draws ??= seedTest()
  const drift = draws.fork('drift')
  const network = createNetwork(options)
  const doubles = doublesOf(network)
  const advance = network.advance.bind(network)
  let [running, begun, isOver] = [0, 0, false]
  doubles.followsRealTime = false
  Object.assign(doubles.clock, { wallOffset: 0 })
  network.page = (browser = `browser ${doubles.pages.length + 1}`) => doubles.page(browser)
  network.advance = (ms) => {
    running += 1
    begun += 1
    return advance(Math.min(durationMax, ms + drift.between(0, driftMax))).finally(() => {
      running -= 1
    })
  }

  async function stepWhileIdle(): Promise<void> {
    while (!isOver) {
      const before = running === 0 ? begun : null
      await setTimeout(1)
      await Promise.allSettled(working)
      await setTimeout(0)
      if (!isOver && begun === before && working.size === 0) await advance(idleStep)
    }
  }

  onTestFinished(() => {
    isOver = true
  })
  // `close` reports a failure of the world.
  stepWhileIdle().catch(() => {})
  return network
}

function seedTest(): Prng {
  const prng = new Prng(`${process.env['COMITY_SEED']} ${expect.getState().currentTestName}`)
  const restore = seedRandomness(prng.fork('crypto'))
  const { subtle } = crypto
  const calls = ['importKey', 'deriveBits', 'digest', 'encrypt', 'decrypt'] as const
  for (const call of calls) {
    const real = subtle[call] as (...given: unknown[]) => Promise<unknown>
    const value = (...given: unknown[]): Promise<unknown> => {
      const work = real.apply(subtle, given).finally(() => working.delete(work))
      working.add(work)
      return work
    }
    Object.defineProperty(subtle, call, { value, configurable: true, writable: true })
  }
  onTestFinished(() => {
    draws = undefined
    restore()
    for (const call of calls) Reflect.deleteProperty(subtle, call)
  })
  return prng
}
