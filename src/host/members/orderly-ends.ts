/**
 * The lives that have ended in order (S11): this host has heard their goodbyes, or its browser has
 * their notes. The session of such a life ends by a plain `close`, whatever ends it first.
 */
import type { Instruction } from '../../machine/command.js'
import { findSessionOfPeer, hasSession } from '../../machine/session/view.js'
import type { PeerId } from '../../raft/entry.js'
import type { HostContext } from '../context.js'
import { sameIncarnation } from '../wire/frame.js'
import type { PeerLife } from './departures.js'

/**
 * So many of the latest goodbyes are kept even without a session, which this host may not have
 * applied yet. That is more than end together while a host catches up.
 */
const latestKept = 32

export class OrderlyEnds {
  readonly #context: HostContext
  readonly #noted: () => readonly PeerLife[]
  /** The latest first. */
  #heard: PeerLife[] = []

  constructor(context: HostContext, noted: () => readonly PeerLife[] = () => []) {
    this.#context = context
    this.#noted = noted
  }

  heard(life: PeerLife): void {
    if (this.has(life)) return
    this.#heard = [life, ...this.#heard].filter((one, i) => i < latestKept || hasSession(this.#context.machine, one))
  }

  has({ peerId, incarnation }: PeerLife): boolean {
    return this.#livesOf(peerId).some((life) => sameIncarnation(life.incarnation, incarnation))
  }

  /** Tells `to` that this life is over. A proven death is told as a goodbye if the life has ended in order. */
  report(to: PeerId, life: PeerLife, known: 'goodbye' | 'death', lastNumber: number): void {
    const { peerId, incarnation } = life
    const proof = this.has(life) ? 'goodbye' : known
    this.tellEarlier(to, life)
    this.#context.send(to, { type: 'departed', peerId, incarnation, proof, lastNumber })
  }

  /** Call this before `to` is told of a life, since the start or the end of a life ends the sessions of earlier ones. */
  tellEarlier(to: PeerId | null, { peerId, incarnation: { counter } }: PeerLife): void {
    if (to === null || to === this.#context.self.peerId) return
    for (const { incarnation } of this.#livesOf(peerId))
      if (incarnation.counter < counter)
        this.#context.send(to, { type: 'departed', peerId, incarnation, proof: 'goodbye', lastNumber: 0 })
  }

  /** Leader only: the `close` to append before an `open` that would end such a session as a crash, or null. */
  closeBefore(instruction: Instruction | null): Instruction | null {
    if (instruction?.type !== 'open') return null
    const session = findSessionOfPeer(this.#context.machine, instruction.peerId)
    if (!session || session.incarnation.counter >= instruction.incarnation.counter || !this.has(session)) return null
    return { type: 'close', peerId: session.peerId, incarnation: session.incarnation }
  }

  #livesOf(peerId: PeerId): PeerLife[] {
    return [...this.#heard, ...this.#noted()].filter((life) => life.peerId === peerId)
  }
}
