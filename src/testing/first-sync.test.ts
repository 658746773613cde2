/** A newcomer waits for the room's variables, and no other browser does. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import type { JoinOptions, Room } from '../index.js'
import { Table } from '../reducer/test-pages.js'

async function filledRoom() {
  const table = new Table()
  const open = async (user: string, options: JoinOptions = {}) => {
    const page = table.network.page(user)
    const room: Room = await table.run(page.join('room', { until: 'local', onWaiting() {}, ...options }))
    return { page, room }
  }
  const ann = await open('ann')
  await table.run(ann.room.variable('names').loaded)
  await table.run(Promise.all([ann.room.variable('names').set(['Ann']), ann.room.variable('item/a').set(1)]))
  return { table, network: table.network, open, ann }
}

it("a newcomer's first values are those of the room", async () => {
  const { network, open } = await filledRoom()
  const { room } = await open('ben')
  const seen: unknown[] = []
  room.variable('names', { initial: [] }).subscribe((names) => seen.push(names))
  room.variables('item/').subscribe(({ size }) => seen.push(size))
  room.variable('unset', { initial: 'none' }).subscribe((value) => seen.push(value))
  await network.settle()
  expect(seen).toEqual([['Ann'], 1, 'none'])
})

it('an invited browser waits for a member, also after a reload with an item of its own', async () => {
  const { table, network, open, ann } = await filledRoom()
  ann.page.close()
  const first = await open('ben', { create: false })
  await table.run(first.room.variable('item/b').set(2))
  first.page.close()
  const { room } = await open('ben', { create: false })
  const [names, items] = [room.variable('names'), room.variables('item/')]
  await network.advance(30_000)
  expect([names, items, items.get('b'), room.variable('names', { until: 'local' })].map((one) => one.isLoaded)).toEqual(
    [false, false, true, true],
  )
  await table.run(items.get('b').delete())
  await open('ann')
  await table.run(items.loaded)
  expect([names.current, [...items.current.keys()]]).toEqual([['Ann'], ['a']])
})

it('each tab of a returning browser loads offline, as soon as its disk is read', async () => {
  const { table, network, open } = await filledRoom()
  const first = await open('ben')
  await network.settle()
  network.partition(['ben'])
  first.page.close()
  for (const _tab of [1, 2]) {
    const { room } = await open('ben', { create: false })
    const [items, unset] = [room.variables('item/'), room.variable('unset')]
    await table.run(room.variables('', { until: 'local' }).loaded)
    expect([items.isLoaded, items.current.size, unset.isLoaded]).toEqual([true, 1, true])
  }
})

it('refuses an unknown choice', async () => {
  const { ann } = await filledRoom()
  expect(() => ann.room.variables('', { until: 'ready' as never })).toThrow(
    /options.until: expected 'local' or 'synced'/,
  )
})

it.runIf(isThorough)("warns once if an early set has met the room's value, and not for a later conflict", async () => {
  const warn = vi.fn()
  vi.stubGlobal('console', { ...console, warn })
  onTestFinished(() => void vi.unstubAllGlobals())
  const { network, open, ann } = await filledRoom()
  const ben = await open('ben')
  await network.settle()
  for (const { room } of [ann, ben]) void room.variable('race').set(room.peerId)
  await network.settle()
  expect(warn).not.toHaveBeenCalled()
  for (const user of ['cy', 'dan']) void (await open(user)).room.variable('names').set([user])
  await network.settle()
  expect(warn.mock.calls).toEqual([[expect.stringContaining('Wait until it has loaded')]])
})
