/** What all parts of a page share while it follows one game. */
import { type EntryPeer, type EntryWrites, writesOf } from '../../client/entry-peer.js'
import type { ComityError } from '../../client/errors.js'
import type { Room } from '../../client/room.js'
import type { Clock } from '../../shared/instant.js'
import { nameOf } from '../game/hash.js'
import type { Engine } from '../game/rules.js'
import { prefixOf } from '../stored/format.js'

export type ReducerRoom = Pick<
  Room,
  'store' | 'user' | 'status' | 'members' | 'metrics' | 'addEventListener' | 'removeEventListener'
>

export interface Context<S, A> extends EntryWrites {
  readonly room: ReducerRoom
  readonly peer: EntryPeer
  readonly engine: Engine<S, A>
  readonly clock: Clock
  readonly prefix: string
  /** This page's name in its batches, and its first name as an author. */
  readonly name: string
  /** Aborts when the page stops following the game. */
  readonly stop: AbortController
  report(error: ComityError): void
  /** 12 random letters or digits. */
  draw(): string
}

export function contextOf<S, A>(given: Pick<Context<S, A>, 'room' | 'peer' | 'engine' | 'report'>): Context<S, A> {
  const { clock } = given.peer.connection
  const draw = (): string => nameOf(given.peer.platform.randomAuthor())
  return {
    ...given,
    ...writesOf(given.room),
    clock,
    draw,
    prefix: prefixOf(given.engine.name),
    name: draw(),
    stop: new AbortController(),
  }
}
