/** Peers of wire 4 (release 0.2.0) forget old authors. A replica that forgets none allows for that. */
import { authorOf } from './batch.js'
import { timeMax } from './limits.js'
import { hasSeen, printOf, type Replica, raise, type State } from './replica.js'

/** How many authors a peer of wire 4 remembers that have neither a version nor a tip. */
export const wire4AuthorsMax = 4_096

/**
 * The fingerprint of a peer of wire 4 that has joined this state. With `printOf`, the two would
 * differ for ever, and exchange their states again and again.
 */
export function wire4PrintOf(state: State<unknown>, authorsMax: number = wire4AuthorsMax): number {
  const { tips, versions } = state
  if (state.clock.size <= authorsMax) return printOf(state)
  const needed = new Set([...versions.keys(), ...tips].map(authorOf))
  const spare = [...state.clock].filter(([author]) => !needed.has(author))
  spare.sort(([a, { at }], [b, other]) => other.at - at || (a < b ? -1 : 1))
  const clock = new Map(state.clock)
  for (const [author] of spare.slice(authorsMax)) clock.delete(author)
  return printOf({ clock, tips, versions })
}

/**
 * Makes the authors the newest whose replaced versions or tips a peer of wire 4 still has. Otherwise
 * that peer could forget them as soon as it has deleted those, and take them back from its disk.
 */
export function renewAuthors(mine: Replica, theirs: State, authorsMax: number = wire4AuthorsMax): void {
  if (mine.clock.size <= authorsMax) return
  let newest = 0
  for (const { at } of mine.clock.values()) newest = Math.max(newest, at)
  for (const part of ['versions', 'tips'] as const)
    for (const dot of theirs[part].keys())
      if (hasSeen(mine.clock, dot) && !mine[part].has(dot))
        raise(mine.clock, authorOf(dot), { number: 0, at: Math.min(timeMax, newest + 1) })
}
