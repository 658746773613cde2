import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { type BarrierOptions, LimitExceededError, type Room } from '../index.js'
import { createNetwork, type TestNetwork } from './index.js'

let network: TestNetwork
beforeEach(() => {
  network = createNetwork()
})
afterEach(() => network.close())

/** A tab for each name. Tabs of one name share a browser. */
async function tabsOf<const T extends readonly string[]>(...users: T): Promise<{ [K in keyof T]: Room }> {
  const rooms: Room[] = []
  for (const user of users) rooms.push(await network.page(user).join('r', { user, linger: 0 }))
  await network.settle()
  return rooms as { [K in keyof T]: Room }
}

const options: BarrierOptions = { parties: 2, count: 'users', timeout: Infinity }
const turn = (room: Room, more: Partial<BarrierOptions> = {}) => room.barrier('turn', { ...options, ...more })

async function viewOf(room: Room) {
  const view = turn(room).observe()
  await view.loaded
  await network.settle()
  return view.current
}

const statesIn = async (room: Room) => (await viewOf(room)).parties.map(({ user, state }) => `${user} ${state}`)

describe("a barrier with count: 'users'", () => {
  it('is not passed by a double click or a second tab, and takes the first value', async () => {
    const [ada, again, bob] = await tabsOf('ada', 'ada', 'bob')
    const calls = [turn(ada).wait({ value: 'rock' }), turn(ada).wait({ value: 'paper' })]
    await network.settle()
    calls.push(turn(again).wait({ value: 'scissors' }))
    expect(await statesIn(bob)).toEqual(['ada arrived'])
    const verdict = await turn(bob).wait({ value: 'paper' })
    expect(verdict.arrived).toEqual(['ada', 'bob'])
    expect([...verdict.values]).toEqual([
      ['ada', 'rock'],
      ['bob', 'paper'],
    ])
    expect(await Promise.all(calls)).toEqual([verdict, verdict, verdict])
  })

  it('leaves no arrival in the next phase after a double click of the last user', async () => {
    const [ada, bob] = await tabsOf('ada', 'bob')
    const first = turn(ada).wait()
    await network.settle()
    await Promise.all([first, turn(bob).wait(), turn(bob).wait()])
    expect(await viewOf(ada)).toMatchObject({ phase: 2, parties: [], last: { phase: 1, arrived: ['ada', 'bob'] } })
  })

  it('takes the next move from a listener that has just seen the phase pass', async () => {
    const [ada, bob] = await tabsOf('ada', 'bob')
    let moved = 0
    turn(ada)
      .observe()
      .subscribe(({ phase }) => {
        if (phase === moved) return
        moved = phase
        turn(ada)
          .wait({ value: phase })
          .catch(() => {})
      })
    await network.settle()
    await turn(bob).wait()
    expect(await viewOf(bob)).toMatchObject({ phase: 2, parties: [{ user: 'ada', state: 'arrived' }] })
  })

  it('takes a new call right after an abort, with its value', async () => {
    const [ada, bob] = await tabsOf('ada', 'bob')
    const undo = new AbortController()
    const aborted = turn(ada).wait({ value: 1, signal: undo.signal })
    undo.abort()
    const second = turn(ada).wait({ value: 2 })
    await expect(aborted).rejects.toMatchObject({ name: 'AbortError' })
    await network.settle()
    await turn(bob).wait()
    expect([...(await second).values]).toEqual([['ada', 2]])
  })

  it('keeps the first value while any tab of the user has arrived, and no longer', async () => {
    const [bob, first, second, third] = await tabsOf('bob', 'ada', 'ada', 'ada')
    for (const [room, value] of [
      [first, 1],
      [second, 2],
    ] as const) {
      turn(room)
        .wait({ value })
        .catch(() => {})
      await network.settle()
    }
    await first.leave()
    expect((await turn(bob).wait()).values.get('ada')).toBe(1)
    turn(second)
      .wait({ value: 3 })
      .catch(() => {})
    await network.settle()
    await second.leave()
    expect(await statesIn(bob)).toEqual([])
    const [verdict] = await Promise.all([turn(bob).wait(), turn(third).wait({ value: 4 })])
    expect(verdict.values.get('ada')).toBe(4)
  })

  it('waits for a user while one of its tabs is a party, and not for its other tabs', async () => {
    const [bob, first, second] = await tabsOf('bob', 'ada', 'ada')
    const [his, one, other] = await Promise.all([bob, first, second].map((room) => turn(room, { parties: 1 }).join()))
    const [verdict] = await Promise.all([his?.arrive(), one?.arrive({ value: 'a' })])
    expect(verdict?.missing).toEqual([])
    await first.leave()
    const next = his?.arrive()
    expect((await statesIn(bob)).sort()).toEqual(['ada due', 'bob arrived'])
    expect(await other?.arrive({ value: 'too late' })).toEqual({ ...verdict, late: true })
    await other?.arrive({ value: 'b' })
    expect((await next)?.values?.get('ada')).toBe('b')
  })

  it('refuses a party that counts otherwise', async () => {
    const [ada, bob] = await tabsOf('ada', 'bob')
    await turn(ada).join()
    await expect(bob.barrier('turn', { parties: 2 }).wait()).rejects.toThrow("is in use with count: 'users'")
    expect(() => turn(bob, { count: 'people' as 'users' })).toThrow(
      "options.count: expected 'users' or 'peers', got people",
    )
  })
})

