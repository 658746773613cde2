/**
 * Any publish/subscribe service, through which the peers of a room find each other. It may lose,
 * repeat and reorder messages, hand a page its own, and deliver those of strangers. It reconnects by itself.
 * It should hand a page its own messages, since a founding otherwise takes 5 s and more messages.
 *
 * A topic has only lower-case letters, digits and `-`. A message is ASCII, and has at most 32 KiB.
 * A call that throws or rejects is tried again after a pause, and counts as an unreachable server.
 * An error with `retryAfter` pauses all publishing for so many ms, and `Infinity` drops the transport.
 */
export interface SignalingTransport {
  /**
   * True if strangers can read the service. `join` then refuses a room without a `secret`, and guests repeat their
   * messages less often.
   */
  readonly isPublic?: boolean
  /**
   * Resolves once the topic's messages arrive. The subscription ends with `signal`. The transport calls `onReconnect`
   * each time that they arrive again after a break, and the room then looks for peers that came meanwhile.
   */
  subscribe(
    topic: string,
    receive: (message: string) => void,
    options: { signal: AbortSignal; onReconnect?: (() => void) | undefined },
  ): void | Promise<void>
  publish(topic: string, message: string): void | Promise<void>
}
