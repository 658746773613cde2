/** A page loses the others after its history has ended, and before its writes are carried. */
import { describe, expect, it } from 'vitest'
import type { SimBrowser } from '../../src/simulation/doubles/browser.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth } from '../thorough.js'
import { abroad, accepted, allInOne, get, lineageOf, ready, resetsOf, set, storeOf, visit } from './apart.js'
import { goingOn, listOf, openGates } from './gates.js'
import { Story } from './story.js'

/** The host of the page's next identity, once that runs. */
function nextHost({ page, browser }: SimTab) {
  const record = page.worker?.record
  return browser.archived.size > 0 && record && !browser.archived.has(record.self.peerId) ? record.host : null
}

const moments = {
  'as its identity is archived': (gate: SimTab) => gate.browser.archived.size > 0,
  'when it knows only the name of the other history': (gate: SimTab) => Boolean(nextHost(gate)?.lineage),
  'with the first entries of the other log': (gate: SimTab) => Boolean(nextHost(gate)?.status.lastIndex),
}

/** The third gate has worked alone, and is cut off at that moment of its merge. */
async function cutMerge(moment: keyof typeof moments, options: SimBrowser['joinOptions']) {
  const venue = await openGates(moment, options)
  const { story, gates, part, connect } = venue
  const [a, , c] = gates
  // A log that takes several messages.
  for (let i = 0; i < 8; i++) await set(story, a, 'shared', `${i}`.padEnd(50_000))
  await set(story, c, 'shared', 'x')
  part(c)
  await story.until(() => c.page.room.status === 'no-quorum')
  if (!options.partition) await story.settle(c.page.room.recover(accepted))
  await set(story, a, 'from', 'of a')
  const { room } = c.page
  await story.settle(room.store.transact({ then: ['from', 'to'].map((set) => ({ set, value: 'moved' })) }), 20_000)
  await set(story, c, 'to', 'edited')
  await set(story, c, 'ticket', 'in')
  await story.settle(room.counter('orders').add(7))
  await story.acquire(c, 'till')
  const resets = resetsOf(c)
  connect()
  await story.until(() => moments[moment](c))
  part(c)
  await story.until(() => resets.length > 0)
  return { ...venue, a, c, resets }
}

const saved = { shared: 'x', from: 'moved', to: 'edited', ticket: 'in' }
const merged = { shared: 'x', from: 'of a', ticket: 'in' }

const dueMoments = everyNth(Object.keys(moments) as (keyof typeof moments)[], 3, 2)

describe.each(dueMoments)('[N3] a merge that is cut off %s', (moment) => {
  it("goes on from the saved state with partition: 'continue', and merges later", async () => {
    const { story, a, c, meet, resets } = await cutMerge(moment, goingOn)
    await set(story, c, 'later', 'in')
    expect(await story.settle(c.page.room.locks.acquire('till', { ifAvailable: true }))).not.toBeNull()
    expect(resets.map(({ cause }) => cause)).toEqual(['merged', 'forked'])
    c.reload()
    await ready(story, c)
    expect([await storeOf(story, c), listOf(c)]).toEqual([{ ...saved, later: 'in' }, []])
    expect(await story.settle(c.page.room.counter('orders').get())).toBe(7)
    expect(lineageOf(c)?.roomId).toBe(lineageOf(a)?.roomId)
    await meet()
    expect(await storeOf(story, a)).toEqual({ ...merged, later: 'in' })
    expect(listOf(c)).toEqual(['from changed', 'to conditional', 'orders conditional'])
  })

  it('shows the saved state in any other page, also after a reload, and waits', async () => {
    const { story, c, meet } = await cutMerge(moment, { until: 'local' })
    expect(await storeOf(story, c, 'local')).toEqual(saved)
    c.reload()
    const { room } = c.page
    const all = room.store.observeAll('')
    all.subscribe(() => {})
    const watched: Record<string, unknown> = {}
    const follow = async (): Promise<void> => {
      for await (const change of room.store.watch('', { from: 0 }))
        if (change.key !== undefined) watched[change.key] = 'value' in change ? change.value : undefined
    }
    story.watch(follow())
    const shown = () => [Object.fromEntries([...all.current].map(([key, { value }]) => [key, value])), watched]
    await story.pass(30_000)
    expect([room.status, ...shown()]).toEqual(['no-quorum', saved, saved])
    await meet()
    await get(story, c, 'from')
    expect(shown()).toEqual([merged, merged])
  })
})

it('[N3] a page without a key goes on after a merge that is cut off', async () => {
  const { story, gates, part, connect } = await openGates('empty')
  const [a, , c] = gates
  part(c)
  await story.until(() => lineageOf(c)?.epoch === 1, 20_000)
  await set(story, a, 'a', 'x')
  connect()
  await story.until(() => c.browser.archived.size > 0)
  part(c)
  await story.until(() => lineageOf(c)?.epoch === 2, 20_000)
  await set(story, c, 'c', 'x')
})

it('[N3] a page that is cut off from another founding goes on in its own', async () => {
  const story = new Story('two foundings', abroad)
  const { ether, registrar } = story.sim
  const a = await ready(story, visit(story, goingOn))
  await set(story, a, 'a', 'x')
  await story.pass(2_000)
  registrar?.forget()
  ether.estrange('a', 'b')
  const b = await ready(story, visit(story, goingOn))
  await set(story, b, 'b', 'x')
  const roomId = lineageOf(b)?.roomId
  ether.reconcile('a', 'b')
  await story.until(() => Boolean(nextHost(b)?.lineage))
  ether.estrange('a', 'b')
  await set(story, b, 'later', 'x')
  expect(lineageOf(b)).toMatchObject({ roomId, epoch: 1 })
  ether.reconcile('a', 'b')
  await allInOne(story, [a, b])
  expect(await storeOf(story, a)).toEqual({ a: 'x', b: 'x', later: 'x' })
})

it.each(Object.keys(moments).slice(1) as (keyof typeof moments)[])(
  '[N11] the majority keeps its lock and its counter if the open links of a merging page stall %s',
  async (moment) => {
    const { story, gates, part, connect } = await openGates(`stalled ${moment}`)
    const [a, b, c] = gates
    for (let i = 0; i < 8; i++) await set(story, a, 'shared', `${i}`.padEnd(50_000))
    part(c)
    await set(story, c, 'ticket', 'in')
    // The majority's log is the longer one, and has the lower term.
    for (let i = 0; i < 20; i++) await set(story, a, 'shared', `${i}`)
    await story.settle(a.page.room.counter('orders').add(7))
    const lock = await story.acquire(a, 'till')
    const resets = [a, b].map(resetsOf)
    connect()
    await story.until(() => moments[moment](c))
    story.cutOff(c, [a, b])
    // Without a further write, a fork with the whole log would continue (N3).
    await set(story, a, 'shared', 'later')
    await story.pass(13_000)
    story.heal()
    await allInOne(story, gates)

    expect([lock.state, ...resets]).toEqual(['held', [], []])
    expect(gates.flatMap(({ browser }) => browser.merges?.copies ?? [])).toEqual([])
    expect(await story.settle(b.page.room.counter('orders').get())).toBe(7)
    expect(await get(story, a, 'ticket')).toBe('in')
  },
)