describe('the time-out in a room of `join`', () => {
  it.each([
    [{}, false],
    [{ timing: { barrier: 20_000, ballot: 20_000 } }, true],
    [{ timing: { barrier: 30_000, ballot: 30_000 } }, true],
  ])('is only one that the app has set: %o', async (joining, hasEnded) => {
    const room = await network.page().join('r', joining)
    await room.ballots.respond('', () => new Promise(() => {}))
    const ended: string[] = []
    room
      .barrier('turn', { parties: 2 })
      .wait()
      .catch(({ code }) => ended.push(code))
    room.ballots.propose('undo', 1).then(
      ({ outcome }) => ended.push(outcome),
      () => {},
    )
    await network.advance(35_000)
    expect(ended.sort()).toEqual(hasEnded ? ['barrier-broken', 'undecided'] : [])
  })
})

describe('the values of a barrier', () => {
  it('are shown nowhere before the phase has passed, and then to a spectator and after a reload', async () => {
    const [ada, bob, eve] = await tabsOf('ada', 'bob', 'eve')
    const move = turn(ada).wait({ value: 'hidden move' })
    const before = await viewOf(eve)
    expect(before).toMatchObject({ last: null, endsAt: null, parties: [{ user: 'ada', state: 'arrived' }] })
    expect(JSON.stringify(before)).not.toMatch(/value/)
    expect(new TextDecoder().decode(await eve.export())).not.toContain('hidden move')
    const verdict = await turn(bob).wait({ value: null })
    expect(await move).toEqual(verdict)
    expect(verdict.values.get('bob')).toBeNull()
    expect((await viewOf(eve)).last).toEqual(verdict)
    await bob.leave()
    const [back] = await tabsOf('bob')
    expect((await viewOf(back)).last).toEqual(verdict)
    const [next] = await Promise.all([turn(ada).wait({ value: 1 }), turn(back).wait({ value: 2 })])
    expect(next.phase).toBe(2)
    expect(next.seed).not.toBe(verdict.seed)
  })

  it('go by peer without count, and reach a late party only if they are of its own phase', async () => {
    const rooms = await tabsOf('ada', 'bob', 'eve')
    const join = (room: Room) => room.barrier<number>('step', { parties: 3, threshold: 2 / 3 }).join()
    const [a, b, slow] = await Promise.all([join(rooms[0]), join(rooms[1]), join(rooms[2])])
    const step = async (value: number) => (await Promise.all([a.arrive({ value }), b.arrive({ value })]))[0]
    const first = await step(1)
    expect(first.values).toEqual(new Map([rooms[0], rooms[1]].map(({ peerId }) => [peerId, 1])))
    expect(await slow.arrive({ value: 9 })).toEqual({ ...first, late: true })
    await step(2)
    await step(3)
    expect(await slow.arrive({ value: 9 })).toMatchObject({ phase: 3, late: true, values: null })
  })

  it.runIf(isThorough)(
    'are refused by name if they are too large or cannot be stored, and the party can arrive again',
    async () => {
      const rooms = await tabsOf('a', 'b', 'c', 'd', 'e')
      const [last, ...others] = await Promise.all(rooms.map((room) => turn(room).join()))
      const value = new Uint8Array(60 * 1024)
      const waiting = others.map((party) => party.arrive({ value }))
      await network.settle()
      await expect(last?.arrive({ value: new Uint8Array(65_536) })).rejects.toMatchObject({ limit: 'valueBytes' })
      await expect(last?.arrive({ value: (() => {}) as never })).rejects.toThrow(/^options.value/)
      const refused = await last?.arrive({ value }).catch((error: unknown) => error)
      expect(refused).toBeInstanceOf(LimitExceededError)
      expect(refused).toMatchObject({ limit: 'phaseBytes' })
      await last?.arrive({ value: 'small' })
      expect((await waiting[0])?.values?.size).toBe(5)
    },
  )

  it('need not exist for a seed, which every party shares and each phase changes', async () => {
    const rooms = [await network.page().join('r'), await network.page().join('r')]
    const seeds = new Set<number>()
    for (let phase = 0; phase < 8; phase++) {
      const [one, other] = await Promise.all(rooms.map((room) => room.barrier('dice', { parties: 2 }).wait()))
      expect(one).toEqual(other)
      seeds.add(one?.seed ?? -1)
    }
    expect([...seeds].filter((seed) => seed === seed >>> 0)).toHaveLength(8)
  })
})

