/**
 * A page with `admission: 'server'` (W5, W6). This stands between the socket and the signaling client, and shows the
 * client only the peers whose user the server has named. Each path to another browser begins with a link to such a
 * peer, so a cut of those links also ends all relays through them. A page loads this file only with the option, and it
 * imports only types from other chunks.
 */
import type { MeshManager } from '../../../network/mesh.js'
import type { Timer } from '../../../shared/instant.js'
import type { WebSocketLike } from '../../../signaling/client/platform.js'
import type { Removal, ServerMessage } from '../../../signaling/protocol.js'
import type { RoomConnection } from '../connection/connection.js'

/** A removed page stops this long before its links are cut, ms, so that its goodbye still passes them. */
const goodbyeTakes = 500
/** The longest wait for a cut that a page accepts from its server, ms. Servers name 4 s. */
const cutWithinMax = 10_000

const noUsers: ServerMessage = {
  type: 'error',
  code: 'unauthorized',
  message: "admission: 'server' needs a signaling server with userOf",
}

/** What the server has said of a peer. It outlives the sockets of both, as a link does. */
interface Introduction {
  readonly user: string
  /** True while the server shows the peer. */
  isPresent: boolean
  /** Set once its user is removed. */
  cut?: Timer | undefined
}

type Fields = Readonly<Record<string, unknown>>
type Mesh = Pick<MeshManager, 'removePeer' | 'findingsOf'>
type Connection = Pick<RoomConnection, 'call' | 'clock' | 'ended' | 'fail' | 'leaseClock' | 'loseHolds'>

export class ServerAdmission {
  readonly #mesh: Mesh
  readonly #connection: Connection
  /** By peer id. */
  readonly #peers = new Map<string, Introduction>()
  /** The socket that the client uses, and the client's listener for its frames. */
  #socket: WebSocketLike | null = null
  #listener: (event: { data: unknown }) => void = () => {}

  constructor(mesh: Mesh, connection: Connection) {
    this.#mesh = mesh
    this.#connection = connection
  }

  /** Returns the socket for the signaling client. It replaces the one before. */
  guard(socket: WebSocketLike): WebSocketLike {
    let hasSentEnter = false
    const guarded: WebSocketLike = {
      send(frame) {
        socket.send(hasSentEnter ? frame : JSON.stringify({ ...fieldsIn(frame), admission: true }))
        hasSentEnter = true
      },
      close: (code) => {
        this.#socket = null
        for (const peer of this.#peers.values()) peer.isPresent = false
        socket.close(code)
      },
      addEventListener: (type: string, listener: (event: never) => void) => {
        if (type === 'message') this.#listener = listener as (event: { data: unknown }) => void
        else socket.addEventListener(type as 'open', listener as () => void)
      },
    }
    this.#socket = socket
    socket.binaryType = 'arraybuffer'
    socket.onalive = (isPong) => guarded.onalive?.(isPong)
    socket.addEventListener('message', ({ data }) => socket === this.#socket && this.#receive(data))
    return guarded
  }

  /** The client validates what is passed on. It takes a packet only from a peer that it was shown. */
  #receive(data: unknown): void {
    const frame = fieldsIn(data)
    switch (frame['type']) {
      case 'entered':
        this.#onEntered(frame)
        break
      case 'peer-entered':
        this.#forgetUnused()
        if (this.#introduce(frame)) this.#listener({ data })
        else this.#hide(textOf(frame['peerId']))
        break
      case 'peer-left':
        this.#hide(textOf(frame['peerId']))
        break
      case 'signal':
        if (this.#peers.get(textOf(frame['from']))?.isPresent) this.#listener({ data })
        break
      case 'removal':
        this.#onRemoval(removalOf(frame))
        break
      case 'removed':
        this.#leave(removalOf(frame).ms, frame['isDeleted'] === true)
        break
      default:
        this.#listener({ data })
    }
  }

  #onEntered(frame: Fields): void {
    const { peers, removals } = frame
    if (!Array.isArray(peers) || !Array.isArray(removals)) {
      this.#pass(noUsers)
      return
    }
    const introduced = peers.filter((peer) => this.#introduce(Object(peer)))
    this.#pass({ ...frame, peers: introduced })
    for (const removal of removals) this.#remove(removalOf(Object(removal)))
  }

  /** False for a client without a user, such as one that has entered as a guest. */
  #introduce({ peerId, user }: Fields): boolean {
    if (typeof peerId !== 'string' || typeof user !== 'string') return false
    const before = this.#peers.get(peerId)
    // Any member can claim the id of another. Its link must not pass for one of the next user with that id.
    if (before && before.user !== user) this.#cut(peerId)
    before?.cut?.cancel()
    this.#peers.set(peerId, { user, isPresent: true })
    return true
  }

  /** The server's second word only hurries the cuts of its first. A peer that it has introduced since was let in again. */
  #onRemoval({ user, ms }: Removal): void {
    if (ms > 0) this.#remove({ user, ms })
    else for (const [peerId, peer] of this.#peers) if (peer.user === user && peer.cut) this.#cut(peerId)
  }

  #remove({ user, ms }: Removal): void {
    for (const [peerId, peer] of this.#peers) {
      if (peer.user !== user) continue
      if (ms === 0) this.#cut(peerId)
      else peer.cut ??= this.#connection.clock.after(ms, () => this.#cut(peerId))
    }
  }

  /** The links are lost and not closed, since a cut is no goodbye (K9). */
  #cut(peerId: string): void {
    this.#peers.get(peerId)?.cut?.cancel()
    this.#mesh.removePeer(peerId)
    this.#hide(peerId)
    this.#peers.delete(peerId)
  }

  /** Ends the peer's signals, and its link through the server. */
  #hide(peerId: string): void {
    const peer = this.#peers.get(peerId)
    if (!peer?.isPresent) return
    peer.isPresent = false
    this.#pass({ type: 'peer-left', peerId })
  }

  /** A peer that neither the server nor the mesh has needs a new introduction for its next link. */
  #forgetUnused(): void {
    for (const [peerId, { isPresent }] of this.#peers)
      if (!isPresent && !this.#mesh.findingsOf(peerId)) this.#cut(peerId)
  }

  /** This page's user is removed, or its room is deleted. It gives up its holds and its vote as for `leave()` (M8), within `ms`. */
  #leave(ms: number, isDeleted: boolean): void {
    const connection = this.#connection
    const message = `the server has ${isDeleted ? 'deleted this room' : 'removed this user from the room'}`
    const details = { reason: isDeleted ? 'deleted' : 'removed' }
    const stop = (): void => {
      if (!connection.ended) connection.fail({ code: 'room-auth', message, details })
    }
    if (ms <= goodbyeTakes) {
      stop()
      return
    }
    connection.clock.after(ms - goodbyeTakes, stop)
    connection.loseHolds()
    // A grant may be on its way from the worker, which is about to release it.
    connection.leaseClock.end()
    connection.call({ type: 'leave' }).then(stop, stop)
  }

  #pass(frame: Fields): void {
    this.#listener({ data: JSON.stringify(frame) })
  }
}

/** Has no fields for a frame that is no JSON object. */
function fieldsIn(frame: unknown): Fields {
  try {
    return typeof frame === 'string' ? Object(JSON.parse(frame)) : {}
  } catch {
    return {}
  }
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : ''
}

/** A time that is out of range counts as now. */
function removalOf({ user, ms }: Fields): Removal {
  return { user: textOf(user), ms: typeof ms === 'number' && ms > 0 && ms <= cutWithinMax ? ms : 0 }
}
