import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { OutcomeUnknownError } from '../../client/errors.js'
import { planTable } from '../test-table.js'

/** The ms between a vote and a fault. A round trip takes 20 ms. */
const instants = isThorough ? [0, 5, 10, 15, 20, 25, 30, 40, 60, 500] : [15]
const cases = ['ann', 'ben'].flatMap((first) => instants.map((ms) => [first, ms] as const))

describe("[S12] a user's vote outlives a merge", () => {
  it.each(everyNth(cases, 2))(
    'is sent again while its phase is open (%s leads, offline after %i ms)',
    async (first, ms) => {
      const { gather, doubles, network, done, until } = await planTable({})
      const people = await gather(first, first === 'ann' ? 'ben' : 'ann')
      const [ann, ben] = first === 'ann' ? people : [people[1], people[0]]
      const hers = ann.move('rock')
      await network.advance(ms)
      doubles.setLine('ann', 'offline')
      await done(Promise.all([ann.room.store.set('ann', 1), ben.room.store.set('ben', 1)]))
      await network.advance(20_000)
      expect(ben.moved()).toEqual([])
      doubles.setLine('ann', 'up')
      await until(() => ann.seen.merges > 0 && ben.moved().length > 0)
      const his = await done(ben.move('paper'))
      expect([his, await done(hers)]).toEqual([expect.stringMatching(/^1: rock, paper/), his])
      await network.settle()
      expect([ann.moved(), ann.view.current.phase]).toEqual([[], 2])
    },
  )

  it.runIf(isThorough)('resolves with the result of a phase that has counted it', async () => {
    const { gather, doubles, network, done } = await planTable({})
    const [ann, ben] = await gather('ann', 'ben')
    const hers = ann.move('rock')
    await network.settle()
    doubles.setLine('ann', 'offline')
    const written = ann.room.store.set('ann', 1)
    const his = await done(ben.move('paper'))
    await done(written)
    await network.advance(20_000)
    doubles.setLine('ann', 'up')
    expect([his, await done(hers), ann.seen.merges]).toEqual([expect.stringMatching(/^1: rock, paper/), his, 1])
    await network.settle()
    expect(ben.moved()).toEqual([])
  })

  it.each(
    everyNth<[number, string]>(
      [
        [1, 'phase 1 of the barrier "match" went on without this arrival'],
        [2, 'phase 1 of the barrier "match" went on with or without this arrival'],
      ],
      2,
    ),
  )('rejects if the others have played %i rounds', async (rounds, message) => {
    const { gather, doubles, network, done } = await planTable({})
    const [ann, ben, cat] = await gather('ann', 'ben', 'cat')
    const hers = ann.move('rock')
    await network.settle()
    doubles.setLine('ann', 'offline')
    await done(ann.room.store.set('ann', 1))
    await network.advance(20_000)
    for (let i = 0; i < rounds; i++) await done(Promise.all([ben.move('paper'), cat.move('paper')]))
    doubles.setLine('ann', 'up')
    const error = await done(hers)
    expect([error, ann.seen.merges]).toEqual([expect.any(OutcomeUnknownError), 1])
    expect(error).toHaveProperty('message', expect.stringContaining(message))
    await network.settle()
    expect(ben.moved()).toEqual([])
  })

  it.runIf(isThorough)("does not count for the other history's phase of the same number", async () => {
    const { gather, network, done, until } = await planTable({})
    const [ann, ben, cat, dan] = await gather('ann', 'ben', 'cat', 'dan')
    network.cutMailbox()
    network.partition(['ann', 'ben'], ['cat', 'dan'])
    await network.advance(30_000)
    await done(Promise.allSettled([ann, cat].map(({ room }) => room.recover({ acceptDataLoss: true }))))
    await done(Promise.all([ann.move('a'), ben.move('b'), cat.move('c'), dan.move('d')]))
    const votes = [ann.move('after a and b'), cat.move('after c and d')]
    await network.advance(1_000)
    expect([ben.view.current.phase, ben.moved(), dan.view.current.phase, dan.moved()]).toEqual([2, ['ann'], 2, ['cat']])
    network.heal()
    network.healMailbox()
    await until(() => ann.seen.merges + cat.seen.merges > 0, 60_000)
    const [ended, stayer] = ann.seen.merges > 0 ? [0, 'cat'] : [1, 'ann']
    expect(await done(Promise.resolve(votes[ended]))).toBeInstanceOf(OutcomeUnknownError)
    await network.settle()
    expect([ben.view.current.phase, ben.moved(), dan.moved()]).toEqual([2, [stayer], [stayer]])
  })

  it.runIf(isThorough).each(instants)('counts for no unseen round if she votes %i ms after waking', async (ms) => {
    const { gather, doubles, network, done } = await planTable({})
    const [ann, ben, cat] = await gather('ann', 'ben', 'cat')
    doubles.setLine('ann', 'offline')
    await done(ann.room.store.set('ann', 1))
    await network.advance(20_000)
    await done(Promise.all([ben.move('paper'), cat.move('paper')]))
    doubles.setLine('ann', 'up')
    await network.advance(ms * 10)
    const { phase } = ann.view.current
    const hers = ann.move('rock')
    await network.advance(20_000)
    expect(ben.moved()).toEqual(phase === 2 ? ['ann'] : [])
    if (phase === 1) expect(await done(hers)).toBeInstanceOf(OutcomeUnknownError)
  })
})
