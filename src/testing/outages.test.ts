import { describe, expect, it, onTestFinished } from 'vitest'
import { everyNth, inTurns, isThorough, range } from '../../test/thorough.js'
import { type BarrierOptions, OutcomeUnknownError, type Room } from '../index.js'
import { createNetwork } from './index.js'

async function threePeople(seed: string) {
  const network = createNetwork({ seed, latency: 20 })
  onTestFinished(() => network.close())
  const run = async <T>(promise: Promise<T>) => {
    let isOver = false
    void Promise.allSettled([promise]).then(() => {
      isOver = true
    })
    for (let i = 0; i < 600 && !isOver; i++) await network.advance(50)
    if (!isOver) throw new Error('the call has not settled in 30 virtual seconds')
    return promise
  }
  const open = (user: string) => run(network.page(user).join('room', { user, onWaiting() {} }))
  const [ann, ben, cy] = [await open('ann'), await open('ben'), await open('cy')]
  await network.settle()
  return { network, run, open, ann, ben, cy, cutCy: () => network.partition(['ann', 'ben'], ['cy']) }
}

describe('[S12] a value counts for its own phase', () => {
  const people = { parties: 2, count: 'users', timeout: Infinity } as const
  const vote = (room: Room, value: string, options: BarrierOptions = people) =>
    room
      .barrier<string>('estimate', options)
      .wait({ value })
      .then(
        ({ values, late }) => (late ? 'late' : [...values.values()].sort()),
        (error: unknown) => error,
      )
  async function poker(seed: string, options: BarrierOptions = people) {
    const table = await threePeople(seed)
    for (const room of [table.ann, table.ben, table.cy]) await table.run(room.barrier('estimate', options).join())
    return table
  }

  it.each(everyNth([0, 15, 30, 500], 4, 2))(
    'rejects a vote %i ms before 16 s of outage, in which the others finish',
    async (ms) => {
      const { network, run, ann, ben, cy, cutCy } = await poker(`finish ${ms}`)
      const late = vote(cy, 'cy 1')
      if (ms > 0) await network.advance(ms)
      cutCy()
      await network.advance(14_000)
      for (const result of await run(Promise.all([vote(ann, 'ann 1'), vote(ben, 'ben 1')])))
        expect(result).toEqual(['ann 1', 'ben 1'])
      await network.advance(2_000)
      network.heal()
      await network.advance(5_000)
      void vote(ann, 'ann 2')
      expect(await run(vote(ben, 'ben 2'))).toEqual(['ann 2', 'ben 2'])
      expect(await run(late)).toBeInstanceOf(OutcomeUnknownError)
      expect(await late).toHaveProperty('message', expect.stringContaining('phase 1 of the barrier "estimate"'))
    },
  )

  const instants = inTurns([0], range(40, 0, 20), 5)
  it.each(instants)('never moves a vote on when the others finish %i ms after its page is back', async (ms) => {
    const { network, run, ann, ben, cy, cutCy } = await poker('race')
    const late = vote(cy, 'cy 1')
    await network.advance(500)
    cutCy()
    await network.advance(16_000)
    network.heal()
    await network.advance(ms)
    void vote(ann, 'ann 1')
    const first = (await run(vote(ben, 'ben 1'))) as string[]
    await network.advance(5_000)
    void vote(ann, 'ann 2')
    expect(await run(vote(ben, 'ben 2'))).toEqual(['ann 2', 'ben 2'])
    expect(await run(late)).toEqual(first.includes('cy 1') ? first : expect.any(OutcomeUnknownError))
  })

  it.each(instants)('counts a vote %i ms after an outage for the phase that its page shows', async (ms) => {
    const { network, run, ann, ben, cy, cutCy } = await poker('shown')
    const view = cy.barrier('estimate', people).observe()
    await run(view.loaded)
    cutCy()
    await run(Promise.all([vote(ann, 'ann 1'), vote(ben, 'ben 1')]))
    network.heal()
    await network.advance(ms)
    const { phase } = view.current
    const late = vote(cy, `cy ${phase}`)
    await network.advance(3_000)
    void vote(ann, 'ann 2')
    const second = await run(vote(ben, 'ben 2'))
    expect(second).toEqual(phase === 1 ? ['ann 2', 'ben 2'] : ['ann 2', 'ben 2', 'cy 2'])
    expect(await run(late)).toEqual(phase === 1 ? expect.any(OutcomeUnknownError) : second)
  })

  it('rejects a vote whose phase is still open, and closed to a party that comes back', async () => {
    const { network, run, ann, ben, cy, cutCy } = await poker('closed')
    const late = vote(cy, 'cy 1')
    const first = vote(ann, 'ann 1')
    await network.advance(500)
    cutCy()
    await network.advance(16_000)
    network.heal()
    expect(await run(late)).toBeInstanceOf(OutcomeUnknownError)
    await run(Promise.all([first, vote(ben, 'ben 1')]))
    void vote(ann, 'ann 2')
    expect(await run(vote(ben, 'ben 2'))).toEqual(['ann 2', 'ben 2'])
  })

  it.each(everyNth([{ timeout: 1_000 }, { threshold: 0.6 }], 2))(
    'rejects a vote that 2 s delay past %o',
    async (more) => {
      const options = { ...people, ...more }
      const { network, run, ann, ben, cy, cutCy } = await poker('short', options)
      cutCy()
      const late = vote(cy, 'cy 1', options)
      const others = Promise.all([vote(ann, 'ann 1', options), vote(ben, 'ben 1', options)])
      await network.advance(2_000)
      await run(others)
      network.heal()
      expect(await run(late)).toBeInstanceOf(OutcomeUnknownError)
      void vote(ann, 'ann 2', options)
      expect(await run(vote(ben, 'ben 2', options))).toEqual(['ann 2', 'ben 2'])
    },
  )

  describe('after a missed round', () => {
    const timed = { ...people, timeout: 5_000 }
    async function table() {
      const { network, run, ...more } = await poker('missed', timed)
      /** The rooms vote in this order, half a second apart. */
      const round = async (n: number, ...rooms: Room[]) => {
        const votes: Promise<unknown>[] = []
        for (const room of rooms) {
          votes.push(vote(room, `${room.user} ${n}`, timed))
          await network.advance(500)
        }
        const results = await run(Promise.all(votes))
        // A page that has not voted hears of the next phase a message later. An earlier vote would be for this phase.
        await network.advance(500)
        return results
      }
      return { network, run, round, ...more }
    }
    const allThree = (n: number) => Array(3).fill([`ann ${n}`, `ben ${n}`, `cy ${n}`])

    it.each(everyNth(['first', 'second'], 2))(
      'counts a player who votes %s, and waits for her again',
      async (place) => {
        const { round, ann, ben, cy } = await table()
        await round(1, ann, ben)
        expect(await round(2, ...(place === 'first' ? [cy, ann] : [ann, cy]), ben)).toEqual(allThree(2))
        for (const n of [3, 4]) expect(await round(n, ann, ben, cy)).toEqual(allThree(n))
      },
    )

    it.runIf(isThorough).each(['counted', 'refused'])(
      'waits for a player whose vote from a tab without a party was %s',
      async (end) => {
        const { round, open, ann, ben } = await table()
        const tab = await open('cy')
        await round(1, ann, ben)
        if (end === 'counted') expect(await round(2, tab, ann, ben)).toEqual(allThree(2))
        else
          expect((await round(2, ann, tab, tab, ben)).slice(1, 3)).toEqual([
            expect.any(OutcomeUnknownError),
            allThree(2)[0],
          ])
        expect(await round(3, ann, ben, tab)).toEqual(allThree(3))
      },
    )

    it.runIf(isThorough)('waits for a player who votes when the broken first round is tried again', async () => {
      const { round, ann, cy, ben } = await table()
      expect(await round(1, ann)).toMatchObject([{ name: 'BarrierBrokenError' }])
      await round(1, ann, cy)
      expect(await round(2, ann, ben, cy)).toEqual(allThree(2))
    })

    it('refuses a vote that the others overtake, and waits for its player in the next round', async () => {
      const { network, run, round, ann, ben, cy, cutCy } = await table()
      await round(1, ann, ben)
      cutCy()
      const late = vote(cy, 'cy 2', timed)
      await round(2, ann, ben)
      network.heal()
      expect(await run(late)).toBeInstanceOf(OutcomeUnknownError)
      expect(await round(3, ann, ben, cy)).toEqual(allThree(3))
    })

    it.runIf(isThorough)('costs one more time-out if the player walks away again', async () => {
      const { network, round, ann, ben, cy } = await table()
      const view = ann.barrier('estimate', timed).observe()
      view.subscribe(() => {})
      await round(1, ann, ben)
      await round(2, cy, ann, ben)
      await round(3, ann, ben)
      await network.advance(100)
      expect(view.current.last).toMatchObject({ phase: 3, missing: ['cy'] })
      for (const room of [ann, ben]) void vote(room, '4', timed)
      await network.advance(500)
      expect(view.current.last).toMatchObject({ phase: 4, missing: [] })
    })
  })

  it.runIf(isThorough)(
    'keeps a move through two outages while its phase needs it, and leaves no party behind',
    async () => {
      const { network, run, ann, cy, cutCy } = await threePeople('turn')
      const view = ann.barrier('estimate', people).observe()
      const move = vote(cy, 'rock')
      for (let outages = 0; outages < 2; outages++) {
        await network.advance(5_000)
        cutCy()
        await network.advance(16_000)
        network.heal()
      }
      expect(await run(vote(ann, 'paper'))).toEqual(['paper', 'rock'])
      expect(await run(move)).toEqual(['paper', 'rock'])
      await network.settle()
      expect(view.current.parties).toEqual([])
    },
  )

  it('tells a straggler that a threshold has passed its phase', async () => {
    const options = { ...people, parties: 3, threshold: 0.6 }
    const { network, run, ann, ben, cy, cutCy } = await threePeople('straggler')
    cutCy()
    const [late] = [cy, ann, ben].map((room) => vote(room, `${room.user} 1`, options))
    await network.advance(16_000)
    network.heal()
    expect(await run(late as Promise<unknown>)).toBe('late')
  })

  it('gives both tabs of a user the phase that the first of their votes has passed', async () => {
    const { network, run, open, ann, ben, cy } = await poker('tabs')
    const secondTab = await open('cy')
    for (const room of [ann, ben]) void vote(room, room.user)
    await network.settle()
    for (const result of await run(Promise.all([vote(cy, 'cy'), vote(secondTab, 'cy')])))
      expect(result).toEqual(['ann', 'ben', 'cy'])
  })

  it('withdraws the vote of a party, which then votes again', async () => {
    const { network, run, ann, ben, cy } = await poker('withdrawn')
    const stop = new AbortController()
    const first = cy.barrier('estimate', people).wait({ value: 'typo', signal: stop.signal })
    await network.advance(500)
    stop.abort()
    await expect(first).rejects.toBe(stop.signal.reason)
    await network.advance(500)
    for (const room of [ann, ben]) void vote(room, room.user)
    expect(await run(vote(cy, 'cy'))).toEqual(['ann', 'ben', 'cy'])
  })

  it.runIf(isThorough)(
    'keeps the vote of a party whose session outlasts an outage by the lease of a lock',
    async () => {
      const { network, run, ann, ben, cy, cutCy } = await poker('long lease')
      const early = vote(cy, 'cy')
      await run(cy.locks.acquire('long', { lease: 60_000 }))
      cutCy()
      await network.advance(16_000)
      network.heal()
      await network.advance(5_000)
      for (const room of [ann, ben]) void vote(room, room.user)
      expect(await run(early)).toEqual(['ann', 'ben', 'cy'])
    },
  )
})

