/** A page's waiting updates of one key share a turn, or with `batch` one write. */
import { describe, expect, it } from 'vitest'
import { OutcomeUnknownError, type Room, UpdateRefusedError } from '../../src/index.js'
import { everyNth } from '../thorough.js'
import { audienceOf, mean, roundTrip } from './clicks.js'
import { distantRoom } from './distant-room.js'

const batch = true
const increment = (count = 0) => count + 1

it.each(
  everyNth(
    [
      [5, 3_500, 600],
      [3, 600, 300],
      [8, 6_500, 900],
    ] as const,
    3,
  ),
)('%i people who click wait under %i virtual ms, and under %i with batch', async (people, ...aims) => {
  const { clicks } = await audienceOf(people)
  for (const [i, aim] of aims.entries()) {
    const results: number[][] = Array.from({ length: people }, () => [])
    const waits = await clicks(async ({ store }, person, click) => {
      const own = results[person] as number[]
      own[click] = (await store.update<number>(`k${i}`, increment, { batch: i === 1 })).value
    })
    expect(mean(waits)).toBeLessThan(aim)
    expect(new Set(results.flat()).size).toBe(10 * people)
    for (const own of results) expect(own).toEqual([...own].sort((a, b) => a - b))
  }
})

it("the wait for a booking's move does not grow with each click", async () => {
  const { rooms, time, clicks } = await audienceOf(5)
  const keys: string[] = []
  const hour = (start: number) => ({ start, end: start + 1 })
  for (const [i, room] of rooms.entries())
    await time(async () => keys.push((await room.calendar('hall/').book(hour(100 * i))).key))
  const waits = await clicks((room, i, click) => room.calendar('hall/').move(keys[i] as string, hour(100 * i + click)))
  expect(Math.max(...waits)).toBeLessThan(3 * roundTrip)
})

describe('batch', () => {
  async function nearAndFar() {
    const { story, followers } = await distantRoom('batch', [4, 100])
    const [near, far] = followers.map((tab) => tab.page.room.store) as [Room['store'], Room['store']]
    const outcomes = (calls: Promise<{ value: number }>[]) =>
      story.settle(
        Promise.all(
          calls.map((call) =>
            call.then(
              ({ value }) => value,
              (error: unknown) => error,
            ),
          ),
        ),
      )
    return { story, near, far, outcomes }
  }
  const take = (stock = 0) => {
    if (stock < 1) throw new RangeError('sold out')
    return stock - 1
  }
  const refused = expect.any(UpdateRefusedError)

  it('joins only neighbours with equal options, and a watch sees the last value of each write', async () => {
    const { story, near, far } = await nearAndFar()
    const watch = near.watch<number>('k')
    const options = [{}, {}, { batch: false }, { batch: false }, {}, { ephemeral: true }, { ephemeral: true }]
    const all = await story.settle(Promise.all(options.map((one) => far.update<number>('k', increment, one))))
    const revisions = [...new Set(all.map(({ revision }) => revision))]
    expect(all.map(({ value }) => value)).toEqual([1, 2, 3, 4, 5, 6, 7])
    expect(all.map(({ revision }) => revisions.indexOf(revision))).toEqual([0, 0, 1, 2, 3, 4, 4])
    for (const value of [2, 3, 4, 5, 7]) expect((await story.settle(watch.next())).value).toMatchObject({ value })
  })

  it.each([-1, 1])('refuses a call only for a stored value, if the copy still shows %i', async (stale) => {
    const { story, near, far, outcomes } = await nearAndFar()
    await story.settle(far.set('k', stale))
    await story.settle(near.set('k', 2))
    const calls = [take, take, take, take].map((change) => far.update<number>('k', change, { batch }))
    expect(await outcomes(calls)).toEqual([1, 0, refused, refused])
  })

  it('goes on behind a function that fails', async () => {
    const { far, outcomes } = await nearAndFar()
    const changes = [take, increment, (async () => 1) as never, (() => {}) as never, increment]
    const wrong = expect.any(TypeError)
    expect(await outcomes(changes.map((change) => far.update<number>('k', change, { batch })))).toEqual([
      refused,
      1,
      wrong,
      wrong,
      2,
    ])
  })

  it('gives each call its own signal', async () => {
    const { story, far, outcomes } = await nearAndFar()
    const stops = [1, 2, 3].map(() => new AbortController())
    const calls = stops.map(({ signal }) => far.update<number>('k', increment, { batch, signal }))
    void Promise.allSettled(calls)
    stops[0]?.abort('early')
    await story.pass(25)
    stops[1]?.abort('late')
    expect(await outcomes(calls)).toEqual(['early', expect.any(OutcomeUnknownError), 2])
  })

  it('rejects all calls of a refused write, and no later one', async () => {
    const { far, outcomes } = await nearAndFar()
    const stale = { batch, fence: { name: 'doc', token: 1 } }
    const calls = [stale, stale, { batch }].map((options) => far.update<number>('k', increment, options))
    expect(await outcomes(calls)).toMatchObject([{ code: 'stale-fence' }, { code: 'stale-fence' }, 1])
  })
})
