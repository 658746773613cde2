/** The tick on which a keeper writes the keystrokes of all its rooms, so that they share one commit of the disk. */
import type { Clock, Timer } from '../shared/instant.js'

/** The time from the first waiting write to the tick, ms. A key that has waited in its page is still on the disk within 3 s. */
const tickAfter = 2_200

/** The rooms of a process have one clock. */
const waitingOf = new WeakMap<Clock, Set<() => void>>()

/** Calls `write` within `tickAfter`, in one task with the other writes of this clock. */
export function atNextTick(clock: Clock, write: () => void): Timer {
  const waiting = waitingOf.get(clock) ?? new Set()
  if (!waitingOf.has(clock))
    clock.after(tickAfter, () => {
      waitingOf.delete(clock)
      for (const one of waiting) one()
    })
  waitingOf.set(clock, waiting.add(write))
  return { cancel: () => void waiting.delete(write) }
}
