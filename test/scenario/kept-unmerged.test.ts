import { describe, expect, it, vi } from 'vitest'
import { KeptUnmerged } from '../../src/host/carry/kept-unmerged.js'
import { type LateCode, lateCode } from '../../src/host/late-code.js'
import { encode } from '../../src/shared/codec.js'
import { Late } from '../../src/shared/late.js'
import { encodeValue } from '../../src/shared/value.js'
import type { Surgery } from '../../src/simulation/doubles/stage.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { abroad, allInOne, get, night, ready, set, visit } from './apart.js'
import { Story } from './story.js'

/** What the tab's browser has on its disk, without the dismissed records. */
function storedBy({ browser }: SimTab): string[] {
  return (browser.merges?.unmerged ?? []).flatMap(({ key, value }) => (value ? key : []))
}

function listOf(tab: SimTab) {
  return tab.page.room.unmerged.current
}

/**
 * A keeper is turned on for a room whose founder is away. A script founds the room again and writes
 * these keys, which the founder has too. Then the founder returns.
 */
async function conflict(seed: string, { keepers = 1, keys = ['title'], value = 'of the script', isLate = false } = {}) {
  // The second script of each worker comes a moment after the worker has asked for it.
  const late: Surgery['late'] = (_self, thread) => {
    const code: Late<LateCode> = new Late(() =>
      thread.post(50, 'second script', () => code.value ?? code.arrive(lateCode)),
    )
    return isLate ? code : undefined
  }
  const story = new Story(seed, { ...abroad, surgery: { late } })
  const write = (tab: SimTab, text: string) =>
    story.settle(Promise.all(keys.map((key) => tab.page.room.store.set(key, text))), 60_000)
  const founder = await ready(story, visit(story))
  await write(founder, 'of the founder')
  await night(story, founder)
  const kept = Array.from({ length: keepers }, () => story.sim.openTab(story.sim.createKeeper()))
  const script = await ready(story, visit(story))
  await write(script, value)
  await story.pass(3_000)
  await night(story, script)
  const ann = visit(story, {}, founder)
  await story.until(() => kept.every((keeper) => storedBy(keeper).length === keys.length), 60_000, 'the merge')
  await allInOne(story, [ann, ...kept])
  await story.pass(1_000)
  const shows = (count: number, ...tabs: SimTab[]) =>
    story.until(() => tabs.every((tab) => listOf(tab).length === count), 2_000, `${count} unmerged writes`)
  const dismissAll = (tab: SimTab) => story.settle(tab.page.room.dismiss(listOf(tab).map(({ id }) => id)))
  return { story, ann, script, keeper: kept[0] as SimTab, kept, shows, dismissAll }
}

