/** The longest time that a test can skip or freeze at once, ms: a day, which takes minutes to simulate. */
export const durationMax = 86_400_000

/** Throws a `TypeError` or a `RangeError` unless the value is a number of ms from 0 to `max`. */
export function checkDuration(value: unknown, path: string, max: number = durationMax): number {
  if (typeof value !== 'number') throw new TypeError(`${path}: expected a number, got ${typeof value}`)
  if (!(value >= 0 && value <= max)) throw new RangeError(`${path}: expected 0 to ${max}, got ${value}`)
  return value
}
