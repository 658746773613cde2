/** When guests get their views: from a member whose tab is hidden, and in a round that takes long. */
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { ObservableValue } from '../client/observable.js'
import { SimGuests } from '../simulation/doubles/guests.js'
import type { Thread } from '../simulation/doubles/thread.js'
import { doublesOf } from '../testing/doubles.js'
import { Saved } from './guest/saved.js'
import type { Guest } from './index.js'
import { createTable, log } from './test-table.js'

/** One member and its players. The member shares a game and a number. `thread` is that of its page. */
async function createScene(users: readonly string[]) {
  const hooks = { viewed: (_user: string): void => {} }
  const view = <T>(value: T, { user }: Guest): T => {
    hooks.viewed(user)
    return value
  }
  const opening = vi.spyOn(SimGuests.prototype, 'platformOf')
  onTestFinished(() => opening.mockRestore())
  const table = await createTable(log, { view })
  const ann = await table.dealer('ann')
  const thread = opening.mock.lastCall?.[0].thread as Thread
  const source = new ObservableValue(0)
  const share = ann.guests.share('number', source, { view })
  const players: Awaited<ReturnType<typeof table.player>>[] = []
  for (const user of users) players.push(await table.player(await ann.invite(user)))
  const numbers = () => players.map(({ table }) => table.observe<number>('number').current)
  numbers()
  await table.soon(ann.game.dispatch('first'))
  await table.network.advance(1_000)
  return { ...table, ann, thread, source, share, players, numbers, hooks }
}

describe.each([1_000, 60_000])('a hidden member whose timers run once in %i ms', (grain) => {
  it.each(['one after the other', 'at once', 'that another tab has too'])(
    '[U7] shows three moves %s as fast as a visible one',
    async (how) => {
      const { thread, players, until, network } = await createScene(['bob', 'eve'])
      // `until` counts only its own steps, and a busy machine would add others.
      doublesOf(network).followsRealTime = false
      const touching = vi.spyOn(Saved.prototype, 'isTouched').mockReturnValue(how === 'that another tab has too')
      onTestFinished(() => touching.mockRestore())
      async function play(last: string): Promise<number> {
        let isAnswered = false
        const moves = async () => {
          for (const word of ['one', 'no', last]) {
            const move = players[0]?.game.dispatch(word).catch(() => {})
            if (how !== 'at once' || word === last) await move
          }
          isAnswered = true
        }
        void moves()
        return until(() => isAnswered && players[1]?.game.current?.at(-1) === last)
      }
      const visible = await play('visible')

      thread.timerGrain = grain
      for (const pause of [0, 30, 250, 700, 4_000]) {
        await network.advance(pause)
        expect(await play(`after ${pause}`)).toBeLessThanOrEqual(1.5 * visible)
      }
    },
  )

  it("[U7] bounds its rounds in a flood of changes, and sends the last one by a guest's next ping", async () => {
    const { thread, source, numbers, hooks, until, network } = await createScene(['bob'])
    hooks.viewed = vi.fn()
    thread.timerGrain = grain
    const began = thread.now.monotonic

    for (let count = 1; count <= 301; count++) {
      source.set(count)
      await network.advance(1)
    }

    expect(vi.mocked(hooks.viewed).mock.calls.length).toBeLessThan(42 + (thread.now.monotonic - began) / 25)
    expect(await until(() => numbers()[0] === 301)).toBeLessThan(2_200)
  })
})

it('[U7] a verdict does not wait for the next round', async () => {
  const { thread, players, soon } = await createScene(['bob'])
  const moves = async (): Promise<number> => {
    const began = thread.now.monotonic
    for (let i = 0; i < 10; i++) await players[0]?.game.dispatch('move')
    return thread.now.monotonic - began
  }

  expect(await soon(moves())).toBeLessThan(9 * 50)
})

describe('a round whose views take 20 ms each', () => {
  /** `tasks` has the number of views of each task. The page's timers run once a minute. */
  async function createSlowScene() {
    const scene = await createScene(['bob', 'cat', 'dan', 'eve'])
    const { thread, hooks } = scene
    const tasks: number[] = []
    let [spent, views] = [0, 0]
    thread.timerGrain = 60_000
    thread.clock.now = () => ({ ...thread.now, monotonic: thread.now.monotonic + spent })
    hooks.viewed = () => {
      spent += 20
      if (views++ > 0) return
      thread.post(0, 'next task', () => {
        tasks.push(views)
        views = 0
      })
    }
    return { ...scene, tasks }
  }

  it('[U7] makes one in each task, for observables and games', async () => {
    const { ann, source, numbers, players, tasks, network } = await createSlowScene()

    source.set(1)
    void ann.game.dispatch('second')
    await network.advance(200)

    expect(tasks).toEqual(Array(8).fill(1))
    expect(numbers()).toEqual([1, 1, 1, 1])
    for (const { game } of players) expect(game.current).toEqual(['first', 'second'])
  })

  it('[U7] serves each guest in turn while the value keeps changing', async () => {
    const { source, numbers, hooks, network } = await createSlowScene()
    const { viewed } = hooks
    const users: string[] = []
    hooks.viewed = (user) => {
      viewed(user)
      if (users.push(user) < 8) queueMicrotask(() => source.set(source.current + 1))
    }

    source.set(1)
    await network.advance(200)

    expect(new Set(users.slice(0, 4)).size).toBe(4)
    expect(users.slice(4, 8)).toEqual(users.slice(0, 4))
    expect(numbers()).toEqual([8, 8, 8, 8])
  })

  it('[U2] sends nothing to a guest whose ticket expires between two tasks', async () => {
    const { ann, thread, source, numbers, players, player, soon, network } = await createSlowScene()
    const expires = thread.now.wall + 3_600_000
    players.push(await player(await soon(ann.guests.invite({ expires: new Date(expires) }))))
    const number = players[4]?.table.observe<number>('number')
    await network.advance(3_000)
    const { now } = thread.clock

    source.set(1)
    queueMicrotask(() => {
      thread.clock.now = () => ({ ...now(), wall: expires })
    })
    await network.advance(200)

    expect(players.pop()?.table.error).toMatchObject({ reason: 'expired' })
    expect([...numbers(), number?.current]).toEqual([1, 1, 1, 1, 0])
  })

  it('[U7] sends nothing after the end of its share', async () => {
    const { source, share, numbers, network } = await createSlowScene()

    source.set(1)
    queueMicrotask(() => {
      share.dispose()
      source.set(2)
    })
    await network.advance(200)

    expect(numbers().sort()).toEqual([0, 0, 0, 1])
  })
})
