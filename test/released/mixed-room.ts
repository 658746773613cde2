/** A simulated room in which each page and its worker run the code of a release, or today's. Disks and links are shared. */
import { importRelease } from '../../bench/release.js'
import type { JoinOptions } from '../../src/client/options.js'
import { PagePeer } from '../../src/client/page/peer.js'
import { createRooms } from '../../src/client/page-rooms.js'
import type { Room } from '../../src/client/room.js'
import { keysOf } from '../../src/client/secret.js'
import { replicate } from '../../src/reducer/index.js'
import { SimBrowser } from '../../src/simulation/doubles/browser.js'
import { SimPlatform } from '../../src/simulation/doubles/platform.js'
import type { OpenPage } from '../../src/simulation/doubles/stage.js'
import type { Thread } from '../../src/simulation/doubles/thread.js'
import type { World } from '../../src/simulation/doubles/world.js'
import { Doubles } from '../../src/testing/doubles.js'
import { MemoryLeftovers } from '../../src/testing/leftovers.js'
import { TestRoom } from '../../src/testing/room.js'
import type { Release } from './builds.js'

export const today = { createRooms, PagePeer, SimPlatform, replicate }

export type PeerCode = typeof today

/** The files that export a `PeerCode`. */
export const peerFiles = [
  'src/client/page-rooms.ts',
  'src/client/page/peer.ts',
  'src/simulation/doubles/platform.ts',
  'src/reducer/index.ts',
]

/** For 0.5.0 and later. Rejects if git lacks the release's commit, so guard the test with `isInHistory`. */
export function loadPeerCode(release: Release): Promise<PeerCode> {
  return importRelease(release, peerFiles)
}

export interface MixedPage {
  readonly thread: Thread
  readonly joined: Promise<Room>
  /** Ends the page with a goodbye. `thread.die()` ends it without one. */
  close(): void
}

const clock = { rate: 1, wallOffset: 0, countsSleep: true }

export class MixedRoom extends TestRoom {
  readonly #browsers = new Map<string, SimBrowser>()
  readonly #pages: OpenPage[] = []

  /** `latency`: between two browsers, in one direction, ms. */
  constructor(world: World, latency: number) {
    super(new Doubles(world, latency, clock.wallOffset), 'mixed', 1)
  }

  /** Opens a page in the browser of this user. No other page may have its name. */
  open(code: PeerCode, user: string, name: string, options: JoinOptions): MixedPage {
    const browser = this.#browsers.get(user) ?? new SimBrowser(this.world, user, clock)
    this.#browsers.set(user, browser)
    const thread = this.createThread(name, browser)
    const leftovers = () => new MemoryLeftovers().of(thread)
    const warn = (text: string) => this.world.note(`${name} warns: ${text}`)
    const platform = new code.SimPlatform(this, { name, browser, thread, session: { peerId: null }, warn, leftovers })
    const { join } = code.createRooms({
      require: () => {},
      keysOf,
      createPeer: (joining, onClosed) => {
        const peer = new code.PagePeer(joining, platform, onClosed)
        this.#pages.push({ peer, thread, browser, isWell: true })
        return peer
      },
      forgetRoom: async () => browser.forgetRoom(),
    })
    const close = (): void => {
      platform.hide(true)
      thread.die()
    }
    return { thread, close, joined: join(this.name, { user, onWaiting() {}, ...options }) }
  }

  /** Cuts the browser of this user off from the others, and mends all other links. Null mends all. */
  cutOff(user: string | null): void {
    const users = [...this.#browsers.keys()]
    for (const [i, one] of users.entries())
      for (const other of users.slice(i + 1)) {
        if (one === user || other === user) this.ether.estrange(one, other)
        else this.ether.reconcile(one, other)
      }
  }

  override pagesReachedBy({ id }: SimBrowser): readonly OpenPage[] {
    return this.#pages.filter(({ thread, browser }) => !thread.isDead && !this.ether.isEstranged(id, browser.id))
  }
}
