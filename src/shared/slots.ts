/** Stretches of time, and where too many of them overlap. */

/**
 * The time from `start` up to, but without, `end`. Any unit will do that all peers use, such as the
 * ms of `Date.now()`.
 */
export interface Slot {
  readonly start: number
  readonly end: number
}

/** The slot of a stored value. Null for any value that is not a booking. */
export function slotOf(value: unknown): Slot | null {
  const { start, end } = (value ?? {}) as Slot
  return Number.isFinite(start) && Number.isFinite(end) && start < end ? { start, end } : null
}

export function overlap(a: Slot, b: Slot): boolean {
  return Math.max(a.start, b.start) < Math.min(a.end, b.end)
}

/** The times in which at least `capacity` slots overlap, in order. Two of them may touch. */
export function fullTimes(slots: readonly Slot[], capacity: number): Slot[] {
  const steps = slots.flatMap(({ start, end }) => [
    { at: start, by: 1 },
    { at: end, by: -1 },
  ])
  // Ends come first, since a slot does not overlap one that starts at its end.
  steps.sort((a, b) => a.at - b.at || a.by - b.by)
  const full: Slot[] = []
  let count = 0
  let start = 0
  for (const { at, by } of steps) {
    if (count < capacity) start = at
    else if (count + by < capacity) full.push({ start, end: at })
    count += by
  }
  return full
}
