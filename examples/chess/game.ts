/** All that the game needs from Comity: a private room, and the rules as its state machine. */
import { createSecret, join, type Room, type Waiting } from 'comity'
import { mailbox } from 'comity/mailbox'
import { type Replicated, replicate } from 'comity/reducer'
import { type Action, colorOf, type Game, initial, isTimeUp, migrate, reduce, version } from './rules.js'

/** Set by the build. */
declare const SIGNALING_URL: string
/** Time between two looks at the clocks, ms. Players do not notice a delay of that length. */
const lookEvery = 250

export interface Table {
  readonly room: Room
  readonly game: Replicated<Game, Action>
  /** The key to the room, for the invite link. */
  readonly secret: string
}

export interface Listeners {
  readonly onWaiting: (why: Waiting) => void
  readonly onError: (error: unknown) => void
}

/** Opens the game of an invitation's secret, or a new one for null. Rejects as `join` does. */
export async function openTable(invitation: string | null, { onWaiting, onError }: Listeners): Promise<Table> {
  const secret = invitation ?? (await createSecret('chess'))
  const room = await join('chess', {
    defaults: '2027-02', // `join` resolves at once, and a player goes on while the other one is away
    signaling: SIGNALING_URL,
    mailbox: mailbox(SIGNALING_URL), // the server keeps an encrypted copy, so the players need not be online together
    secret,
    create: invitation === null, // an invited page never founds an empty room
    role: 'learner', // a spectator has no vote, so the game goes on while it sleeps
    onWaiting,
  })
  const game = replicate(room, 'game', { initial, reduce, version, migrate, onError })

  // A seat belongs to `room.user`, which all tabs of a browser share. The pages of a player offer their vote.
  const stop = game.subscribe(() => {
    if (!colorOf(game.confirmed, room.user)) return
    stop()
    // The choice stays in force if the call rejects for want of a quorum.
    room.setRole('voter').catch(() => {})
  })

  // Any page may say that the time is up. The rules decide whether that is true.
  setInterval(() => {
    if (room.status === 'ready' && isTimeUp(game.current, game.now())) game.dispatch({ type: 'time' }).catch(() => {})
  }, lookEvery)
  return { room, game, secret }
}
