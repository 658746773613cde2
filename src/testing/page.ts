import { ComityError } from '../client/errors.js'
import { forget, installed, type join } from '../client/join.js'
import { localNameFor } from '../client/local-name.js'
import { disposable, type Subscription } from '../client/observable.js'
import { type Joining, localNameOf } from '../client/options.js'
import { createRooms, type PageRooms, type RoomsPlatform } from '../client/page-rooms.js'
import type { PageCondition } from '../contract/messages.js'
import type { VisitOptions } from '../guests/guest/types.js'
import { visitOn } from '../guests/guest/visit.js'
import { type GuestPlatform, installed as installedForGuests } from '../guests/platform.js'
import { roomNameMax } from '../shared/secret.js'
import { installed as installedForMarks } from '../shared/unsent-marks.js'
import type { SimGuests } from '../simulation/doubles/guests.js'
import type { Thread } from '../simulation/doubles/thread.js'
import type { World } from '../simulation/doubles/world.js'
import { withAddress } from './address.js'
import { checkDuration } from './duration.js'
import type { TestPage } from './page-type.js'
import type { Seat, TestRoom, Visitor } from './room.js'

/** What a page needs of its network. */
export interface PageSurroundings extends Pick<RoomsPlatform, 'keysOf'> {
  readonly world: World
  readonly guests: SimGuests
  /** By local name. */
  readonly rooms: ReadonlyMap<string, TestRoom>
  roomOf(joining: Joining): TestRoom
  seats(): readonly Seat[]
}

export class MemoryPage implements TestPage {
  readonly browser: string
  readonly join: typeof join
  readonly forget: typeof forget
  readonly hasUnsentWork: TestPage['hasUnsentWork']
  readonly visit: TestPage['visit']
  readonly #network: PageSurroundings
  readonly #forGuests: GuestPlatform
  readonly #thread: Thread
  readonly #rooms: PageRooms
  readonly #installations = new Set<Subscription>()
  #isDiscarded = false

  constructor(network: PageSurroundings, browser: string, visitor: Visitor) {
    this.browser = browser
    this.#network = network
    this.#thread = visitor.thread
    this.#forGuests = network.guests.platformOf(visitor)
    this.#rooms = createRooms({
      require: () => this.#requireOpen(),
      keysOf: network.keysOf,
      createPeer: (joining, onClosed) =>
        network.roomOf(joining).createPeer(visitor, joining, onClosed, this.#forGuests),
      forgetRoom: async (joining, ifSaved) =>
        network.roomOf(joining).forget(visitor, localNameOf(joining), ifSaved) ||
        ![...network.rooms].some(([name, room]) => name.length > roomNameMax && room.isStoredBy(visitor)),
    })
    this.join = (name, options) => this.#rooms.join(name, withAddress(options))
    // The globals of `comity/app` are those of the page that was installed last.
    this.forget = (name, options) => (installed.at(-1)?.join === this.join ? forget : this.#rooms.forget)(name, options)
    this.hasUnsentWork = async (name, options) => {
      this.#requireOpen()
      const room = await localNameFor(name, options, network.keysOf)
      // A read of the disk follows the writes that have begun.
      await new Promise<void>((resolve) => network.world.after(0, 'read of marks', resolve))
      return Boolean(network.rooms.get(room)?.unsentOf(visitor, room))
    }
    this.visit = async (ticket, options = {}) => {
      this.#requireOpen()
      return visitOn(this.#forGuests, ticket, options as VisitOptions)
    }
  }

  install(): Subscription {
    if (this.#isDiscarded) this.#requireOpen()
    const entry = { ...this.#rooms, join: this.join }
    const forGuests = { ...this.#forGuests }
    const forMarks: TestPage['hasUnsentWork'] = (name, options) => this.hasUnsentWork(name, options)
    installed.push(entry)
    installedForMarks.push(forMarks)
    installedForGuests.push(forGuests)
    const installation = disposable(() => {
      if (!this.#installations.delete(installation)) return
      installed.splice(installed.indexOf(entry), 1)
      installedForMarks.splice(installedForMarks.indexOf(forMarks), 1)
      installedForGuests.splice(installedForGuests.indexOf(forGuests), 1)
    })
    this.#installations.add(installation)
    return installation
  }

  close(): void {
    for (const { platform } of this.#seats) platform.hide(true)
    this.#network.guests.hide(this.#thread)
    this.#thread.die()
  }

  crash(): void {
    this.#thread.die()
  }

  freeze(ms: number): void {
    checkDuration(ms, 'ms')
    const threads = [this.#thread, ...this.#seats.flatMap(({ platform }) => platform.port?.worker.thread ?? [])]
    for (const thread of threads) thread.freeze()
    this.#network.world.after(ms, `${this.#thread.name} thaws`, () => {
      for (const thread of threads) thread.thaw()
    })
  }

  /** Not public: the events `visibilitychange`, `freeze` and `resume`. They do not stop the page. */
  setCondition(condition: PageCondition): void {
    this.#thread.post(0, 'condition', () => {
      for (const { listener: peer } of this.#seats.map(({ platform }) => platform)) {
        if (condition.frozen) peer?.freeze()
        else peer?.resume()
        peer?.connection.setCondition(condition)
        if (condition.visible) peer?.reconnect()
      }
    })
  }

  /** Not public. */
  get thread(): Thread {
    return this.#thread
  }

  /** Ends the page with its network. */
  discard(): void {
    this.#isDiscarded = true
    this.crash()
    for (const installation of this.#installations) installation.dispose()
  }

  get #seats(): readonly Seat[] {
    return this.#network.seats().filter(({ thread }) => thread === this.#thread)
  }

  #requireOpen(): void {
    if (this.#isDiscarded) throw new ComityError('room-left', 'the test network of this page is closed')
    if (this.#thread.isDead)
      throw new ComityError('room-left', 'this test page has ended: open another tab by network.page(page.browser)')
  }
}
