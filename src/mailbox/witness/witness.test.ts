import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { editKey } from '../../client/store/edit.js'
import { replicate } from '../../reducer/index.js'
import { mailbox } from '../index.js'
import { planWitnessedTrip, TestStorage } from '../test-trip.js'

const names = ['ann', 'ben', 'cat', 'dan', 'eve']
const rules = { initial: [] as string[], reduce: (moves: string[], move: string) => [...moves, move] }

/** So many people are online and vote. The first one leads. */
async function together(count: number, latency = 10) {
  const trip = await planWitnessedTrip({ latency })
  const people = []
  for (const name of names.slice(0, count)) people.push(await trip.enter(name))
  const [ann, ben] = people as [(typeof people)[0], (typeof people)[0]]
  await trip.until(() => ann.room.members.current.every(({ role }) => role === 'voter'))
  await trip.network.settle()
  const merges: string[] = []
  for (const { room } of people)
    room.addEventListener('reset', ({ detail }) => detail.cause === 'merged' && merges.push(room.user))
  /** Resolves with the virtual ms until the promise has settled. */
  const timeOf = async (promise: Promise<unknown>) => {
    const from = trip.doubles.world.now
    return trip.done(promise.then(() => trip.doubles.world.now - from))
  }
  return { ...trip, people, ann, ben, merges, timeOf }
}

describe('[X9] a page that reaches the server goes on', () => {
  const cases: [number, number[]][] = [
    [2, [0]],
    [2, [1]],
    [3, [0, 1]],
    ...(isThorough
      ? ([
          [3, [1, 2]],
          [5, [0, 1, 2]],
          [5, [2, 3, 4]],
        ] as [number, number[]][])
      : []),
  ]
  it.each(isThorough ? cases : cases.slice(0, 1))(
    'of %i, those at %j vanish, and the others write and play within 5 s',
    async (count, gone) => {
      const { people, doubles, timeOf, done, network, until } = await together(count)
      const stayers = people.filter((_, i) => !gone.includes(i))
      const games = stayers.map(({ room }) => replicate(room, 'game', rules))
      await done(Promise.all(games.map(({ loaded }) => loaded)))
      await network.advance(20_000)
      for (const i of gone) doubles.setAsleep(names[i] as string, true)
      const calls = stayers.flatMap(({ room }, i) => [room.counter('n').add(1), games[i]?.dispatch(room.user)])
      expect(await timeOf(Promise.all(calls))).toBeLessThan(5_000)
      for (const one of stayers) await one.saved()
      for (const i of gone) doubles.setAsleep(names[i] as string, false)
      await until(() => people.every(({ room }) => room.members.current.length === count && room.status === 'ready'))
      for (const { room } of people) expect(await done(room.counter('n').get())).toBe(stayers.length)
    },
  )

  it.each([
    ['stays online', 'up', 16_000],
    ['goes offline', 'offline', 1_000],
  ] as const)('the box hangs at her read before the fork, and she %s', async (_, line, within) => {
    const storage = new TestStorage()
    const { enter, until, done, doubles, network } = await planWitnessedTrip()
    const [, ann] = [
      await enter('ben', { mailbox: mailbox(storage) }),
      await enter('ann', { mailbox: mailbox(storage) }),
    ]
    await until(() => ann.room.members.current.every(({ role }) => role === 'voter'))
    await ann.saved()
    storage.before = () => new Promise(() => {})
    doubles.setAsleep('ben', true)
    const written = ann.room.store.set('day', 1)
    await until(() => ann.room.status === 'no-quorum')
    // The probes take 2 s.
    await network.advance(2_500)
    doubles.setLine('ann', line)
    const from = doubles.world.now
    await done(written)
    expect(doubles.world.now - from).toBeLessThan(within)
  })

  it("a sleeper's lock is free after its lease, and not before", async () => {
    const { ann, ben, doubles, timeOf, done } = await together(2)
    await done(ann.room.locks.acquire('plan'))
    doubles.setAsleep('ann', true)
    const took = await timeOf(ben.room.locks.acquire('plan'))
    expect(took).toBeGreaterThan(14_000)
    expect(took).toBeLessThan(21_000)
  })

  it.each(everyNth(['ann', 'ben'], 2))("%s's lid is shut for 7 s, and her waiting calls go on", async (name) => {
    const { people, doubles, done, network, merges } = await together(2)
    const [sleeper, other] = name === 'ann' ? people : [...people].reverse()
    if (!sleeper || !other) throw new Error('expected two people')
    const barrierOf = ({ room }: typeof other) => room.barrier('vote', { parties: 2, timeout: Infinity })
    const held = await done(other.room.locks.acquire('plan'))
    const edit = editKey<string>(sleeper.room.store, 'text', { resume: true })
    edit.update(() => 'a')
    const [vote, lock] = [barrierOf(sleeper).wait({ value: 'yes' }), sleeper.room.locks.acquire('plan')]
    await network.settle()
    edit.update((text) => `${text}b`)
    doubles.setAsleep(name, true)
    const calls = Promise.all([barrierOf(other).wait({ value: 'no' }), held.release(), other.room.store.set('day', 1)])
    await network.advance(7_000)
    doubles.setAsleep(name, false)
    edit.update((text) => `${text}c`)
    const [{ phase, values }] = await done(calls)
    expect([phase, [...values.values()].sort(), (await done(vote)).phase]).toEqual([1, ['no', 'yes'], 1])
    expect([(await done(lock)).state, await done(edit.finish())]).toEqual(['held', true])
    const view = barrierOf(other).observe()
    await done(view.loaded)
    expect([view.current.phase, view.current.parties]).toEqual([2, []])
    expect([await other.store(), merges]).toEqual([{ day: 1, text: 'abc' }, []])
  })

  it.each(isThorough ? ['ann', 'ben'] : ['ann'])("%s's party keeps its place through a lid of 7 s", async (name) => {
    const { people, doubles, done, network, merges } = await together(2)
    const [sleeper, other] = name === 'ann' ? people : [...people].reverse()
    if (!sleeper || !other) throw new Error('expected two people')
    const partyOf = ({ room }: typeof other) => room.barrier<string>('step', { parties: 2, timeout: Infinity }).join()
    const [hers, his] = await done(Promise.all([partyOf(sleeper), partyOf(other)]))
    const first = hers.arrive({ value: 'her 1' })
    await network.settle()
    doubles.setAsleep(name, true)
    const both = his.arrive({ value: 'his 1' }).then(async (one) => [one, await his.arrive({ value: 'his 2' })])
    await network.advance(7_000)
    doubles.setAsleep(name, false)
    const rounds = [await done(first), await done(hers.arrive({ value: 'her 2' })), ...(await done(both))]
    expect(rounds.map(({ values }) => [...(values?.values() ?? [])].sort().join())).toEqual(
      [1, 2, 1, 2].map((round) => `her ${round},his ${round}`),
    )
    expect([hers.signal.aborted, merges]).toEqual([false, []])
  })

  it('both have slept, and the call of the one who wakes second goes into the fork of the first', async () => {
    const { ann, ben, doubles, network, until, done } = await together(2, 25)
    for (const one of [ann, ben]) await one.saved()
    for (const name of ['ann', 'ben']) doubles.setAsleep(name, true)
    await network.advance(3_600_000)
    doubles.setAsleep('ben', false)
    await done(ben.room.counter('n').get())
    await ben.saved()
    doubles.setAsleep('ann', false)
    expect(await done(ann.room.counter('n').add(1))).toBe(1)
    await until(() => ben.room.members.current.length === 2)
  })

  it('[X7] a hidden page keeps its pace while a draft is linked', async () => {
    const { ann, ben, doubles, network, done } = await together(2)
    doubles.setLine('ann', 'silent')
    await done(Promise.all([ben.room.store.set('ben', 1), network.advance(5_000)]))
    await ann.set('ann', 1)
    // Her old link works again before she has dialed the server.
    doubles.setLine('ann', 'up')
    await network.advance(100)
    let puts = 0
    doubles.mailbox.onput = () => void puts++
    await ben.set('ben', 2)
    for (const page of doubles.pages) page.setCondition({ visible: false, phone: true, frozen: false })
    await network.advance(1_000)
    expect(puts).toBeLessThan(4)
    await ann.saved()
    expect(await ben.store()).toEqual({ ann: 1, ben: 2 })
  })

  it('the debug log names the rule that has fired', async () => {
    const { enter, doubles, done, until } = await planWitnessedTrip()
    const lines: string[] = []
    await enter('ann')
    const { room } = await enter('ben', { debug: (line) => lines.push(line) })
    await until(() => room.members.current.every(({ role }) => role === 'voter'))
    doubles.setAsleep('ann', true)
    await done(room.counter('n').add(1))
    expect(lines).toContain('comity (private) rule: majority-gone: fork')
  })

  it.runIf(isThorough)('two connected people go on as fast as before when the server stops', async () => {
    const { ann, ben, network, timeOf, merges, done } = await together(2)
    const tickets = () => timeOf(Promise.all([ann, ben].map(({ room }) => room.counter('n').add(1))))
    // The delay of each frame is random, so one call says little.
    const meanOfTen = async (pause: number) => {
      let sum = 0
      for (let i = 0; i < 10; i++) {
        sum += await tickets()
        await network.advance(pause)
      }
      return sum / 10
    }
    const before = await meanOfTen(100)
    network.stopServer()
    expect(await meanOfTen(3_000)).toBeLessThanOrEqual(before + 20)
    network.startServer()
    await ann.saved()
    expect([await done(ben.room.counter('n').get()), merges]).toEqual([40, []])
  })
})

