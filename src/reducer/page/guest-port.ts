/** All that `comity/guests` gets of a game. That entry judges what guests send, so an app without guests loads none of it. */
import type { Action } from '../game/action.js'
import type { Game } from '../game/game.js'
import type { Engine } from '../game/rules.js'

/** Registered, so that it is the same in two bundles of one page. */
export const guestPortKey: unique symbol = /* @__PURE__ */ Symbol.for('comity.game')

export interface GuestPort<S, A> {
  /** The page's peer in the game's room. */
  readonly peer: object
  readonly engine: Engine<S, A>
  /** Aborts when the game is closed. */
  readonly signal: AbortSignal
  /** The game in the store. Null before the load, during a fault, and while a merge or a migration is due. */
  stored(): Game<S> | null
  /** True while this page cannot follow the game, as when it is outdated. */
  hasFault(): boolean
  /** Reads the game from the majority. Resolves with null if it has to be read again. */
  review(): Promise<Game<S> | null>
  /** Resolves with true if a deleted game had this action, as far as this page knows. */
  wasDeleted(id: Pick<Action, 'author' | 'count'>): Promise<boolean>
  now(): number
  /** Writes an action that follows its author's last stored or pending one, also if `reduce` will refuse it. Settles as a dispatch does. */
  write(action: Action): Promise<void>
  /** Takes the game to format 3, and serves this audience until the result is called. */
  attach(audience: Audience): () => void
  /** The users of an audience have changed. */
  usersChanged(): void
}

/** The guests that have opened the game at this page, under one name. */
export interface Audience {
  users(): string[]
  /** The stored game or the room's status may have changed. */
  changed(): void
}
