/** Five pages dispatch at random through reloads, crashes, partitions and merges. A model judges the end. */
import process from 'node:process'
import { expect, it } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import type { Room } from '../index.js'
import type { TestPage } from '../testing/index.js'
import { createRepeatingNetwork } from '../testing/test-repeating.js'
import { randomOf } from './game/hash.js'
import { type ActionContext, type Replicated, replicate } from './index.js'

type Action = { id: string; amount: number }
type Line = Action & { user: string; time: number; die: number }
type State = { balance: number; lines: Line[] }

/** An account that may not be overdrawn, so the order decides which actions count. */
const rules = {
  initial: { balance: 0, lines: [] } as State,
  reduce({ balance, lines }: State, action: Action, { user, time, random }: ActionContext): State {
    if (balance + action.amount < 0) throw new Error('overdrawn')
    return { balance: balance + action.amount, lines: [...lines, { ...action, user, time, die: random() }] }
  },
}

interface Seat {
  page: TestPage
  life: number
  room?: Room
  game?: Replicated<State, Action>
}

const users = ['a', 'b', 'c', 'd', 'e']
const seeds = Number(process.env['COMITY_SEEDS'] ?? (isThorough ? 3 : 1))
const rounds = isThorough ? 500 : 120
const cases = Array.from({ length: seeds }, (_, i) => [[i, 'pause'] as const, [i, 'continue'] as const]).flat()

it.each(cases)('seed %i, with partition: %s', { timeout: 300_000 }, async (seed, partition) => {
  await using network = createRepeatingNetwork({ seed: `reducer ${seed}`, latency: 15 })
  const random = randomOf(`${seed} ${partition}`)
  const pick = <T>(all: readonly T[]): T => all[Math.floor(random() * all.length)] as T
  const seats = new Map<string, Seat>()
  const outcomes = new Map<string, string>()
  const dice = new Map<string, number | undefined>()
  const heard: string[][] = []
  const errors: unknown[] = []
  const dropped = new Set<string>()
  let lives = 0

  function open(user: string): void {
    const seat: Seat = { page: network.page(user), life: lives++ }
    seats.set(user, seat)
    void seat.page.join('bank', { user, partition, until: 'local', onWaiting() {} }).then((room) => {
      seat.room = room
      room.unmerged.subscribe(() => {})
      seat.game = replicate(room, 'account', { ...rules, onError: (error) => errors.push(error) })
      const { game } = seat
      // An app shows the list. It gets the refused actions that a closed page had left pending.
      game.subscribe(() => {
        for (const { action } of game.dropped) dropped.add(action.id)
      })
      const own: string[] = []
      heard.push(own)
      seat.game.onAction(({ action }) => own.push(action.id))
    })
  }

  function dispatch({ game, life }: Seat): void {
    if (!game) return
    // Deposits are never refused. With merges only they are made, so that each confirmed one has to be found.
    const amount = partition === 'pause' ? pick([5, 3, -2, -7]) : 1
    const id = `${life}/${outcomes.size}`
    outcomes.set(id, 'pending')
    game.dispatch({ id, amount }).then(
      () => {
        outcomes.set(id, 'confirmed')
        dice.set(id, game.confirmed.lines.find((line) => line.id === id)?.die)
      },
      (error) => outcomes.set(id, error.code),
    )
  }

  for (const user of users) {
    open(user)
    await network.settle()
  }
  for (let round = 0; round < rounds; round++) {
    for (let i = pick([0, 1, 1, 2, 4]); i > 0; i--) dispatch(pick([...seats.values()]))
    const [fault, user] = [random(), pick(users)]
    if (fault < 0.03) {
      seats.get(user)?.page[fault < 0.015 ? 'close' : 'crash']()
      open(user)
    } else if (fault < 0.045) network.partition([...new Set([user, pick(users)])])
    else if (fault < 0.065) network.heal()
    else if (fault < 0.07) seats.get(user)?.page.freeze(pick([500, 15_000]))
    await network.advance(random() < 0.02 ? 18_000 : pick([0, 3, 10, 30, 100]))
  }
  network.heal()
  await network.advance(40_000)
  await network.settle()
  open('newcomer')
  await network.settle()

  const games = [...seats.values()].map(({ game }) => game as Replicated<State, Action>)
  const { balance, lines } = games[0]?.confirmed ?? rules.initial
  for (const game of games) expect([game.pending, game.current]).toEqual([0, { balance, lines }])
  expect(errors).toEqual([])
  const ids = lines.map(({ id }) => id)
  expect(new Set(ids).size, 'each action is applied once').toBe(ids.length)
  expect(ids.length).toBeGreaterThan(64)

  let [model, latest] = [0, 0]
  for (const { id, amount, time, die } of lines) {
    model += amount
    expect([model >= 0, time >= latest, die], id).toEqual([true, true, dice.get(id) ?? die])
    expect(['confirmed', 'pending', 'outcome-unknown'], id).toContain(outcomes.get(id))
    latest = time
  }
  expect(balance).toBe(model)

  const found = new Set(ids)
  for (const { room } of seats.values()) expect(room?.unmerged.current).toEqual([])
  const wronglyDropped = [...dropped].filter((id) => found.has(id) || outcomes.get(id) === 'confirmed')
  expect(wronglyDropped, 'a dropped action is neither applied nor confirmed').toEqual([])
  const lost = [...outcomes].filter(([id, outcome]) => outcome === 'confirmed' && !found.has(id))
  expect(lost, 'each confirmed action is applied').toEqual([])
  if (partition === 'continue') return

  expect(found.size).toBe(ids.length)
  expect(new Set(lines.map(({ die }) => die)).size, 'no roll comes twice').toBe(ids.length)
  const isAscending = (numbers: number[]) => numbers.every((number, i) => i === 0 || number > (numbers[i - 1] ?? 0))
  for (const own of heard) expect(isAscending(own.map((id) => ids.indexOf(id))), 'one order').toBe(true)
  for (let life = 0; life < lives; life++) {
    const own = ids.filter((id) => id.startsWith(`${life}/`)).map((id) => Number(id.split('/')[1]))
    expect(isAscending(own), 'the order of the calls').toBe(true)
  }
})
