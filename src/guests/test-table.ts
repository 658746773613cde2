// For tests: members that share a game, and guests that play it.
import type { JoinOptions } from '../client/options.js'
import { type ReplicateOptions, replicate } from '../reducer/index.js'
import type { NetworkOptions } from '../testing/index.js'
import type { GameOptions, GuestGameOptions } from './index.js'
import { createParty } from './test-party.js'

/** Takes each action, so one that counts twice shows. It refuses those that begin with `no`. */
export const log: ReplicateOptions<string[], string> = {
  initial: [],
  reduce(state, word) {
    if (word.startsWith('no')) throw new Error(`not after ${state.length}`)
    return [...state, word]
  },
}

export async function createTable<S, A>(
  rules: ReplicateOptions<S, A>,
  shared: Partial<GameOptions<S, A>> = {},
  options: NetworkOptions = {},
) {
  const party = await createParty(options)
  const sharing: GameOptions<S, A> = { view: (state) => state, mayAct: ({ role }) => role === 'player', ...shared }

  async function dealer(browser: string, own: Partial<ReplicateOptions<S, A>> = {}, more: JoinOptions = {}) {
    const member = await party.member(browser, { user: browser, ...more })
    const game = replicate(member.room, 'game', { onError: (error) => member.errors.push(error), ...rules, ...own })
    const share = member.guests.shareGame('game', game, sharing)
    await party.soon(game.loaded)
    const invite = (user: string, role = 'player') => party.soon(member.guests.invite({ user, role }))
    return { ...member, game, share, invite }
  }

  async function player(ticket: string, browser?: string, own?: GuestGameOptions) {
    const guest = await party.guest(ticket, browser)
    const game = guest.table.game<S, A>('game', own)
    const views: (S | undefined)[] = []
    game.subscribe((view) => views.push(view))
    await party.soon(game.loaded.catch(() => {}))
    return { ...guest, game, views, ticket, act: (action: A) => party.soon(game.dispatch(action)) }
  }

  return { ...party, sharing, dealer, player }
}
