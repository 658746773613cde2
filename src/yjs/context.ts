import type { Doc } from 'yjs'
import type { Channel, ChannelPeer } from '../client/channels/channel.js'
import type { ComityError } from '../client/errors.js'
import type { Clock } from '../shared/instant.js'

/** What the parts of a provider share while it is connected. */
export interface Context {
  /** The document's name, for messages. */
  readonly name: string
  readonly doc: Doc
  readonly clock: Clock
  /** The provider, which is the origin of all changes that come from other pages. */
  readonly origin: object
  /** Aborts when the provider disconnects. */
  readonly signal: AbortSignal
  fail(error: ComityError): void
}

/** Calls `began` for each present stream of the channel at once, and for each later one. `ended` follows for each. */
export function followStreams<T>(
  { peers }: Channel<T>,
  signal: AbortSignal,
  began: (peer: ChannelPeer) => void,
  ended: (peer: ChannelPeer) => void,
): void {
  let known: readonly ChannelPeer[] = []
  const compare = (present: readonly ChannelPeer[]) => {
    const before = known
    known = present
    for (const peer of before) if (!present.includes(peer)) ended(peer)
    for (const peer of present) if (!before.includes(peer)) began(peer)
  }
  peers.subscribe(compare, { signal })
  compare(peers.current)
}
