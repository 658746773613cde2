import type { Claimed } from '../bridge/protocol.js'
import { checkJoin } from '../client/options.js'
import type { RoomConnection } from '../client/page/connection.js'
import { PagePeer } from '../client/page/peer.js'
import type { PageLinks, PagePlatform, StartedWorker } from '../client/page/platform.js'
import { RoomHandle } from '../client/room-handle.js'
import type { Goodbye, MemberRecord, PageCondition } from '../host/page/protocol.js'
import type { RoomSettings } from '../machine/command.js'
import { lifeLockName, lifeOf } from '../shared/life.js'
import type { Value } from '../shared/value.js'
import type { SimBrowser } from './browser.js'
import { SimPort } from './port.js'
import type { Prng } from './prng.js'
import type { Simulation } from './simulation.js'
import type { Thread } from './thread.js'
import type { SimWorker } from './worker.js'

/** A page that has joined the room: the product's `PagePeer`, on doubles of the browser. */
export class SimPage {
  readonly peer: PagePeer
  readonly room: RoomHandle<Value>
  readonly thread: Thread
  /** What the page has written to its console. */
  readonly warnings: string[] = []
  readonly #sim: Simulation
  readonly #browser: SimBrowser
  readonly #prng: Prng
  #workers = 0
  #lastPort: SimPort | null = null
  /** The peer, while it listens to the events of the page. */
  #listener: PagePeer | null = null
  #sendsGoodbyes = true
  #isClosed = false

  /** `session` is what the tab remembers over a reload. `condition` is null if it never changes. */
  constructor(
    sim: Simulation,
    browser: SimBrowser,
    thread: Thread,
    session: { peerId: string | null },
    condition: PageCondition | null,
  ) {
    this.#sim = sim
    this.#browser = browser
    this.thread = thread
    this.#prng = sim.world.prng.fork(`page ${thread.name}`)
    const { linkKey } = sim.options
    const joining = {
      ...checkJoin(sim.room, { ...browser.joinOptions, linger: 0 }),
      keys: linkKey && { address: sim.room, localName: sim.room, signalKey: linkKey, linkKey },
      settings: sim.options.settings,
      learnerOnly: browser.isLearnerOnly,
    }
    this.peer = new PagePeer(joining, this.#platform(session), () => {
      this.#isClosed = true
      sim.world.note(`${thread.name} ends its room: ${this.room.error?.message ?? 'left'}`)
    })
    if (condition) this.connection.setCondition(condition)
    this.room = new RoomHandle(this.peer, joining.whenNoQuorum, joining.onWaiting)
    this.peer.hold(this.room)
    // The error is in `room.error` too.
    this.peer.open().catch(() => {})
  }

  get connection(): RoomConnection {
    return this.peer.connection
  }

  get peerId(): string {
    return this.peer.peerId
  }

  get suspended(): boolean {
    return this.peer.suspended
  }

  get settings(): RoomSettings {
    return this.peer.settings
  }

  get members(): readonly MemberRecord[] {
    return this.peer.members
  }

  get worker(): SimWorker | null {
    return this.#port?.worker ?? null
  }

  /** Calls to the host without an answer. */
  get unanswered(): readonly string[] {
    return [...(this.#port?.unanswered ?? [])]
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Leaves in an orderly way, like `linger: 0`. */
  release(): Promise<void> {
    return this.peer.release(this.room)
  }

  /** The event `pagehide`. `arrives`: whether the browser sends the page's last frames (M1). */
  hide(arrives: boolean): void {
    this.#sendsGoodbyes = arrives
    this.#listener?.suspend()
    this.#sendsGoodbyes = true
  }

  /** The event `freeze`. */
  freeze(): void {
    this.#listener?.freeze()
  }

  /** The event `resume`, or `pageshow` after the back/forward cache. */
  show(): void {
    this.#listener?.resume()
  }

  get #port(): SimPort | null {
    return this.#lastPort?.isClosed ? null : this.#lastPort
  }

  #platform(session: { peerId: string | null }): PagePlatform {
    const { clock, name } = this.thread
    const authors = this.#sim.world.prng.fork(`authors ${name}`)
    return {
      clock: this.#sim.options.surgery.pageClock?.(clock) ?? clock,
      timelines: null,
      siteStorage: { isPersisted: false, check: async () => {}, persist: async () => false },
      randomAuthor: () => authors.text(),
      startWorker: () => this.#startWorker(),
      recallIdentity: () => session.peerId,
      rememberIdentity: (_room, peerId) => {
        session.peerId = peerId
      },
      beginLife: (claimed, onlost) => this.#beginLife(claimed, onlost),
      postTabGoodbyes: (_room, _claimed, goodbyes) => this.#sendGoodbyes(goodbyes, ['broadcast']),
      warn: (text) => this.warnings.push(text),
      leftovers: () => null,
      listen: (peer) => {
        this.#listener = peer
        return () => {
          this.#listener = null
        }
      },
    }
  }

  #startWorker(): Promise<StartedWorker> {
    this.#workers += 1
    const thread = this.#sim.createThread(`${this.thread.name}/w${this.#workers}`, this.#browser)
    this.thread.onDeath(() => thread.die())
    const port = new SimPort(this.#sim, this.#browser, this.thread, thread)
    this.#lastPort = port
    const links = Promise.resolve(() => this.#linksOf(thread))
    return new Promise((resolve) => this.thread.post(0, 'worker runs', () => resolve({ port, links })))
  }

  async #beginLife({ peerId, incarnation }: Claimed, onlost: () => void): Promise<() => void> {
    this.#sim.world.note(`${this.thread.name} is ${peerId} ${lifeOf(incarnation)}`)
    const lock = await this.#browser.locks.of(this.thread).hold(lifeLockName(peerId, incarnation))
    if (lock) lock.onlost = onlost
    return () => lock?.release()
  }

  /** The simulated network links hosts by itself, so the page has no connections to manage. */
  #linksOf(worker: Thread): PageLinks {
    const registrar = this.#sim.registrar?.of(worker) ?? null
    const sim = this.#sim
    const others = () => (sim.registrar?.isUp ? sim.tabs.filter(({ isWell, page }) => isWell && page !== this) : [])
    const isApart = ({ browser }: { browser: SimBrowser }) => sim.ether.isEstranged(browser.id, this.#browser.id)
    return {
      get peers() {
        return {
          shown: others().map(({ page }) => page.peerId),
          dialing: others()
            .filter(isApart)
            .map(({ page }) => page.peerId),
        }
      },
      registrar: registrar && {
        lookUp: async () => ({ ok: true, value: await registrar.lookUp() }),
        register: async (roomId, existing) => ({ ok: true, value: await registrar.register(roomId, existing) }),
      },
      sendGoodbyes: (goodbyes) => this.#sendGoodbyes(goodbyes, ['webrtc', 'webrtc-relayed']),
      updateOptions: () => {},
      beginAgain: () => {},
      // Simulated pages send no signals, so a peer without a link never answers.
      refuseFork: async () => {},
      kick: () => {},
      setMembers: () => {},
      close: () => {},
    }
  }

  #sendGoodbyes(goodbyes: readonly Goodbye[], links: readonly Goodbye['link'][]): void {
    const record = this.worker?.record
    if (!record || !this.#sendsGoodbyes) return
    for (const goodbye of goodbyes) {
      if (links.includes(goodbye.link) && !this.#prng.chance(this.#sim.options.goodbyeLost))
        this.#sim.sendGoodbye(record, goodbye)
    }
  }
}
