import { describe, expect, it } from 'vitest'
import { everyNth, inTurns, isThorough } from '../../../test/thorough.js'
import { BarrierBrokenError, OutcomeUnknownError, RoomLeftError } from '../../client/errors.js'
import { mailbox } from '../index.js'
import { planTable, textOf } from '../test-table.js'
import { TestStorage } from '../test-trip.js'

const lasting = { lasting: true }
/** The ms between a move and a fault. A round trip takes 20 ms, and a copy is saved within a second. */
const instants = inTurns([15], [0, 5, 10, 20, 30, 50, 100, 200, 400, 1_000], 4)
/** With the first person of the room, who leads it. */
const cases = (isThorough ? ['ann', 'ben'] : ['ann']).flatMap((first) => instants.map((ms) => [first, ms] as const))
const first = expect.stringMatching(/^1: (rock, paper|paper, rock) /)

async function pair(leader = 'ann', options = {}) {
  const table = await planTable({ ...lasting, ...options })
  const [one, other] = await table.gather(leader, leader === 'ann' ? 'ben' : 'ann')
  const [ann, ben] = leader === 'ann' ? [one, other] : [other, one]
  return { ...table, ann, ben }
}

describe('[S19] a lasting vote', () => {
  it.each(everyNth(['ann', 'ben'], 2))('counts while her phone is locked for 40 s (%s leads)', async (leader) => {
    const { ann, ben, doubles, network, done } = await pair(leader)
    const hers = ann.move('rock')
    expect(ann.saving.current.state).toBe('saving')
    await ann.saved()
    doubles.setAsleep('ann', true)
    await network.advance(40_000)
    const from = doubles.world.now
    const his = await done(ben.move('paper'))
    expect([his, doubles.world.now - from < 500]).toEqual([first, true])
    doubles.setAsleep('ann', false)
    expect(await done(hers)).toBe(his)
    await network.settle()
    expect([ann.seen.results, ben.seen.results, ann.moved()]).toEqual([[his], [his], []])
  })

  it.runIf(isThorough).each(cases)(
    'gives both one result if they lock their phones in turn (%s leads, after %i ms)',
    async (who, ms) => {
      const { ann, ben, doubles, network, done } = await pair(who)
      const hers = ann.move('rock')
      await network.advance(ms)
      doubles.setAsleep('ann', true)
      await network.advance(15_000)
      const his = ben.move('paper')
      await network.advance(ms)
      doubles.setAsleep('ben', true)
      await network.advance(15_000)
      doubles.setAsleep('ann', false)
      await network.advance(15_000)
      doubles.setAsleep('ben', false)
      const results = await done(Promise.all([hers, his]))
      expect(results).toEqual([first, results[0]])
      await network.advance(10_000)
      for (const { view, moved } of [ann, ben])
        expect([view.current.last && textOf(view.current.last), moved()]).toEqual([results[0], []])
    },
  )

  it.runIf(isThorough)('lets three people play with one online at a time, and each sees each result once', async () => {
    const { sit, network } = await planTable({ ...lasting, parties: 3 })
    const seen = new Map<string, Set<string>>()
    const visits = ['ann', 'ben', 'cat', 'cat', 'ann', 'ben', 'ann', 'cat', 'ben', 'ann', 'cat']
    for (const [i, name] of visits.entries()) {
      const person = await sit(name)
      if (i < 9) void person.move(`${name} ${person.view.current.phase}`)
      await person.saved()
      await network.advance(100)
      seen.set(name, new Set([...(seen.get(name) ?? []), ...person.seen.results]))
      if (i % 2) await person.crash()
      else person.page.close()
      await network.advance(20_000)
    }
    const results = [...(seen.get('ann') ?? [])]
    expect(results.map((text) => text.split(' (')[0])).toEqual([
      '1: ann 1, ben 1, cat 1',
      '2: cat 2, ann 2, ben 2',
      '3: ann 3, cat 3, ben 3',
    ])
    expect([...seen.values()].map((one) => [...one])).toEqual([results, results, results])
  })

  it.each(everyNth(['offline', 'silent'] as const, 2, 1))(
    'is pending in a tunnel (%s), and counts afterwards',
    async (line) => {
      const { ann, ben, doubles, network, done } = await pair()
      doubles.setLine('ann', line)
      await network.advance(5_000)
      const [hers, his] = [ann.move('rock'), ben.move('paper')]
      await done(ann.room.store.set('note', 1))
      await network.advance(20_000)
      expect([ann.saving.current.state, ann.room.unsaved.current, ann.moved(), ben.moved()]).toEqual([
        'saving',
        1,
        [],
        ['ben'],
      ])
      doubles.setLine('ann', 'up')
      expect(await done(Promise.all([hers, his]))).toEqual([first, await hers])
      await ann.saved()
    },
  )

  it('shows after a reload and on her second device, and her first value stands', async () => {
    const { ann, ben, sit, network, done } = await pair()
    void ann.move('rock')
    await ann.saved()
    ann.page.close()
    await network.advance(15_000)
    const devices = [await sit('ann'), await sit('tablet', 'ann')]
    expect(devices.map(({ moved }) => moved())).toEqual([['ann'], ['ann']])
    const hers = devices.map(({ move }) => move('scissors'))
    await network.settle()
    expect(await done(Promise.all([ben.move('paper'), ...hers]))).toEqual([first, first, first])
  })

  it.each(
    everyNth(
      [
        ['counts for the round that the view then shows, also after its tab', false],
        ['counts for no later round', true],
      ] as const,
      2,
    ),
  )('that is called offline before the view has loaded %s', async (_title, goesOn) => {
    const { ann, ben, sit, open, options, doubles, network, done } = await pair('ben')
    ann.page.close()
    doubles.setLine('ann', 'offline')
    await network.advance(15_000)
    if (goesOn) await done(Promise.all([ben.move('paper'), (await sit('tablet', 'ann')).move('paper')]))
    const { room, page } = await open('ann', { onWaiting() {} })
    const barrier = room.barrier<string>('match', options)
    const view = barrier.observe()
    view.subscribe(() => {})
    const hers = barrier.wait({ value: 'rock' }).catch((error) => error)
    await done(view.loaded)
    await network.advance(10_000)
    expect(view.current.phase).toBe(1)
    if (!goesOn) page.close()
    doubles.setLine('ann', 'up')
    if (!goesOn) await sit('ann')
    await network.advance(20_000)
    expect(ben.moved()).toEqual(goesOn ? [] : ['ann'])
    if (goesOn) expect(await done(hers)).toMatchObject({ phase: 1 })
  })

  it('outlasts `leave()` in the same task', async () => {
    const { ann, ben, network, done } = await pair('ben')
    const hers = ann.move('rock')
    await done(ann.room.leave())
    expect(await hers).toEqual(expect.any(RoomLeftError))
    await network.advance(15_000)
    expect(await done(ben.move('paper'))).toEqual(first)
  })

  it('is taken back by its signal, also on her second device, and her next value counts', async () => {
    const { ann, ben, sit, network, done } = await pair()
    const [tablet, undo, again] = [await sit('tablet', 'ann'), new AbortController(), new AbortController()]
    const calls = [ann.move('scissors'), tablet.move('scissors', undo.signal)]
    await network.settle()
    undo.abort()
    expect(await done(Promise.all(calls))).toEqual([expect.any(BarrierBrokenError), undo.signal.reason])
    await network.settle()
    expect(ben.moved()).toEqual([])
    void ann.move('well', again.signal)
    again.abort()
    void ann.move('rock')
    await network.settle()
    expect(await done(ben.move('paper'))).toEqual(first)
  })
})

