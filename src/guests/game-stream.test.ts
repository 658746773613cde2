/** A guest that does not wait for its verdicts. All times are virtual. */
import { expect, it, vi } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { writesOf } from '../client/entry-peer.js'
import { OutcomeUnknownError } from '../client/errors.js'
import { Actions } from './guest/actions.js'
import { Saved } from './guest/saved.js'
import { inFlightMax } from './limits.js'
import type { Act } from './member/games/referee.js'
import { TurnQueue } from './member/games/turn-queue.js'
import { type GuestPlatform, installed } from './platform.js'
import { stream } from './test-stream.js'
import { createTable, log } from './test-table.js'

/** In ms: that of a slow mobile connection. */
const roundTrip = 150
const mayAct = (_guest: unknown, word: string): boolean => word !== 'forbidden'
const isMove = (word: string): boolean => word !== 'forbidden' && word !== 'no'
const movesOf = (length: number): string[] => Array.from({ length }, (_, i) => `move ${i}`)
const expectedOf = (word: string): string => ({ no: 'action-refused', forbidden: 'not-allowed' })[word] ?? 'ok'
/** A member cannot know what an earlier member's `mayAct` has said. */
const expectedOfRepeat = (word: string): unknown =>
  word === 'forbidden' ? expect.stringMatching(/not-allowed|outcome-unknown/) : expectedOf(word)

async function seat(members: number, latency: number, seed = 'stream') {
  const table = await createTable(log, { mayAct }, { latency, seed })
  const laptop = await table.dealer('laptop')
  const ann = await table.player(await laptop.invite('ann'), 'ann')
  if (members > 1) {
    await table.dealer('tablet')
    await table.join('third')
  }
  await table.network.settle()
  const installation = ann.page.install()
  const clock = installed.at(-1) as GuestPlatform
  installation.dispose()
  const play = (words: string[], pause = 50) => table.soon(stream(clock, ann.game.dispatch, words, pause))
  return { ...table, laptop, ann, clock, play }
}

const steady = movesOf(isThorough ? 400 : 60).map((word, i) => (i % 7 === 3 ? 'no' : word))

it.runIf(isThorough)(
  '[U10] each of 20 actions a second takes at most 1.5 round trips',
  { timeout: 600_000 },
  async () => {
    const { play, ann } = await seat(1, roundTrip / 2)
    const { results, times } = await play(steady)
    expect(results).toEqual(steady.map(expectedOf))
    expect(ann.game.current).toEqual(steady.filter(isMove))
    expect(times.at(-1)).toBeLessThanOrEqual(1.5 * roundTrip)
  },
)

it('[U10] no lag builds up if the members are a round trip apart too', { timeout: 600_000 }, async () => {
  const { play } = await seat(3, roundTrip / 2)
  const { results, times } = await play(steady)
  expect(results).toEqual(steady.map(expectedOf))
  // The delays between simulated members have a long tail, so the median counts.
  expect(times[times.length / 2]).toBeLessThanOrEqual(3 * roundTrip)
})

it.runIf(isThorough)('[U10] a refusal by mayAct costs the actions behind it one round trip', async () => {
  const { play, ann } = await seat(1, roundTrip / 2)
  const words = movesOf(40).map((word, i) => (i % 10 === 3 ? 'forbidden' : word))
  const { results, times } = await play(words)
  expect(results).toEqual(words.map(expectedOf))
  expect(ann.game.current).toEqual(words.filter(isMove))
  expect(times.at(-1)).toBeLessThanOrEqual(2.5 * roundTrip)
})

it('[U13] a row of refusals by mayAct takes about a round trip for each', async () => {
  const { play } = await seat(1, roundTrip / 2)
  const { results, times } = await play(Array(60).fill('forbidden'), 0)
  expect(new Set(results)).toEqual(new Set(['not-allowed']))
  expect(times.at(-1)).toBeLessThanOrEqual(66 * roundTrip)
})

const faults = ['the only member reloads', 'its member closes', 'its member crashes', 'its member is cut off']

