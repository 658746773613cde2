import { typeOf } from '../../client/arguments.js'

/** Hues that are easy to tell apart. White text on each has a contrast above 4.5, which WCAG asks for. */
const palette = [
  ...['#c62f3e', '#b84d00', '#8a6a00', '#4d7c0f', '#0b7f4f', '#0f766e', '#0b74a0', '#1d5fd1'],
  ...['#5048d6', '#7c3aed', '#a21caf', '#c2256e', '#7a4a2b', '#566274', '#1e3f8f', '#831843'],
]

/**
 * The colour of that `user` in the bar, as `#rrggbb`, for an app's cursors and locks. It is the same on each page, and
 * carries white text. There are 16 colours, so two people can have the same. Throws `TypeError` for anything but a string.
 */
export function colorOf(user: string): string {
  if (typeof user !== 'string') throw new TypeError(`user: expected a string, got ${typeOf(user)}`)
  // FNV-1a, whose upper bits also spread ids that differ in one letter.
  let hash = 0x811c9dc5
  for (const letter of `${user}.`) hash = Math.imul(hash ^ letter.charCodeAt(0), 0x01000193)
  return palette[((hash >>> 8) ^ (hash >>> 24)) % palette.length] as string
}
