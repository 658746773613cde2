/**
 * Notices that connections may have died, as after a change of network. The worker's heartbeats
 * show that within 2 s, while ICE reports `failed` only after a lease has run out.
 */
import type { HostStatus, MemberRecord } from '../../../contract/messages.js'
import type { MeshManager } from '../../../network/mesh.js'

/** The worker still lists a silent member as connected for up to this long, ms. */
const staleFor = 4_000

export class SilenceWatch {
  readonly #mesh: Pick<MeshManager, 'doubt' | 'trust'>
  readonly #pingSignaling: () => void
  #members: readonly Pick<MemberRecord, 'peerId' | 'link'>[] = []
  #status: Pick<HostStatus, 'raftLeader' | 'missing'> = { raftLeader: null, missing: [] }
  /** The members that the worker hears over a connection of this page. */
  #heard: readonly string[] = []
  /** Before this `performance.now()` the worker may not have noticed the last change of network. */
  #trustsFrom = 0

  constructor(mesh: Pick<MeshManager, 'doubt' | 'trust'>, pingSignaling: () => void) {
    this.#mesh = mesh
    this.#pingSignaling = pingSignaling
  }

  setMembers(members: readonly Pick<MemberRecord, 'peerId' | 'link'>[]): void {
    this.#members = members
    this.#compare()
  }

  setStatus(status: Pick<HostStatus, 'raftLeader' | 'missing'>): void {
    // The earliest sign. It is too weak for a new connection, but a ping costs little.
    if (this.#status.raftLeader && !status.raftLeader && this.#heard.length > 0) this.#pingSignaling()
    this.#status = status
    this.#compare()
  }

  /** The browser has a network again, perhaps with another address. */
  online(): void {
    this.#trustsFrom = performance.now() + staleFor
    this.#pingSignaling()
    for (const { peerId } of this.#members) this.#mesh.doubt(peerId)
  }

  /** Doubts once for each silence, since a new connection does not help a worker that stands still. */
  #compare(): void {
    const before = this.#heard
    this.#heard = this.#members
      .filter(({ peerId, link }) => link?.startsWith('webrtc') && !this.#status.missing.includes(peerId))
      .map(({ peerId }) => peerId)
    for (const { peerId } of this.#members) {
      const isHeard = this.#heard.includes(peerId)
      if (isHeard && performance.now() >= this.#trustsFrom) this.#mesh.trust(peerId)
      else if (!isHeard && before.includes(peerId)) this.#mesh.doubt(peerId)
    }
  }
}
