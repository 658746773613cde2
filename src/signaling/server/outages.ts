/**
 * Tells an outage of the proxy or the network from a phone that has vanished (X2). The server sees only that sockets
 * break, while their pages may go on with direct links and hold locks. Time is an argument.
 */
import { dialAgainMs, type Seated } from '../rooms/attendance.js'
import type { Handshake } from './connection.js'

/**
 * How a socket has ended without a `leave`:
 * - `cut`: the other side has ended it, as a killed proxy or browser does.
 * - `going-away`: with the code 1001, which a browser sends when it quits, and a proxy when it stops.
 * - `silent`: one side has given it up for lack of an answer.
 */
export type Breakage = 'cut' | 'going-away' | 'silent'

/** Sockets break together within this time, ms. One round of pings takes less, even at a full server. */
const togetherMs = 2_000
/** For each socket that breaks in an outage, at most so many stay. A busy server loses a few phones at each ping. */
const survivorsPerBreak = 3
/**
 * The longest outage that is waited for, ms. The first visitor after it cannot be told from one who finds a quiet server
 * that was up all the time. Two phones often fall silent together, so silence counts for less.
 */
const outageMsMax: Readonly<Record<Breakage, number>> = { cut: 3_600_000, 'going-away': 3_600_000, silent: 120_000 }

interface Break {
  readonly browser: Seated
  readonly breakage: Breakage
  readonly at: number
}

export class Outages {
  readonly #awaitBrowser: (browser: Seated, ms: number) => void
  /** When each socket has broken, the oldest first. Only those of the last `togetherMs`. */
  readonly #sockets = new Map<Handshake | string, number>()
  /** By `keyOf`, the oldest first: the browsers of those sockets, until they return or count for an outage. */
  readonly #recent = new Map<string, Break>()
  /** The browsers of an outage after which no page has entered yet. */
  readonly #cutOff = new Map<string, Break>()

  /** `awaitBrowser` makes the browser's room unsure for so many ms from now, or until that browser is back. */
  constructor(awaitBrowser: (browser: Seated, ms: number) => void) {
    this.#awaitBrowser = awaitBrowser
  }

  /** Called for each room of a socket. `sockets`: how many the server has now. */
  broke({ room, browserId }: Seated, handshake: Handshake, breakage: Breakage, sockets: number, now: number): void {
    // A browser that quits ends the sockets of all its tabs. They count as one.
    const socket = breakage === 'going-away' ? `${handshake.address} ${handshake.headers['user-agent']}` : handshake
    const browser = { room, browserId }
    this.expire(now)
    this.#sockets.delete(socket)
    this.#sockets.set(socket, now)
    this.#recent.delete(keyOf(browser))
    this.#recent.set(keyOf(browser), { browser, breakage, at: now })
    if (this.#sockets.size < 2 || this.#sockets.size * survivorsPerBreak < sockets) return
    for (const [key, one] of this.#recent) {
      this.#cutOff.set(key, one)
      this.#awaitBrowser(one.browser, outageMsMax[one.breakage])
    }
    this.#recent.clear()
  }

  /** A page is about to enter a room. So the others can reach the server too, and their time to dial again begins. */
  reached(browser: Seated, now: number): void {
    this.#recent.delete(keyOf(browser))
    for (const one of this.#cutOff.values())
      if (now - one.at < outageMsMax[one.breakage]) this.#awaitBrowser(one.browser, dialAgainMs)
    this.#cutOff.clear()
  }

  /** Forgets the sockets that broke too long ago to count together with the next. */
  expire(now: number): void {
    for (const [socket, at] of this.#sockets) {
      if (now - at < togetherMs) break
      this.#sockets.delete(socket)
    }
    for (const [key, { at }] of this.#recent) {
      if (now - at < togetherMs) break
      this.#recent.delete(key)
    }
  }
}

function keyOf({ room, browserId }: Seated): string {
  return JSON.stringify([room, browserId])
}
