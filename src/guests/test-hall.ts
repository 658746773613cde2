// For tests: guests and the doors of members on a transport or at a server, on a fake clock. No room stands behind a door.
import { onTestFinished, vi } from 'vitest'
import type { SignalingTransport } from '../signaling/transport/transport.js'
import { Prng } from '../simulation/doubles/prng.js'
import type { Direct } from './direct.js'
import type { GuestWaiting, Visit } from './guest/types.js'
import { visitOn } from './guest/visit.js'
import type { Link } from './link.js'
import type { MemberContext } from './member/context.js'
import { Door } from './member/door.js'
import { type Description, type Refusal, writeMessage } from './messages.js'
import { keyPairOf } from './noise.js'
import { Ways } from './places/ways.js'
import type { GuestPlatform, PageEvents } from './platform.js'
import type { HallServer } from './test-hall-server.js'
import { addressOf, newSecret, writeTicket } from './ticket.js'

/** One end of a data channel, which opens when each end has the other's only candidate. */
class FakeDirect implements Direct {
  static readonly #all = new Map<string, FakeDirect>()
  events: Direct['events'] = null
  readonly buffered = 0
  /** As long as a browser's description with a few candidates. */
  readonly #sdp = `m=application ${FakeDirect.#all.size} `.padEnd(900, '-')
  readonly #foundAt: number
  readonly #opensAfter: number
  #other: FakeDirect | undefined
  #isLate = false
  #hasCandidate = false

  constructor(gathersFor: number, opensAfter: number) {
    this.#opensAfter = opensAfter
    this.#foundAt = Date.now() + gathersFor
    FakeDirect.#all.set(this.#sdp, this)
  }

  async describe(offer: Description | null, gatherFor: number): Promise<Description> {
    await new Promise((resolve) => setTimeout(resolve, Math.min(gatherFor, this.#foundAt - Date.now())))
    this.#isLate = Date.now() < this.#foundAt
    if (offer) this.accept(offer)
    return { sdp: this.#sdp, candidates: this.#isLate ? [] : ['candidate'] }
  }

  accept({ sdp, candidates }: Description): void {
    this.#other = FakeDirect.#all.get(sdp)
    if (this.#isLate) setTimeout(() => this.events?.candidate('candidate'), Math.max(1, this.#foundAt - Date.now()))
    if (candidates.length > 0) this.addCandidate()
  }

  addCandidate(): void {
    const other = this.#other
    this.#hasCandidate = true
    if (other && other.#other === this && other.#hasCandidate)
      for (const end of [this, other]) setTimeout(() => end.events?.opened(), this.#opensAfter)
  }

  send(frame: Uint8Array): void {
    setTimeout(() => this.#other?.events?.frame(frame), 5)
  }

  close(): void {
    this.events = null
    this.#hasCandidate = false
  }
}

/** What a page runs. A test may give it that of a release. */
export const today = { Door, Ways, visitOn }

/** `connect` makes the transport of one page, or names the `server`. A page's `gathersFor` is the time until it has its candidate, ms. */
export function createHall(connect: () => SignalingTransport | string, seed = 'hall', server?: HallServer) {
  vi.useFakeTimers({ now: 1_800_000_000_000 })
  onTestFinished(() => void vi.useRealTimers())
  const prng = new Prng(seed)
  const key = keyPairOf()
  const ticket = writeTicket({ publicKey: key.publicKey, secret: newSecret() })
  const peer = { members: [] as unknown[] }
  const pages = new Set<PageEvents>()
  const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms)
  const platformOf = (gathersFor: number, isHidden = false): GuestPlatform => ({
    createSocket: () => {
      if (!server) throw new Error('this hall has no server')
      return server.dial()
    },
    createDirect: () => new FakeDirect(gathersFor, server ? 5 * server.roundTrip : 50),
    random: () => prng.fraction(),
    now: () => performance.now(),
    setTimer(run, ms) {
      const timer = setTimeout(run, ms)
      return () => clearTimeout(timer)
    },
    isHidden: () => isHidden,
    storage: () => null,
    listen(events) {
      pages.add(events)
      return () => pages.delete(events)
    },
  })

  function member({ gathersFor = 100, isHidden = false, code = today, signaling = connect() } = {}) {
    const platform = platformOf(gathersFor, isHidden)
    peer.members.push(platform)
    const fail = (): void => {}
    const context = { peer, platform, key, address: addressOf(key.publicKey), fail } as unknown as MemberContext
    const links = new Set<Link>()
    const door = new code.Door(context, new code.Ways(platform, { signaling }, fail), {
      isStuck: false,
      refusalOf: (_applicant, hasChoice): Refusal | null => own.refusal ?? (hasChoice && isHidden ? 'hidden' : null),
      entered({ browser }, link) {
        links.add(link)
        link.send(writeMessage({ type: 'welcome', user: browser, role: 'guest', hasQuorum: true }))
        return { message() {}, idle() {}, ended: () => links.delete(link) }
      },
    })
    const close = (): void => {
      for (const link of links) link.close('closed')
      door.close()
    }
    const own = { links, close, refusal: null as Refusal | null }
    return own
  }

  function guest({ gathersFor = 100, code = today, signaling = connect() } = {}) {
    const own = { table: null as Visit | null, error: null as unknown, waits: [] as GuestWaiting[] }
    code.visitOn(platformOf(gathersFor), ticket, { signaling, onWaiting: (why) => own.waits.push(why) }).then(
      (table) => (own.table = table),
      (error) => (own.error = error),
    )
    return own
  }

  /** So many guests, one each `gap` ms. */
  async function crowd(count: number, gap: number) {
    const guests = []
    for (; guests.length < count; await pass(gap)) guests.push(guest())
    return guests
  }

  /** Each guest's page becomes visible again. */
  function wake(): void {
    for (const page of pages) page.wake()
  }

  return { member, guest, crowd, wake, pass, random: () => prng.fraction() }
}
