/** How long a client waits for its signaling server, and between two dials. */

/** The first back-off, ms. Each failure doubles it, up to `backOffMaxMs`. */
export const backOffMinMs = 100
/**
 * Browsers delay the dials of a page after some dozen failures, Chromium by up to 5 s and Firefox
 * by up to 60 s. With a much shorter back-off these delays begin soon. With a much longer one,
 * peers find each other late after the server is back.
 */
export const backOffMaxMs = 10_000
/** The back-off after another connection of the same peer has replaced this one, ms. */
export const replacedMs = 1_000
/**
 * A dial that has not entered its room within this time has failed, ms: on a dead network a socket
 * stays silent for minutes. Entering takes five round trips. Each failure doubles the time, up to
 * `dialMsMax`, the longest delay of a browser.
 */
export const dialMs = 5_000
export const dialMsMax = 60_000
/**
 * Once two dials have failed, a probe replaces a dial that is silent for this long, ms. TCP repeats its first segment after 1, 3
 * and 7 s, and then not for 8 s. With shorter dials Chromium soon begins to delay them.
 */
export const stuckMsMax = 10_000
/**
 * A founding waits this long for servers that are not reached, and then goes on without them, ms. It
 * is the time of one dial, covers a quick restart, and leaves time for a claim (N7) within 10 s.
 */
export const absentAfterMs = 5_000
/**
 * A server that has not answered a founder for this long is pinged, ms, since it may hang. An answer
 * takes one round trip.
 */
export const registerSilenceMs = 1_500
/**
 * A page cannot see the server's pings, so it sends its own: one after `pingMs` of silence. It
 * waits at least `pongMs` for the answer.
 */
export const pingMs = 20_000
export const pongMs = 5_000
/**
 * A connection that lasted this long ends a series of failures, ms. One that breaks earlier
 * continues it.
 */
export const stableMs = 1_000

/**
 * A socket that has brought a packet within `pingMs` is probed after this much silence, ms: links
 * depend on it, and their peers ping each second.
 */
export const relaySilenceMs = 1_500
/** How long a client relays nothing after it was refused for a quota, ms, so that the quota refills. */
export const relayPauseMs = 10_000

/**
 * How long a socket that is suspected dead has for a pong, ms, given its round trip. Three round
 * trips, and at least a second, let TCP repeat a lost segment.
 */
export function probeLimitMs(rttMs: number): number {
  return Math.min(pingMs, Math.max(1_000, 3 * rttMs))
}

/** The same for a routine ping, ms. */
export function pongLimitMs(rttMs: number): number {
  return Math.max(pongMs, probeLimitMs(rttMs))
}

/** The time that a dial has after so many failures in a row, ms. It fits six of the last round trips. */
export function dialLimitMs(failures: number, rttMs = 0): number {
  return Math.min(dialMsMax, Math.max(dialMs * 2 ** failures, 6 * rttMs))
}

/**
 * The pause before the next dial, ms. `random` (0 to 1) shortens it by up to a half, so that the
 * peers of a room that lost its server do not all dial at once.
 */
export function backOffMs(failures: number, random: number): number {
  return Math.min(backOffMaxMs, backOffMinMs * 2 ** failures) * (0.5 + random / 2)
}
