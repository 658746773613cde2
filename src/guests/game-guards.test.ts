/** What keeps a guest out of a game: an action that is not for guests, and a member with older rules. */
import { expect, it } from 'vitest'
import type { ReplicateOptions } from '../reducer/index.js'
import { createTable, log } from './test-table.js'

type Step = { readonly type: unknown; readonly users?: readonly string[] }

/** The state has the actions of guests that have reached `reduce`. */
const rulesWith = (online: (users: string[]) => Step): ReplicateOptions<Step[], Step> => ({
  online,
  initial: [],
  reduce: (state, step, { guest }) => (guest ? [...state, step] : state),
})
const isGuestAction = (step: Step): boolean => step.type === 'team'

it.each<(users: string[]) => Step>([
  (users) => (users.length < 3 ? { type: 'pause' } : { type: 'start', users }),
  (users) => ({ type: 'start', users }),
])('[U10] isGuestAction alone says what is for guests, with online as %s', async (online) => {
  const { dealer, player } = await createTable(rulesWith(online), { isGuestAction })
  const laptop = await dealer('laptop')
  const [ann, eve] = [await player(await laptop.invite('ann')), await player(await laptop.invite('eve', 'spectator'))]
  const move = { type: 'team', users: ['ann'] }
  await ann.act(move)
  for (const forged of [{ ...move, type: 'start' }, { type: ['start'] }, { type: 'pause' }, null as never])
    await expect(ann.act(forged)).rejects.toMatchObject({ reason: 'not-allowed' })
  await expect(eve.act(move)).rejects.toMatchObject({ reason: 'not-allowed' })
  expect(laptop.game.confirmed).toEqual([move])
  expect(laptop.errors).toMatchObject([{ reason: 'view', cause: expect.any(TypeError) }])
})

it('[U10] isGuestAction has to be a function, and a promise from it allows nothing', async () => {
  const { dealer, player, sharing } = await createTable(log, { isGuestAction: (async () => false) as never })
  const { guests, game, invite } = await dealer('laptop')
  await expect((await player(await invite('ann'))).act('a')).rejects.toMatchObject({ reason: 'not-allowed' })
  expect(() => guests.shareGame('x', game, { ...sharing, isGuestAction: [] as never })).toThrow(
    'options.isGuestAction: expected a function',
  )
})

it.each([async () => false, async () => true, () => 'no'])(
  '[U10] only true from mayAct allows an action: %s',
  async (mayAct) => {
    const { dealer, player } = await createTable(log, { mayAct: mayAct as never })
    const { game, invite } = await dealer('laptop')
    await expect((await player(await invite('ann'))).act('a')).rejects.toMatchObject({ reason: 'not-allowed' })
    expect(game.current).toEqual([])
  },
)

it('[U10] guests act in a game with online only with isGuestAction, and watch it without', async () => {
  const rules = rulesWith((users) => ({ type: 'online', users }))
  const { dealer, player } = await createTable(rules, { mayAct: undefined })
  const { guests, game, invite } = await dealer('laptop')
  const share = () => guests.shareGame('seats', game, { view: (state) => state, mayAct: () => true })
  expect(share).toThrow(TypeError)
  expect(share).toThrow(/^options\.isGuestAction: .*online.*isGuestAction: \(action\) =>/)
  const ann = await player(await invite('ann'))
  await expect(ann.act({ type: 'online', users: ['ann'] })).rejects.toMatchObject({ reason: 'not-allowed' })
  expect(ann.game.current).toEqual([])
})

it('phones with newer rules than the table wait and say why, and the table hears of it once', async () => {
  const { dealer, player, network, soon } = await createTable(log)
  const laptop = await dealer('laptop')
  const cy = await player(await laptop.invite('cy'), 'cy', { version: 0 })
  expect(laptop.errors).toEqual([])
  const ann = await player(await laptop.invite('ann'), 'ann', { version: 1 })
  await player(await laptop.invite('ben'), 'ben', { version: 1 })
  const moved = ann.game.dispatch('new')
  await cy.act('old')
  await network.advance(20_000)
  expect(ann.table.status).toBe('waiting')
  expect(ann.table.waiting).toMatchObject({ cause: 'old-member', message: expect.stringContaining('reload') })
  expect(ann.waits).toEqual(['no-member'])
  expect(laptop.errors).toMatchObject([{ name: 'ShareError', reason: 'old-member', share: 'game' }])

  laptop.page.close()
  const reloaded = await dealer('laptop', { version: 1 })
  await soon(moved)
  expect(ann.game.current).toEqual(['old', 'new'])
  expect(ann.table.observeStatus().current).toEqual({ status: 'ready', waiting: null, error: null })
  expect(reloaded.errors).toEqual([])
})

it('a phone says why it waits while its only member is outdated', async () => {
  const { dealer, player, until } = await createTable(log)
  const laptop = await dealer('laptop')
  const ann = await player(await laptop.invite('ann'))
  await ann.act('a')
  const tablet = await dealer('tablet', { version: 1 })
  tablet.guests.close()
  await until(() => ann.table.waiting?.cause === 'old-member', 1_000)
  expect(ann.table.status).toBe('waiting')
})
