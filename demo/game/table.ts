/** The game in the room. A barrier collects the moves of a turn and shows them to all at once, and a reducer has the match. */
import type { Party, Room } from '../../src/index.js'
import { ActionRefusedError, replicate } from '../../src/reducer/index.js'
import { nextEvent } from '../frame/dom.js'
import { type Action, type Move, rules } from './match.js'

/** A turn ends so long after its first move, ms: time to think, and not too long to wait for a player that has gone. */
const turnFor = 20_000

export type Table = ReturnType<typeof openTable>

export function openTable(room: Room, onChange: () => void, onError: (error: unknown) => void) {
  const game = replicate(room, 'splash', rules)
  // One party is enough, since a player may be alone. All that are there are waited for.
  const barrier = room.barrier<Move>('splash', { parties: 1, lasting: true, timeout: turnFor })
  const turn = barrier.observe()
  const own = { party: null as Party<undefined, Move> | null, move: null as Move | null }
  /** This page's last call, and the match that it is meant for. */
  let arrival: { readonly withdraw: AbortController; readonly round: number } | undefined

  const dispatch = (action: Action): void =>
    void game.dispatch(action).catch((error) => error instanceof ActionRefusedError || onError(error))
  const playTurns = () => turn.subscribe(({ last }) => last && dispatch({ moves: [...last.values] }))
  const ownState = () => turn.current.parties.find(({ user }) => user === room.user)?.state
  game.loaded.then(playTurns, onError)
  // A move from before a reload still counts. Only a call's signal can take it back.
  Promise.all([game.loaded, turn.loaded]).then(() => !arrival && ownState() === 'arrived' && arrive(), onError)
  game.subscribe(({ round }) => arrival?.round === round || arrival?.withdraw.abort())
  for (const source of [game, turn]) source.subscribe(onChange)

  /** Each turn waits for this player until `signal` aborts. A page that slept too long loses its party, and joins again. */
  async function sit(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const party = await barrier.join({ signal }).catch((error) => void (signal.aborted || onError(error)))
      own.party = party ?? null
      onChange()
      // A refusal, such as for a member with older code, lasts until the members change.
      await (party ? nextEvent(party.signal, 'abort', signal) : nextEvent(room, 'memberschange', signal))
      own.party = null
      await party?.release()
    }
  }

  function arrive(value?: Move): void {
    const withdraw = new AbortController()
    arrival?.withdraw.abort()
    arrival = { withdraw, round: game.current.round }
    barrier.wait({ value, signal: withdraw.signal }).catch((error) => withdraw.signal.aborted || onError(error))
  }

  /** Picks a field, also in place of another one. The turn ends when all have picked one. */
  function pick(field: number): void {
    const { round, match } = game.current
    own.move = { field, round, turn: match.turn }
    arrive(own.move)
    onChange()
  }

  return { game, turn, own, ownState, sit, pick, restart: (): void => dispatch({ after: game.current.round }) }
}
