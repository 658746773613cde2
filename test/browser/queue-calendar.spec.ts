/** Queues and calendars, in one file so that their tests share three tabs. */
import { expect, onlyInAll, type Tab, test } from './kit.js'

const push = ({ page }: Tab, prefix: string, value: string) =>
  page.evaluate(({ prefix, value }) => window.kit.room.queue(prefix).push(value), { prefix, value })

test('tabs that book the same slots at once fill a calendar exactly to its capacity', async ({ share }) => {
  const tabs = await (await share('one browser')).openAll(3)
  // One prefix begins with the other, and the calendars stay apart.
  for (const calendar of [
    { prefix: 'lab10', capacity: 2 },
    { prefix: 'lab1', capacity: 1 },
  ]) {
    const race = ({ page }: Tab) =>
      page.evaluate(async ({ prefix, capacity }) => {
        const { room, comity } = window.kit
        const lab = room.calendar(prefix, { capacity })
        await room.barrier(prefix, { parties: 3 }).wait()
        const results = await Promise.all(
          [0, 1, 2].map((start) => lab.book({ start, end: start + 1 }).catch((error) => error)),
        )
        return {
          conflicts: results.filter((one) => one instanceof comity.ConflictError).map((one) => one.conflicts.length),
          starts: (await lab.list()).map(({ start }) => start),
        }
      }, calendar)
    const { capacity } = calendar
    const seen = await Promise.all(tabs.map(race))
    expect(seen.flatMap(({ conflicts }) => conflicts)).toEqual(Array(3 * (3 - capacity)).fill(capacity))
    expect(seen.map(({ starts }) => starts)).toContainEqual([0, 1, 2].flatMap((start) => Array(capacity).fill(start)))
  }
})

test('a tab that crashes leaves its task and its ephemeral booking to the others', async ({ share }) => {
  const [a, b, c] = (await (await share('one browser')).openAll(3)) as [Tab, Tab, Tab]
  const key = await push(a, 'crash/', 'work')
  const kept = await c.page.evaluate(async () => {
    const { room } = window.kit
    await room.queue('crash/').take()
    await room.calendar('desk/').book({ start: 0, end: 5, ephemeral: true })
    return room.calendar<string>('desk/').book({ start: 5, end: 8 })
  })
  const free = () => a.page.evaluate(() => window.kit.room.calendar('desk/').free({ duration: 3, from: 0, until: 10 }))
  expect(await free()).toEqual([])
  const finished = b.page.evaluate(async () => {
    const task = await window.kit.room.queue('crash/').take()
    await task.done()
    return [task.key, task.tries, task.state, task.signal.aborted]
  })
  await c.crash()
  expect(await finished).toEqual([key, 2, 'released', false])
  expect(await a.get(key)).toBeUndefined()
  await expect.poll(free).toEqual([{ start: 0, end: 5 }])
  expect(await b.page.evaluate((key) => window.kit.room.calendar('desk/').cancel(key), kept.key)).toBe(true)
  expect(await free()).toEqual([{ start: 0, end: 10 }])
})

test('work() and lead() pass to another tab after a reload, which uses no try', async ({ meet }) => {
  const [a, b] = (await (await meet('one browser')).openAll(2)) as [Tab, Tab]
  await push(a, 'long/', 'work')
  await a.page.evaluate(async () => {
    const { room } = window.kit
    await new Promise((leads) => room.election('host').lead(leads))
    await new Promise((works) => room.queue('long/').work(() => new Promise(() => works(null))))
  })
  const seen = b.page.evaluate(async () => {
    const { room } = window.kit
    const tries: number[] = []
    const signals: AbortSignal[] = []
    const failOnce = (task: { tries: number }) => tries.push(task.tries) === 1 && Promise.reject(new Error('down'))
    const loops = [
      room.election('host').lead(({ signal }) => signals.push(signal)),
      room.queue('long/').work(failOnce, { delay: 50, onError() {} }),
    ]
    const { resting } = await room.queue('long/').drained()
    await Promise.all([room.leave(), ...loops])
    return { tries, resting, ends: signals.map(({ reason }) => reason.reason) }
  })
  await a.page.reload()
  expect(await seen).toEqual({ tries: [1, 2], resting: [], ends: ['left'] })
})

test('book() takes at most twice as long among 4,000 bookings as among 400', onlyInAll, async ({ meet }) => {
  const [a] = (await (await meet('one browser')).openAll(1)) as [Tab]
  const [few = 0, many = 0] = await a.page.evaluate(async () => {
    const filled = async (count: number) => {
      const room = await window.kit.comity.join(`${window.kit.room.name} ${count}`)
      for (let from = 0; from < count; from += 50) {
        const starts = Array.from({ length: 50 }, (_, i) => from + i)
        const then = starts.map((start) => ({ set: `hall/booking:${start}`, value: { start, end: start + 1 } }))
        await room.store.transact({ then })
      }
      return { hall: room.calendar('hall/'), times: [] as number[] }
    }
    const halls = [await filled(400), await filled(4_000)]
    // In turns, so that the load of the machine is the same for both.
    for (let start = -80; start < 0; start++)
      for (const { hall, times } of halls) {
        const since = performance.now()
        await hall.book({ start, end: start + 1 })
        times.push(performance.now() - since)
      }
    return halls.map(({ times }) => times.sort((a, b) => a - b)[40])
  })
  expect(many / few).toBeLessThan(2)
})
