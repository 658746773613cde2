/** What the text of a relay's refusal means. NIP-01 fixes the prefixes, but no words for a wrong time. */

/** The relay finds an event's time too early, too late, or does not say which. */
export type ClockFault = 'slow' | 'fast' | 'wrong'

/** `limit` passes with time, and `final` does not. */
export type RefusalKind = 'limit' | 'final' | 'unknown' | ClockFault

export interface Refusal {
  readonly kind: RefusalKind
  /** As the end of a sentence about the relay. */
  readonly text: string
}

/** The longest text of a relay that is passed on, characters: a sentence or two. */
const textMax = 200

/**
 * The first match counts. Some relays refuse a time with `blocked:`, and some put `error:` before a prefix.
 * Others name the limit that the time has passed, as nostr-rs-relay does with `range (+1800sec)`.
 */
const patterns: readonly (readonly [RefusalKind, RegExp])[] = [
  ['limit', /^(error: )?(rate-limited|banned):/i],
  ['final', /^(error: )?(pow|restricted|auth-required):/i],
  ['slow', /event expired|(invalid:|event|created_at).*(too old|too early|in the past|range \(-\w+\))/i],
  ['fast', /(invalid:|event|created_at).*(too late|in the future|range \(\+\w+\))/i],
  ['wrong', /invalid:.*(created_at|creation date|timestamp)/i],
  ['final', /^(error: )?blocked:/i],
]

/** `given` is whatever the relay has sent in the place of a text. */
export function readRefusal(given: unknown): Refusal {
  const said = typeof given === 'string' ? given.slice(0, textMax) : ''
  const [kind = 'unknown'] = patterns.find(([, pattern]) => pattern.test(said)) ?? []
  const advice = `: this device's clock seems to be ${kind}, so check its date, time and time zone`
  return { kind, text: `says ${JSON.stringify(said)}${isClockFault(kind) ? advice : ''}` }
}

export function isClockFault(kind: RefusalKind): kind is ClockFault {
  return kind === 'slow' || kind === 'fast' || kind === 'wrong'
}
