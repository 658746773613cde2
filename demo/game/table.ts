/** The game in the room. A barrier collects the moves of a turn and shows them to all at once, and a reducer has the match. */
import type { Party, Room } from '../../src/index.js'
import { ActionRefusedError, replicate } from '../../src/reducer/index.js'
import { nextEvent } from '../frame/dom.js'
import type { Person } from '../frame/person.js'
import { type Action, isOpen, type Move, rules } from './match.js'

/** A turn ends so long after its first move, ms: time to think, and not too long to wait for a player that has gone. */
const turnFor = 20_000

export type Table = ReturnType<typeof openTable>

export function openTable(room: Room<Person>, onChange: () => void, onError: (error: unknown) => void) {
  const game = replicate(room, 'splash', rules)
  // One party is enough, since a player may be alone. All that are there are waited for.
  const barrier = room.barrier<Move>('splash', { parties: 1, timeout: turnFor })
  const turn = barrier.observe()
  const own = { party: null as Party<undefined, Move> | null, move: null as Move | null }
  let arrival = { withdraw: new AbortController(), ended: Promise.resolve() }

  const dispatch = (action: Action): void =>
    void game.dispatch(action).catch((error) => error instanceof ActionRefusedError || onError(error))
  const playTurns = () => turn.subscribe(({ last }) => last && dispatch({ moves: [...last.values.values()] }))
  game.loaded.then(playTurns, onError)
  game.subscribe(({ round }) => own.move?.round === round || arrival.withdraw.abort())
  for (const source of [game, turn]) source.subscribe(onChange)

  /** Takes part in each turn until `signal` aborts. A page that slept too long loses its party, and joins again. */
  async function sit(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const party = await barrier.join({ signal }).catch((error) => void (signal.aborted || onError(error)))
      Object.assign(own, { party: party ?? null, move: null })
      onChange()
      // A refusal, such as for a member with older code, lasts until the members change.
      await (party ? nextEvent(party.signal, 'abort', signal) : nextEvent(room, 'memberschange', signal))
      own.party = null
      await party?.release()
    }
  }

  async function arrive(party: Party<undefined, Move>, move: Move, signal: AbortSignal): Promise<void> {
    // A party that has missed turns is led to the open one by arriving at the one that it missed.
    while (party.phase < turn.current.phase) await party.arrive({ signal })
    if (isOpen(move, game.current)) await party.arrive({ value: move, signal })
  }

  /** Picks a field, also in place of another one. The turn ends when all have picked one. */
  function pick(order: Omit<Move, 'round' | 'turn'>): void {
    const [{ party }, { round, match }, withdraw] = [own, game.current, new AbortController()]
    if (!party) return
    const move = { ...order, round, turn: match.turn }
    own.move = move
    arrival.withdraw.abort()
    const ended = arrival.ended.then(() => arrive(party, move, withdraw.signal))
    const isWanted = (): boolean => !withdraw.signal.aborted && own.party === party && party.state !== 'lost'
    arrival = { withdraw, ended: ended.catch((error) => void (isWanted() && onError(error))) }
    onChange()
  }

  return { game, turn, own, sit, pick, restart: (): void => dispatch({ after: game.current.round }) }
}