describe('[S19] a merge carries lasting votes', () => {
  /** Each has gone on alone, and the box has answered neither. */
  async function apart(options = {}) {
    const table = await pair('ann', options)
    const { ann, ben, network, done } = table
    const part = async () => {
      network.cutMailbox()
      network.partition(['ann'], ['ben'])
      await network.advance(20_000)
      await done(Promise.allSettled([ann, ben].map(({ room }) => room.recover({ acceptDataLoss: true }))))
    }
    const heal = () => {
      network.heal()
      network.healMailbox()
    }
    return { ...table, part, heal }
  }

  it.each(
    everyNth(
      [
        ['ann', 'ben'],
        ['ben', 'ann'],
      ],
      2,
      1,
    ),
  )('of closed tabs, if %s comes back before %s', async (...names) => {
    const { ann, ben, part, heal, sit, network } = await apart({ parties: 3 })
    await part()
    void [ann.move('rock'), ben.move('paper')]
    await network.advance(2_000)
    for (const person of [ann, ben]) await person.crash()
    heal()
    for (const name of names) {
      const person = await sit(name)
      await person.saved()
      await person.crash()
    }
    expect((await sit('cat')).moved()).toEqual(['ann', 'ben'])
  })

  it('of two copies, whose writers never come back', async () => {
    const storage = new TestStorage()
    const { sit } = await planTable({ ...lasting, parties: 3 }, {}, { mailbox: mailbox(storage) })
    const visit = async (name: string, value?: string) => {
      const person = await sit(name)
      if (value) void person.move(value)
      else await person.set('day', 1)
      await person.saved()
      await person.crash()
      return new Map(storage.copies)
    }
    const common = await visit('ann')
    const hers = await visit('ann', 'rock')
    // Ben has listed the box before her copy came.
    storage.copies = common
    storage.copies = new Map([...hers, ...(await visit('ben', 'paper'))])
    const cat = await sit('cat')
    await cat.saved()
    expect([cat.moved(), storage.copies.size]).toEqual([['ann', 'ben'], 1])
  })

  it.each(
    everyNth(
      [
        ['ann', 'ben'],
        ['ben', 'ann'],
      ],
      2,
      1,
    ),
  )('and a withdrawal, if %s saves before %s', async (...names) => {
    const { ann, ben, part, heal, sit, network, done } = await apart()
    const undo = new AbortController()
    void ann.move('scissors', undo.signal)
    await ann.saved()
    await part()
    undo.abort()
    // Neither history fits into the other, so the one that is saved second ends.
    await done(Promise.all([ann, ben].map(({ room }) => room.counter('n').add(1))))
    await network.advance(2_000)
    expect([ann.moved(), ben.moved()]).toEqual([[], ['ann']])
    for (const person of [ann, ben]) await person.crash()
    heal()
    for (const name of names) {
      const person = await sit(name)
      await person.saved()
      await person.crash()
    }
    expect((await sit('cat')).moved()).toEqual([])
  })

  it('and the rounds that they have passed, with their seeds', async () => {
    const { ann, ben, part, heal, sit, network, done } = await apart()
    await part()
    const al = await sit('ann', 'al')
    await network.advance(2_000)
    await done(al.room.recover({ acceptDataLoss: true }))
    const results = []
    for (let i = 0; i < 3; i++) results.push(await done(Promise.all([ann.move('rock'), al.move('paper')])))
    void ann.move('rock')
    await network.advance(2_000)
    for (const person of [ann, al]) await person.crash()
    heal()
    await done(ben.room.counter('n').add(1))
    await ben.saved()
    await (await sit('ann')).saved()
    await network.advance(5_000)
    expect([ben.seen.results.at(-1), ben.moved()]).toEqual([results[2]?.[0], ['ann']])
  })

  it.runIf(isThorough)(
    'also into the next round, if both histories have passed a round with the same votes',
    async () => {
      const { ann, ben, part, heal, sit, network, until } = await apart({ parties: 2, timeout: 60_000 })
      const cat = await sit('ann', 'cat')
      void cat.barrier.join({ lease: 120_000 }).catch(() => {})
      await network.settle()
      const calls = [ann.move('rock'), ben.move('paper')]
      await network.settle()
      await part()
      await until(() => [ann, ben].every(({ view }) => view.current.phase === 2), 90_000)
      const [hers, his] = await Promise.all(calls)
      expect([hers, his]).toEqual([first, hers])
      void [ann.move('well'), ben.move('well')]
      await network.advance(1_000)
      heal()
      await until(() => ann.seen.merges + ben.seen.merges > 0, 60_000)
      await until(() => [ann, ben].every(({ view, moved }) => view.current.phase === 3 || moved().length === 2))
    },
  )

  it.runIf(isThorough)('but none into a round that has gone on without it', async () => {
    const { gather, doubles, network, done } = await planTable(lasting)
    const [ann, ben, cat] = await gather('ann', 'ben', 'cat')
    doubles.setLine('ann', 'silent')
    const hers = ann.move('rock')
    await network.advance(15_000)
    await done(Promise.all([ben.move('paper'), cat.move('paper')]))
    doubles.setLine('ann', 'up')
    const error = await done(hers)
    expect(error).toEqual(expect.any(OutcomeUnknownError))
    expect(error).toHaveProperty('message', expect.stringContaining('went on without this arrival'))
    await network.settle()
    expect(ben.moved()).toEqual([])
  })
})

