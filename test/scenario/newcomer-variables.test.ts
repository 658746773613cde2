/** `until: 'synced'` in a browser whose first download of the variables is cut off. */
import { expect, it, onTestFinished, vi } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { abroad, lineageOf, night, ready, visit } from './apart.js'
import { Story } from './story.js'

const options = { until: 'local', create: false, onWaiting() {} } as const
const listOf = ({ page }: SimTab) => page.room.variables('item/', { until: 'synced' })

/** Resolves with the size of the list in the moment of its load. */
function sizeAtLoad(tab: SimTab): Promise<number> {
  const list = listOf(tab)
  return list.loaded.then(() => list.current.size)
}

async function roomWith(items: number) {
  const story = new Story('a newcomer and its variables', abroad)
  const member = await ready(story, visit(story, { onWaiting() {} }))
  const set = (i: number) => member.page.room.variable(`item/${i}`).set(new Uint8Array(1_000))
  await story.settle(Promise.all(Array.from({ length: items }, (_, i) => set(i))))
  const arrive = (): Promise<SimTab> => {
    const tab = visit(story, options)
    story.sim.ether.narrow(tab.browser.id, 400)
    return ready(story, tab)
  }
  return { story, member, arrive }
}

it.each(everyNth([1, 2], 2, 1))('%i newcomers wait for the only member, whose page loads again', async (count) => {
  const { story, member, arrive } = await roomWith(400)
  const tabs = [await arrive(), ...(count > 1 ? [await arrive()] : [])]
  const sizes = Promise.all(tabs.map(sizeAtLoad))
  member.close()
  await story.pass(8_000)
  member.reload()
  expect(await story.settle(sizes, 60_000)).toEqual(tabs.map(() => 400))
})

it.each(
  everyNth(
    ['reloads', 'opens a second tab'].flatMap((act) => ['online', 'away'].map((where) => [act, where])),
    4,
    1,
  ),
)('a newcomer sets a variable and %s, while the member is %s', async (act, where) => {
  const { story, member, arrive } = await roomWith(400)
  let tab = await arrive()
  await story.settle(tab.page.room.variable('name').set('Ben'))
  if (where === 'away') member.close()
  if (act === 'reloads') tab.reload()
  else tab = visit(story, options, tab)
  const size = sizeAtLoad(tab)
  await story.pass(8_000)
  if (where === 'away') member.reload()
  expect(await story.settle(size, 60_000)).toBe(400)
})

it.each([0, 3])(
  'a browser that has caught up with %i variables opens them alone, as the founder does',
  async (items) => {
    const { story, member, arrive } = await roomWith(items)
    const tabs = [member, await arrive()]
    await story.pass(2_000)
    for (const tab of tabs) tab.close()
    for (const tab of tabs) {
      tab.reload()
      expect(await story.settle(sizeAtLoad(tab))).toBe(items)
      tab.close()
    }
  },
)

it('a browser that has only greeted a member loads once it founds the room itself', async () => {
  const { story, member } = await roomWith(3)
  const first = visit(story, options)
  story.sim.ether.narrow(first.browser.id, 50)
  await story.until(() => lineageOf(first) !== null)
  story.cutOff(first, [member])
  await night(story, member, first)
  expect(await story.settle(sizeAtLoad(visit(story, { ...options, create: true }, first)))).toBe(0)
})

it.runIf(isThorough)('a newcomer that reopens the room alone says why its list does not load', async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const { story, member, arrive } = await roomWith(400)
  const first = await arrive()
  await night(story, member, first)
  const tab = await ready(story, visit(story, { ...options, defaults: '2027-02' }, first))
  const size = story.watch(sizeAtLoad(tab))
  await story.pass(5_000)
  expect([size.at, warn.mock.calls]).toEqual([null, [[expect.stringContaining('variables wait for a member')]]])
  member.reload()
  await story.until(() => size.value === 400, 60_000)
})
