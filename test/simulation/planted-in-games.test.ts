import { expect, it } from 'vitest'
import { visitOn } from '../../src/guests/guest/visit.js'
import { type Guest, serveGuests } from '../../src/guests/index.js'
import { ActionRefusedError, replicate } from '../../src/reducer/index.js'
import type { OpenGame } from './nights/night-games.js'
import type { OpenVisit } from './nights/night-guests.js'
import type { Match, MatchView, Step } from './nights/night-rules.js'
import { runNights } from './nights/nights.js'

/** A reducer whose members `change` replaces. */
const withMembers =
  (change: (game: ReturnType<OpenGame>) => Record<string, unknown>): OpenGame =>
  (...args) => {
    const game = replicate(...args)
    const changed = change(game)
    return new Proxy(game, {
      get(_, key) {
        const member = Reflect.get(key in changed ? changed : game, key)
        return typeof member === 'function' ? member.bind(game) : member
      },
    })
  }

const bugs: [name: string, rule: string, planted: OpenGame][] = [
  ['a merge drops an action in silence', 'lost-action', withMembers((game) => ({ dropped: game.dropped.slice(0, 0) }))],
  [
    'a reload drops a pending action',
    'lost-pending',
    withMembers((game) => ({
      dispatch: (action: Step) => (game.pending > 0 ? new Promise(() => {}) : game.dispatch(action)),
    })),
  ],
  [
    'an action is sent twice',
    'told-twice',
    withMembers((game) => ({ dispatch: (action: Step) => game.dispatch(action).then(() => game.dispatch(action)) })),
  ],
  [
    'an action loses its moment',
    'changed-moment',
    (room, name, options) =>
      replicate(room, name, {
        ...options,
        reduce: (state, step, context) => options.reduce(state, step, { ...context, madeAt: context.time }),
      }),
  ],
  ['a deleted game stays', 'deletion-undone', withMembers(() => ({ delete: async () => {} }))],
  [
    'a deploy judges past actions again',
    'changed-result',
    (room, name, options) => {
      const migrate = (state: Match): Match => ({
        jokers: 0,
        ...state,
        rows: state.rows.map(([id, , die, madeAt]) => [id, 9, die, madeAt]),
      })
      return replicate(room, name, { ...options, migrate })
    },
  ],
]

it.each(bugs)('the nights find that %s', async (_, rule, planted) => {
  for (let seed = 1; seed <= 20; seed++) {
    const { violation } = await runNights(seed, { games: true, guests: false, replicate: planted })
    if (violation?.startsWith(`${rule}:`)) return
  }
  expect.unreachable('20 weeks did not show it')
})

/** A guest whose `dispatch` goes through `change`. */
const withDispatch =
  (change: (dispatch: () => Promise<void>) => Promise<void>): OpenVisit =>
  async (...args) => {
    const table = await visitOn(...args)
    const open = table.game.bind(table)
    return Object.assign(table, {
      game(...given: Parameters<typeof open>) {
        const game = open<MatchView, Step>(...given)
        const { dispatch } = game
        return Object.assign(game, { dispatch: (action: Step) => change(() => dispatch(action)) })
      },
    })
  }

const bugsOfGuests: [name: string, rule: string, planted: OpenVisit][] = [
  [
    'saves no pending action',
    'lost-pending',
    (platform, ...rest) => visitOn(Object.assign(platform, { storage: () => null }), ...rest),
  ],
  ['sends an action under two ids', 'told-twice', withDispatch((dispatch) => dispatch().then(dispatch))],
  [
    'confirms an action before its view has it',
    'stale-view',
    withDispatch((dispatch) => Promise.race([dispatch(), undefined])),
  ],
  [
    'calls an applied action refused',
    'refusal-undone',
    withDispatch((dispatch) => dispatch().then(() => Promise.reject(new ActionRefusedError('planted')))),
  ],
]

it.each(bugsOfGuests)('the nights find a guest that %s', async (_, rule, planted) => {
  for (let seed = 1; seed <= 20; seed++) {
    const { violation } = await runNights(seed, { guests: true, visit: planted })
    if (violation?.startsWith(`${rule}:`)) return
  }
  expect.unreachable('20 weeks did not show it')
})

type View<S> = (state: S, guest: Guest) => unknown

/** A member that shares the app's `view` as `change` has changed it. */
const withView =
  (change: <S>(view: View<S>) => View<S>): typeof serveGuests =>
  (...args) => {
    const guests = serveGuests(...args)
    const share = guests.shareGame.bind(guests)
    guests.shareGame = (name, game, options) => share(name, game, { ...options, view: change(options.view) })
    return guests
  }

const leaks: [name: string, rule: string, planted: typeof serveGuests][] = [
  ['sends the state in place of the view', 'leaked-state', withView(() => (state) => state)],
  [
    'computes one view of a state for all its guests',
    'leaked-view',
    withView((view) => {
      const views = new Map<unknown, unknown>()
      return (state, guest) => views.get(state) ?? views.set(state, view(state, guest)).get(state)
    }),
  ],
]

it.each(leaks)('the nights find a member that %s', async (_, rule, planted) => {
  for (let seed = 1; seed <= 20; seed++) {
    const { violation } = await runNights(seed, { guests: true, serve: planted })
    if (violation?.startsWith(`${rule}:`)) return
  }
  expect.unreachable('20 weeks did not show it')
})
