/** What `record-club.ts` and `club.test.ts` share: the rules of the games, and two Node peers. Recordings depend on it. */
import type { PagePeer } from '../../src/client/page/peer.js'
import type { TextStorage } from '../../src/client/page/platform.js'
import type { Room } from '../../src/node/index.js'
import type { ActionContext, Replicated, ReplicateOptions } from '../../src/reducer/index.js'
import { type Move, rules, spell, type Table } from './stored-games.js'

/** Each has a directory with all these rooms. */
export const users = ['ann', 'ben'] as const
export type User = (typeof users)[number]

export const rooms = {
  /** Has been through a merge. Ben is its only voter. */
  games: 'games',
  /** Ann and Ben have played and written apart, and have not met since. */
  apart: 'apart',
  /** Ben was its only voter, and has forgotten it. */
  forgotten: 'forgotten',
} as const

export interface Club extends Table {
  /** The users of each `online` action. */
  readonly online: readonly (readonly string[])[]
  /** The `from` of each call of `migrate`. */
  readonly migrations: readonly number[]
}

export type Step = Move | { readonly type: 'online'; readonly users: readonly string[] }
export type Game = Replicated<Club, Step>
export type Options = Partial<ReplicateOptions<Club, Step>>

export const clubRules = {
  initial: { ...rules.initial, online: [], migrations: [] } as Club,
  reduce(club: Club, step: Step, context: ActionContext): Club {
    if (step.type === 'online') return { ...club, online: [...club.online, step.users] }
    return { ...club, ...rules.reduce(club, step, context) }
  },
}

export const withOnline: Options = { online: (users) => ({ type: 'online', users }) }

export function atVersion(version: number): Options {
  return { version, migrate: (club, from) => ({ ...club, migrations: [...club.migrations, from] }) }
}

/** The games of the room `games`, with the options that open them. */
export const games: Readonly<Record<string, Options>> = {
  'checkpoint with history, and batches': {},
  online: {},
  'dropped in a merge': {},
  migrated: atVersion(2),
  deleted: {},
  'deleted and restarted': {},
  'pending copy': {},
  'listed copy': {},
  'saved actions': {},
  'saved actions of an older version': atVersion(1),
  'saved actions before the game has begun': {},
}

/** What Ben sees of a game once its copy and its saved actions have gone in. */
export interface Sight {
  /** `spell` of the confirmed state. */
  readonly state: unknown
  /** Each with `spell` of its action. */
  readonly dropped: readonly { readonly action: unknown; readonly reason: string }[]
  /** `spell` of `unmergedStates`. */
  readonly unmergedStates: unknown
}

export function sightOf(room: Room, game: Game): Sight {
  return {
    state: spell(game.confirmed),
    dropped: game.dropped.map(({ action, reason }) => ({ action: spell(action), reason })),
    unmergedStates: spell(game.unmergedStates(room.unmerged.current)),
  }
}

/** Whether the game has no pending action, and no copy that waits for its merge. */
export function isAtRest(room: Room, name: string, game: Game): boolean {
  const waits = room.unmerged.current.some(({ key, reason }) => key === `reducer/${name}/` && reason === 'pending')
  return game.pending === 0 && !waits
}

/** `club-VERSION/facts.json`: what the release itself has read from its recording. */
export interface ClubFacts {
  /** `next`: the dice of Ben's next roll. */
  readonly games: Readonly<Record<string, Sight & { readonly next: readonly number[] }>>
  /** The game of the room `apart` after the merge. */
  readonly merged: Sight
  /** Ben's `localStorage`. */
  readonly saved: Readonly<Record<string, string>>
}

/** Gives a Node peer a browser's `localStorage`, with the keys and values of `stored`. */
export function giveStorage(room: Room, stored: Map<string, string>): void {
  const storage: TextStorage = {
    get length() {
      return stored.size
    },
    key: (index) => [...stored.keys()][index] ?? null,
    getItem: (key) => stored.get(key) ?? null,
    setItem: (key, value) => void stored.set(key, value),
    removeItem: (key) => void stored.delete(key),
  }
  const { platform } = Reflect.get(room, Symbol.for('comity.peer')) as PagePeer
  Object.assign(platform, { textStorage: () => storage })
}
