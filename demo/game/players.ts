/** The players of a match, with their fields and what each is doing in the open turn. */
import { colorOf, type People } from '../../src/app/index.js'
import type { BarrierView } from '../../src/index.js'
import { chip, colored, el } from '../frame/dom.js'
import { type Match, scoresOf } from './rules.js'

const words = {
  next: 'from next turn',
  due: 'picking',
  arrived: 'ready',
  absent: 'missed a turn',
  /** The turn waits for her, and she is out of reach. */
  lost: 'out of reach',
  /** She plays no longer, or has left, and her paint is still there. */
  watching: 'watching',
  gone: 'gone',
}

export interface Player {
  readonly user: string
  readonly name: string
  readonly you: boolean
  readonly state: keyof typeof words
  readonly fields: number
}

type Party = Pick<BarrierView['parties'][number], 'user' | 'state'>

/** Fields of a full bar, until a player has more: the first few do not make a long one. */
const fullBar = 10

/** The parties of the barrier and the users with paint, in an order that no turn changes. `self` is this page's user. */
export function playersOf(match: Match, parties: readonly Party[], people: People, self: string): Player[] {
  const scores = scoresOf(match)
  return [...new Set([...parties.map(({ user }) => user), ...scores.keys()])].sort().map((user) => {
    const { name = 'A player', isHere = false } = people.get(user) ?? {}
    const state = parties.find((party) => party.user === user)?.state ?? (isHere ? 'watching' : 'gone')
    const fields = scores.get(user) ?? 0
    return { user, name, you: user === self, state: state === 'due' && !isHere ? 'lost' : state, fields }
  })
}

/** `isIdle`: no turn is open for this page, so the states say nothing. */
export function rowsOf(players: readonly Player[], isIdle: boolean): HTMLElement[] {
  const most = Math.max(fullBar, ...players.map(({ fields }) => fields))
  return players.map(({ user, name, you, state, fields }) => {
    const bar = colored(el('span', { class: 'player-bar' }), colorOf(user))
    bar.style.setProperty('--share', String(fields / most))
    const row = el(
      'li',
      { class: 'player', testid: 'player' },
      chip(you ? `${name} (you)` : name, colorOf(user)),
      el('span', { class: 'player-state', text: isIdle ? '' : words[state] }),
      el('b', { class: 'player-fields', testid: 'score', text: String(fields) }),
      bar,
    )
    row.dataset['state'] = isIdle ? 'idle' : state
    return row
  })
}
