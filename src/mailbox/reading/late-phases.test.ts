import { describe, expect, it } from 'vitest'
import { planTable } from '../test-table.js'
import { planTrip } from '../test-trip.js'

describe('[X3] a phase that passes by a deadline, and not by a command, is in the box', () => {
  it('three visitors come after a page that was killed with its place', async () => {
    const { visit, done } = await planTrip()
    const options = { parties: 1, count: 'users' } as const
    await visit('ann', async ({ room }) => done((await done(room.barrier('round', options).join())).arrive()))
    const phases: number[] = []
    for (const name of ['ben', 'cat', 'dot'])
      phases.push((await visit(name, ({ room }) => done(room.barrier('round', options).wait()))).phase)
    expect(phases).toEqual([2, 3, 4])
  })

  it('[X13] a lone page whose line has fallen silent does not show it', async () => {
    const { gather, sit, doubles, network, done } = await planTable({ lasting: true })
    const [ben, cat, dot] = await gather('ben', 'cat', 'dot')
    await done(dot.barrier.join())
    void [ben.move('ben'), cat.move('cat')]
    await network.settle()
    for (const { page } of [ben, cat, dot]) page.crash()
    await network.advance(3_000)
    const ann = await sit('ann')
    await ann.saved()
    doubles.setLine('ann', 'silent')
    await network.advance(60_000)
    expect(ann.seen.results).toEqual([])
    const again = await sit('dot')
    const result = await done(again.move('dot'))
    doubles.setLine('ann', 'up')
    await network.advance(20_000)
    expect([ann.seen.results, result]).toEqual([[result], expect.stringContaining('dot')])
  })

  it('a page returns whose log has each command of that phase', async () => {
    const { gather, sit, network, done } = await planTable({ parties: 1, timeout: 8_000 })
    const [ben, cat, ann] = await gather('ben', 'cat', 'ann')
    await done(ann.barrier.join())
    const his = ben.move('ben')
    await network.advance(1_000)
    ann.page.crash()
    expect(await done(his)).toMatch(/^1: ben /)
    await network.advance(3_000)
    for (const { page } of [ben, cat]) page.crash()
    await network.advance(3_000)
    const again = await sit('ann')
    expect(await done(again.move('ann'))).toMatch(/^2: ann /)
  })
})