describe("[N5] [M7] a keeper's unmerged write", () => {
  it('is shown by every page, and a dismissal removes it from all of them and from the disks', async () => {
    const { story, ann, keeper, shows, dismissAll } = await conflict('shown')
    await shows(1, ann)
    expect(listOf(ann)).toMatchObject([{ kind: 'key', key: 'title', value: 'of the script', reason: 'changed' }])
    expect(await get(story, ann, 'title')).toBe('of the founder')
    const [bob, secondTab] = [await ready(story, visit(story)), await ready(story, visit(story, {}, ann))]
    await shows(1, bob, secondTab)
    await dismissAll(bob)
    await shows(0, ann, bob, secondTab)
    expect([ann, bob, keeper].flatMap(storedBy)).toEqual([])
    const cat = await ready(story, visit(story))
    await story.pass(40_000)
    await shows(0, ann, cat)
  })

  it.runIf(isThorough)('reaches a page whose worker has yet to load its second script', async () => {
    const { story, ann, shows } = await conflict('late script', { isLate: true })
    await shows(1, ann, await ready(story, visit(story)))
  })

  it('survives a crash of the keeper, and so does its dismissal', async () => {
    const { story, ann, keeper, shows, dismissAll } = await conflict('restart')
    await night(story, ann)
    for (const count of [1, 0]) {
      keeper.crash()
      keeper.reload()
      await story.pass(3_000)
      const next = await ready(story, visit(story))
      await story.pass(1_000)
      expect(listOf(next)).toHaveLength(count)
      await dismissAll(next)
      await story.settle(next.page.release())
      await shows(0, keeper)
    }
  })

  it.runIf(isThorough)('is listed once by the page that wrote it, which can dismiss it for all', async () => {
    const { story, ann, script, keeper, shows, dismissAll } = await conflict('own')
    const back = visit(story, {}, script)
    await allInOne(story, [ann, back])
    await story.pass(1_000)
    expect(listOf(back)).toEqual(listOf(ann))
    await shows(1, back)
    await dismissAll(back)
    await shows(0, ann, keeper)
  })

  it('is gone for browsers that were away when it was dismissed', async () => {
    const { story, ann, script, shows, dismissAll } = await conflict('away')
    const bob = await ready(story, visit(story))
    await shows(1, ann, bob)
    await night(story, bob)
    await dismissAll(ann)
    const back = [visit(story, {}, bob), visit(story, {}, script)]
    await allInOne(story, [ann, ...back])
    await story.pass(1_000)
    expect([ann, ...back].flatMap(storedBy)).toEqual([])
  })

  it('can be dismissed while the keeper is down', async () => {
    const { story, ann, keeper, shows, dismissAll } = await conflict('down')
    await shows(1, ann)
    keeper.crash()
    await dismissAll(ann)
    ann.reload()
    keeper.reload()
    await story.until(() => storedBy(keeper).length === 0, 5_000, 'the dismissal')
    expect(storedBy(ann)).toEqual([])
  })

  it.runIf(isThorough)(
    'of two keepers is listed once, reaches a third one, and is dismissed also for one that was down',
    async () => {
      const { story, ann, kept, shows, dismissAll } = await conflict('several', { keepers: 2 })
      const [first, second] = kept as [SimTab, SimTab]
      const third = await ready(story, story.sim.openTab(story.sim.createKeeper()))
      await shows(1, ann, third)
      await story.pass(5_000)
      second.crash()
      await dismissAll(ann)
      await shows(0, first, third)
      await night(story, ann)
      second.reload()
      await story.until(() => storedBy(second).length === 0, 5_000, 'the dismissal')
      expect([first, third].flatMap(storedBy)).toEqual([])
    },
  )

  it.each(
    everyNth(
      [
        [600, 'small', 256],
        [12, 'x'.repeat(60_000), 4],
      ] as const,
      2,
      1,
    ),
  )('is one of %i: a page gets a part, and the next one when it has dismissed that', async (count, value, part) => {
    const keys = Array.from({ length: count }, (_, i) => `key ${i}`)
    const { story, ann, keeper, shows, dismissAll } = await conflict(`${count} writes`, { keys, value })
    const seen: string[] = []
    while (seen.length < count) {
      await shows(Math.min(part, count - seen.length), ann)
      seen.push(...listOf(ann).map(({ key }) => key))
      await dismissAll(ann)
    }
    await story.pass(1_000)
    expect([seen, storedBy(keeper)]).toEqual([keys, []])
  })

  it.runIf(isThorough)('is one of many that their writer dismisses at once, just before it leaves', async () => {
    const keys = Array.from({ length: 600 }, (_, i) => `key ${i}`)
    const { story, ann, script, keeper, shows, dismissAll } = await conflict('all at once', { keys })
    const back = visit(story, {}, script)
    await allInOne(story, [ann, back])
    await shows(600, back)
    await dismissAll(back)
    await story.settle(back.page.release())
    await shows(0, ann, keeper)
  })

  it('gives way to a later write of the same key that only its writer has', async () => {
    const story = new Story('replaced', abroad)
    const founder = await ready(story, visit(story))
    await set(story, founder, 'title', 'of the founder')
    await night(story, founder)
    const keeper = story.sim.openTab(story.sim.createKeeper())
    const script = await ready(story, visit(story))
    await set(story, script, 'title', 'first')
    await story.pass(3_000)
    await story.settle(keeper.page.release())
    await set(story, script, 'title', 'second')
    await night(story, script)
    keeper.reload()
    const ann = visit(story, {}, founder)
    await story.until(() => listOf(ann)[0]?.value === 'first', 60_000, 'the first write')
    const back = visit(story, {}, script)
    await allInOne(story, [ann, back])
    // The page asks again in its own next round, and hears of the write in the keeper's.
    await story.pass(62_000)
    expect([listOf(ann), listOf(back)]).toMatchObject([[], [{ value: 'second' }]])
  })

  it.runIf(isThorough)('reaches a page that has missed the first messages', async () => {
    const { story } = await conflict('lost')
    const lose = vi.spyOn(KeptUnmerged.prototype, 'receive').mockReturnValue(true)
    const bob = await ready(story, visit(story))
    await story.pass(1_000)
    expect(listOf(bob)).toEqual([])
    lose.mockRestore()
    await story.until(() => listOf(bob).length === 1, 32_000, 'the write')
  })

  it('is taken only from a keeper, and only if it is well-formed', async () => {
    const { story, ann, keeper, shows } = await conflict('malformed')
    const bob = await ready(story, visit(story))
    const record = {
      id: 'id',
      kind: 'key',
      key: 'k',
      value: encodeValue(1),
      reason: 'changed',
      dots: [['w', 1]],
      from: '',
    }
    const say = async (from: SimTab, body: Uint8Array) => {
      story.say(from, ann, [{ type: 'unmerged', body }])
      await story.pass(500)
    }
    await say(bob, encode({ records: [record] }))
    await say(bob, encode({ dismissed: listOf(ann).map(({ id }) => id) }))
    await say(keeper, Uint8Array.of(255))
    for (const wrong of [{ value: Uint8Array.of(255) }, { dots: [] }, { reason: 'pending' }])
      await say(keeper, encode({ records: [{ ...record, ...wrong }] }))
    expect(storedBy(ann)).toEqual(['title'])
    await say(keeper, encode({ records: [record] }))
    await shows(2, ann)
    await set(story, ann, 'goes', 'on')
  })
})
