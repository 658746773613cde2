/** What the page says above the board: how the game stands, and what the person can do next. */
import type { Player } from './players.js'
import { isOver, leadersOf, type Match, rocksOf, scoresOf, turnCount } from './rules.js'

/**
 * What this page is to the game. `out`: not in the room, or the room has no majority.
 * `entering`: it is in from the next turn. `away`: it has missed a turn, and the others do not wait for it until it picks a field.
 */
export type Part = 'out' | 'watching' | 'entering' | 'picking' | 'ready' | 'away'

export interface Situation {
  readonly part: Part
  readonly match: Match
  readonly players: readonly Player[]
}

type Words = readonly [title: string, hint: string]

export function wordsFor({ part, match, players }: Situation): Words {
  if (isOver(match)) return resultOf(match, players)
  if (part === 'out') return ['The game waits', 'The bar above says why.']
  const others = players.filter(({ you, state }) => !you && state !== 'gone' && state !== 'watching')
  const missing = others.filter(({ state }) => state === 'due' || state === 'lost')
  const waitedFor = missing.length > 0 ? `Waiting for ${countOf(missing)}.` : ''
  switch (part) {
    case 'watching':
      return ['You are watching', waitedFor]
    case 'entering':
      return ['You are in from the next turn', waitedFor]
    case 'away':
      return ['You missed a turn', 'Pick a field to go on.']
    case 'ready':
      if (missing.length === 0) return ['Sending your move…', '']
      return [`Waiting for ${countOf(missing)}`, waitHint(missing)]
    case 'picking':
      return ['Pick a field', hintFor(match, others, missing)]
  }
}

function waitHint(missing: readonly Player[]): string {
  const isLost = missing.length > 0 && missing.every(({ state }) => state === 'lost')
  return isLost ? 'Out of reach: the game soon goes on.' : 'You can still pick another field.'
}

/** The rules, one in each of the first turns. */
const rules = ['All see it when all have picked.', 'Where paint meets paint, nothing changes.', 'The most fields win.']

function hintFor({ turn }: Match, others: readonly Player[], missing: readonly Player[]): string {
  if (turn + 1 === turnCount) return 'This is the last turn!'
  if (others.length === 0) return turn === 0 ? `Can you paint the whole board in ${turnCount} turns?` : ''
  const isWaitedFor = missing.length === 0 && others.some(({ state }) => state !== 'absent')
  return isWaitedFor ? 'The others wait for you.' : (rules[turn] ?? '')
}

function resultOf(match: Match, players: readonly Player[]): Words {
  const leaders = leadersOf(match)
  const winners = players.filter(({ user }) => leaders.includes(user))
  const [winner] = winners
  if (!winner) return ['The game is over', '']
  const all = match.fields.length - rocksOf(match.seed).length
  const share = `${winner.fields} of ${all} fields`
  if (winner.you && scoresOf(match).size === 1) {
    return winner.fields === all ? ['You painted the whole board!', ''] : [share, 'Can you get them all?']
  }
  if (winners.length > 1) return ['A draw', `${listOf(winners)}, with ${share} each.`]
  return [winner.you ? 'You win!' : `${winner.name} wins`, share]
}

/** Short enough for one line of a phone. The list of players has all names. */
function countOf(players: readonly Player[]): string {
  return players.length === 1 ? listOf(players) : `${players.length} players`
}

function listOf(players: readonly Player[]): string {
  const names = players.map(({ name, you }) => (you ? 'you' : name))
  return names.length < 2 ? names.join() : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
}
