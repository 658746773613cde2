import { describe, expect, it } from 'vitest'
import { everyNth } from '../../../test/thorough.js'
import type { BarrierOptions } from '../../client/barrier.js'
import { planTable } from '../test-table.js'

/** The ms between her vote and the end of her line. A round trip takes 20 ms. */
const instants = [500, 0, 5, 10, 15, 20, 25, 30, 40, 60]
const all = expect.stringMatching(/^1: ben, (ann, cat|cat, ann) /)

/** Three have a place, and Ben has voted. */
async function table(leader: string, options: Partial<BarrierOptions> = { lasting: true }) {
  const trip = await planTable(options)
  const people = await trip.gather(leader, ...['ann', 'ben', 'cat'].filter((name) => name !== leader))
  const find = (name: string) => people.find(({ room }) => room.user === name) ?? expect.unreachable()
  const [ann, ben, cat] = [find('ann'), find('ben'), find('cat')]
  await trip.done(Promise.all(people.map(({ barrier }) => barrier.join())))
  const his = ben.move('ben')
  await trip.network.settle()

  async function draft(line: 'offline' | 'silent' = 'offline'): Promise<void> {
    trip.doubles.setLine('ann', line)
    await ann.set('note', 1)
    await trip.network.advance(15_000)
  }
  return { ...trip, ann, ben, cat, his, draft }
}

describe('[X10] a draft passes no phase', () => {
  const cases = instants.flatMap((ms) =>
    ['ben', 'ann'].flatMap((leader) => (['offline', 'silent'] as const).map((line) => [line, ms, leader] as const)),
  )
  it.each(everyNth(cases, 11))('she is %s %i ms after her vote, and %s leads', async (line, ms, leader) => {
    const { ann, ben, cat, his, draft, doubles, network, done } = await table(leader)
    const hers = ann.move('ann')
    await network.advance(ms)
    await draft(line)
    doubles.setLine('ann', 'up')
    await ann.saved()
    await network.advance(3_000)
    expect([ann.seen.results, ben.seen.results, ben.moved()]).toEqual([[], [], ['ann', 'ben']])
    expect(await done(Promise.all([cat.move('cat'), hers, his]))).toEqual([all, await his, await his])
  })

  it('her next tab opens offline', async () => {
    const { ann, ben, draft, sit, doubles, network } = await table('ben')
    void ann.move('ann')
    await network.settle()
    await draft()
    await ann.crash()
    const again = await sit('ann')
    await again.set('note', 2)
    await network.advance(15_000)
    doubles.setLine('ann', 'up')
    await again.saved()
    expect([again.seen.results, ben.seen.results]).toEqual([[], []])
  })

  it('her own place ends with her tab, and she has not voted', async () => {
    const { ann, cat, draft, sit, network } = await table('ben')
    void cat.move('cat')
    await network.settle()
    await draft()
    await ann.crash()
    const again = await sit('ann')
    await again.set('note', 2)
    await network.advance(15_000)
    expect(again.seen.results).toEqual([])
  })

  it('its time-out does not run there', async () => {
    const { ann, cat, his, draft, sit, doubles, network, done } = await table('ben', { lasting: true, timeout: 30_000 })
    void ann.move('ann')
    await network.settle()
    await draft()
    void cat.move('cat')
    expect(await done(his)).toEqual(all)
    await network.advance(30_000)
    await ann.crash()
    const again = await sit('ann')
    expect([ann.seen.results, again.seen.results]).toEqual([[], []])
    doubles.setLine('ann', 'up')
    await again.saved()
    await network.settle()
    expect(again.seen.results).toEqual([await his])
  })

  it('her last vote is under way, while a fourth person takes a place', async () => {
    const { ann, ben, cat, draft, sit, doubles, network, done } = await table('ann')
    void cat.move('cat')
    await network.settle()
    void ann.move('ann')
    doubles.setLine('ann', 'offline')
    const dot = await sit('dot')
    await done(dot.barrier.join())
    await draft()
    expect(ann.seen.results).toEqual([])
    doubles.setLine('ann', 'up')
    await ann.saved()
    await network.advance(3_000)
    expect([ann.seen.results, ben.seen.results, ben.moved()]).toEqual([[], [], ['ann', 'ben', 'cat']])
  })

  it('but the phase passes on her return, if the others have gone', async () => {
    const { ann, ben, cat, draft, doubles, network, done } = await table('ben')
    const hers = ann.move('ann')
    await network.settle()
    for (const { page } of [ben, cat]) page.crash()
    await draft()
    doubles.setLine('ann', 'up')
    expect(await done(hers)).toMatch(/^1: ben, ann /)
  })

  it('and after `recover()`', async () => {
    const { ann, draft, network, done } = await table('ben')
    const hers = ann.move('ann')
    await network.settle()
    await draft()
    await done(ann.room.recover({ acceptDataLoss: true }))
    expect(await done(hers)).toMatch(/^1: ben, ann /)
  })
})