it.each(isThorough ? faults : faults.slice(0, 1))(
  '[U10] each action of a stream gets its result if %s',
  { timeout: 600_000 },
  async (fault) => {
    const words = ['a', 'no', 'b', 'forbidden', 'forbidden', 'c', 'no', 'd', 'forbidden', 'e']
    for (let at = 5; at < 200; at += isThorough ? 5 : 45) {
      const { network, dealer, laptop, ann, clock, play } = await seat(fault === faults[0] ? 1 : 3, 10, `at ${at}`)
      const played = play(words, 10)
      await new Promise<void>((resolve) => clock.setTimer(resolve, at))
      if (fault.endsWith('cut off')) network.partition(['laptop'], ['tablet', 'third', 'ann'])
      else if (fault.endsWith('crashes')) laptop.page.crash()
      else laptop.page.close()
      if (fault === faults[0]) await dealer('laptop')
      expect((await played).results, `at ${at}`).toEqual(words.map(expectedOfRepeat))
      network.heal()
      await network.advance(5_000)
      await ann.act('f')
      expect(ann.game.current, `at ${at}`).toEqual([...words.filter(isMove), 'f'])
      expect(ann.errors).toEqual([])
      await network.close()
    }
  },
)

it.runIf(isThorough)(
  '[U10] each action of a stream gets its result if the game is deleted',
  { timeout: 600_000 },
  async () => {
    for (let at = 0; at < 100; at += 5) {
      const { network, laptop, ann, clock, play } = await seat(at % 2 ? 3 : 1, 20, `at ${at}`)
      await ann.act('first')
      const applied: string[] = []
      laptop.game.onAction(({ action }) => applied.push(action))
      const words = movesOf(24)
      clock.setTimer(() => void laptop.game.delete(), at)
      const { results } = await play(words, 15)
      expect(applied, `at ${at}`).toEqual(words.filter((_, i) => results[i] === 'ok'))
      expect(results, `at ${at}`).not.toContain('outcome-unknown')
      expect(ann.game.current?.at(-1)).toBe('move 23')
      await network.close()
    }
  },
)

it.runIf(isThorough)('[U10] a stream goes on if its member shares the game anew', { timeout: 600_000 }, async () => {
  const words = ['a', 'b', 'forbidden', 'c', 'no', 'd', 'forbidden', 'e']
  for (let at = 0; at < 140; at += 3) {
    const { network, laptop, ann, clock, play, sharing } = await seat(1, 10)
    clock.setTimer(() => {
      laptop.share.dispose()
      laptop.guests.shareGame('game', laptop.game, sharing)
    }, at)
    expect((await play(words, 8)).results, `at ${at}`).toEqual(words.map(expectedOfRepeat))
    expect(ann.game.current, `at ${at}`).toEqual(words.filter(isMove))
    await network.close()
  }
})

it('[U10] a stream goes on while its member reads the game again, after a write with an unknown outcome', async () => {
  const { laptop, ann, play } = await seat(1, 10)
  await ann.act('first')
  const lost = new OutcomeUnknownError('the answer was lost')
  const transact = vi.spyOn(writesOf(laptop.room).store, 'transact').mockImplementation(async () => {
    await laptop.room.store.get('title')
    transact.mockRestore()
    throw lost
  })
  expect((await play(['a', 'b', 'c'], 0)).results).toEqual(['ok', 'ok', 'ok'])
  expect(ann.game.current).toEqual(['first', 'a', 'b', 'c'])
})

it('[U10] a second tab that wakes late does not take a forbidden action for applied', async () => {
  const { guest, until, ann } = await seat(1, 10)
  const second = await guest(ann.ticket, 'ann')
  for (const word of ['forbidden', 'a']) ann.game.dispatch(word).catch(() => {})
  const game = second.table.game('game')
  second.page.freeze(1_000)
  await until(() => ann.game.pending + game.pending === 0)
  expect(game.dropped.map(({ action }) => action)).toContain('forbidden')
})

it('[U10] a verdict on an earlier message does not end an action that was sent again', async () => {
  const actions = new Actions('game', new Saved({ storage: () => null } as never, '', () => {}))
  const view = { mark: '', version: 0, epoch: '' }
  const result = new Promise<void>((resolve, reject) => actions.add('a', view, { resolve, reject }))
  const first = actions.offer(view) as Act
  actions.open(inFlightMax)
  const second = actions.offer(view) as Act
  actions.settle({ ...first, outcome: 'not-allowed', message: '', stops: true })
  actions.settle({ ...second, outcome: 'applied', message: '', stops: false })
  await expect(result).resolves.toBeUndefined()
})

it('[U13] a member keeps few actions of a guest that sends more than it may', () => {
  const referee = { begin: (_seat: unknown, act: Act) => ({ act }), judge: () => ({ outcome: 'applied' }) }
  const queue = new TurnQueue(null as never, referee as never)
  for (let count = 0; count < 1_000; count++) queue.add({ count, follows: count > 0 } as Act)
  expect(queue.advance({ authors: { has: () => true } } as never)).toHaveLength(inFlightMax)
})
