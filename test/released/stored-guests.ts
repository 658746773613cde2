/** What `record-guests.ts` and `stored-guests.test.ts` share: a member in Node, and guests with a `localStorage`. */
import { visitOn } from '../../src/guests/guest/visit.js'
import { serveGuests, type Ticket, type Visit } from '../../src/guests/index.js'
import type { Room } from '../../src/index.js'
import { guestPlatformWith } from '../../src/node/platform.js'
import { type ReplicateOptions, replicate } from '../../src/reducer/index.js'

export const roomName = 'party'

/** The `localStorage` of a browser. */
export type Stored = Record<string, string>

export type Roll = readonly [user: string, word: string, die: number]

/** `guests-VERSION/facts.json`. */
export interface GuestFacts {
  /** That of the recorded room, which exists only in this recording. */
  readonly secret: string
  /** The result of `guestAddress`. */
  readonly address: string
  /** The text of each ticket, by what has happened to it. */
  readonly tickets: Readonly<Record<'open' | 'named' | 'once' | 'kept' | 'revoked', string>>
  readonly listed: readonly Ticket[]
  /** Ann has used `once` and `kept`, and has two pending actions. Ben has been removed. */
  readonly browsers: Readonly<Record<'ann' | 'ben', Stored>>
  readonly userOfAnn: string
  readonly rolls: readonly Roll[]
  /** The game after the release has taken Ann's pending actions, which the recorded room has not. */
  readonly laterRolls: readonly Roll[]
  /** The entries of the room's list of deleted games. */
  readonly deletions: readonly object[]
}

/** Recordings depend on these rules. They refuse the word `no` after a draw. */
export const rules: ReplicateOptions<readonly Roll[], string> = {
  initial: [],
  dice: 'secret',
  reduce(rolls, word, { user, random }) {
    const die = random()
    if (word === 'no') throw new Error('refused')
    return [...rolls, [user, word, die]]
  },
}

/** Shares the game `dice` with all guests. Resolves when it and the tickets have loaded. */
export async function serve(room: Room, dice: unknown = rules.dice) {
  const errors: unknown[] = []
  const onError = (error: unknown) => errors.push(error)
  const guests = serveGuests(room, { onError })
  const game = replicate(room, 'dice', { ...rules, dice, onError })
  guests.shareGame('dice', game, { view: (rolls) => rolls, mayAct: () => true })
  await Promise.all([game.loaded, guests.tickets.loaded])
  return { guests, game, errors }
}

/** As `visit`, through the server's relay, in a browser whose `localStorage` is `stored`. */
export function visitWith(stored: Stored, ticket: string, signaling: string): Promise<Visit> {
  const storage = () => ({
    get length() {
      return Object.keys(stored).length
    },
    key: (index: number) => Object.keys(stored)[index] ?? null,
    getItem: (key: string) => stored[key] ?? null,
    setItem: (key: string, text: string) => Reflect.set(stored, key, text),
    removeItem: (key: string) => Reflect.deleteProperty(stored, key),
  })
  return visitOn({ ...guestPlatformWith(null), storage }, ticket, { signaling, onWaiting() {}, onError() {} })
}
