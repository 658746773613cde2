/**
 * Links between browsers as pages choose them: each page runs the product's `Topology`. Without
 * this, the simulator links all pairs.
 */
import { type Surroundings, Topology } from '../../client/page/network/topology.js'
import type { Ether } from './network.js'
import type { Planned, World } from './world.js'

interface MeshPage {
  readonly peerId: string
  readonly browser: string
  readonly topology: Topology
  members: readonly (Surroundings['members'][number] & { readonly browserId: string })[]
  /** The wanted peers. True for those that the page dials. */
  wanted: ReadonlyMap<string, boolean>
  timer: Planned | null
}

/** A page's part in the mesh. */
export interface MeshSeat {
  setMembers(members: MeshPage['members']): void
  close(): void
}

export class SimMesh {
  readonly #world: World
  readonly #ether: Ether
  /** In the order of their arrival, as a signaling server lists them. */
  readonly #pages = new Map<string, MeshPage>()

  constructor(world: World, ether: Ether) {
    this.#world = world
    this.#ether = ether
    ether.isDialed = (a, b) => this.#dials(a.peerId, b.peerId) || this.#dials(b.peerId, a.peerId)
  }

  /** A page enters the room at the signaling server. */
  enter(peerId: string, browser: string): MeshSeat {
    const page: MeshPage = { peerId, browser, topology: new Topology(), members: [], wanted: new Map(), timer: null }
    this.#pages.set(peerId, page)
    this.#updateAll()
    return {
      setMembers: (members) => {
        page.members = members
        this.#update(page)
      },
      close: () => {
        if (this.#pages.get(peerId) !== page) return
        this.#pages.delete(peerId)
        this.#updateAll()
      },
    }
  }

  #dials(from: string, to: string): boolean {
    return this.#pages.has(to) && this.#pages.get(from)?.wanted.get(to) === true
  }

  #updateAll(): void {
    for (const page of this.#pages.values()) this.#update(page)
  }

  #update(page: MeshPage): void {
    const { peerId: self, browser, topology, wanted: before } = page
    page.timer?.cancel()
    if (this.#pages.get(self) !== page) return
    const members = page.members.filter(({ peerId, browserId }) => peerId === self || browserId !== browser)
    const visible = new Set<string>()
    for (const other of this.#pages.values()) if (other.browser !== browser) visible.add(other.peerId)
    const { peers, againIn } = topology.wanted({ self, members, visible, seesAll: true }, this.#world.now)
    page.wanted = new Map(peers.map(({ peerId, isPassive }) => [peerId, !isPassive]))
    page.timer = againIn === null ? null : this.#world.after(againIn, `mesh of ${self}`, () => this.#update(page))
    for (const peerId of before.keys()) if (!page.wanted.has(peerId)) this.#giveUp(page, peerId)
    for (const [peerId, dials] of page.wanted) if (dials && !before.get(peerId)) this.#dial(page, peerId)
  }

  #giveUp(page: MeshPage, peerId: string): void {
    const other = this.#pages.get(peerId)
    if (!other) return
    this.#ether.giveUp(page.peerId, peerId)
    if (this.#dials(peerId, page.peerId)) this.#dial(other, page.peerId)
  }

  /** A page that does not want the connection accepts it, once the signal has arrived. */
  #dial({ peerId: from }: MeshPage, to: string): void {
    this.#ether.dial(from, to)
    this.#world.after(0, `signal ${from}>${to}`, () => {
      const other = this.#pages.get(to)
      if (!other || other.wanted.has(from)) return
      other.topology.asked(from, this.#world.now)
      this.#update(other)
    })
  }
}
