import { describe, expect, it } from 'vitest'
import { SignalingClient } from '../../src/signaling/client/client.js'
import { TransportChannel } from '../../src/signaling/transport/channel.js'
import { Bus } from '../../src/signaling/transport/test-bus.js'
import type { Thread } from '../../src/simulation/doubles/thread.js'
import { inTurns, range } from '../thorough.js'
import { Story, withLease } from './story.js'

/** The pages of this story find and found their room by the shipped client, over a bus. */
function storyOver(seed: string, loss: number): Story {
  const story = new Story(seed, { ...withLease(5_000), registrar: true })
  const { world, registrar } = story.sim
  const prng = world.prng.fork('bus')
  const random = () => prng.between(0, 1)
  const bus = new Bus({ loss, random, after: (ms, run) => world.after(ms, 'bus', run) })
  let lives = 0
  const of = (thread: Thread) => {
    let entered = (_roomId: string | null) => {}
    const found = new Promise<string | null>((resolve) => {
      entered = resolve
    })
    const client = new SignalingClient({
      urls: [],
      room: 'room',
      peerId: `peer ${++lives}`,
      browserId: 'browser',
      transports: (settings) => new TransportChannel([bus], null, settings),
      createSocket: () => expect.unreachable(),
      random,
      now: () => world.now,
      setTimer: (run, ms) => {
        const timer = world.after(ms, 'transport', run)
        return () => timer.cancel()
      },
      onEvent: (event) => event.type === 'up' && thread.post(0, 'entered', () => entered(event.roomId)),
    })
    client.connect()
    thread.onDeath(() => client.close())
    const register = (roomId: string, existing: boolean) =>
      new Promise<string>((resolve) => {
        const answer = (winner: string) => thread.post(0, 'registered', () => resolve(winner))
        client.register(roomId, existing).then(answer, () => {})
      })
    return { lookUp: () => found, register }
  }
  Object.assign(registrar ?? {}, { of })
  return story
}

describe.each([0, 0.2, 0.8])('[N7] browsers that found a room together, with a loss of %d', (loss) => {
  const seeds = inTurns([0], range(loss > 0.5 ? 30 : 200), 9)

  it.each(seeds)('end in one room with every key, seed %i', async (seed) => {
    const story = storyOver(`transport ${loss} ${seed}`, loss)
    const { prng } = story.sim.world
    const written: Promise<unknown>[] = []
    const tabs = []
    let merges = 0
    for (let i = 0; i < 2 + (seed % 4); i++) {
      const tab = story.sim.openTab(story.sim.createBrowser())
      const { room } = tab.page
      room.addEventListener('reset', () => merges++)
      // A write that a merge interrupts has an unknown outcome, so the app repeats it.
      const write = (): Promise<unknown> => room.store.set(`key ${i}`, i).catch(write)
      written.push(room.ready.then(write))
      tabs.push(tab)
      await story.pass(prng.pick([0, 0, 50, 700, 2_000]))
    }
    await story.settle(Promise.all(written), 120_000)
    await story.pass(15_000)
    expect(new Set(story.sim.hosts.map(({ host }) => host.lineage?.roomId)).size).toBe(1)
    for (const { page } of tabs) expect(await story.settle(page.room.store.entries(''))).toHaveLength(tabs.length)
    if (loss === 0) expect(merges).toBe(0)
  })
})