describe("a ballot with count: 'users'", () => {
  const accept = () => ({ vote: 'accept' }) as const
  const never = () => new Promise<never>(() => {})

  it('is not carried by two tabs of one user', async () => {
    const [ada, again, bob] = await tabsOf('ada', 'ada', 'bob')
    for (const room of [ada, again]) await room.ballots.respond('undo', accept)
    const propose = () => ada.ballots.propose('undo', 1, { parties: 2, count: 'users' })
    await expect(propose()).rejects.toThrow('the key "undo" has too few users that respond, 1 of 2')
    await bob.ballots.respond('undo', ({ user }) => ({ vote: 'reject', rationale: `no, ${user}` }))
    expect(await propose()).toMatchObject({
      outcome: 'rejected',
      votes: [
        { user: 'ada', vote: 'accept' },
        { user: 'bob', peerId: bob.peerId, rationale: 'no, ada' },
      ],
    })
  })

  it('takes the vote from a tab that the user opens later, in another browser', async () => {
    const [[ada], laptop] = [await tabsOf('ada'), network.page()]
    const bob = await laptop.join('r', { user: 'bob' })
    await ada.ballots.respond('undo', accept)
    await bob.ballots.respond('undo', never)
    const verdict = ada.ballots.propose('undo', 1, { accept: 1, count: 'users', timeout: Infinity })
    await network.settle()
    laptop.close()
    const phone = await network.page().join('r', { user: 'bob' })
    const heard = new Promise((resolve) => {
      void phone.ballots.respond('undo', (proposal) => {
        resolve(proposal.verdict)
        return accept()
      })
    })
    expect(await verdict).toMatchObject({ outcome: 'accepted', votes: [{}, { user: 'bob', peerId: phone.peerId }] })
    expect(await heard).toEqual(await verdict)
  })

  it('names the silent users', async () => {
    const [ada, bob] = await tabsOf('ada', 'bob')
    await ada.ballots.respond('undo', () => ({ vote: 'reject' }))
    await bob.ballots.respond('undo', never)
    expect((await ada.ballots.propose('undo', 1, { accept: 1, count: 'users' })).silent).toEqual(['bob'])
  })
})

it('members, holders, candidates and workers are shown with their user', async () => {
  const [ada, bob] = await tabsOf('ada', 'bob')
  await ada.locks.acquire('pen')
  await ada.election('host').stand()
  await ada.queue('jobs/').push(1)
  await ada.queue('jobs/').take()
  const views = [bob.locks.observe('pen'), bob.election('host').observe(), bob.queue('jobs/').observe()] as const
  await Promise.all(views.map(({ loaded }) => loaded))
  await network.settle()
  expect(bob.members.current.map(({ user }) => user).sort()).toEqual(['ada', 'bob'])
  const [lock, election, queue] = views
  const { held } = await bob.locks.query()
  const shown = [held[0], lock.current, election.current.leader, queue.current.taken[0]]
  expect(shown.map((one) => one?.user)).toEqual(['ada', 'ada', 'ada', 'ada'])
})

it('[S25] a user whose page was out of the room is asked once, and gets the verdict', async () => {
  const [ann, ben, cem] = await tabsOf('ann', 'ben', 'cem')
  let accept = (): void => {}
  const theirs = new Promise<{ vote: 'accept' }>((resolve) => {
    accept = () => resolve({ vote: 'accept' })
  })
  const verdicts: Promise<string>[] = []
  for (const room of [ann, cem]) await room.ballots.respond('budget/', () => theirs)
  await ben.ballots.respond('budget/', ({ key, verdict }) => {
    if (key === 'budget/may') verdicts.push(verdict.then(({ outcome }) => outcome, String))
    return { vote: 'accept' }
  })
  const propose = (key: string) => ann.ballots.propose(key, 80, { count: 'users', accept: 1 })
  const may = propose('budget/may')
  await network.settle()
  network.partition(['ben'])
  // So his page reads its ballots anew when it catches up, before it has a session again.
  const june = propose('budget/june')
  await network.advance(12_000)
  network.heal()
  await network.advance(10_000)
  accept()
  await Promise.all([may, june])
  expect(await Promise.all(verdicts)).toEqual(['accepted'])
})
