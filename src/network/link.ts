/**
 * A connection to another peer, as the host sees it. While a link is up, it is reliable and keeps
 * the order. It may go down at any moment without a sign. Frames that were sent and not answered by
 * then may or may not have arrived.
 */
export interface Link {
  /** Unique among the links of this process. */
  readonly id: string
  /**
   * The id that the other end claims to have. The host compares it with the hello that arrives over
   * the link.
   */
  readonly peerId: string
  readonly kind: LinkKind
  /** True while a direct link is expected to replace this one, or has done so. Large data does not use it then (F6). */
  readonly isStopgap?: boolean
  /**
   * Sends one frame of any size; the link cuts and joins it. Frames of one lane arrive whole and in
   * order. A bulk frame delays a control frame by one piece at most. Never throws. On a link that
   * is down the frame is dropped.
   */
  send(lane: Lane, frame: Uint8Array): void
  /** The bytes of this lane that were accepted and have not been handed to the network yet. */
  buffered(lane: Lane): number
  /**
   * Idempotent. The listener hears `down` once. For a close from this side, it does so before
   * `close` returns.
   */
  close(reason: string): void
  /**
   * Only on sealed links: seals a frame that the page may send over its signaling socket when it
   * closes (M1). The other end hears it as a frame of the control lane.
   */
  sealGoodbye?(frame: Uint8Array): Uint8Array
}

/**
 * `webrtc-relayed`: the page carries the bytes of a data channel that could not be transferred to
 * the worker. `peer-relay`: a third peer carries them, sealed (F4). `server-relay`: a signaling
 * server does.
 */
export type LinkKind = 'broadcast' | 'webrtc' | 'webrtc-relayed' | 'memory' | 'peer-relay' | 'server-relay'
export const lanes = ['control', 'bulk'] as const
export type Lane = (typeof lanes)[number]
/** A lane of a sealed link, or the goodbye of a closing page, which is outside the lanes' order. */
export type SealedLane = Lane | 'goodbye'

/**
 * Why a link went down. `remote`: the other side closed it, which counts as a goodbye (M1). `lost`:
 * it broke or fell silent.
 */
export type DownReason = 'local' | 'remote' | 'lost'

export interface LinkListener {
  up(link: Link): void
  frame(link: Link, lane: Lane, frame: Uint8Array): void
  down(link: Link, reason: DownReason): void
  /**
   * A peer wants a link by a version of this network's own protocol that this code does not know.
   * There will be no link.
   */
  foreign?(peerId: string, version: number): void
}

/**
 * A source of links. A host may have several: BroadcastChannel between tabs, data channels between
 * browsers.
 */
export interface Network {
  /** Called once. Links may come up from then on. */
  listen(listener: LinkListener): void
  /** Closes every link and stops. Idempotent. */
  close(): void
}

/**
 * The largest frame. Every link refuses a larger one in both directions, since it is a bug or an
 * attack.
 */
export const frameBytesMax = 32 * 1024 * 1024
/**
 * The largest piece of a frame on a wire. Some combinations of browsers truncate larger messages.
 */
export const pieceBytesMax = 16 * 1024