describe('[S19] a player who never returns', () => {
  it.runIf(isThorough)('is left behind by a time-out, which counts the vote of a sleeper', async () => {
    const { gather, doubles, network, done } = await planTable({ ...lasting, timeout: 30_000 })
    const [ann, ben, cat] = await gather('ann', 'ben', 'cat')
    await done(cat.barrier.join())
    const hers = ann.move('rock')
    await ann.saved()
    doubles.setAsleep('ann', true)
    await network.advance(20_000)
    expect(await done(ben.move('paper'))).toEqual(first)
    expect(ben.view.current.last?.missing).toEqual(['cat'])
    doubles.setAsleep('ann', false)
    expect(await done(hers)).toEqual(first)
  })

  it("breaks the phase at its time-out, and a sleeper's call does not bring her vote back", async () => {
    const { ann, ben, doubles, network, done } = await pair('ann', { timeout: 15_000 })
    const hers = ann.move('rock')
    await ann.saved()
    doubles.setAsleep('ann', true)
    await network.advance(25_000)
    doubles.setAsleep('ann', false)
    expect([await done(hers), ben.moved()]).toEqual([expect.any(BarrierBrokenError), []])
  })

  it('cannot fill the room, and no abandoned game gives way', async () => {
    const { sit, options, network, done } = await planTable(lasting)
    const ann = await sit('ann')
    for (let game = 0; game < 64; game++)
      ann.room
        .barrier(`game ${game}`, options)
        .wait()
        .catch(() => {})
    await ann.saved()
    await ann.crash()
    const ben = await sit('ben')
    void ben.move('paper')
    await network.settle()
    const views = [0, 1].map((game) => ben.room.barrier(`game ${game}`, options).observe())
    await done(Promise.all(views.map(({ loaded }) => loaded)))
    expect([ben.moved(), ...views.map(({ current }) => current.parties.length)]).toEqual([['ben'], 1, 1])
  })
})
