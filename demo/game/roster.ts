/** Which players a match has, and what each of them is doing: a pure function of the match, the barrier and the room's members. */
import type { BarrierView, Member } from '../../src/index.js'
import { nameIn, type Shown } from '../frame/person.js'
import { type Match, scoresOf } from './rules.js'

/**
 * As at the barrier. `absent`: it has missed a turn, and no turn waits for it until it moves again. `lost`: this turn waits for it, and it is
 * out of reach. `watching`, `gone`: it plays no longer, or has left, and its paint is still there.
 */
export type PlayerState = 'next' | 'due' | 'arrived' | 'absent' | 'lost' | 'watching' | 'gone'

export interface Player extends Shown {
  readonly state: PlayerState
  readonly fields: number
}

type Parties = readonly Pick<BarrierView['parties'][number], 'peerId' | 'user' | 'state'>[]
type Present = Pick<Member, 'peerId' | 'user' | 'connected'>

/** The parties of the barrier, and the players that have stopped and left their paint, by colour. `show`: how a peer is shown. */
export function playersOf(
  match: Match,
  parties: Parties,
  members: readonly Present[],
  show: (peerId: string) => Shown,
): Player[] {
  const scores = scoresOf(match)
  const playing = parties.map(({ peerId, user, state }) => {
    // A move outlives its peer, so its player may have another peer by now, or none.
    const peers = members.filter((member) => member.user === user)
    const member = peers.find(({ connected }) => connected) ?? peers[0]
    const isLost = state === 'due' && !member?.connected
    const name = nameIn(user)
    const shown = show(member?.peerId ?? peerId)
    const painted = Object.entries(match.names).find(([, one]) => one === name)?.[0]
    const color = shown.color ?? (painted ? Number(painted) : null)
    return { ...shown, name, color, state: isLost ? ('lost' as const) : state }
  })
  const stopped = [...scores.keys()]
    .filter((color) => playing.every((player) => player.color !== color))
    .map((color) => {
      const member = members.find(({ peerId }) => show(peerId).color === color)
      const shown = member ? show(member.peerId) : { color, name: match.names[color] ?? '', you: false }
      // The room keeps a member that has crashed for a while.
      return { ...shown, state: member?.connected ? ('watching' as const) : ('gone' as const) }
    })
  return [...playing, ...stopped]
    .map((player) => ({ ...player, fields: scores.get(player.color ?? 0) ?? 0 }))
    .sort((a, b) => (a.color ?? 0) - (b.color ?? 0))
}
