/**
 * Notices that connections may have died, as after a change of network. The worker's heartbeats
 * show that within 2 s, while ICE reports `failed` only after a lease has run out.
 */
import type { HostStatus, MemberRecord } from '../../host/page/protocol.js'
import type { MeshManager } from '../../network/mesh.js'

export class SilenceWatch {
  readonly #mesh: Pick<MeshManager, 'doubt' | 'trust'>
  readonly #pingSignaling: () => void
  #members: readonly Pick<MemberRecord, 'peerId' | 'link'>[] = []
  #status: Pick<HostStatus, 'raftLeader' | 'missing'> = { raftLeader: null, missing: [] }
  /** The members that the worker hears over a connection of this page. */
  #heard: readonly string[] = []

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
      if (this.#heard.includes(peerId)) this.#mesh.trust(peerId)
      else if (before.includes(peerId)) this.#mesh.doubt(peerId)
    }
  }
}
