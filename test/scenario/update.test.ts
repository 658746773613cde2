/** `store.update` among browsers at different distances from their leader. */
import { setImmediate } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import { LimitExceededError, OutcomeUnknownError, type Store, UpdateRefusedError } from '../../src/index.js'
import { defaultSettings } from '../../src/machine/settings.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { distantRoom } from './distant-room.js'
import type { Story } from './story.js'

const roundTrip = 100
const increment = (count = 0): number => count + 1
const storeOf = (tab: SimTab): Store => tab.page.room.store

/** A room of three, with a follower beside the leader and one that is `roundTrip` away. */
async function nearAndFar(seed: string, far = roundTrip, options: Parameters<typeof distantRoom>[2] = {}) {
  const room = await distantRoom(seed, [4, far], options)
  const [near, farTab] = room.followers as [SimTab, SimTab]
  const stored = async (key = 'k'): Promise<unknown> => (await room.story.settle(storeOf(near).get(key)))?.value
  return { ...room, near, far: farTab, stored }
}

/** Increments `k` without a pause. `stop` ends this, and gives the number of updates. */
function keepUpdating(story: Story, tab: SimTab): { readonly count: () => number; stop(): Promise<number> } {
  let [count, isOver] = [0, false]
  const loop = (async () => {
    for (; !isOver; count++) await storeOf(tab).update<number>('k', increment)
    return count
  })()
  const stop = (): Promise<number> => {
    isOver = true
    return story.settle(loop, 30_000)
  }
  return { count: () => count, stop }
}

describe('without contention', () => {
  it.each(everyNth([2, 3], 2, 1))(
    'takes one round trip and one call of the function among %i voters',
    async (voters) => {
      const { story, leader, followers, tripsOf } = await distantRoom('alone', Array(voters - 1).fill(roundTrip))
      const store = storeOf(followers[0] as SimTab)
      const change = vi.fn(increment)
      for (let i = 0; i < 3; i++)
        expect(await tripsOf(() => store.update<number>('k', change), roundTrip)).toBeLessThan(1.2)
      expect(change.mock.calls).toEqual([[undefined], [1], [2]])
      const written = await story.settle(store.update<number>('k', increment))
      expect(written).toEqual({ ...(await story.settle(storeOf(leader).get('k'))), value: 4 })
    },
  )

  it('runs the updates of one key in the order of their calls, past one that fails', async () => {
    const { story, far, stored } = await nearAndFar('in order')
    const change =
      (item: number) =>
      (list: number[] = []) =>
        item === 2 ? (undefined as never) : [...list, item]
    const all = Promise.allSettled([1, 2, 3, 4].map((item) => storeOf(far).update<number[]>('k', change(item))))
    expect((await story.settle(all)).map(({ status }) => status[0]).join('')).toBe('frff')
    expect(await stored()).toEqual([1, 3, 4])
  })

  it('changes a value of the largest size under the longest key, and an ephemeral one', async () => {
    const { story, near, far, stored } = await nearAndFar('large')
    const key = 'k'.repeat(1024)
    for (const fill of 'ab')
      await story.settle(storeOf(far).update(key, () => fill.repeat(65_000), { ephemeral: true }))
    expect(await story.settle(storeOf(near).entries())).toMatchObject([{ value: 'b'.repeat(65_000), ephemeral: true }])
    await story.settle(far.page.room.leave())
    expect(await stored(key)).toBeUndefined()
  })
})

describe('with a copy that is out of date', () => {
  it('computes again from the value that the conflict brings', async () => {
    const { story, near, far, tripsOf } = await nearAndFar('conflict')
    await story.settle(storeOf(near).set('k', 10))
    const change = vi.fn(increment)
    expect(await tripsOf(() => storeOf(far).update<number>('k', change), roundTrip)).toBeLessThan(2.2)
    expect(change.mock.calls).toEqual([[undefined], [10]])
  })

  it('does not fail for a value that the key no longer has', async () => {
    const { story, near, far } = await nearAndFar('stale refusal')
    await story.settle(storeOf(near).set('k', 10))
    const withdraw = (balance = 0): number => {
      if (balance < 5) throw new RangeError('too little')
      return balance - 5
    }
    expect(await story.settle(storeOf(far).update<number>('k', withdraw))).toMatchObject({ value: 5 })
  })
})

