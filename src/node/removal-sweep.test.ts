/**
 * A removal at each instant of a busy time: while the leaver enters, links, gets its vote, and takes turns at a lock.
 * `Office` calls `useQuickTime()`.
 */
import { expect, it } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import type { Lock } from '../index.js'
import { RemovedError, type Room } from './index.js'
import { ignore, Office, pass, until } from './test-office.js'

/** From the leaver's `join` to the call, ms. They are dense where an entry has its many steps. */
const instants = [0, 4, 10, 20, 40, 80, 160, 400, 1_000, 2_500, 4_000]
const stories = [
  { leaver: 'a founder of two voters', isDeaf: false, isKept: false, isFirst: true },
  { leaver: 'the second of two voters', isDeaf: false, isKept: false, isFirst: false },
  { leaver: 'a deaf second of two voters', isDeaf: true, isKept: false, isFirst: false },
  { leaver: 'a deaf page of a kept room', isDeaf: true, isKept: true, isFirst: false },
]
const all = stories.flatMap((story) => instants.map((ms) => ({ ...story, ms })))

/** Pages that write under one lock, with what they were told. */
class Turns {
  readonly acknowledged: string[] = []
  overlaps = 0
  isOver = false
  readonly #holders = new Set<Lock>()

  /** Ends with the first error. */
  async take(room: Room): Promise<void> {
    while (!this.isOver) {
      await room.locks.request('title', async (fence) => {
        if (this.isOver) return
        if ([...this.#holders].some(({ state }) => state === 'held')) this.overlaps += 1
        this.#holders.add(fence)
        try {
          await room.store.set(`turn ${fence.token}`, true, { fence })
          this.acknowledged.push(`turn ${fence.token}`)
          await pass(100)
        } finally {
          this.#holders.delete(fence)
        }
      })
    }
  }
}

it.for(isThorough ? all : all.filter(({ ms }) => ms === 400))(
  '[W6] $leaver is removed after $ms ms: no write is lost, no lock has two holders, and the room goes on',
  async ({ isDeaf, isKept, isFirst, ms }) => {
    const office = await Office.open({ isKept })
    const founder = isFirst ? await office.join('bob') : null
    const ann = await office.join('ann')
    const turns = new Turns()
    turns.take(ann).catch(ignore)
    const bob = founder ?? (await office[isDeaf ? 'joinDeaf' : 'join']('bob', { until: 'local', create: false }))
    turns.take(bob).catch(ignore)
    await pass(ms)

    await office.remove('bob')

    if (isDeaf) await office.expectApart([ann], [bob])
    else {
      await until(() => bob.error)
      expect(bob.error).toBeInstanceOf(RemovedError)
    }
    await office.hurry(ann.locks.request('title', ignore))
    turns.isOver = true
    const acknowledged = [...turns.acknowledged]
    expect(acknowledged).not.toEqual([])
    expect((await ann.store.entries('turn')).map(({ key }) => key)).toEqual(expect.arrayContaining(acknowledged))
    expect(turns.overlaps).toBe(0)
  },
)