describe('[S13] views of the store have all earlier entries', () => {
  const round = (room: Room) => room.barrier('round', { parties: 2, count: 'users' })
  const handOver = (take: (room: Room) => Promise<{ release(): Promise<void> }>) => ({
    prepare: async (room: Room) => {
      const hold = await take(room)
      return () => hold.release()
    },
    hear: take,
  })
  const kinds: Record<
    string,
    { prepare(room: Room): Promise<() => Promise<unknown>>; hear(room: Room): Promise<unknown> }
  > = {
    'a lock': handOver((room) => room.locks.acquire('text')),
    'a permit': handOver((room) => room.semaphore('text', { permits: 1 }).acquire()),
    'a leadership': handOver((room) => room.election('text').stand()),
    'a task': {
      prepare: async (room) => () => room.queue('jobs/').push(1),
      hear: (room) => room.queue('jobs/').take(),
    },
    'a passed phase': { prepare: async (room) => () => round(room).wait(), hear: (room) => round(room).wait() },
    'a passed phase in a view': {
      prepare: async (room) => () => round(room).wait(),
      hear: (room) => {
        round(room)
          .wait()
          .catch(() => {})
        return new Promise((resolve) =>
          round(room)
            .observe()
            .subscribe(({ last }) => last && resolve(last)),
        )
      },
    },
  }

  async function seenAfterOutage(kind: string, seed: number, otherWrites = 0) {
    const { network, run, ben, cy, cutCy } = await threePeople(`views ${seed}`)
    const { prepare, hear } = kinds[kind] as (typeof kinds)[string]
    await run(ben.store.set('text', 'old'))
    const [one, all] = [cy.store.observe('text'), cy.store.observeAll('te')]
    const finish = await run(prepare(ben))
    const seen = hear(cy).then(() => [one.current?.value, all.current.get('text')?.value])
    await network.advance(500)
    cutCy()
    await run(ben.store.set('text', 'new'))
    await run(finish())
    await run(Promise.all(Array.from({ length: otherWrites }, (_, i) => ben.store.set('other', i))))
    await network.advance(1_800)
    network.heal()
    return run(seen)
  }

  it.each(Object.keys(kinds))('when a page hears of %s after 2 s without a network', async (kind) => {
    for (const seed of inTurns([0], range(30), 6))
      expect(await seenAfterOutage(kind, seed), `seed ${seed}`).toEqual(['new', 'new'])
  })

  it.runIf(isThorough)('when the grant comes in a snapshot', async () => {
    expect(await seenAfterOutage('a lock', 0, 1_500)).toEqual(['new', 'new'])
  })

  it('when one entry deletes an ephemeral key and passes the lock on', async () => {
    const { network, run, ben, cy } = await threePeople('ephemeral')
    const editor = ben.store.observe('editor')
    await run(cy.locks.acquire('text'))
    await run(cy.store.set('editor', 'cy', { ephemeral: true }))
    const seen = ben.locks.request('text', () => editor.current)
    network.partition(['ann', 'ben'], ['cy'])
    expect(await run(seen)).toBeUndefined()
  })
})
