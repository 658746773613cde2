import { afterEach, expect, it, vi } from 'vitest'
import type { Booking } from '../../src/index.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { blankPage, blockOf, failing, failure, itRunsEveryBlock, RecipeStory, threeTabs } from './harness.js'

const manual = 'docs/guide/calendars.md'
const atZero = { Date: { now: () => 0 } }

afterEach(() => void vi.unstubAllGlobals())

it('a booking outlives its page and is moved, and a display follows although it has failed once', async () => {
  const reportError = vi.fn()
  vi.stubGlobal('reportError', reportError)
  const { story, a, b, c } = await threeTabs('telescope')
  const show = vi.fn()
  const document = blankPage()
  const booking = await story.run<Booking>(a, blockOf(manual, 'M31'), { document }, '(await telescope.list())[0]')
  expect(document.body.textContent).toBe('Booked')
  await story.leave(a)
  await story.reload(b, c)
  await story.run(b, blockOf(manual, 'M31'), { document })
  expect(document.body.textContent).toBe('Bookings in the way: 1')
  await story.run(b, blockOf(manual, 'observe()'), { show: failing(1, show), booking })
  await story.pass(500)
  const moved: Booking = show.mock.lastCall?.[0][0]
  expect(moved).toEqual({ ...booking, start: booking.start + 600_000, end: booking.end + 600_000 })
  expect(reportError.mock.calls).toEqual([[failure]])
  const early = b.page.room.calendar('telescope/').observe({ until: 10 })
  const brief = await story.settle(c.page.room.calendar('telescope/').book({ start: 0, end: 1, ephemeral: true }))
  await story.pass(500)
  expect(early.current).toEqual([brief])
  expect(show.mock.lastCall?.[0][1]).toBe(moved)
  await story.leave(c)
  await story.until(() => early.current.length === 0)
})

it('racing pages get the next free slots, which a reload and leave() free again', async () => {
  const { story, a, b, c } = await threeTabs('crossing')
  const book = (tab: SimTab) => story.start<Booking>(tab, blockOf(manual, 'crossing.free'), atZero)
  const starts: number[] = []
  for (const booking of [a, b, c].map(book)) starts.push((await story.end(booking)).start)
  expect([...starts].sort()).toEqual([0, 2_000, 4_000])
  await story.leave(b)
  await story.reload(a)
  for (const start of starts.slice(0, 2).sort()) expect(await story.end(book(a))).toMatchObject({ start })
})

it('the lock of a slot ends with a failure, a reload, leave() and the slot', async () => {
  const { story, a, b, c } = await threeTabs('alone')
  const start = (tab: SimTab, cross: unknown, end = 60_000) =>
    story.start(tab, blockOf(manual, 'maxHold'), { ...atZero, cross, booking: { end } })
  await story.end(start(a, failing(), -1))
  await expect(story.end(start(a, failing()))).rejects.toBe(failure)
  for (const [tab, end, finish] of [
    [a, 60_000, () => story.reload(a)],
    [b, 60_000, () => story.leave(b)],
    [c, 1_000, () => story.pass(1_500)],
  ] as const) {
    const cross = vi.fn((_lock: { signal: AbortSignal }) => new Promise(() => {}))
    start(tab, cross, end)
    await story.until(() => cross.mock.calls.length > 0)
    await finish()
    expect(cross.mock.lastCall?.[0].signal.aborted).toBe(true)
  }
})

it('a distant page books while a near one keeps booking', async () => {
  const story = new RecipeStory('far', { registrar: true })
  const tabs = await story.open(1, 1, 1)
  const near = story.leaderOf(tabs)
  const far = tabs.find((tab) => tab !== near) as SimTab
  story.sim.ether.slowDown(story.peerOf(near), story.peerOf(far), 10)
  const book = (tab: SimTab, start: number) => tab.page.room.calendar('lab/').book({ start, end: start + 1 })
  const keepBooking = (start: number): Promise<never> => book(near, start).then(() => keepBooking(start + 1))
  const busy = story.watch(keepBooking(1))
  expect(await story.settle(book(far, 0), 2_000)).toMatchObject({ start: 0 })
  expect(busy.at).toBeNull()
})

itRunsEveryBlock(manual)
