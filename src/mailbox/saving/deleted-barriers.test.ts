import { describe, expect, it } from 'vitest'
import { BarrierDeletedError, PartyLostError } from '../../client/errors.js'
import { planTable } from '../test-table.js'

/** Ann and Ben have played one round with lasting votes. */
async function planPlayed() {
  const table = await planTable({ lasting: true })
  const [ann, ben] = await table.gather('ann', 'ben')
  await table.done(Promise.all([ann.move('rock'), ben.move('paper')]))
  await table.network.settle()
  return { ...table, ann, ben }
}

describe('[S19] a deleted barrier', () => {
  it.each([{}, { count: 'peers' }, { lasting: true }] as const)(
    'rejects each call that waits, with %o',
    async (more) => {
      const { gather, done, network } = await planTable({ parties: 3, ...more })
      const [ann, ben] = await gather('ann', 'ben')
      const party = await done(ben.barrier.join())
      const calls = [ann.move('rock'), ben.move('paper')]
      await network.settle()
      expect(await done(ann.room.barriers())).toEqual(['match'])
      await done(ann.barrier.delete())
      expect(await done(Promise.all(calls))).toEqual(calls.map(() => expect.any(BarrierDeletedError)))
      expect(await calls[0]).toMatchObject({ code: 'barrier-deleted', message: 'the barrier "match" was deleted' })
      await network.settle()
      expect(party.signal.reason).toBeInstanceOf(PartyLostError)
      expect([party.signal.reason.reason, ben.view.current.parties]).toEqual(['revoked', []])
      expect(await done(ben.room.barriers())).toEqual([])
    },
  )

  it("rejects a party's arrival, and a `join` that waits for the next phase", async () => {
    const { gather, done, network } = await planTable({ count: 'peers' })
    const [ann, ben] = await gather('ann', 'ben')
    const [party] = await done(Promise.all([ann.barrier.join(), ben.barrier.join()]))
    const calls = [party.arrive(), ann.barrier.join()].map((call) => call.catch((error: unknown) => error))
    await network.settle()
    await done(ben.barrier.delete())
    expect(await done(Promise.all(calls))).toEqual(calls.map(() => expect.any(BarrierDeletedError)))
  })

  it('begins again in its first phase, also if it is deleted as soon as a phase has passed', async () => {
    const { ann, ben, done, until } = await planPlayed()
    for (const [first, second] of [
      [ann, ben],
      [ben, ann],
    ] as const) {
      const hers = first.move('rock')
      await until(() => second.moved().length > 0)
      await done(Promise.all([hers, second.move('paper'), second.barrier.delete()]))
      const his = second.move('well')
      await until(() => first.moved().length > 0)
      expect(await done(Promise.all([first.move('well'), his]))).toEqual([
        expect.stringMatching(/^1: well, well/),
        await his,
      ])
    }
  })

  it.each(['stays unused', 'is used again'])(
    'gets no old round from a browser that returns, if its name %s',
    async (how) => {
      const { ann, ben, sit, done, network } = await planPlayed()
      await ben.saved()
      await ben.crash()
      await done(ann.barrier.delete())
      if (how === 'is used again') void ann.move('well')
      await network.settle()
      await ann.saved()
      await ann.crash()
      const back = await sit('ben')
      await network.advance(10_000)
      const isUsed = how === 'is used again'
      expect(await done(back.room.barriers())).toEqual(isUsed ? ['match'] : [])
      expect([back.view.current.phase, back.moved()]).toEqual([1, isUsed ? ['ann'] : []])
      if (isUsed) expect(await done(back.move('rock'))).toMatch(/^1: well, rock/)
    },
  )

  it.each([0, 1])('rejects an offline vote that was made after %i rounds, and stays deleted', async (rounds) => {
    const { gather, doubles, done, until, network } = await planTable({ lasting: true })
    const [ann, ben] = await gather('ann', 'ben')
    if (rounds > 0) await done(Promise.all([ann.move('rock'), ben.move('paper')]))
    void ann.move('rock')
    await until(() => ben.moved().length > 0)
    doubles.setLine('ben', 'offline')
    await network.advance(10_000)
    const his = ben.move('late')
    await done(Promise.all([ben.room.store.set('note', 1), ann.barrier.delete()]))
    await ann.saved()
    doubles.setLine('ben', 'up')
    expect(await done(his)).toBeInstanceOf(BarrierDeletedError)
    await network.advance(10_000)
    expect([await done(ann.room.barriers()), await ann.store()]).toEqual([[], { note: 1 }])
  })

  it('is deleted only once an offline page has its server again', async () => {
    const { ann, ben, doubles, done, network } = await planPlayed()
    doubles.setLine('ben', 'offline')
    await network.advance(10_000)
    let isDeleted = false
    const deleted = ben.barrier.delete().then(() => {
      isDeleted = true
    })
    await done(ann.room.store.set('note', 1))
    await network.advance(10_000)
    expect(isDeleted).toBe(false)
    doubles.setLine('ben', 'up')
    await done(deleted)
    await network.advance(10_000)
    expect(await done(ann.room.barriers())).toEqual([])
  })
})
