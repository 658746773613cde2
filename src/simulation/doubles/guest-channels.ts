/** The data channels between guests and members, in memory. A description is the number of its end. */
import type { Direct } from '../../guests/direct.js'
import type { Description } from '../../guests/messages.js'
import type { GuestGround, Visitor } from './guest-ground.js'
import { Channel } from './thread.js'

/** The time until an end notices that its channel is broken, ms: as for the links between members. */
const lostWithin = 100
/** The round trips that ICE, DTLS and SCTP take. */
const openingTrips = 4

interface End extends Direct {
  readonly visitor: Visitor
  /** Its messages, in order. */
  readonly inbox: Channel
  other: End | null
}

export class GuestChannels {
  readonly #ground: GuestGround
  readonly #carried: (bytes: number) => void
  readonly #ends = new Map<string, End>()
  #count = 0

  /** `carried` gets the size of each frame. */
  constructor(ground: GuestGround, carried: (bytes: number) => void) {
    this.#ground = ground
    this.#carried = carried
  }

  create(visitor: Visitor): Direct {
    const { world, latency } = this.#ground
    const sdp = `m=application ${++this.#count}`
    const end: End = {
      visitor,
      inbox: new Channel(world, visitor.thread, () => latency),
      other: null,
      events: null,
      buffered: 0,
      describe: async () => ({ sdp, candidates: [] }),
      accept: (answer) => world.after(2 * openingTrips * latency, 'guest channel opens', () => this.#open(sdp, answer)),
      addCandidate: () => {},
      send: (frame) => {
        const { other } = end
        if (!other || visitor.thread.isDead) return
        this.#carried(frame.length)
        other.inbox.post('guest frame', () => other.events?.frame(frame))
      },
      close: () => {
        end.events = null
        this.#ends.delete(sdp)
        this.#break(end)
      },
    }
    this.#ends.set(sdp, end)
    visitor.thread.onDeath(end.close)
    return end
  }

  /** Breaks the channels that cross the present partition. */
  regroup(): void {
    for (const end of this.#ends.values()) if (end.other && !this.#reaches(end, end.other)) this.#break(end)
  }

  #open(offer: string, answer: Description): void {
    const [guest, member] = [this.#ends.get(offer), this.#ends.get(answer.sdp)]
    if (!guest || !member || !this.#reaches(guest, member)) return
    guest.other = member
    member.other = guest
    for (const end of [guest, member]) end.inbox.post('guest channel', () => end.events?.opened())
  }

  #reaches(a: End, b: End): boolean {
    const { groupOf } = this.#ground
    return groupOf(a.visitor.browserId) === groupOf(b.visitor.browserId)
  }

  #break(broken: End): void {
    const { world } = this.#ground
    for (const end of broken.other ? [broken, broken.other] : []) {
      end.other = null
      world.after(lostWithin, 'guest channel breaks', () => end.inbox.post('guest channel', () => end.events?.ended()))
    }
  }
}