describe('with contention', () => {
  it.each(
    everyNth(
      [
        ['250 ms away', 250],
        ['3 s away', 3_000],
      ],
      2,
    ),
  )('a page %s is not starved by two near ones', async (_, distance) => {
    const { story, leader, near, far, stored } = await nearAndFar('starving', distance)
    for (const tab of [leader, near])
      for (const disk of tab.browser.disks.values()) disk.condition.writeMs = distance / 20
    const loops = [keepUpdating(story, near), keepUpdating(story, leader)]
    await story.pass(distance)
    for (let i = 0; i < 3; i++) {
      const before = loops.map((loop) => loop.count())
      await story.settle(storeOf(far).update<number>('k', increment), 6 * distance)
      await story.pass(2 * distance)
      for (const [at, loop] of loops.entries()) expect(loop.count()).toBeGreaterThan(before[at] ?? 0)
    }
    let total = 3
    for (const loop of loops) total += await loop.stop()
    expect(await stored()).toBe(total)
    await story.pass(distance)
    expect(await story.settle(near.page.room.locks.query())).toEqual({ held: [], pending: [] })
  })

  it.runIf(isThorough)('a page is back at one round trip once the other has stopped', async () => {
    const { story, near, far } = await nearAndFar('calm again')
    // A turn's release follows its write, and may be applied later than the page's next read.
    const { connection } = far.page
    const call = connection.call.bind(connection)
    vi.spyOn(connection, 'call').mockImplementation(async (one) => {
      if (one.type === 'release') await far.page.thread.sleep(roundTrip / 10)
      return call(one)
    })
    const [nearLoop, farLoop] = [keepUpdating(story, near), keepUpdating(story, far)]
    await story.until(() => farLoop.count() >= 2)
    await nearLoop.stop()
    await story.pass(6 * roundTrip)
    const count = farLoop.count()
    await story.pass(10 * roundTrip)
    expect(farLoop.count() - count).toBeGreaterThanOrEqual(9)
  })

  it.runIf(isThorough)('a page that is cut off in its turn delays the others for less than its lease', async () => {
    const { story, leader, near, far } = await nearAndFar('frozen turn')
    const loop = keepUpdating(story, near)
    await story.pass(roundTrip)
    story.watch(storeOf(far).update<number>('k', increment))
    const turn = near.page.room.locks.observe('comity:update:k')
    turn.subscribe(() => {})
    await story.until(() => turn.current.holder === story.peerOf(far))
    story.cutOff(far, [leader, near])
    const count = loop.count()
    await story.until(() => loop.count() > count + 2, defaultSettings.timing.lease / 3)
  })

  it.runIf(isThorough)('goes on without a turn in a room that has no lock left', async () => {
    const settings = { ...defaultSettings, limits: { ...defaultSettings.limits, locks: 1 } }
    const { story, near, far, stored } = await nearAndFar('no lock', roundTrip, { settings })
    await story.acquire(near, 'the only one')
    const loop = keepUpdating(story, near)
    await story.pass(roundTrip)
    const update = story.watch(storeOf(far).update<number>('k', increment))
    await story.pass(6 * roundTrip)
    const count = await loop.stop()
    await story.until(() => update.at !== null)
    expect(await stored()).toBe(count + 1)
  })
})

it.each(everyNth([0, 20, 45, 55, 80], 5, 2))(
  'is applied once if the leader crashes %i ms after the call',
  async (delay) => {
    const { story, leader, followers } = await distantRoom('crash', [roundTrip, roundTrip])
    const updates = followers.map((tab, i) => storeOf(tab).update<number[]>('k', (list = []) => [...list, i]))
    await story.pass(delay)
    leader.crash()
    await story.settle(Promise.all(updates), 20_000)
    const found = await story.settle(storeOf(followers[0] as SimTab).get<number[]>('k'))
    expect(found?.value.sort()).toEqual([0, 1])
  },
)