describe('[X2][X10] only the proxy is down, and a newcomer arrives as it returns', () => {
  const cases = [1, 2].flatMap((count) => (isThorough ? [4_000, 20_000, 40_000] : [20_000]).map((ms) => [count, ms]))
  it.each(cases)('%i were online, for %i ms: one holder, and one winner', async (count, ms) => {
    const { ann, people, doubles, open, done, network, until } = await together(count as number)
    const takeSeat = ({ room }: Pick<typeof ann, 'room'>) =>
      room.store.compareAndSet('seat', { revision: 0 }, room.user)
    const locks = [await done(ann.room.locks.acquire('plan'))]
    await ann.saved()
    doubles.internet.setServer('behind-dead-proxy')
    await network.advance(ms as number)
    const hers = takeSeat(ann)
    await network.advance(200)
    let mostHolders = 0
    doubles.world.check(() => {
      mostHolders = Math.max(mostHolders, locks.filter(({ state }) => state === 'held').length)
    })
    doubles.internet.setServer('up')
    const zoe = await open('zoe')
    const asked = zoe.room.locks.acquire('plan').then((lock) => locks.push(lock))
    const wins = await done(Promise.all([hers, takeSeat(zoe)]))
    await until(() => [...people, zoe].every(({ room }) => room.members.current.length === people.length + 1))
    // A pair has kept its majority, and so its lock.
    if (count === 2) expect(locks.map(({ state }) => state)).toEqual(['held'])
    await done(Promise.all([locks[0]?.release(), asked]))
    expect([wins.sort(), mostHolders]).toEqual([[false, true], 1])
  })
})
