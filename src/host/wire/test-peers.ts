/** Peers with links for the tests of this folder. */
import { baseVersion } from '../../machine/version.js'
import type { Lane, Link, LinkKind } from '../../network/link.js'
import type { Lineage } from '../../storage/storage.js'
import { type Abilities, productAbilities } from './abilities.js'
import { decodeFrame, encodeFrame, type Frame, type Item, protocolVersion } from './frame.js'
import { greetingVersion, type HelloItem } from './greeting.js'
import { Peers, type PeersListener, type Self } from './peers.js'
import { protocol, rangeOf } from './versions.js'

export const lineage: Lineage = { roomId: 'room', epoch: 0, forkId: '' }
export const life = (counter: number, nonce = `nonce ${counter}`) => ({ counter, nonce })
export const self = (peerId: string, counter = 1): Self => ({
  peerId,
  incarnation: life(counter),
  browserId: `browser of ${peerId}`,
  resident: false,
})

/** One end of a link. Sent frames wait until the test delivers them. */
export class TestLink implements Link {
  readonly sent: { readonly lane: Lane; readonly data: Uint8Array }[] = []
  readonly peerId: string
  readonly kind: LinkKind
  readonly id: string
  closed: string | null = null
  onclose: () => void = () => {}

  constructor(peerId: string, kind: LinkKind = 'memory', id = peerId) {
    this.peerId = peerId
    this.kind = kind
    this.id = id
  }

  send(lane: Lane, data: Uint8Array): void {
    if (this.closed === null) this.sent.push({ lane, data })
  }

  buffered(): number {
    return 0
  }

  close(reason: string): void {
    if (this.closed !== null) return
    this.closed = reason
    this.onclose()
  }

  frames(): Frame[] {
    return this.sent.splice(0).flatMap(({ data }) => {
      const decoded = decodeFrame(data)
      return decoded.ok ? [decoded.frame] : []
    })
  }
}

/** A peer that records what its listener hears. */
export function setUp(own: Self, room: Lineage | null = lineage, abilities: Partial<Abilities> = {}) {
  const heard: string[] = []
  const counts: string[] = []
  const clock = { now: 0 }
  const listener: PeersListener = {
    met: ({ peerId, incarnation, founded }) => heard.push(`met ${peerId} ${incarnation.counter} ${founded}`),
    strangerMet: ({ peerId, lineage }) => heard.push(`stranger ${peerId} of ${lineage.roomId} ${lineage.epoch}`),
    claimed: ({ peerId }, claim) => heard.push(`claim of ${peerId} ${claim.hasQuorum}`),
    unreachable: ({ peerId }, reason) => heard.push(`unreachable ${peerId} ${reason}`),
    roomFound: ({ roomId }) => heard.push(`found ${roomId}`),
    refused: ({ peerId, reason }) => heard.push(`refused ${peerId} ${reason}`),
    dropped: (reason) => counts.push(reason),
    channelItem: ({ peerId }) => heard.push(`channel item of ${peerId}`),
    replicated: ({ peerId }, body) => heard.push(`replica of ${peerId}: ${body}`) > 0 && body.byteLength > 0,
  }
  const peers = new Peers(own, room, () => clock.now, listener, { ...productAbilities, ...abilities })
  const up = (link: TestLink) => {
    link.onclose = () => peers.down(link, 'local')
    peers.up(link)
    return link
  }
  return { peers, heard, counts, up, clock }
}

export const hello: HelloItem = {
  type: 'hello',
  speaks: rangeOf(protocol),
  browserId: 'browser',
  founded: true,
  joined: true,
  resident: false,
  canApply: baseVersion,
  roomVersion: 1,
}
export const ping: Item = { type: 'ping', time: 1 }

/** A frame from bob's first life to ann's. */
export function frameOfBob(changes: Partial<Frame> = {}): Frame {
  return {
    version: changes.items?.[0]?.type === 'hello' ? greetingVersion : protocolVersion,
    lineage,
    from: 'bob',
    fromIncarnation: life(1),
    to: 'ann',
    toIncarnation: life(1),
    items: [ping],
    ...changes,
  }
}

/** Ann, after a greeting from bob. */
export function acquainted(kind: LinkKind = 'memory') {
  const ann = setUp(self('ann'))
  const link = ann.up(new TestLink('bob', kind))
  ann.peers.receive(link, encodeFrame(frameOfBob({ items: [hello] })))
  ann.heard.length = 0
  link.sent.length = 0
  return { ...ann, link }
}