it('resolves if the session ends before the answer, and does not write again', async () => {
  const { story, far, stored } = await nearAndFar('unknown')
  const update = story.watch(storeOf(far).update<number>('k', increment))
  await story.pass(0.7 * roundTrip)
  far.putAside()
  await story.pass(5 * roundTrip)
  far.comeBack()
  await story.until(() => update.at !== null && far.page.room.status === 'ready', 30_000)
  await story.pass(1_000)
  expect([update.value?.value, await stored()]).toEqual([1, 1])
})

describe('options', () => {
  it('writes under a fence only while the lock is held', async () => {
    const { story, far, stored } = await nearAndFar('fence')
    const fence = await story.acquire(far, 'doc')
    await story.settle(storeOf(far).update<number>('k', increment, { fence }))
    await story.settle(fence.release())
    await expect(story.settle(storeOf(far).update<number>('k', increment, { fence }))).rejects.toMatchObject({
      code: 'stale-fence',
    })
    expect(await stored()).toBe(1)
  })

  it('a signal ends an update that waits with its reason, and one under way with an unknown outcome', async () => {
    const { story, far, stored } = await nearAndFar('signal')
    const stop = new AbortController()
    const start = () => story.watch(storeOf(far).update<number>('k', increment, { signal: stop.signal }))
    const sent = start()
    await story.pass(roundTrip / 4)
    const waiting = start()
    stop.abort('enough')
    const late = start()
    await setImmediate()
    expect([sent.error, waiting.error, late.error]).toEqual([expect.any(OutcomeUnknownError), 'enough', 'enough'])
    await story.pass(5 * roundTrip)
    expect(await stored()).toBe(1)
  })

  it("with `whenNoQuorum: 'reject'` it does not wait behind an update that does", async () => {
    const { story, leader, near, far, stored } = await nearAndFar('no quorum')
    story.cutOff(far, [leader, near])
    const waiting = story.watch(storeOf(far).update<number>('k', increment))
    const rejected = storeOf(far).update<number>('k', () => 100, { whenNoQuorum: 'reject' })
    await expect(story.settle(rejected)).rejects.toMatchObject({ code: 'no-quorum' })
    story.heal()
    await story.until(() => waiting.at !== null)
    await story.pass(5 * roundTrip)
    expect(await stored()).toBe(1)
  })
})

it('refuses bad input with a typed error, and writes nothing', async () => {
  const { story, far, stored } = await nearAndFar('bad input')
  await story.settle(storeOf(far).set('k', { count: 1 }))
  const failure = (...given: unknown[]): Promise<unknown> =>
    story.settle(Reflect.apply(storeOf(far).update, storeOf(far), given).catch((error: unknown) => error))
  const cause = new RangeError('too little')
  const refused = await failure('k', (value: { count: number }) => {
    value.count = 2
    throw cause
  })
  expect(refused).toBeInstanceOf(UpdateRefusedError)
  expect(refused).toMatchObject({
    code: 'update-refused',
    cause,
    message: expect.stringMatching(/"k" threw: too little/),
  })
  const tooLarge = await failure('k', () => new Uint8Array(70_000))
  expect(tooLarge).toBeInstanceOf(LimitExceededError)
  expect(tooLarge).toMatchObject({ limit: 'valueBytes' })
  for (const [given, message] of [
    [['k', async () => 1], /got a promise/],
    [['k', () => Promise.reject(cause)], /got a promise/],
    [['k', () => {}], /got undefined/],
    [['k', () => ({ click: () => {} })], /change\(value\)\.click/],
    [['k', 5], /change: expected a function/],
    [[5, increment], /key/],
    [['k', increment, { fence: null }], /fence/],
    [['k', increment, { signal: 1 }], /signal/],
  ] as const) {
    const error = await failure(...given)
    expect(error).toBeInstanceOf(TypeError)
    expect(String(error)).toMatch(message)
  }
  expect(await stored()).toEqual({ count: 1 })
  await story.settle(far.page.room.leave())
  expect(await failure('k', increment)).toMatchObject({ code: 'room-left' })
})
